/** Records deletions in the deletion log, and finds data in a value that the log marks as deleted. */

import { rulesOf } from '../rules/resolve.ts'
import { mergeAt } from '../rules/states.ts'
import { END_OF_TIME, NEVER, type Times } from '../rules/type-rules.ts'
import type { KvBroadcast } from '../types/delegate.ts'
import { asUnixMs, isPlausible, type UnixMs } from '../types/system.ts'
import type { AnyValueType, FindRemoval, KnownDeletions } from '../types/value-type.ts'
import { encodeValue } from '../values/msgpack.ts'
import { register } from '../values/register.ts'
import { encodePair, type KvPair } from './codec.ts'
import { DeletionLog, type LoggedRemoval } from './deletion-log.ts'
import type { Entry } from './entry.ts'

/**
 * The part name under which the deletion of a whole key is logged. It cannot collide, because other part names start
 * with a digit.
 */
const WHOLE_KEY = ''

/**
 * The member downtime that the deletion log should cover. A warning is logged if evictions leave it with a shorter
 * history.
 */
const EXPECTED_ABSENCE_MS = 7 * 24 * 3_600_000

/**
 * The pair that carries the log. A member that does not know the log field reads it as the deletion of an unknown key.
 */
export const LOG_PAIR: KvPair = {
  key: 'hearsay/deletions',
  codecId: register.codecId,
  value: encodeValue([]),
  deleted: true,
  updateTimeMs: NEVER,
}

/** The reason why deleted data may reappear. */
export type UnknownDeletions = 'log-overflow' | 'snapshot-older-than-log'

/** The change that removes deleted data from a value. */
export interface Correction {
  readonly type: AnyValueType
  /** Tombstones of the deleted parts. */
  readonly state: unknown
  /** When the key was deleted, if the value has parts from before that time; otherwise {@link NEVER}. */
  readonly deletedAt: UnixMs
}

const partOf = ({ codecId }: AnyValueType, part: string): string => `${codecId.length} ${codecId}${part}`

export class StaleData {
  readonly log: DeletionLog = new DeletionLog()
  /**
   * Keys with deletion log records that do not apply yet. The store periodically applies the log to them again, and
   * clears this set.
   */
  readonly pending = new Set<string>()
  readonly #tombstoneTimeoutOf: (type: AnyValueType) => number
  /** The time of a restored stale snapshot, kept until a peer's log shows how far back the cluster's log reaches. */
  #awaySinceMs: number | undefined
  #isOverflowReported = false
  /** Monotonic time until which a stale snapshot is withheld from full states. */
  #withheldUntil = Number.NEGATIVE_INFINITY

  constructor(tombstoneTimeoutOf: (type: AnyValueType) => number) {
    this.#tombstoneTimeoutOf = tombstoneTimeoutOf
  }

  /**
   * Logs the deletions in a state that is merged into `current`. Returns true if one of them was new to the log and is
   * old enough to be in effect already. Propagates errors from the value type.
   */
  record(key: string, { type, state, deletedAt }: Correction, current: Entry | undefined, wallNow: UnixMs): boolean {
    const { logs, isSoftState, hasDurableParts } = rulesOf(type)
    if ((!isSoftState || logs !== 'nothing') && deletedAt > (current?.deletedAt ?? NEVER))
      this.log.add(key, { part: WHOLE_KEY, upTo: deletedAt, atMs: deletedAt }, wallNow)
    if (logs !== 'parts' && !hasDurableParts) return false
    const before = current?.type === type ? current.state : type.empty()
    let hasEffectiveRemoval = false
    for (const removal of type.removals?.(state, before) ?? []) {
      const isNew = this.log.add(key, { ...removal, part: partOf(type, removal.part) }, wallNow)
      hasEffectiveRemoval ||= isNew && this.#isInEffect(type, removal, wallNow)
    }
    return hasEffectiveRemoval
  }

