/**
 * Enforces a store's key and size limits. Expired keys are evicted first, and rings and published state have reserved
 * capacity.
 */

import { hasVisible } from '../rules/states.ts'
import { LENGTH_BYTES } from './codec.ts'
import type { EntryTable } from './entries.ts'
import type { Entry } from './entry.ts'
import type { Result } from './inputs-effects.ts'
import type { Merge } from './merge.ts'
import { RESERVED_SHARE, reserveOf } from './reserves.ts'

/** Default limit on the size of an outgoing full state: the most that other members accept. @limit */
export const MAX_SENT_STATE_BYTES = 64 * 1024 * 1024

/** The remedies in the message of STORE_FULL. */
const FEWER_KEYS =
  'Write short-lived data with ttlMs, group small values in a lastWriterMap, or delete keys; a deleted key counts until obsoleteEntriesTimeoutMs has passed.'
const FEWER_BYTES = 'Delete values, write short-lived data with ttlMs, or keep large values in a database.'

/** Decides whether a merge fits into the store. */
export class Capacity {
  readonly #maxKeys: number
  readonly #entries: EntryTable
  /** The size limit of the full state. */
  maxBytes: number
  readonly #onEvicted: (key: string) => void

  constructor(maxKeys: number, maxBytes: number, entries: EntryTable, onEvicted: (key: string) => void) {
    this.#maxKeys = maxKeys
    this.#entries = entries
    this.maxBytes = maxBytes
    this.#onEvicted = onEvicted
  }

  /** The number of new keys that fit, if expired keys are evicted. */
  get freeKeys(): number {
    return Math.max(0, this.#maxKeys - this.#entries.byKey.size) + this.#entries.evictableCount
  }

  /** Rejects a local edit that would exceed the size limit, unless the edit only removes data. */
  admitEdit({ entry, change }: Merge, addedBytes: number): Result | undefined {
    try {
      if (entry.deleted || this.#hasCapacity(entry, addedBytes) || !hasVisible(entry.type, change)) return undefined
      if (this.makeRoom(entry, addedBytes)) return undefined
      const cause = new Error(
        `its encoded size is limited to ${this.maxBytes} bytes, the most that other members accept. That counts the values, their keys, type names, timestamps and writer names, and tombstones. ${FEWER_BYTES}`,
      )
      return { outcome: 'store-full', cause }
    } catch (cause) {
      return { outcome: 'encode-failed', cause }
    }
  }

  /** Admits a new key, evicting an expired one if necessary. Returns a refusal if the key must not be stored. */
  admitKey(entry: Entry): Result | undefined {
    const isFull = this.#entries.byKey.size >= this.#maxKeys
    // If a new key has only tombstones and does not fit, drop it without evicting another key or logging a warning.
    if (entry.isExpired) return isFull || !this.#fits(entry) ? { outcome: 'unchanged' } : undefined
    if (!isFull || this.#evict(entry.key) || this.#entries.hasReserveFor(entry)) return undefined
    return {
      outcome: 'store-full',
      cause: new Error(`the limit of ${this.#maxKeys} keys has been reached. ${FEWER_KEYS}`),
    }
  }

  /** Evicts expired keys until an entry fits. Returns false if it still does not fit. */
  makeRoom(entry: Entry, addedBytes: number): boolean {
    while (!this.#fits(entry, addedBytes)) if (!this.#evict(entry.key)) return false
    return true
  }

  /** Whether an entry fits. `addedBytes` is the size of the change, and defaults to the size of the whole entry. */
  #fits(entry: Entry, addedBytes?: number): boolean {
    try {
      return this.#hasCapacity(entry, addedBytes ?? entry.encoded.length)
    } catch {
      // A value that cannot be encoded is not sent, so it does not count toward the limit.
      return true
    }
  }

  /** Whether an entry fits after a change of `addedBytes`. Propagates errors from the value type. */
  #hasCapacity(entry: Entry, addedBytes: number): boolean {
    const entries = this.#entries
    if (entries.totalBytes + addedBytes + LENGTH_BYTES <= this.maxBytes) return true
    for (const key of entries.unencoded.keys()) entries.measure(key)
    const growth = entry.encoded.length + LENGTH_BYTES - (entries.byKey.get(entry.key)?.sentBytes ?? 0)
    // Always allow an edit that does not grow the store, even if keys in reserved capacity have pushed the total above
    // the limit.
    if (growth <= 0 || entries.totalBytes + growth <= this.maxBytes) return true
    const reserve = reserveOf(entry.key, entry.type.codecId)
    if (reserve === undefined) return false
    let reservedBytes = growth
    for (const key of entries.reserved[reserve]) reservedBytes += entries.byKey.get(key)!.sentBytes
    return reservedBytes <= RESERVED_SHARE * this.maxBytes
  }

  /** Evicts one expired key other than `needed`. Returns false if there is none. */
  #evict(needed: string): boolean {
    const key = this.#entries.evict(needed)
    if (key !== undefined) this.#onEvicted(key)
    return key !== undefined
  }
}
