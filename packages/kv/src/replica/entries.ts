/** The table of stored entries, with their expiry and purge schedules and their total size. */

import { invariant, sumOf } from '@hearsay/runtime/internal'
import { isEmpty } from '../rules/states.ts'
import { NEVER, type Times } from '../rules/type-rules.ts'
import { asUnixMs, isPlausible, type UnixMs } from '../types/system.ts'
import type { AnyValueType, Trimmed } from '../types/value-type.ts'
import { encodePair, LENGTH_BYTES } from './codec.ts'
import { DecodedStates } from './decoded-states.ts'
import { BucketDigests } from './digests.ts'
import { DueKeys } from './due-keys.ts'
import { afterExpiry, Entry, pairOf } from './entry.ts'
import { KeyIndex } from './key-index.ts'
import { PurgeSchedule } from './purge-schedule.ts'
import { MAX_RESERVED_KEYS, type Reserve, reserveOf } from './reserves.ts'
import type { StoreClock } from './store-clock.ts'

const NONE = Number.POSITIVE_INFINITY

/** Tombstone counts for one key. */
export interface KeyTombstones {
  /** Tombstones in the value after the last merge that changed it. */
  readonly remainingCount: number
  /** Tombstones dropped since the key was created. */
  readonly removedTotal: number
}

/** The result of sweeping one key. */
export type Swept =
  /**
   * `change` holds the expired parts, if any. `isSetBack` is true if the clock is earlier than the entry's last change.
   */
  | { readonly kind: 'changed'; readonly entry: Entry; readonly change: unknown; readonly isSetBack: boolean }
  /** The value was empty or deleted, so the key was removed. */
  | { readonly kind: 'purged'; readonly entry: Entry }
  /** The value type threw. The key is not swept again until it changes. */
  | { readonly kind: 'failed'; readonly entry: Entry; readonly cause: unknown }

/** Minimum delay before a sweep, so that a type that reports an expiry but expires nothing cannot cause a busy loop. */
const LEAST_WAIT_MS = 1

/**
 * Maximum delay before a sweep. Expiry follows the wall clock but timers do not, so this bounds the time to notice a
 * clock jump.
 */
const CLOCK_CHECK_MS = 1000

/** Maximum number of keys swept per event-loop turn, which takes a few milliseconds. */
const MAX_SWEPT_KEYS = 512

/**
 * Initial backoff before sweeping a key again when its tombstones are too new to drop because of clock skew. It doubles
 * each time.
 */
const FIRST_RETRY_MS = 1000

/**
 * The entries of a store by key. Deleted entries stay until they are purged.
 *
 * Values of types with `writtenAfter` are swept: their old tombstones are dropped without another write, and the key is
 * removed with the last one. This is not a deletion and is not replicated, so it cannot remove a write that this store
 * has not seen. A copy that arrives later consists of old tombstones, or turns into them when it is merged, and does
 * not recreate the key.
 */
export class EntryTable {
  readonly byKey = new Map<string, Entry>()
  /** The keys that are deleted, or were written after a deletion, which applies again when that write expires. */
  readonly deletedKeys = new Set<string>()
  /** Tombstone counts for each key that has or had tombstones. */
  readonly tombstones = new Map<string, KeyTombstones>()
  /** Tombstones dropped from all values, including those of keys that have been purged since. */
  tombstonesRemoved = 0
  /** For each class of reserved capacity, the stored keys that belong to it. */
  readonly reserved: Readonly<Record<Reserve, Set<string>>> = { rings: new Set(), published: new Set() }
  readonly storedKeys: KeyIndex = new KeyIndex(this.byKey, () => true)
  readonly listedKeys: KeyIndex = new KeyIndex(this.byKey, ({ isListed }) => isListed)
  readonly decoded: DecodedStates = new DecodedStates(this.byKey)
  readonly digests: BucketDigests = new BucketDigests()
  /** The replicated keys that have not been encoded since their last change, with their size when they last were. */
  readonly unencoded = new Map<string, number>()
  /** Upper bound of the size of a full state. It is exact except for the {@link unencoded} keys. */
  totalBytes = 0
  /** Number of entries that are neither deleted nor empty. */
  listedCount = 0
  /** A counter that increases whenever an entry is stored or purged. */
  revision = 0
  /** The highest version of any removed key. New keys start above it, so that no key has the same version twice. */
  retiredVersion = 0
  /** Called with the key of each entry that is stored or purged. */
  readonly keyListeners = new Set<(key: string) => void>()
  /** Monotonic time of the next {@link purge}. */
  purgeAt: number | undefined
  /** The purge times of the deleted keys that {@link sweep} removes instead of {@link purge}. */
  readonly purges: PurgeSchedule
  /** Keys by the wall-clock time of their next sweep. A key is in at most one of `#due` and `#evictable`. */
  readonly #due = new DueKeys()
  readonly #evictable = new DueKeys()
  /** Monotonic time at which sweeping resumes after a sweep has reached its key limit. */
  #resumeAt = Number.NEGATIVE_INFINITY
  readonly #purgeableKeys = new Set<string>()
  readonly #purgeAfterMs: number
  readonly #retentionOf: (type: AnyValueType) => number
  readonly #clock: StoreClock

