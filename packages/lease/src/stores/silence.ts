/**
 * Finds out by this process' own clock whether the holder of a lease is silent. The clock of a server may be set by hours, and would end leases that
 * are held, or keep them for ever.
 */
import { nodeClock } from '@hearsay/runtime'
import type { LeaseState } from '../lease-store.ts'

/** A lease as a store has it. */
export interface LeaseRecord {
  readonly holder: string | undefined
  readonly fence: number
  /** Another one after each renewal, and after each new holder. */
  readonly version: string
  readonly durationMs: number
  /** Since the last renewal, by the clock of the store. */
  readonly ageMs: number
}

/** Maximum number of leases for which a process tracks the time of the last change. */
const MAX_SEEN_LEASES = 10_000

/** Remembers since when each lease has not changed. */
export class Silence {
  /** The lease that was seen the longest time ago comes first. */
  readonly #seen = new Map<string, { readonly version: string; readonly durationMs: number; readonly at: number }>()

  /** The version of a lease whose holder was silent for as long as the lease lasts: others may take it. */
  endedVersion(lease: string): string | undefined {
    const seen = this.#seen.get(lease)
    return seen && nodeClock.now() >= seen.at + seen.durationMs ? seen.version : undefined
  }

  /** Notes what the store has just said, and returns what it means. */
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