  /**
   * Returns the change that removes logged deletions from a value, or `undefined` if the value has no deleted data. Key
   * deletions up to `value.deletedAt` count as already applied. `current` is the stored entry. Propagates errors from
   * the value type.
   */
  correctionOf(key: string, value: Correction, wallNow: UnixMs, current?: Entry): Correction | undefined {
    if (!this.log.mayHave(key)) return undefined
    const { type, state } = value
    let hasRecord = false
    const correction = this.#correctionOf(key, value, wallNow, (removal) => {
      hasRecord = true
      return this.#isInEffect(type, removal, wallNow)
    })
    const find: FindRemoval = (part) => this.log.find(key, partOf(type, part))
    if (hasRecord && this.#tombstoneTimeoutOf(type) > 0 && type.tombstonesFor?.(state, find, END_OF_TIME) !== undefined)
      this.pending.add(key)
    const { withoutPremature } = rulesOf(type).traits
    if (!correction || !withoutPremature || current?.type !== type || correction.deletedAt > NEVER) return correction
    const due = withoutPremature(correction.state, current.state, find)
    return due === undefined ? undefined : { ...correction, state: due }
  }

  /** Returns the time of the logged deletion of a whole key, or {@link NEVER}. */
  keyDeletedAt(key: string, wallNow: UnixMs): UnixMs {
    return asUnixMs(this.#find(key, WHOLE_KEY, wallNow)?.atMs ?? NEVER)
  }

  /** Returns the logged deletions of a key, so that a local edit can get a later timestamp. */
  deletionsOf(key: string, type: AnyValueType, wallNow: UnixMs): KnownDeletions {
    const keyDeletedAt = this.keyDeletedAt(key, wallNow)
    return { keyDeletedAt, find: (part) => this.#findPart(key, type, part, wallNow), latestMs: this.log.latestMs }
  }

  /**
   * Returns the time of the latest logged deletion that would make other members drop part of a local change, if there
   * is one.
   */
  coveredAt(key: string, { type, deletedAt }: Entry, change: unknown, wallNow: UnixMs): number | undefined {
    let latestMs = 0
    const correction = this.#correctionOf(key, { type, state: change, deletedAt }, wallNow, ({ atMs }) => {
      latestMs = Math.max(latestMs, atMs)
      return true
    })
    return correction && Math.max(latestMs, correction.deletedAt)
  }

  /** Returns the log as an encoded {@link LOG_PAIR}, or `undefined` if the log is empty. */
  pair(): Uint8Array | undefined {
    return this.log.isEmpty ? undefined : encodePair({ ...LOG_PAIR, deletionLog: this.log.encode() })
  }

  /** Records that values were restored from a snapshot older than the tombstone retention. */
  restoredOld(takenAt: UnixMs): void {
    this.#awaySinceMs = Math.min(takenAt, this.#awaySinceMs ?? takenAt)
  }

  /**
   * Omits the deletion log and the values that it covers from full states, until {@link release} or the monotonic time
   * `until`. Otherwise a joining member, or one without a log, would receive data that has been deleted since the stale
   * snapshot was taken.
   */
  withhold(until: number): void {
    this.#withheldUntil = until
  }

  /** Stops withholding data, because the store has caught up with other members as far as possible. */
  release(): void {
    this.#withheldUntil = Number.NEGATIVE_INFINITY
  }

  isWithheld(now: number): boolean {
    return now < this.#withheldUntil
  }

  /**
   * Called after a peer's log was merged. Returns, at most once, why a stale snapshot may hold
   * deleted data.
   */
  checkSnapshot(): UnknownDeletions | undefined {
    const sinceMs = this.#awaySinceMs
    this.#awaySinceMs = undefined
    if (sinceMs === undefined) return undefined
    return this.log.horizonMs > sinceMs ? 'snapshot-older-than-log' : undefined
  }

  /** Returns `log-overflow`, at most once, if the log no longer covers the expected downtime of a member. */
  checkOverflow(wallNow: UnixMs): UnknownDeletions | undefined {
    const { horizonMs } = this.log
    if (this.#isOverflowReported || horizonMs === 0 || wallNow - horizonMs >= EXPECTED_ABSENCE_MS) return undefined
    this.#isOverflowReported = true
    return 'log-overflow'
  }

  #correctionOf(
    key: string,
    { type, state, deletedAt: appliedAt }: Correction,
    wallNow: UnixMs,
    counts: (removal: LoggedRemoval) => boolean,
  ): Correction | undefined {
    const { logs, hasDurableParts } = rulesOf(type)
    if ((logs === 'nothing' && !hasDurableParts) || !this.log.mayHave(key)) return undefined
    const findFuture = (part: string): LoggedRemoval | undefined => {
      const removal = this.log.find(key, partOf(type, part))
      return removal && !isPlausible(removal.atMs, wallNow) ? removal : undefined
    }
    let isCovered: boolean | undefined
    const coversParts = (): boolean =>
      (isCovered ??= type.tombstonesFor?.(state, findFuture, END_OF_TIME) !== undefined)
    const coversKey = (atMs: number): boolean => {
      const visible = type.dropTombstones(state, undefined).state
      return type.writtenAfter?.(visible, asUnixMs(atMs), END_OF_TIME) !== visible
    }
    const findPart = (part: string): LoggedRemoval | undefined => {
      const removal = this.#findPart(key, type, part, wallNow, coversParts)
      return removal && counts(removal) ? removal : undefined
    }
    const tombstones = logs === 'keys' ? undefined : type.tombstonesFor?.(state, findPart, wallNow)
    const keyRemoval = logs === 'nothing' ? undefined : this.#find(key, WHOLE_KEY, wallNow, coversKey)
    const loggedAt = asUnixMs(keyRemoval?.atMs ?? NEVER)
    const isDeleted = loggedAt > appliedAt && coversKey(loggedAt)
    if (tombstones === undefined && !isDeleted) return undefined
    return { type, state: tombstones ?? type.empty(), deletedAt: isDeleted ? loggedAt : NEVER }
  }

  /**
   * Looks up a deletion record, ignoring far-future ones. Such a record was logged before the clock was set back, and
   * other members have either rejected it or have their own copy. It is removed as soon as it matches stored data,
   * which it would otherwise delete later. Until then it is kept, because the local clock may be the incorrect one.
   */
  #find(key: string, part: string, wallNow: UnixMs, covers = (_atMs: number) => true): LoggedRemoval | undefined {
    const removal = this.log.find(key, part)
    if (removal === undefined || isPlausible(removal.atMs, wallNow)) return removal
    if (covers(removal.atMs)) this.log.remove(key, part)
    return undefined
  }

  /** Looks up the deletion record of one entry. */
  #findPart(
    key: string,
    type: AnyValueType,
    part: string,
    wallNow: UnixMs,
    covers?: () => boolean,
  ): LoggedRemoval | undefined {
    return this.#find(key, partOf(type, part), rulesOf(type).traits.removesObserved ? END_OF_TIME : wallNow, covers)
  }

  /**
   * Whether a logged removal of a part applies yet. A recent removal is left to its tombstone, and the log takes over
   * halfway through the tombstone's retention, so that clock skew leaves no gap. A removal dated well into the future
   * applies immediately, because its writer may have purged the tombstone before its clock was corrected. Key deletions
   * always apply immediately, since a member that never had the key keeps no tombstone to forward.
   */
  #isInEffect(type: AnyValueType, { atMs }: LoggedRemoval, wallNow: UnixMs): boolean {
    const timeoutMs = this.#tombstoneTimeoutOf(type)
    return timeoutMs > 0 && Math.abs(wallNow - atMs) >= timeoutMs / 2 // mutant: future-removal
  }
}

