/** Changes that were sent or received over connections in the last seconds and have not been gossiped. */
import { Fifo, invariant, sumOf } from '@hearsay/runtime/internal'
import { digestOf } from '../replica/digests.ts'
import type { KvBroadcast } from '../types/delegate.ts'

/**
 * How long a change is kept. It exceeds both the broadcast timeouts and the time that gossip needs to reach a member.
 */
const RETENTION_MS = 5000
/** Maximum total size of the recent changes kept. The oldest are discarded first. */
export const MAX_RECENT_BYTES = 4 * 1024 * 1024
/** Memory overhead of a retained change, in addition to its payload. */
const CHANGE_OVERHEAD_BYTES = 512

interface Recent {
  readonly at: number
  readonly sizeBytes: number
  /** The change, or `undefined` once `take` has removed it. */
  change: KvBroadcast | undefined
  digest: number | undefined
}

export class RecentChanges {
  // Invariants: `#bytes` is the size of both queues, and at most MAX_RECENT_BYTES. `#byDigest` has only changes of
  // `#indexed` that have not been taken.
  /**
   * Changes that have not been hashed yet. Hashing is deferred until gossip arrives, so that a healthy cluster avoids
   * the cost.
   */
  readonly #unindexed = new Fifo<Recent>()
  readonly #indexed = new Fifo<Recent>()
  readonly #byDigest = new Map<number, Recent>()
  #bytes = 0

  add(change: KvBroadcast, now: number): void {
    const sizeBytes = change.payload.length + CHANGE_OVERHEAD_BYTES
    this.#unindexed.push({ at: now, sizeBytes, change, digest: undefined })
    this.#bytes += sizeBytes
    this.#prune(now)
  }

  /** Removes and returns the change with exactly these bytes. */
  take(payload: Uint8Array, now: number): KvBroadcast | undefined {
    this.#index(now)
    const recent = this.#byDigest.size > 0 ? this.#byDigest.get(digestOf(payload)) : undefined
    if (recent === undefined) return undefined
    const { change } = recent
    recent.change = undefined
    this.#byDigest.delete(recent.digest!)
    return change
  }

  /** Returns all retained changes, oldest first. */
  all(now: number): KvBroadcast[] {
    this.#index(now)
    return Array.from(this.#byDigest.values(), ({ change }) => change!)
  }

  /** @internal */
  assertInvariants(): void {
    const indexed = new Set(this.#indexed.toArray())
    const bytes = sumOf([...indexed, ...this.#unindexed.toArray()], ({ sizeBytes }) => sizeBytes)
    invariant(this.#bytes === bytes && bytes <= MAX_RECENT_BYTES, '#bytes is the size of both queues, within its limit')
    for (const recent of this.#byDigest.values())
      invariant(indexed.has(recent) && recent.change !== undefined, '#byDigest has only changes that are kept')
  }

  #index(now: number): void {
    this.#prune(now)
    for (let recent = this.#unindexed.shift(); recent; recent = this.#unindexed.shift()) {
      recent.digest = digestOf(recent.change!.payload)
      this.#byDigest.set(recent.digest, recent)
      this.#indexed.push(recent)
    }
  }

  #prune(now: number): void {
    for (;;) {
      const queue = this.#indexed.length > 0 ? this.#indexed : this.#unindexed
      const oldest = queue.first
      if (oldest === undefined || (this.#bytes <= MAX_RECENT_BYTES && now - oldest.at < RETENTION_MS)) return
      queue.shift()
      this.#bytes -= oldest.sizeBytes
      if (oldest.digest !== undefined && this.#byDigest.get(oldest.digest) === oldest)
        this.#byDigest.delete(oldest.digest)
    }
  }
}
