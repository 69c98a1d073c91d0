/** Leader election: holds a lease for as long as the process runs, and competes for it again after losing it. */
import { EventStream } from '@hearsay/runtime'
import { unlessAborted } from '@hearsay/runtime/internal'
import type { LeaseError } from './errors.ts'
import type { HeldLease, Hold } from './hold.ts'

/** Emitted when this process gains or loses leadership. */
export type LeadershipChange =
  | ({ readonly isLeader: true } & Pick<HeldLease, 'fence' | 'signal'>)
  | { readonly isLeader: false; readonly fence?: undefined; readonly signal?: undefined }

/** Waits for the lease, and resolves to `undefined` if aborted. It keeps waiting after a call of `onDeadlock`. */
type Acquire = (signal: AbortSignal, onDeadlock: (error: LeaseError) => void) => Promise<Hold | undefined>

/**
 * An async iterator of leadership changes. The first change is emitted when this process first becomes the leader.
 *
 * Leaving the last loop releases the lease and leaves the election, because nothing is left to do the leader's work. A
 * new loop joins it again. A leadership that is declared with `await using` lasts until the end of its scope instead.
 */
export class Leadership implements AsyncIterable<LeadershipChange>, AsyncDisposable {
  readonly name: string
  readonly #acquire: Acquire
  readonly #closing = new AbortController()
  readonly #streams = new Set<EventStream<LeadershipChange>>()
  /** Aborts when this process stops competing for the lease. */
  #campaign = new AbortController()
  #ended: Promise<void>
  #hold: Hold | undefined
  /** Whether `await using` ends the leadership, instead of its last loop. */
  #isScoped = false

  constructor(name: string, acquire: Acquire) {
    this.name = name
    this.#acquire = acquire
    this.#ended = this.#lead(this.#campaign.signal)
  }

  /** Whether this process is the leader now, checked against the clock. */
  get isLeader(): boolean {
    return this.#hold?.isHeld ?? false
  }

  /** This process's fencing token, or `undefined` if it is not the leader. */
  get fence(): number | undefined {
    return this.isLeader ? this.#hold?.fence : undefined
  }

  /** Iterates over changes, starting with the current state if this process is the leader. */
  [Symbol.asyncIterator](): AsyncIterableIterator<LeadershipChange> {
    this.#rejoin()
    const stream: EventStream<LeadershipChange> = new EventStream({
      signal: this.#closing.signal,
      onEnd: () => {
        this.#streams.delete(stream)
        if (this.#streams.size === 0 && !this.#isScoped) this.#resign()
      },
    })
    this.#streams.add(stream)
    if (this.#hold?.isHeld) stream.push(changeOf(this.#hold))
    return stream
  }

  /** Releases the lease and leaves the election. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#resign()
    await this.#ended
  }

  /** The disposer is a getter, because `await using` reads it at the declaration, before any loop ends. */
  get [Symbol.asyncDispose](): () => Promise<void> {
    this.#isScoped = true
    return () => this.close()
  }

  #resign(): void {
    this.#hold = undefined
    this.#campaign.abort()
  }

  #rejoin(): void {
    if (!this.#campaign.signal.aborted || this.#closing.signal.aborted) return
    this.#campaign = new AbortController()
    const { signal } = this.#campaign
    this.#ended = this.#ended.then(() => this.#lead(signal))
  }

  async #lead(signal: AbortSignal): Promise<void> {
    // Only a loop waits for the election, so a deadlock fails the loops.
    const acquire = (): Promise<Hold | undefined> =>
      this.#acquire(signal, (error) => {
        for (const stream of this.#streams) stream.fail(error)
      })
    for (let held = await acquire(); held !== undefined; held = await acquire()) {
      if (signal.aborted) return held.release()
      this.#hold = held
      this.#emit(changeOf(held))
      await unlessAborted(undefined, held.signal, signal).catch(() => {})
      this.#hold = undefined
      if (!signal.aborted) this.#emit({ isLeader: false })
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
