/** One member of many that is to lead: it holds a lease for as long as its process lives, and gets it back after it was lost. */
import { EventStream, nodeClock, unlessAborted } from '@hearsay/runtime'
import type { HeldLease, Hold } from './hold.ts'

/** Whether this process leads from now on. */
export type LeadershipChange =
  | ({ readonly isLeader: true } & Pick<HeldLease, 'fence' | 'signal'>)
  | { readonly isLeader: false; readonly fence?: undefined; readonly signal?: undefined }

/**
 * An async iterator of changes. The first one comes when this process leads for the first time.
 *
 * In `for await (… of leases.leader(name))` nobody could call `close()`, so leaving that loop releases the lease. An object that is also used in
 * another way leads until `close()`. If that use comes only after the release, the object competes for the lease again.
 */
export class Leadership implements AsyncIterable<LeadershipChange>, AsyncDisposable {
  readonly name: string
  readonly #acquire: (signal: AbortSignal) => Promise<Hold | undefined>
  readonly #closing = new AbortController()
  readonly #streams = new Set<EventStream<LeadershipChange>>()
  /** Aborts when this process stops competing for the lease. */
  #campaign = new AbortController()
  #ended: Promise<void>
  #hold: Hold | undefined
  #hasLoop = false
  /** The caller has shown that it keeps a reference besides that of one loop. */
  #isKept = false

  /** `hold` waits for the lease; `undefined`: its signal has aborted. */
  constructor(name: string, hold: (signal: AbortSignal) => Promise<Hold | undefined>) {
    this.name = name
    this.#acquire = hold
    this.#ended = this.#lead(this.#campaign.signal)
    // A loop over the call itself starts synchronously.
    queueMicrotask(() => {
      if (!this.#hasLoop) this.#keep()
    })
  }

  /** Whether this process leads now, by the clock. */
  get isLeader(): boolean {
    this.#keep()
    return this.#hold?.isHeld ?? false
  }

  /** The fencing number of this process; `undefined`: it does not lead. */
  get fence(): number | undefined {
    return this.isLeader ? this.#hold?.fence : undefined
  }

  /** Begins with the present state if this process leads. */
  [Symbol.asyncIterator](): AsyncIterableIterator<LeadershipChange> {
    if (this.#hasLoop) this.#keep()
    this.#hasLoop = true
    const stream: EventStream<LeadershipChange> = new EventStream({
      signal: this.#closing.signal,
      onEnd: () => {
        this.#streams.delete(stream)
        // The code right after the loop may still use this object.
        nodeClock.afterIo(() => {
          if (!this.#isKept) this.#campaign.abort()
        })
      },
    })
    this.#streams.add(stream)
    if (this.#hold?.isHeld) stream.push(changeOf(this.#hold))
    return stream
  }

  /** Lets another member lead, and does not try again. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#campaign.abort()
    await this.#ended
  }

  /** A getter, since `await using` reads it at the declaration, which shows that the object is kept. */
  get [Symbol.asyncDispose](): () => Promise<void> {
    this.#keep()
    return () => this.close()
  }

  #keep(): void {
    this.#isKept = true
    if (!this.#campaign.signal.aborted || this.#closing.signal.aborted) return
    this.#campaign = new AbortController()
    const { signal } = this.#campaign
    this.#ended = this.#ended.then(() => this.#lead(signal))
  }

  async #lead(signal: AbortSignal): Promise<void> {
    for (let held = await this.#acquire(signal); held !== undefined; held = await this.#acquire(signal)) {
      this.#hold = held
      this.#tell(changeOf(held))
      await unlessAborted(undefined, held.signal, signal).catch(() => {})
      this.#hold = undefined
      this.#tell({ isLeader: false })
      // What was done under a lease that was lost may need the rest of its time to stop.
      await (held.loss ? held.ended : held.release())
    }
    // The leases were closed.
    if (!signal.aborted) this.#closing.abort()
  }

  #tell(change: LeadershipChange): void {
    for (const stream of this.#streams) stream.push(change)
  }
}

const changeOf = ({ fence, signal }: HeldLease): LeadershipChange => ({ isLeader: true, fence, signal })
