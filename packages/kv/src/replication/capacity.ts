/** The limits of a store on keys and bytes. Expired keys give way, and rings and published state have reserves. */
import { LENGTH_BYTES } from './codec.ts'
import type { EntryTable } from './entries.ts'
import { type Entry, hasVisible } from './entry.ts'
import type { KvOutcome } from './inputs-effects.ts'
import type { Merge } from './merge.ts'
import { RESERVED_SHARE, reserveOf } from './reserves.ts'

/** Default limit on the size of an outgoing full state: the most that other members accept. */
export const MAX_SENT_STATE_BYTES = 64 * 1024 * 1024

/** The remedies in the message of STORE_FULL. */
const FEWER_KEYS =
  'Write short-lived data with ttlMs, group small values in a lastWriterMap, or delete keys; a deleted key counts until obsoleteEntriesTimeoutMs has passed.'
const FEWER_BYTES = 'Delete values, write short-lived data with ttlMs, or keep large values in a database.'

/** Why a merge is not stored. */
interface Refusal {
  readonly outcome: KvOutcome
  readonly cause?: unknown
}

/** Decides whether a merge fits into the store. */
export class Capacity {
  readonly #maxKeys: number
  readonly #entries: EntryTable
  readonly #maxBytes: number
  readonly #onEvicted: (key: string) => void

  constructor(maxKeys: number, maxBytes: number, entries: EntryTable, onEvicted: (key: string) => void) {
    this.#maxKeys = maxKeys
    this.#entries = entries
    this.#maxBytes = maxBytes
    this.#onEvicted = onEvicted
  }

  /** Refuses a local edit that makes the store larger than members accept, unless it only removes something. */
  admitEdit({ entry, change }: Merge, addedBytes: number): Refusal | undefined {
    try {
      if (entry.deleted || this.#hasRoom(entry, addedBytes) || !hasVisible(entry.type, change)) return undefined
      if (this.makeRoom(entry, addedBytes)) return undefined
      const cause = new Error(
        `the total size of all values is limited to ${this.#maxBytes} bytes, the most that other members accept. ${FEWER_BYTES}`,
      )
      return { outcome: 'store-full', cause }
    } catch (cause) {
      return { outcome: 'encode-failed', cause }
    }
  }

  /** Makes room for a new key. Returns the result of the merge if it is not to be stored. */
  admitKey(entry: Entry): Refusal | undefined {
    const isFull = this.#entries.byKey.size >= this.#maxKeys
    // Tombstones of an unknown key are not worth the room of another key, or a warning.
    if (entry.isExpired) return isFull || !this.#fits(entry) ? { outcome: 'unchanged' } : undefined
    if (!isFull || this.#evict(entry.key) || this.#entries.hasReserveFor(entry)) return undefined
    return {
      outcome: 'store-full',
      cause: new Error(`the limit of ${this.#maxKeys} keys has been reached. ${FEWER_KEYS}`),
    }
  }

  /** Removes expired keys until the bytes of an entry fit. False: they still do not. */
  makeRoom(entry: Entry, addedBytes: number): boolean {
    while (!this.#fits(entry, addedBytes)) if (!this.#evict(entry.key)) return false
    return true
  }

  /** `addedBytes`: the size of the change; by default all of the entry. */
  #fits(entry: Entry, addedBytes?: number): boolean {
    try {
      return this.#hasRoom(entry, addedBytes ?? entry.encoded.length)
    } catch {
      // A value that cannot be encoded is not sent, so it takes no room.
      return true
    }
  }

  /** Whether there is room for an entry that a change of `addedBytes` leads to. Throws what its type throws. */
  #hasRoom(entry: Entry, addedBytes: number): boolean {
    const entries = this.#entries
    if (entries.totalBytes + addedBytes + LENGTH_BYTES <= this.#maxBytes) return true
    for (const key of entries.unencoded) entries.measure(key)
    const growth = entry.encoded.length + LENGTH_BYTES - (entries.byKey.get(entry.key)?.sentBytes ?? 0)
    // The reserves may have taken the total above the limit, which must not stop an edit that needs no more room.
    if (growth <= 0 || entries.totalBytes + growth <= this.#maxBytes) return true
    const reserve = reserveOf(entry.key, entry.type.codecId)
    if (reserve === undefined) return false
    let reservedBytes = growth
    for (const key of entries.reserved[reserve]) reservedBytes += entries.byKey.get(key)!.sentBytes
    return reservedBytes <= RESERVED_SHARE * this.#maxBytes
  }

  /** Makes room by removing an expired key other than `needed`. False: there is none. */
  #evict(needed: string): boolean {
    const key = this.#entries.evict(needed)
    if (key !== undefined) this.#onEvicted(key)
    return key !== undefined
  }
}
