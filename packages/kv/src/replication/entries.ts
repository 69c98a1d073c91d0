/** What is stored: one entry for each key, when something of it expires or is purged, and how large all of it is. */
import type { AnyValueType } from '../contract.ts'
import { asUnixMs, isPlausible, type UnixMs } from '../system.ts'
import { LENGTH_BYTES } from './codec.ts'
import { BucketDigests } from './digests.ts'
import { DueKeys } from './due-keys.ts'
import { afterExpiry, Entry, isEmpty, SMALL_VALUE_BYTES } from './entry.ts'
import { MAX_RESERVED_KEYS, type Reserve, reserveOf } from './reserves.ts'

const NONE = Number.POSITIVE_INFINITY

/** Tombstone counts for one key. */
export interface KeyTombstones {
  /** Tombstones in the value after the last merge that changed it. */
  readonly remainingCount: number
  /** Tombstones dropped since the key was created. */
  readonly removedTotal: number
}

/** Tombstones that a merge left in a value, and those that it dropped. */
export interface TombstoneCount {
  readonly remainingCount: number
  readonly removedCount: number
}

/** What a sweep did to a key. */
export type Swept =
  /** `change`: what expired; `undefined` if only old tombstones were dropped. `isSetBack`: the clock is before the last change. */
  | { readonly kind: 'changed'; readonly entry: Entry; readonly change: unknown; readonly isSetBack: boolean }
  /** Nothing was left of the value, so the key was removed. */
  | { readonly kind: 'purged'; readonly entry: Entry }
  /** The type threw. The value is not tried again until it changes. */
  | { readonly kind: 'failed'; readonly entry: Entry; readonly cause: unknown }

/** The shortest wait for a sweep, so that a type that expires nothing when it said it would cannot keep the store busy. */
const LEAST_WAIT_MS = 1

/** The longest wait for a sweep. Expiry is by the wall clock and timers are not, so a jump of the clock is noticed within this time. */
const CLOCK_CHECK_MS = 1000

/** Maximum number of keys swept per event-loop turn, which takes a few milliseconds. */
const MAX_SWEPT_KEYS = 512

/** Maximum number of small values that stay decoded after a read. All are released when it is reached. */
export const MAX_DECODED_KEYS = 8192

/** Tombstones that a faster clock has dated outlast their sweep. The wait for the next one doubles, beginning with this. */
const FIRST_RETRY_MS = 1000

/**
 * The entries of a store by key. Deleted ones stay until they are purged.
 *
 * Values of types with `writtenAfter` are swept: their old tombstones are dropped without another write, and the key goes with the last
 * one. That is no deletion and nothing is sent, so it cannot remove a write that this store does not know of. A copy that arrives later
 * consists of old tombstones, or turns into them when it is merged, and does not create the key again.
 */
export class EntryTable {
  readonly byKey = new Map<string, Entry>()
  /** Of each key that has or had tombstones. */
  readonly tombstones = new Map<string, KeyTombstones>()
  /** The keys that may use each reserve. */
  readonly reserved: Readonly<Record<Reserve, Set<string>>> = { rings: new Set(), published: new Set() }
  readonly digests: BucketDigests = new BucketDigests(this.byKey)
  /** The keys that are sent, and have not been encoded since their last change. */
  readonly unencoded = new Set<string>()
  /** Upper bound of the size of a full state. It is exact but for the {@link unencoded} keys. */
  totalBytes = 0
  /** Grows with each entry that is stored or purged. */
  revision = 0
  /** Monotonic time of the next {@link purge}. */
  purgeAt: number | undefined
  /** By the wall-clock time of their next sweep. A key is in at most one of the two. */
  readonly #due = new DueKeys()
  readonly #evictable = new DueKeys()
  /** Monotonic time before which no sweep follows one that was cut short. */
  #resumeAt = Number.NEGATIVE_INFINITY
  readonly #deletedKeys = new Set<string>()
  readonly #decodedKeys = new Set<string>()
  readonly #purgeAfterMs: number
  readonly #retentionOf: (type: AnyValueType) => number
  readonly #orderNowOf: (type: AnyValueType) => UnixMs

