/** One member of many that is to lead: it holds a lease for as long as its process lives, and gets it back after it was lost. */
import { EventStream, unlessAborted } from '@hearsay/runtime'
import type { HeldLease, Hold } from './hold.ts'

/** Whether this process leads from now on. */
export type LeadershipChange =
  | ({ readonly isLeader: true } & Pick<HeldLease, 'fence' | 'signal'>)
  | { readonly isLeader: false; readonly fence?: undefined; readonly signal?: undefined }

/** An async iterator of changes. The first one comes when this process leads for the first time. */
export class Leadership implements AsyncIterable<LeadershipChange>, AsyncDisposable {
  readonly name: string
  readonly #closing = new AbortController()
  readonly #streams = new Set<EventStream<LeadershipChange>>()
  readonly #ended: Promise<void>
  #hold: Hold | undefined

  /** `hold` waits for the lease; `undefined`: its signal has aborted. */
  constructor(name: string, hold: (signal: AbortSignal) => Promise<Hold | undefined>) {
    this.name = name
    this.#ended = this.#lead(hold)
  }

  /** Whether this process leads now, by the clock. */
  get isLeader(): boolean {
    return this.#hold?.isHeld ?? false
  }

  /** The fencing number of this process; `undefined`: it does not lead. */
  get fence(): number | undefined {
    return this.#hold?.isHeld ? this.#hold.fence : undefined
  }

  /** Begins with the present state if this process leads. */
  [Symbol.asyncIterator](): AsyncIterableIterator<LeadershipChange> {
    const stream: EventStream<LeadershipChange> = new EventStream({
      signal: this.#closing.signal,
      onEnd: () => this.#streams.delete(stream),
    })
    this.#streams.add(stream)
    if (this.#hold?.isHeld) stream.push(changeOf(this.#hold))
    return stream
  }

  /** Lets another member lead, and does not try again. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#ended
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #lead(hold: (signal: AbortSignal) => Promise<Hold | undefined>): Promise<void> {
    const { signal } = this.#closing
    for (let held = await hold(signal); held !== undefined; held = await hold(signal)) {
      this.#hold = held
      this.#tell(changeOf(held))
      await unlessAborted(undefined, held.signal, signal).catch(() => {})
      this.#hold = undefined
      this.#tell({ isLeader: false })
      // What was done under a lease that was lost may need the rest of its time to stop.
      await (held.loss ? held.ended : held.release())
    }
    this.#closing.abort()
  }

  #tell(change: LeadershipChange): void {
    for (const stream of this.#streams) stream.push(change)
  }
}

const changeOf = ({ fence, signal }: HeldLease): LeadershipChange => ({ isLeader: true, fence, signal })
