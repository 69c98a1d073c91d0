/** Numbers this member's writes, and finds those that still have to be sent ahead of a call. */
import { reserveOf } from '../replica/reserves.ts'

/** Maximum memory for the deltas of recent writes. Older writes are known only by their keys. */
export const MAX_LOGGED_BYTES = 1024 * 1024
/** Number of recent writes whose keys are remembered even after the store has purged them. */
export const MAX_PURGED_WRITES = 4096
/** How long a delta may be sent again. An old one could revive a value whose tombstone has been purged. */
const RETENTION_MS = 5000
/** Memory overhead of a delta, in addition to its payload. */
const DELTA_OVERHEAD_BYTES = 192

export interface Delta {
  readonly key: string
  /** The encoded pair. */
  readonly payload: Uint8Array
  readonly at: number
}

/** Whether calls wait for the writes to a key. Rings and delay beacons are rewritten on timers, and would slow them. */
export const isOrdered = (key: string, codecId: string): boolean =>
  reserveOf(key, codecId) !== 'rings' && codecId !== 'propagationDelayTracker'

export class WriteLog {
  // Invariants: `#bytes` is the size of the deltas from `#start` on, and at most MAX_LOGGED_BYTES. At most half of
  // `#deltas` is discarded, and no number in `#latest` exceeds `count`.
  /** The number of writes so far, which is also the number of the latest. */
  count = 0
  readonly #store: { readonly size: number; entry(key: string): unknown }
  /** The deltas of the latest writes. Those before `#start` have been discarded. */
  #deltas: (Delta | undefined)[] = []
  #start = 0
  #bytes = 0
  /** The number of the latest write to each key. */
  readonly #latest = new Map<string, number>()

  constructor(store: { readonly size: number; entry(key: string): unknown }) {
    this.#store = store
  }

  add(key: string, payload: Uint8Array, now: number): void {
    this.#latest.set(key, ++this.count)
    this.#deltas.push({ key, payload, at: now })
    this.#bytes += payload.length + DELTA_OVERHEAD_BYTES
    this.#prune(now)
    if (this.#latest.size > this.#store.size + 2 * MAX_PURGED_WRITES) this.#forgetPurgedKeys()
  }

  /** Returns the deltas of all writes after the first `count`, or `undefined` if some have been discarded. */
  deltasAfter(count: number, now: number): readonly Delta[] | undefined {
    this.#prune(now)
    const start = this.#deltas.length - (this.count - count)
    return start < this.#start ? undefined : (this.#deltas.slice(start) as Delta[])
  }

  /** Returns the keys of all writes after the first `count`. */
  keysAfter(count: number): string[] {
    const keys: string[] = []
    for (const [key, latest] of this.#latest) if (latest > count) keys.push(key)
    return keys
  }

  #prune(now: number): void {
    for (let oldest = this.#deltas[this.#start]; oldest; oldest = this.#deltas[this.#start]) {
      if (this.#bytes <= MAX_LOGGED_BYTES && now - oldest.at < RETENTION_MS) break
      this.#bytes -= oldest.payload.length + DELTA_OVERHEAD_BYTES
      this.#deltas[this.#start++] = undefined
    }
    if (2 * this.#start <= this.#deltas.length) return
    this.#deltas = this.#deltas.slice(this.#start)
    this.#start = 0
  }

  #forgetPurgedKeys(): void {
    for (const [key, latest] of this.#latest)
      if (latest <= this.count - MAX_PURGED_WRITES && this.#store.entry(key) === undefined) this.#latest.delete(key)
  }
}
