/** Pairs that are kept without being merged: those of undeclared types, and those from a stale snapshot. */

import type { UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'
import { type KvPair, valueBytes } from './codec.ts'

/** Maximum total size of the stored values with undeclared types. @limit */
export const MAX_UNDECLARED_BYTES = 1024 * 1024

/** Overhead charged for each pair, so that the byte limit also bounds the number of tiny pairs. */
const PAIR_OVERHEAD_BYTES = 128

/** A value of an undeclared type. It is kept for inspection only and is never replicated. */
export interface UndeclaredPair {
  readonly key: string
  readonly codecId: string
  readonly value: Uint8Array
  readonly deleted: boolean
  readonly receivedAt: UnixMs
}

/** The latest pair of each key whose type is not declared. The least recently received pairs are evicted first. */
export class UndeclaredPairs {
  // Invariant: `bytes` is the size of the pairs in `byKey`, and at most MAX_UNDECLARED_BYTES.
  readonly byKey = new Map<string, UndeclaredPair>()
  /** Bytes of all pairs, with {@link PAIR_OVERHEAD_BYTES} for each. */
  bytes = 0

  /** Stores a copy of a pair, unless the pair alone exceeds the size limit. */
  set({ key, codecId, value, deleted }: KvPair, receivedAt: UnixMs): void {
    this.delete(key)
    const size = sizeOf({ key, codecId, value })
    if (size > MAX_UNDECLARED_BYTES) return
    for (const oldest of this.byKey.keys()) {
      if (this.bytes + size <= MAX_UNDECLARED_BYTES) break
      this.delete(oldest)
    }
    this.byKey.set(key, { key, codecId, value: value.slice(), deleted, receivedAt })
    this.bytes += size
  }

  /** Drops the pairs of a codec whose type has now been declared. */
  deleteCodec(codecId: string): void {
    for (const pair of [...this.byKey.values()]) if (pair.codecId === codecId) this.delete(pair.key)
  }

  delete(key: string): void {
    const pair = this.byKey.get(key)
    if (pair === undefined) return
    this.byKey.delete(key)
    this.bytes -= sizeOf(pair)
  }
}

const sizeOf = ({ key, codecId, value }: Pick<KvPair, 'key' | 'codecId' | 'value'>): number =>
  2 * (key.length + codecId.length) + value.length + PAIR_OVERHEAD_BYTES

/** Default time to wait for a peer's copy of a key before using a stale snapshot: two dskit push/pull intervals. */
export const DEFAULT_HINT_GRACE_MS = 60_000

/** Marks the codec id of a withheld pair in a snapshot, so that it is never merged. */
const WITHHELD_PREFIX = 'hearsay.withheld/'

/** A key from a stale snapshot that has not been merged yet. */
export interface KvHint {
  readonly key: string
  readonly codecId: string
  /** The value without tombstones, or `undefined` if the key was deleted or cannot be decoded. */
  readonly value: unknown
  /** Age of the snapshot in milliseconds. */
  readonly ageMs: number
}

/** A pair from a snapshot, which is kept unchanged until it is merged. */
export type SavedPair = KvPair & { readonly savedAtMs: UnixMs }

/**
 * The unmerged pairs of a snapshot. A snapshot older than the tombstone retention would resurrect entries removed
 * since, unless the deletion log covers their type. Pairs of other types, such as rings, are therefore kept as hints
 * until the key is written or received, or the grace period ends.
 *
 * Pairs whose type is undeclared or fails to decode them are kept as well. The next snapshot includes them, so that
 * starting without a type loses no data.
 */
export class SnapshotPairs {
  // Invariant: `useAt` is set exactly while there are hints, and no key has an empty list of them.
  /** Hints by key. Values of several types may have been saved for one key. */
  readonly #hints = new Map<string, readonly SavedPair[]>()
  /** Pairs that cannot be merged, possibly several of one key and type. */
  #kept: SavedPair[] = []
  /** Stale saved pairs that are never merged, because they could revive removed entries. */
  withheld: SavedPair[] = []
  /** Monotonic time at which the remaining pairs of a stale snapshot are merged. */
  useAt: number | undefined
  /** A counter that increases whenever {@link all} changes. */
  revision = 0
  readonly #maxAgeMs: number
  readonly #graceMs: number

  /** `maxAgeMs` is the maximum age at which a snapshot is merged immediately. */
  constructor(maxAgeMs: number, graceMs: number) {
    this.#maxAgeMs = maxAgeMs
    this.#graceMs = graceMs
  }

  get hasHints(): boolean {
    return this.#hints.size > 0
  }

  get hints(): readonly SavedPair[] {
    return [...this.#hints.values()].flat()
  }

  /** All unmerged pairs, for the next snapshot. */
  get all(): readonly SavedPair[] {
    const withheld = this.withheld.map((pair) => ({ ...pair, codecId: WITHHELD_PREFIX + pair.codecId }))
    return [...this.#kept, ...this.hints, ...withheld]
  }

  /**
   * Adds the pairs of a snapshot. Returns those that can be merged immediately: recent ones, and those that the
   * deletion log covers.
   */
  add(
    pairs: readonly KvPair[],
    takenAt: UnixMs,
    now: number,
    wallNow: UnixMs,
    isLogged: (codecId: string) => boolean,
  ): readonly SavedPair[] {
    const recent: SavedPair[] = []
    for (const pair of pairs) {
      const saved = { ...pair, value: pair.value.slice(), savedAtMs: pair.savedAtMs ?? takenAt }
      if (pair.codecId.startsWith(WITHHELD_PREFIX))
        this.withheld.push({ ...saved, codecId: pair.codecId.slice(WITHHELD_PREFIX.length) })
      else if (!this.isOld(saved, wallNow) || isLogged(pair.codecId)) recent.push(saved)
      else this.hint(saved, now)
    }
    this.revision += pairs.length - recent.length
    return recent
  }

  /** Adds a hint, and restarts the grace period. */
  hint(pair: SavedPair, now: number): void {
    this.#hints.set(pair.key, [...(this.#hints.get(pair.key) ?? []), pair])
    this.useAt = now + this.#graceMs
    this.revision++
  }

  /** Whether a pair is so old that tombstones written after it may have been purged. */
  isOld({ savedAtMs }: SavedPair, wallNow: UnixMs): boolean {
    return wallNow - savedAtMs > this.#maxAgeMs
  }

  /** Removes and returns the hints of a codec. */
  takeHintsOf(codecId: string): readonly SavedPair[] {
    const taken = this.hints.filter((pair) => pair.codecId === codecId)
    for (const { key } of taken) {
      const others = this.#hints.get(key)?.filter((pair) => pair.codecId !== codecId) ?? none
      if (others.length > 0) this.#hints.set(key, others)
      else this.#hints.delete(key)
    }
    this.revision += taken.length
    if (this.#hints.size === 0) this.useAt = undefined
    return taken
  }

  /** Keeps a hint for the application to inspect, and out of every merge, in later processes too. */
  withhold(pair: SavedPair): void {
    this.withheld.push(pair)
    this.revision++
  }

  /** Drops the withheld hints of a key that the application deletes. */
  dropWithheld(key: string): void {
    const rest = this.withheld.filter((pair) => pair.key !== key)
    this.revision += this.withheld.length - rest.length
    this.withheld = rest
  }

  /** Keeps a pair that cannot be merged in this process, or not until its type is declared. */
  keep(pair: SavedPair): void {
    this.#kept.push(pair)
    this.revision++
  }

  /** Removes and returns the kept pairs of a type that is declared now. */
  takeCodec(codecId: string): readonly SavedPair[] {
    const taken = this.#kept.filter((pair) => pair.codecId === codecId)
    this.#kept = this.#kept.filter((pair) => pair.codecId !== codecId)
    this.revision += taken.length
    return taken
  }

  /** Removes and returns the hints of a key, or all hints. */
  takeHints(key?: string): readonly SavedPair[] {
    if (this.#hints.size === 0) return none
    const taken = key === undefined ? this.hints : (this.#hints.get(key) ?? none)
    if (key === undefined) this.#hints.clear()
    else this.#hints.delete(key)
    this.revision += taken.length
    if (this.#hints.size === 0) this.useAt = undefined
    return taken
  }
}

const none: readonly SavedPair[] = []

/** Converts a pair from a stale snapshot to its public form, for inspection. */
export function hintOf(pair: KvPair, type: AnyValueType | undefined, ageMs: number): KvHint {
  const { key, codecId, deleted } = pair
  try {
    const value = deleted ? undefined : type?.dropTombstones(type.decode(valueBytes(pair)), undefined).state
    return { key, codecId, value, ageMs }
  } catch {
    return { key, codecId, value: undefined, ageMs }
  }
}
