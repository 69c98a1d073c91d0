/** The fan-out in a ring without `handover`, whose entries place its keys by dskit's rules. */
import { codeOf, messageOf, pause, shown, type Timers } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { ReplicationSet } from '../lookup/replicas.ts'
import type { RingKey, RingView } from '../lookup/ring-view.ts'
import { type AskInstance, isMistake, READ_TERMS } from '../options/ask-instance.ts'
import { sendBatch } from './batch.ts'
import { futureReplicas, replicasOf } from './call-replicas.ts'
import type { FanOut } from './fan-out.ts'
import { untilQuorum } from './quorum.ts'
import type { ReplicaCall, Sender } from './replica-call.ts'
import { assertInstancesStay, assertZonesAreComplete } from './replica-conditions.ts'
import type { SurveyedRing } from './ring-survey.ts'

/** Interval at which a request checks whether the member of a new instance has become known. */
const RETRY_MS = 50
/** Maximum number of instances in each list of an error message. */
const MAX_LISTED_REPLICAS = 10

export interface EntrySource {
  /** Returns the shard within a view of the ring, or the view itself. */
  select(view: RingView, hasReadOnly: boolean): RingView
  readonly ask: AskInstance
  /** Whether an instance's entry may have arrived before the news of its member. */
  mayBeNew(instance: InstanceView): boolean
  readonly system: Timers
}

export class EntryFanOut implements FanOut, Sender<InstanceView> {
  readonly #call: ReplicaCall
  readonly #ring: SurveyedRing
  readonly #source: EntrySource
  /** The ring or shard in which the call needs a quorum. A call to one instance has none. */
  #view: RingView | undefined

  constructor(call: ReplicaCall, ring: SurveyedRing, source: EntrySource) {
    this.#call = call
    this.#ring = ring
    this.#source = source
  }

  quorum(key: RingKey, body: unknown): Promise<unknown[]> {
    return this.#untilQuorum(replicasOf(this.#select(false), key, this.#call.operation), body, key)
  }

  all(body: unknown): Promise<unknown[]> {
    const view = this.#select(true)
    const replicas = view.replicationSet(this.#call.operation)
    if (replicas.maxUnavailableZones !== undefined) assertZonesAreComplete(view)
    return this.#untilQuorum(replicas, body, undefined)
  }

  instance(id: string, body: unknown): Promise<unknown> {
    const { whole } = this.#ring
    const instance = whole.instance(id)
    if (instance === undefined)
      throw new RingError('INSTANCE_UNKNOWN', `there is no instance ${shown(id)} in the ring ${whole.key}`)
    return this.#ask(instance, this.#call.capture(body))
  }

  batch(items: readonly unknown[], keys: readonly RingKey[]): Promise<void> {
    const view = this.#select(false)
    const { operation } = this.#call
    let bodyOf = this.#call.partsOf(items)
    let hasSent = false
    const send = (instance: InstanceView, indexes: readonly number[]) => {
      hasSent = true
      return this.#ask(instance, bodyOf(indexes))
    }
    const ring = { key: view.key, instances: view.instances, get: (key: RingKey) => replicasOf(view, key, operation) }
    // Instances of one member may have the same address, and each needs its own items.
    const sent = sendBatch({ ring, keys, operation, send, signal: this.#call.options.signal }, ({ id }) => id)
    const future = hasSent ? this.#future() : undefined
    if (future) {
      const parts = new Map<InstanceView, number[]>()
      for (const [index, key] of keys.entries())
        for (const instance of futureReplicas(future, key)) parts.getOrInsert(instance, []).push(index)
      for (const [instance, indexes] of parts) void this.#copy(instance, () => bodyOf(indexes))
    }
    // A request that waits for a slow replica must not retain the items of the others.
    bodyOf = this.#call.partsOf([])
    return sent
  }

  /** Returns the ring or shard without its new instances. */
  #select(hasReadOnly: boolean): RingView {
    const { whole, current } = this.#ring
    const view = this.#source.select(current, hasReadOnly)
    this.#view = view
    assertInstancesStay(view)
    if (current !== whole && current.tokenCount === 0) {
      this.#view = whole
      throw new RingError('NOT_ENOUGH_REPLICAS', 'no instance has been ACTIVE yet')
    }
    return view
  }

  /** Returns the ring or shard with its new instances, if there are any and the call is a write. */
  #future(): RingView | undefined {
    const { future } = this.#ring
    return future && !this.#call.isRead ? this.#source.select(future, false) : undefined
  }

  #untilQuorum(replicas: ReplicationSet, body: unknown, key: RingKey | undefined): Promise<unknown[]> {
    const captured = this.#call.capture(body)
    const call = (instance: InstanceView): Promise<unknown> => {
      const asked = this.#ask(instance, captured)
      return this.#call.options.withInstance ? asked.then((answer) => ({ instance: instance.id, answer })) : asked
    }
    const responses = untilQuorum(replicas, { call, signal: this.#call.options.signal })
    const future = this.#future()
    if (future) for (const instance of futureReplicas(future, key)) void this.#copy(instance, () => captured)
    return responses
  }

  /** Sends a write to a new instance, whose response and failure do not count. */
  async #copy(instance: InstanceView, body: () => unknown): Promise<void> {
    try {
      await this.#ask(instance, body(), false)
    } catch {}
  }

  #ask(instance: InstanceView, body: unknown, counts = true): Promise<unknown> {
    return this.#call.ask(this, instance, body, this.#call.timeoutMs, counts)
  }

