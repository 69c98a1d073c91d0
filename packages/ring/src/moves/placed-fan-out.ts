/** The fan-out in a ring with `handover`, whose layout places its keys. */
import { type RingKey, tokenOf } from '../lookup/ring-view.ts'
import type { RequestTime } from '../options/ask-instance.ts'
import type { FanOut } from '../requests/fan-out.ts'
import type { ReplicaCall, Sender } from '../requests/replica-call.ts'
import type { RingLink } from './link.ts'
import { PlacedCall, type PlacedRequest, type PlacedResponse, type PlacedTarget } from './placed-call.ts'

/** Sends a request to the member that runs an instance. */
export type AskPlaced = (to: PlacedTarget, name: string, body: unknown, time: RequestTime) => Promise<unknown>

export class PlacedFanOut implements FanOut, Sender<PlacedTarget> {
  readonly #call: ReplicaCall
  readonly #link: RingLink
  readonly #ask: AskPlaced

  constructor(call: ReplicaCall, link: RingLink, ask: AskPlaced) {
    this.#call = call
    this.#link = link
    this.#ask = ask
  }

  quorum(key: RingKey, body: unknown): Promise<unknown[]> {
    return this.#run([tokenOf(key)], this.#same(body)).then((responses) => this.#results(responses))
  }

  all(body: unknown): Promise<unknown[]> {
    return this.#run(undefined, this.#same(body)).then((responses) => this.#results(responses))
  }

  instance(id: string, body: unknown): Promise<unknown> {
    return this.#run(undefined, this.#same(body), id).then(([only]) => only!.answer)
  }

  batch(items: readonly unknown[], keys: readonly RingKey[]): Promise<void> {
    // A replica may be sent its items after the call has settled, and the caller has reused the array.
    return this.#run(keys.map(tokenOf), this.#call.partsOf([...items])).then(() => {})
  }

  send(to: PlacedTarget, body: unknown, leftMs: number): Promise<unknown> {
    return this.#ask(to, this.#call.name, body, this.#call.timeOf(leftMs))
  }

  /** `bodyOf` returns the body for the keys with these indexes. */
  #run(
    tokens: PlacedRequest['tokens'],
    bodyOf: (indexes: readonly number[]) => unknown,
    instance?: string,
  ): Promise<PlacedResponse[]> {
    const call = this.#call
    const { name, isRead, startedAtMs, timeoutMs, cancellation } = call
    // A placed call lists its failures itself.
    const send: PlacedRequest['send'] = (to, indexes, leftMs) => call.ask(this, to, bodyOf(indexes), leftMs, false)
    return new PlacedCall(this.#link, {
      name,
      tokens,
      instance,
      isRead,
      needsAll: call.options.everyReplica === true,
      hedgeAfterMs: call.options.hedgeAfterMs,
      onQuorum: call.options.onQuorum,
      startedAtMs,
      timeoutMs,
      cancellation,
      send,
    }).run()
  }

  #same(body: unknown): () => unknown {
    const captured = this.#call.capture(body)
    return () => captured
  }

  #results(responses: PlacedResponse[]): unknown[] {
    return this.#call.options.withInstance ? responses : responses.map(({ answer }) => answer)
  }
}