  /**
   * Deleted keys are purged after `purgeAfterMs`, and tombstones inside values are dropped after `retentionOf` their type; 0: never. Their
   * timestamps are compared with `orderNowOf` their type.
   */
  constructor(
    purgeAfterMs: number,
    retentionOf: (type: AnyValueType) => number,
    orderNowOf: (type: AnyValueType) => UnixMs,
  ) {
    this.#orderNowOf = orderNowOf
    this.#purgeAfterMs = purgeAfterMs
    this.#retentionOf = retentionOf
  }

  /** Stores the result of a merge. `addedBytes` is the size of the encoded change, or 0 if it is not sent. */
  set(entry: Entry, tombstones: TombstoneCount | undefined, addedBytes: number, now: number, wallNow: UnixMs): void {
    // Not for each expired key that a new member is sent: these counts are metrics with the key as a label.
    if (tombstones && (!entry.isExpired || this.byKey.has(entry.key))) this.#countTombstones(entry.key, tombstones)
    this.#put(entry, now, addedBytes)
    this.#schedule(entry, tombstones?.remainingCount ?? 0, wallNow)
  }

  /** Returns the visible value of an entry, and keeps it decoded for later reads. */
  read(entry: Entry): unknown {
    if (entry.retain() && entry.sizeBytes <= SMALL_VALUE_BYTES && !this.#decodedKeys.has(entry.key)) {
      if (this.#decodedKeys.size >= MAX_DECODED_KEYS) {
        for (const key of this.#decodedKeys) this.byKey.get(key)?.release()
        this.#decodedKeys.clear()
      }
      this.#decodedKeys.add(entry.key)
    }
    return entry.visible
  }

  /** Encodes one of the {@link unencoded} keys, and counts its exact size. */
  measure(key: string): void {
    const entry = this.byKey.get(key)
    if (entry === undefined || !this.unencoded.delete(key)) return
    try {
      const sentBytes = LENGTH_BYTES + entry.encoded.length
      this.totalBytes += sentBytes - entry.sentBytes
      entry.sentBytes = sentBytes
    } catch {
      // A value that cannot be encoded is not sent.
    }
  }

  /** Whether the reserve of a new key, if it has one, can take it. */
  hasReserveFor({ key, type }: Entry): boolean {
    const reserve = reserveOf(key, type.codecId)
    return reserve !== undefined && this.reserved[reserve].size < MAX_RESERVED_KEYS
  }

  get canEvict(): boolean {
    return this.#evictable.first !== undefined
  }

  /**
   * Removes the key that expired first, other than `needed`, before its retention time is over, and returns it. A late copy of an expired
   * value expires by itself, so its tombstones are expendable. Those of a removal are not: a key in which a merge has left any is kept.
   */
  evict(needed: string): string | undefined {
    if (this.#evictable.first === needed) {
      this.#due.set(needed, this.#evictable.firstAt)
      this.#evictable.delete(needed)
    }
    const key = this.#evictable.first
    if (key !== undefined) this.#remove(key)
    return key
  }

  /**
   * Removes keys that were deleted longer ago than the timeout, and returns them. It runs once in a timeout, while there are
   * deleted keys, so that one is kept for one to two timeouts.
   */
  purge(now: number, wallNow: UnixMs): readonly string[] {
    const purged: string[] = []
    for (const key of this.#deletedKeys) {
      const entry = this.byKey.get(key)
      // It was written again.
      // mutant: written-again
      if (!entry?.deleted) this.#deletedKeys.delete(key)
      else if (isPurgeable(entry, wallNow, this.#orderNowOf(entry.type), this.#purgeAfterMs)) purged.push(key)
    }
    for (const key of purged) this.#remove(key)
    this.purgeAt = this.#deletedKeys.size > 0 ? now + this.#purgeAfterMs : undefined
    return purged
  }

  /** Monotonic time of the next {@link sweep}, by the two clocks as they are now. */
  sweepAt(now: number, wallNow: UnixMs): number | undefined {
    const waitMs = Math.min(this.#due.firstAt, this.#evictable.firstAt) - wallNow
    if (waitMs === NONE) return undefined
    return waitMs <= 0 ? Math.max(now, this.#resumeAt) : now + Math.min(Math.max(waitMs, LEAST_WAIT_MS), CLOCK_CHECK_MS)
  }

  /** Turns what has expired into tombstones, drops old tombstones, and removes the keys of which nothing is left. */
  sweep(now: number, wallNow: UnixMs): readonly Swept[] {
    const swept: Swept[] = []
    for (let count = 0; count < MAX_SWEPT_KEYS; count++) {
      const queue = this.#due.firstAt <= this.#evictable.firstAt ? this.#due : this.#evictable
      if (queue.firstAt > wallNow) return swept
      this.#sweep(this.byKey.get(queue.first!)!, now, wallNow, swept)
    }
    this.#resumeAt = now + LEAST_WAIT_MS
    return swept
  }

  /** The wall clock was set back. Sweeps the keys that changed at a later time, since they may have expired too early. */
  revisit(wallNow: UnixMs): void {
    for (const { key, type, updatedAt } of this.byKey.values()) {
      if (updatedAt <= wallNow || type.writtenAfter === undefined) continue
      this.#evictable.delete(key)
      this.#due.set(key, wallNow)
    }
  }

  /** Sweeps one key ahead of the timer, if something in it has expired, or may have expired before the clock was set back. */
  sweepKey(key: string, now: number, wallNow: UnixMs): readonly Swept[] {
    const entry = this.byKey.get(key)
    const swept: Swept[] = []
    if (entry === undefined) return swept
    const isSetBack = entry.updatedAt > wallNow && entry.type.writtenAfter !== undefined
    if (isSetBack || entry.at(wallNow) !== entry) this.#sweep(entry, now, wallNow, swept)
    return swept
  }

  #sweep(before: Entry, now: number, wallNow: UnixMs, swept: Swept[]): void {
    const { key, type } = before
    try {
      const isSetBack = before.updatedAt > wallNow // mutant: revisit-expiry
      const isDue = isSetBack || (before.expiresAt ?? NONE) <= wallNow
      const { state = before.state, change } = (isDue ? type.expire?.(before.state, wallNow) : undefined) ?? {}
      const retentionMs = this.#retentionOfSwept(before)
      const left =
        retentionMs > 0 ? type.dropTombstones(state, asUnixMs(this.#orderNowOf(type) - retentionMs)) : undefined
      const kept = left ? left.state : state
      // A key that has just expired stays for the retention time even after a jump of the clock, so that watchers can read the change.
      if (left && change === undefined && isEmpty(type, kept)) {
        this.#remove(key)
        swept.push({ kind: 'purged', entry: before })
        return
      }
      let entry = before
      if (change !== undefined) entry = afterExpiry(before, kept, wallNow)
      else if (kept !== before.state || isSetBack)
        entry = new Entry({ ...before, state: kept, updatedAt: isSetBack ? wallNow : before.updatedAt })
      if (left && this.tombstones.has(key)) this.#countTombstones(key, left)
      if (entry !== before) {
        this.#put(entry, now)
        swept.push({ kind: 'changed', entry, change, isSetBack })
      }
      this.#schedule(entry, left?.remainingCount ?? 0, wallNow)
    } catch (cause) {
      this.#unschedule(key)
      swept.push({ kind: 'failed', entry: before, cause })
    }
  }

  /** 0 where sweeps drop nothing: dskit drops tombstones only in merges, and a deleted key is purged as a whole. */
  #retentionOfSwept({ type, deleted }: Entry): number {
    return deleted || type.writtenAfter === undefined ? 0 : this.#retentionOf(type)
  }

  /** Plans the next sweep of a key: at its next expiry, or when the tombstones of its last change are old enough to be dropped. */
  #schedule(entry: Entry, tombstoneCount: number, wallNow: UnixMs): void {
    const { key, expiresAt = NONE } = entry
    const retentionMs = tombstoneCount > 0 || entry.isEmpty ? this.#retentionOfSwept(entry) : 0
    const oldAt = retentionMs > 0 ? entry.updatedAt + retentionMs + 1 : NONE
    const dropAt = oldAt > wallNow ? oldAt : wallNow + Math.min(Math.max(wallNow - oldAt, FIRST_RETRY_MS), retentionMs)
    const at = Math.min(Math.max(expiresAt, wallNow + LEAST_WAIT_MS), dropAt)
    if (at === NONE) return this.#unschedule(key)
    const isEvictable = entry.isExpired && !this.tombstones.has(key)
    const [queue, other] = isEvictable ? [this.#evictable, this.#due] : [this.#due, this.#evictable]
    other.delete(key)
    queue.set(key, at)
  }

  #unschedule(key: string): void {
    this.#due.delete(key)
    this.#evictable.delete(key)
  }

  #put(entry: Entry, now: number, addedBytes = 0): void {
    const { key, type } = entry
    const before = this.byKey.get(key)
    this.revision++
    this.byKey.set(key, entry)
    this.digests.changed(key, before)
    this.#countBytes(entry, before?.sentBytes ?? 0, addedBytes)
    const reserve = reserveOf(key, type.codecId)
    if (reserve) this.reserved[reserve].add(key)
    if (entry.deleted && this.#purgeAfterMs > 0) {
      this.#deletedKeys.add(key)
      this.purgeAt ??= now + this.#purgeAfterMs
    }
  }

  /** A pair is at most as large as its predecessor and the change together, so it need not be encoded at each change. */
  #countBytes(entry: Entry, bytesBefore: number, addedBytes: number): void {
    if (bytesBefore + addedBytes === 0) return
    const { key, isEncoded } = entry
    entry.sentBytes = isEncoded ? LENGTH_BYTES + entry.encoded.length : (bytesBefore || LENGTH_BYTES) + addedBytes
    this.totalBytes += entry.sentBytes - bytesBefore
    if (isEncoded) this.unencoded.delete(key)
    else this.unencoded.add(key)
  }

  #remove(key: string): void {
    const entry = this.byKey.get(key)!
    this.revision++
    this.byKey.delete(key)
    this.digests.removed(entry)
    this.totalBytes -= entry.sentBytes
    this.unencoded.delete(key)
    this.tombstones.delete(key)
    this.#deletedKeys.delete(key)
    this.#decodedKeys.delete(key)
    this.reserved.rings.delete(key)
    this.reserved.published.delete(key)
    this.#unschedule(key)
  }

  #countTombstones(key: string, { remainingCount, removedCount }: TombstoneCount): void {
    const known = this.tombstones.get(key)
    if (known === undefined && remainingCount + removedCount === 0) return
    this.tombstones.set(key, { remainingCount, removedTotal: (known?.removedTotal ?? 0) + removedCount })
  }
}

/**
 * Whether a deleted key is old enough to be purged. Its age counts from the last update where the deletion time is not plausible, and where
 * the value has tombstones that are younger than the deletion: they must not be forgotten before the others have them.
 */
function isPurgeable(entry: Entry, wallNow: UnixMs, orderNow: UnixMs, afterMs: number): boolean {
  const { type, state, deletedAt, updatedAt } = entry
  const isIdle = wallNow - updatedAt > afterMs
  if (!isPlausible(deletedAt, asUnixMs(Math.max(wallNow, orderNow)))) return isIdle
  if (type.writtenAfter === undefined || isEmpty(type, state)) return orderNow - deletedAt > afterMs
  // The tombstone of a write from a faster clock is dated later, and the deletion log takes over only after that time.
  return isIdle && !hasTombstonesSince(type, state, asUnixMs(orderNow - afterMs)) // mutant: purge-future-tombstones
}

function hasTombstonesSince(type: AnyValueType, state: unknown, time: UnixMs): boolean {
  try {
    return type.dropTombstones(state, time).remainingCount > 0
  } catch {
    // Whoever reads the value is told.
    return false
  }
}
