/**
 * Detects missed renewals with this process's monotonic clock. The server's clock may jump by hours, which would expire
 * held leases or keep dead ones indefinitely.
 */
import { nodeClock } from '@hearsay/runtime/internal'
import type { LeaseState } from '../lease-store.ts'

/** A lease as it is stored. */
export interface LeaseRecord {
  readonly holder: string | undefined
  readonly fence: number
  /** Opaque version that changes on every renewal and change of holder. */
  readonly version: string
  readonly durationMs: number
  /** Time since the last renewal, according to the store's clock. */
  readonly ageMs: number
}

/** Maximum number of leases for which a process tracks the time of the last change. */
const MAX_SEEN_LEASES = 10_000

/** Tracks how long each lease has been unchanged. */
export class Silence {
  /** The observed version of each lease, least recently observed first. */
  readonly #seen = new Map<string, { readonly version: string; readonly durationMs: number; readonly at: number }>()

  /** Returns the lease's version if it has been unchanged for its whole duration, so that it may be taken over. */
  endedVersion(lease: string): string | undefined {
    const seen = this.#seen.get(lease)
    return seen && nodeClock.now() >= seen.at + seen.durationMs ? seen.version : undefined
  }

  /** Records a lease that was just read from the store, and returns its state according to the local clock. */
  stateOf(lease: string, record: LeaseRecord | undefined): LeaseState {
    if (record === undefined) {
      this.#seen.delete(lease)
      return { holder: undefined, fence: 0, expiresInMs: 0 }
    }
    const { holder, fence, version, durationMs, ageMs } = record
    const now = nodeClock.now()
    const last = this.#seen.get(lease)
    const at = last?.version === version ? last.at : now
    this.#seen.delete(lease)
    this.#seen.set(lease, { version, durationMs, at })
    if (this.#seen.size > MAX_SEEN_LEASES) this.#seen.delete(this.#seen.keys().next().value!)
    const expiresInMs = at + durationMs - now
    if (holder === undefined || expiresInMs <= 0) return { holder: undefined, fence, expiresInMs: 0 }
    return { holder, fence, expiresInMs, isOverdue: ageMs > durationMs }
  }
}
