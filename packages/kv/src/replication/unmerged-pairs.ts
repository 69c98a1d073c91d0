/** Pairs that are kept without being merged: those of undeclared types, and those of an old snapshot. */
import type { AnyValueType } from '../contract.ts'
import type { UnixMs } from '../system.ts'
import { type KvPair, valueBytes } from './codec.ts'

/** Maximum total size of the stored values with undeclared types. */
export const MAX_UNDECLARED_BYTES = 1024 * 1024

/** Counted for each pair besides its bytes, so that there is a bound for tiny pairs, too. */
const PAIR_OVERHEAD_BYTES = 128

/** A value of an undeclared type. It is kept for inspection only and is never replicated. */
export interface UndeclaredPair {
  readonly key: string
  readonly codecId: string
  readonly value: Uint8Array
  readonly deleted: boolean
  readonly receivedAt: UnixMs
}

/** The last pair of each key whose type is not declared. Those received the longest ago are dropped first. */
export class UndeclaredPairs {
  readonly byKey = new Map<string, UndeclaredPair>()
  /** Bytes of all pairs, with {@link PAIR_OVERHEAD_BYTES} for each. */
  bytes = 0

  /** Keeps a copy of a pair, unless it is larger than the whole bound. */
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

  /** Drops the pairs of a codec, which was declared. */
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

/** A key from a stale snapshot that has not been merged yet. */
export interface KvHint {
  readonly key: string
  readonly codecId: string
  /** The value without tombstones, or `undefined` if the key was deleted or cannot be decoded. */
  readonly value: unknown
  /** Age of the snapshot in milliseconds. */
  readonly ageMs: number
}

/** A pair of a snapshot, which is kept as it was until it is merged. */
export type SavedPair = KvPair & { readonly savedAtMs: UnixMs }

/**
 * Pairs of a snapshot that are not merged yet. When a snapshot is older than tombstones are kept, entries that were removed since
 * would come back with it, unless the deletion log covers their type. Its other pairs, such as rings, are hints until the key is written here,
 * or no peer has sent it for a while.
 *
 * Pairs that cannot be merged, since their type is not declared or cannot read them, are kept. The next snapshot has all of them again,
 * so that nothing is lost by a start that does not know their types.
 */
export class SnapshotPairs {
  /** By key. Values of several types may have been saved for one. */
  readonly #hints = new Map<string, readonly SavedPair[]>()
  /** By codec and key. */
  readonly #kept = new Map<string, SavedPair>()
  /** Monotonic time at which the remaining hints are used. */
  useAt: number | undefined
  readonly #maxAgeMs: number
  readonly #graceMs: number

  /** `maxAgeMs`: the age up to which a snapshot is merged at once. */
  constructor(maxAgeMs: number, graceMs: number) {
    this.#maxAgeMs = maxAgeMs
    this.#graceMs = graceMs
  }

  get hints(): readonly SavedPair[] {
    return [...this.#hints.values()].flat()
  }

  /** Everything that is not merged, for the next snapshot. */
  get all(): readonly SavedPair[] {
    return [...this.#kept.values(), ...this.hints]
  }

  /** Adds a snapshot. Returns the pairs to merge at once: those that are recent, and those whose codec `isLogged`. */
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
      if (!this.isOld(saved, wallNow) || isLogged(pair.codecId)) recent.push(saved)
      else this.#hints.set(pair.key, [...(this.#hints.get(pair.key) ?? []), saved])
    }
    if (this.#hints.size > 0) this.useAt = now + this.#graceMs
    return recent
  }

  /** Whether tombstones that are younger than a pair may be gone. */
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
    if (this.#hints.size === 0) this.useAt = undefined
    return taken
  }

  /** Keeps a pair that cannot be merged in this process, or not until its type is declared. */
  keep(pair: SavedPair): void {
    this.#kept.set(`${pair.codecId.length} ${pair.codecId}${pair.key}`, pair)
  }

  /** Removes and returns the kept pairs of a type that is declared now. */
  takeCodec(codecId: string): readonly SavedPair[] {
    const taken = [...this.#kept].filter(([, pair]) => pair.codecId === codecId)
    for (const [name] of taken) this.#kept.delete(name)
    return taken.map(([, pair]) => pair)
  }

  /** Removes and returns the hints of a key, or all hints. */
  takeHints(key?: string): readonly SavedPair[] {
    if (this.#hints.size === 0) return none
    const taken = key === undefined ? this.hints : (this.#hints.get(key) ?? none)
    if (key === undefined) this.#hints.clear()
    else this.#hints.delete(key)
    if (this.#hints.size === 0) this.useAt = undefined
    return taken
  }
}

const none: readonly SavedPair[] = []

/** A pair of an old snapshot for people to look at. */
export function hintOf(pair: KvPair, type: AnyValueType | undefined, ageMs: number): KvHint {
  const { key, codecId, deleted } = pair
  try {
    const value = deleted ? undefined : type?.dropTombstones(type.decode(valueBytes(pair)), undefined).state
    return { key, codecId, value, ageMs }
  } catch {
    return { key, codecId, value: undefined, ageMs }
  }
}