  /**
   * Deleted keys are purged after `purgeAfterMs`, and tombstones inside values are dropped after `retentionOf` their
   * type. 0 means never.
   */
  constructor(purgeAfterMs: number, retentionOf: (type: AnyValueType) => number, clock: StoreClock) {
    this.purges = new PurgeSchedule(purgeAfterMs)
    this.#clock = clock
    this.#purgeAfterMs = purgeAfterMs
    this.#retentionOf = retentionOf
  }

  /** @internal */
  assertInvariants(): void {
    const entries = [...this.byKey.values()]
    this.digests.assertInvariants(entries)
    invariant(this.totalBytes === sumOf(entries, ({ sentBytes }) => sentBytes), 'totalBytes is the sum of the entries')
    invariant(
      this.listedCount === sumOf(entries, ({ isListed }) => Number(isListed)),
      'listedCount matches the entries',
    )
    invariant(this.#purgeableKeys.size === 0 || this.purgeAt !== undefined, 'deleted keys have a purge scheduled')
    const tables = [this.deletedKeys, this.tombstones, this.unencoded, this.#purgeableKeys, this.#due, this.#evictable]
    for (const table of [...tables, ...Object.values(this.reserved)])
      invariant(table.size === sumOf(entries, ({ key }) => Number(table.has(key))), 'every table has only stored keys')
    for (const entry of entries) {
      const { key, type, sentBytes } = entry
      const isDue = this.#due.has(key)
      if (this.#evictable.has(key)) invariant(entry.isExpired && !isDue, 'an evictable key has expired, and is not due')
      else invariant(entry.expiresAt === undefined || isDue, 'a key with an expiry has a sweep scheduled')
      invariant(
        this.deletedKeys.has(key) === (entry.deleted || entry.deletedAt > NEVER),
        'deletedKeys matches the entries',
      )
      if (sentBytes === 0) continue
      const trueBytes = LENGTH_BYTES + encodePair(pairOf(entry, type.encode(entry.state))).length
      invariant(
        this.unencoded.has(key) ? sentBytes >= trueBytes : sentBytes === trueBytes,
        'sentBytes bounds the encoding',
      )
    }
    this.decoded.assertInvariants()
  }

  /** Returns the `limit` most recently changed keys that are listed, oldest first. It does not sort the whole table. */
  latestKeys(limit: number): string[] {
    const latestOf = (entries: Entry[]): Entry[] => entries.sort((a, b) => a.updatedAt - b.updatedAt).slice(-limit)
    let found: Entry[] = []
    let oldestMs = Number.NEGATIVE_INFINITY
    // Backwards, because newer keys tend to have newer changes, so that most entries fail the first comparison.
    for (const entry of Array.from(this.byKey.values()).reverse()) {
      if (entry.updatedAt <= oldestMs || !entry.isListed || found.push(entry) < 2 * limit) continue
      found = latestOf(found)
      oldestMs = found[0]!.updatedAt
    }
    return latestOf(found).map(({ key }) => key)
  }

  /** Stores the result of a merge. `addedBytes` is the size of the encoded change, or 0 if it is not sent. */
  set(entry: Entry, tombstones: Trimmed<unknown> | undefined, addedBytes: number, now: number, wallNow: UnixMs): void {
    // Skip unknown expired keys. A new member receives many of them, and each would add a label value to the tombstone
    // metrics.
    if (tombstones && (!entry.isExpired || this.byKey.has(entry.key))) this.#countTombstones(entry.key, tombstones)
    this.#put(entry, now, addedBytes)
    this.#schedule(entry, tombstones?.remainingCount ?? 0, wallNow)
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

  /** Whether a new key is eligible for reserved capacity, and some of that capacity is still free. */
  hasReserveFor({ key, type }: Entry): boolean {
    const reserve = reserveOf(key, type.codecId)
    return reserve !== undefined && this.reserved[reserve].size < MAX_RESERVED_KEYS
  }

  get evictableCount(): number {
    return this.#evictable.size
  }

  /**
   * Evicts the earliest expired key other than `needed` before its retention ends, and returns it. Expiry tombstones
   * are expendable, because a late copy of the value expires by itself. Removal tombstones are not, so a key that has
   * any is never evicted.
   */
  evict(needed: string): string | undefined {
    if (this.#evictable.first === needed) {
      this.#due.set(needed, this.#evictable.firstAt)
      this.#evictable.delete(needed)
    }
    const key = this.#evictable.first
    if (key !== undefined) this.remove(key)
    return key
  }

  /**
   * Removes and returns the entries that were deleted longer ago than the timeout. It runs once per timeout while there
   * are deleted keys, so a deleted key is kept for one to two timeouts.
   */
  purge(now: number): readonly Entry[] {
    const purged: Entry[] = []
    for (const key of this.#purgeableKeys) {
      const entry = this.byKey.get(key)
      // The key has been written again since its deletion.
      if (!entry?.deleted) this.#purgeableKeys.delete(key)
      else if (isPurgeable(entry, this.#clock.times, this.#purgeAfterMs)) purged.push(entry)
    }
    for (const { key } of purged) this.remove(key)
    this.purgeAt = this.#purgeableKeys.size > 0 ? now + this.#purgeAfterMs : undefined
    return purged
  }

  /** Returns the monotonic time of the next {@link sweep}, given the current readings of both clocks. */
  sweepAt(now: number, wallNow: UnixMs): number | undefined {
    const waitMs = Math.min(this.#due.firstAt, this.#evictable.firstAt) - wallNow
    if (waitMs === NONE) return undefined
    return waitMs <= 0 ? Math.max(now, this.#resumeAt) : now + Math.min(Math.max(waitMs, LEAST_WAIT_MS), CLOCK_CHECK_MS)
  }

  /** Whether a part of a listed entry may have expired since the last sweep. */
  mayHaveExpired(wallNow: UnixMs): boolean {
    return this.#due.firstAt <= wallNow + LEAST_WAIT_MS
  }

  /** Turns expired parts into tombstones, drops old tombstones, and removes the keys that are left empty. */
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

  /**
   * After the wall clock was set back, schedules a sweep of the keys that changed at a later time, which may have
   * expired too early.
   */
  revisit(wallNow: UnixMs): void {
    for (const { key, rules, updatedAt } of this.byKey.values()) {
      if (updatedAt <= wallNow || !rules.isSwept) continue
      this.#evictable.delete(key)
      this.#due.set(key, wallNow)
    }
  }

  /** Whether a key is due for its purge, has expired parts, or may have expired before the clock was set back. */
  needsSweep(key: string, wallNow: UnixMs): boolean {
    const entry = this.byKey.get(key)
    if (entry === undefined) return false
    if (this.purges.timeOf(entry) <= wallNow) return true
    return (entry.updatedAt > wallNow && entry.rules.isSwept) || entry.at(wallNow) !== entry
  }

  /** Sweeps a stored key ahead of the timer. */
  sweepKey(key: string, now: number, wallNow: UnixMs): readonly Swept[] {
    const swept: Swept[] = []
    this.#sweep(this.byKey.get(key)!, now, wallNow, swept)
    return swept
  }

  #sweep(before: Entry, now: number, wallNow: UnixMs, swept: Swept[]): void {
    const { key, type } = before
    if (this.purges.timeOf(before) <= wallNow) {
      this.remove(key)
      swept.push({ kind: 'purged', entry: before })
      return
    }
    try {
      const isSetBack = before.updatedAt > wallNow
      const isDue = isSetBack || (before.expiresAt ?? NONE) <= wallNow
      const { state = before.state, change } = (isDue ? type.expire?.(before.state, wallNow) : undefined) ?? {}
      const retentionMs = this.#retentionOfSwept(before)
      const left =
        retentionMs > 0 ? type.dropTombstones(state, asUnixMs(this.#clock.times.orderNow - retentionMs)) : undefined
      const kept = left ? left.state : state
      // Never purge a key in the sweep that expires it, even after a clock jump, so that watchers can still read the
      // change.
      if (left && change === undefined && isEmpty(type, kept)) {
        this.remove(key)
        swept.push({ kind: 'purged', entry: before })
        return
      }
      let entry = before
      if (change !== undefined) entry = afterExpiry(before, kept, wallNow)
      else if (kept !== before.state || isSetBack)
        entry = new Entry({ ...before, state: kept, updatedAt: isSetBack ? wallNow : before.updatedAt })
      if (left && this.tombstones.has(key)) this.#countTombstones(key, left)
      if (entry !== before) {
        // The tombstone of an expired part can be larger than the part.
        const isCounted = change !== undefined && before.sentBytes > 0
        this.#put(entry, now, isCounted ? before.rules.encodeBorrowed(change).length : 0)
        swept.push({ kind: 'changed', entry, change, isSetBack })
      }
      this.#schedule(entry, left?.remainingCount ?? 0, wallNow)
    } catch (cause) {
      this.#unschedule(key)
      if (this.purges.timeOf(before) < NONE) this.#due.set(key, this.purges.timeOf(before))
      swept.push({ kind: 'failed', entry: before, cause })
    }
  }

  /**
   * Returns the tombstone retention that a sweep applies to an entry, or 0 to keep all tombstones. dskit types drop
   * tombstones only in merges, and deleted keys are purged as a whole.
   */
  #retentionOfSwept({ type, rules, deleted }: Entry): number {
    return deleted || !rules.isSwept ? 0 : this.#retentionOf(type)
  }

  /**
   * Schedules the next sweep of a key: at its next expiry or its purge, or when the tombstones of its last change are
   * old enough to be dropped.
   */
  #schedule(entry: Entry, tombstoneCount: number, wallNow: UnixMs): void {
    const { key, expiresAt = NONE } = entry
    const retentionMs = tombstoneCount > 0 || entry.isEmpty ? this.#retentionOfSwept(entry) : 0
    const oldAt = retentionMs > 0 ? entry.updatedAt + retentionMs + 1 : NONE
    const dropAt = oldAt > wallNow ? oldAt : wallNow + Math.min(Math.max(wallNow - oldAt, FIRST_RETRY_MS), retentionMs)
    const at = Math.min(Math.max(expiresAt, wallNow + LEAST_WAIT_MS), dropAt, this.purges.timeOf(entry))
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
    this.listedCount += Number(entry.isListed) - Number(before?.isListed ?? false)
    if (entry.deleted || entry.deletedAt > NEVER) this.deletedKeys.add(key)
    else this.deletedKeys.delete(key)
    if (before !== undefined) entry.succeed(before)
    this.storedKeys.changed(before, entry)
    this.listedKeys.changed(before, entry)
    entry.trackDecoding(this.decoded.onDecoded)
    for (const listener of this.keyListeners) listener(key)
    this.digests.changed(entry, before)
    this.#countBytes(entry, before?.sentBytes ?? 0, addedBytes)
    const reserve = reserveOf(key, type.codecId)
    if (reserve) this.reserved[reserve].add(key)
    if (entry.deleted && this.#purgeAfterMs > 0 && !entry.rules.guardsRecreatedKeys) {
      this.#purgeableKeys.add(key)
      this.purgeAt ??= now + this.#purgeAfterMs
    }
  }

  /** Updates the size estimate without encoding: a pair is at most as large as its previous version plus the change. */
  #countBytes(entry: Entry, bytesBefore: number, addedBytes: number): void {
    if (bytesBefore + addedBytes === 0) return
    const { key, isEncoded } = entry
    entry.sentBytes = isEncoded ? LENGTH_BYTES + entry.encoded.length : (bytesBefore || LENGTH_BYTES) + addedBytes
    this.totalBytes += entry.sentBytes - bytesBefore
    if (isEncoded) this.unencoded.delete(key)
    else this.unencoded.getOrInsert(key, bytesBefore)
  }

  remove(key: string): void {
    const entry = this.byKey.get(key)!
    this.revision++
    this.retiredVersion = Math.max(this.retiredVersion, entry.highestVersion)
    this.byKey.delete(key)
    this.listedCount -= Number(entry.isListed)
    this.deletedKeys.delete(key)
    this.storedKeys.changed(entry, undefined)
    this.listedKeys.changed(entry, undefined)
    for (const listener of this.keyListeners) listener(key)
    this.digests.removed(entry)
    this.totalBytes -= entry.sentBytes
    this.unencoded.delete(key)
    this.tombstones.delete(key)
    this.#purgeableKeys.delete(key)
    this.reserved.rings.delete(key)
    this.reserved.published.delete(key)
    this.#unschedule(key)
  }

  #countTombstones(key: string, { remainingCount, removedCount }: Trimmed<unknown>): void {
    this.tombstonesRemoved += removedCount
    const known = this.tombstones.get(key)
    if (known === undefined && remainingCount + removedCount === 0) return
    this.tombstones.set(key, { remainingCount, removedTotal: (known?.removedTotal ?? 0) + removedCount })
  }
}

/** Whether a deleted key is old enough to be purged. With an implausible deletion time, its last update counts. */
function isPurgeable(entry: Entry, times: Times, afterMs: number): boolean {
  const { wallNow, orderNow } = entry.rules.timesOf(times)
  const isIdle = wallNow - entry.updatedAt > afterMs
  if (!isPlausible(entry.deletedAt, asUnixMs(Math.max(wallNow, orderNow)))) return isIdle
  return entry.rules.isPurgeable(entry, asUnixMs(orderNow - afterMs), isIdle)
}
