/** Changes that await delivery to watchers. */

import { Fifo, invariant } from '@hearsay/runtime/internal'
import type { UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'

/** The cause of a change: a local edit, a peer, an expiry or a restored snapshot. */
export type ChangeOrigin = 'local' | 'remote' | 'expiry' | 'snapshot'

/** A changed key and its delta. The value is read only when the change is delivered. */
export interface ChangeNote {
  readonly key: string
  readonly type: AnyValueType
  /** The delta, including tombstones. */
  readonly change: unknown
  readonly version: number
  readonly deleted: boolean
  readonly origin: ChangeOrigin
}

/** A queue of undelivered changes, coalesced into one per key and ordered by each key's first change. */
export class PendingChanges {
  // Invariant: `#keys` lists exactly the keys of `#notes`, in the same order.
  readonly #keys = new Fifo<string>()
  readonly #notes = new Map<string, ChangeNote>()

  get size(): number {
    return this.#notes.size
  }

  /** Adds a change, or coalesces it with the pending change to its key. */
  add(note: ChangeNote, wallNow: UnixMs): void {
    const older = this.#notes.get(note.key)
    if (older === undefined) this.#keys.push(note.key)
    this.#notes.set(note.key, older === undefined ? note : joinChanges(older, note, wallNow))
  }

  shift(): ChangeNote | undefined {
    const key = this.#keys.shift()
    if (key === undefined) return undefined
    const note = this.#notes.get(key)
    this.#notes.delete(key)
    return note
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#keys.length === this.#notes.size, '#keys lists the keys of #notes')
  }
}

/**
 * Coalesces two changes to one key. If they cannot be merged, returns the newer one, which still signals that the key
 * changed.
 */
export function joinChanges(older: ChangeNote, newer: ChangeNote, wallNow: UnixMs): ChangeNote {
  // A key that was purged and created again may have another type.
  if (older.type !== newer.type) return newer
  try {
    return { ...newer, change: newer.type.merge(older.change, newer.change, wallNow).state }
  } catch {
    return newer
  }
}
