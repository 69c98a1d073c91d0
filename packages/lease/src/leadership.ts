/** Leader election: holds a lease for as long as the process runs, and competes for it again after losing it. */
import { EventStream } from '@hearsay/runtime'
import { nodeClock, unlessAborted } from '@hearsay/runtime/internal'
import type { HeldLease, Hold } from './hold.ts'

/** Emitted when this process gains or loses leadership. */
export type LeadershipChange =
  | ({ readonly isLeader: true } & Pick<HeldLease, 'fence' | 'signal'>)
  | { readonly isLeader: false; readonly fence?: undefined; readonly signal?: undefined }

/**
 * An async iterator of leadership changes. The first change is emitted when this process first becomes the leader.
 *
 * In `for await (… of leases.leader(name))` there is no reference on which to call `close()`, so leaving the loop
 * releases the lease. If the object is also used in any other way, it stays in the election until `close()`. If that
 * other use happens only after the release, the object rejoins the election, and a read logs `HEARSAY_LEASE_REJOINED`.
 * Declare it with `await using` to make its lifetime explicit.
 */
export class Leadership implements AsyncIterable<LeadershipChange>, AsyncDisposable {
  readonly name: string
  readonly #acquire: (signal: AbortSignal) => Promise<Hold | undefined>
  readonly #onRejoin: (() => void) | undefined
  readonly #closing = new AbortController()
  readonly #streams = new Set<EventStream<LeadershipChange>>()
  /** Aborts when this process stops competing for the lease. */
  #campaign = new AbortController()
  #ended: Promise<void>
  #hold: Hold | undefined
  #hasLoop = false
  /** Whether the caller is known to use this object outside a single `for await` loop. */
  #isKept = false

  /**
   * `hold` waits for the lease, and resolves to `undefined` if aborted. `onRejoin` is called when reading `isLeader`
   * rejoins the election.
   */
  constructor(name: string, hold: (signal: AbortSignal) => Promise<Hold | undefined>, onRejoin?: () => void) {
    this.name = name
    this.#acquire = hold
    this.#onRejoin = onRejoin
    this.#ended = this.#lead(this.#campaign.signal)
    // `for await (… of leases.leader())` starts iterating synchronously. If it has not by now, the caller has stored
    // the object.
    queueMicrotask(() => {
      if (!this.#hasLoop) this.#keep()
    })
  }

  /**
   * Whether this process is the leader now, checked against the clock. Reading it after a loop has released the lease
   * rejoins the election.
   */
  get isLeader(): boolean {
    // Warn if a read rejoins the election, because no loop may be left to do the leader's work. A new loop or
    // `await using` is deliberate.
    if (this.#keep()) this.#onRejoin?.()
    return this.#hold?.isHeld ?? false
  }

  /** This process's fencing token, or `undefined` if it is not the leader. */
  get fence(): number | undefined {
    return this.isLeader ? this.#hold?.fence : undefined
  }

  /** Iterates over changes, starting with the current state if this process is the leader. */
  [Symbol.asyncIterator](): AsyncIterableIterator<LeadershipChange> {
    if (this.#hasLoop) this.#keep()
    this.#hasLoop = true
    const stream: EventStream<LeadershipChange> = new EventStream({
      signal: this.#closing.signal,
      onEnd: () => {
        this.#streams.delete(stream)
        // Defer the release, because the code right after the loop may still use this object.
        nodeClock.afterIo(() => {
          if (!this.#isKept) this.#campaign.abort()
        })
      },
    })
    this.#streams.add(stream)
    if (this.#hold?.isHeld) stream.push(changeOf(this.#hold))
    return stream
  }

  /** Releases the lease and leaves the election. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#campaign.abort()
    await this.#ended
  }

  /**
   * The disposer is a getter, because `await using` reads it at the declaration. That marks the object as used outside
   * a loop.
   */
  get [Symbol.asyncDispose](): () => Promise<void> {
    this.#keep()
    return () => this.close()
  }

  /** Marks the object as used outside a loop. If the process had left the election, rejoins it and returns true. */
  #keep(): boolean {
    this.#isKept = true
    if (!this.#campaign.signal.aborted || this.#closing.signal.aborted) return false
    this.#campaign = new AbortController()
    const { signal } = this.#campaign
    this.#ended = this.#ended.then(() => this.#lead(signal))
    return true
  }

  async #lead(signal: AbortSignal): Promise<void> {
    for (let held = await this.#acquire(signal); held !== undefined; held = await this.#acquire(signal)) {
      this.#hold = held
      this.#emit(changeOf(held))
      await unlessAborted(undefined, held.signal, signal).catch(() => {})
      this.#hold = undefined
      this.#emit({ isLeader: false })
      // After a loss, wait out the rest of the lease, because the work may need that time to stop.
      await (held.loss ? held.ended : held.release())
    }
    // Without an abort, the loop ends only because `leases.close()` was called.
    if (!signal.aborted) this.#closing.abort()
  }

  #emit(change: LeadershipChange): void {
    for (const stream of this.#streams) stream.push(change)
  }
}

const changeOf = ({ fence, signal }: HeldLease): LeadershipChange => ({ isLeader: true, fence, signal })