  send(instance: InstanceView, body: unknown, leftMs: number): Promise<unknown> {
    const call = this.#call
    const { ask } = this.#source
    return ask(instance, call.name, body, call.timeOf(leftMs), undefined, call.isRead ? READ_TERMS : undefined)
  }

  /** Repeats a request for as long as it fails because the member of a new instance is not known yet. */
  async retry(instance: InstanceView, body: unknown, counts: boolean, firstError: unknown): Promise<unknown> {
    const { mayBeNew, system } = this.#source
    const until = this.#call.startedAtMs + this.#call.timeoutMs
    for (let error = firstError; ;) {
      if (codeOf(error) !== 'INSTANCE_UNREACHABLE' || until - system.now() <= RETRY_MS || !mayBeNew(instance))
        throw error
      await pause(system, RETRY_MS, this.#call.cancellation.signal)
      // No call waits for a new instance, so its request has to outlast the call.
      if (this.#call.isSettled && counts) throw error
      try {
        return await this.send(instance, body, until - system.now())
      } catch (next) {
        error = next
      }
    }
  }

  /** Adds the ids of the instances that failed or were unavailable to the error that ended the call. */
  explained(error: unknown): unknown {
    const failures = [...this.#call.failures]
    const view = this.#view
    if (!view || this.#call.cancellation.aborted || isMistake(error) || codeOf(error) === 'CLOSED') return error
    if (failures.length === 0 && codeOf(error) !== 'NOT_ENOUGH_REPLICAS') return error
    const unavailable = view.instances
      .filter((instance) => !instance.serves(this.#call.operation))
      .map(({ id, state, isHeartbeatHealthy }) => `${id} (${isHeartbeatHealthy ? state : 'no recent heartbeat'})`)
    const skipped = unavailable.length === 0 ? '' : ` Unavailable instances: ${listed(unavailable)}.`
    const subject = `${shown(this.#call.name)} to the ring ${view.key}`
    if (failures.length === 0)
      return new RingError('NOT_ENOUGH_REPLICAS', `${subject} was not sent: ${messageOf(error)}.${skipped}`)
    const reasons = listed(failures.map(({ instance, error }) => `${instance} (${messageOf(error)})`))
    const message = `${subject} did not reach a quorum. Failed instances: ${reasons}.${skipped}`
    return Object.assign(new RingError('NO_QUORUM', message, { cause: error }), { failures })
  }
}

function listed(texts: readonly string[]): string {
  const more = texts.length - MAX_LISTED_REPLICAS
  return texts.slice(0, MAX_LISTED_REPLICAS).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