/** Returns a state without the data that a correction removes. */
export function corrected(state: unknown, { type, state: tombstones, deletedAt }: Correction, times: Times): unknown {
  const merged = mergeAt(type, state, tombstones, times).state
  return deletedAt > NEVER ? type.writtenAfter!(merged, deletedAt, times.plausibleNow) : merged
}

/**
 * Adds the live additions of re-added set elements to a peer's correction, because the tombstones alone would hide
 * those elements.
 */
export function withReplacements(correction: Correction, current: Entry | undefined, times: Times): Correction {
  const { type, state, deletedAt } = correction
  const { replacementsFor } = rulesOf(type).traits
  if (!replacementsFor || current?.type !== type || deletedAt > NEVER) return correction
  const live = replacementsFor(current.visible, state)
  return { ...correction, state: mergeAt(type, state, live, times).state }
}

/**
 * Converts a correction to an ordinary pair. Propagates errors from the
 * value type.
 */
export const correctionPair = (key: string, { type, state, deletedAt }: Correction): KvPair => ({
  key,
  codecId: type.codecId,
  value: type.encode(state),
  deleted: deletedAt > NEVER,
  updateTimeMs: deletedAt,
})

/**
 * Wraps a pair that is not a change of an entry. No part has its name, so it supersedes no change in the gossip queue.
 */
export const correctionItem = (key: string, pair: KvPair): KvBroadcast => ({
  key,
  names: ['\0'],
  version: 0,
  class: 'relayed',
  payload: encodePair(pair),
})
