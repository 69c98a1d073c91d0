/**
 * Interprets a row, which is what `load` returns. That it differs from what was saved proves nothing by itself: `save`
 * may omit fields, the database may set some, a replica may lag, and some clients report a missing row while their
 * server is down. So each field is also compared with the previous result of `load`.
 */
import {
  at,
  type Difference,
  differences,
  includesAll,
  isEqual,
  isPartOf,
  isScalar,
  lengthOf,
  numberOf,
} from './differences.ts'

/** The decoded snapshots that a copy knows of its key. */
export interface Known {
  readonly current: unknown
  /** The state when it was last loaded or saved. */
  readonly base: unknown
  /** False for a copy from an earlier release. `base` is then the current state, and any field may be unsaved. */
  readonly hasBase: boolean
  /** The last row that showed no other writer. */
  readonly loaded: unknown
  /** Whether the copy has been saved since that row was loaded. */
  readonly hasUnreadSave: boolean
  /** Whether these are partial outlines, which may hide what another writer has changed. */
  readonly isPartial: boolean
  /** Whether a save that timed out is missing from the attempts. */
  readonly hasEvictedAttempt: boolean
  /** What its unsuccessful saves were writing. */
  readonly attempts: readonly { readonly value: unknown; readonly isRefused: boolean }[]
}

/** The differences between a row and the write of the copy that is closest to it. */
export interface Comparison {
  /** The index of that write among the attempts, or -1 for the base. */
  readonly attempt: number
  /** Whether the row contains data of that write, which rules out a missing row. */
  readonly showsWrite: boolean
  /** Whether a failed save has written only some of its data, so that the row has to be written again. */
  readonly isIncomplete?: boolean
  /** Whether no remembered save has that data, so that the row could also be another writer's. */
  readonly isAssumed?: boolean
  /** Scalars that have advanced in the row only, as a version does. Adopting them overwrites nobody's change. */
  readonly updates: readonly Difference[]
  /** Fields that either are not stored intact, or were reverted by another writer. */
  readonly ambiguous: readonly Difference[]
  readonly unexplained: readonly Difference[]
}

const VERSION_NAME = /^_*(_v|rev|revision|e_?tag|cas|(lock|row|resource)?_?version)$/i
/** Numbers from this value on are timestamps rather than counters. */
const FIRST_TIMESTAMP = 1e9
/** Maximum number of fields that a sharded state remembers as set by `save`, as set by methods, and as stored. */
export const MAX_LEARNED_FIELDS = 64

export class RowComparison {
  readonly #setBySave = new Set<string>()
  /** The fields in which a check has found unsaved changes. */
  readonly #setByMethods = new Set<string>()
  /** The fields that saves have changed while another host's save could overwrite them. */
  readonly contested: Set<string> = new Set()
  /** A time counts as a version only after a refusal, because the database may replace it with its own. */
  readonly #timesSetBySave = new Set<string>()
  /** The fields that `load` has returned as they were saved, each with the length of its longest list. */
  readonly #stored = new Map<string, number>()
  /** Whether `save` has set a version in a state, and so is presumably conditional. */
  isVersioned = false
  /** The path of the fencing token, once a check has found one. */
  tokenPath: string | undefined

  /** Records fields that `save` is known to set, so that versions of any name are recognized. */
  learn(found: readonly Difference[]): void {
    for (const each of found) {
      const names = isTime(each) ? this.#timesSetBySave : this.#setBySave
      if (names.size < MAX_LEARNED_FIELDS) names.add(each.path.join('.'))
      this.isVersioned ||= this.isVersion(each)
    }
  }

  learnContested(found: readonly Difference[]): void {
    for (const { path } of found) if (this.contested.size < MAX_LEARNED_FIELDS) this.contested.add(path.join('.'))
  }

  /** Learns from a row that was read back just after a save. */
  learnStored(row: unknown, { base, loaded }: Known): void {
    for (const { path, after } of differences(loaded, row)) {
      const name = path.join('.')
      if (isEqual(after, at(base, path)) && this.#stored.size < MAX_LEARNED_FIELDS)
        this.#stored.set(name, Math.max(this.#stored.get(name) ?? 0, lengthOf(after)))
    }
  }

  /** Whether rows are known to keep the field. So they do if they have an entry that the state has deleted. */
  isStored({ path, before }: Difference): boolean {
    return (before === undefined && path.length > 1) || this.#stored.has(path.join('.'))
  }

  /** Whether a difference is a version that has advanced. */
  readonly isVersion = (each: Difference): boolean => hasAdvanced(each) && this.#isVersionField(each)

  /** Like {@link isVersioned}, but also before the first successful save. */
  hasVersion(state: unknown): boolean {
    return (
      this.isVersioned ||
      (!ArrayBuffer.isView(state) && Object.keys(Object(state)).some((name) => VERSION_NAME.test(name)))
    )
  }

  #isVersionField({ path }: Difference): boolean {
    return VERSION_NAME.test(path.at(-1) ?? '') || this.#setBySave.has(path.join('.'))
  }

  /** Returns the versions that have gone back, as when the database has lost its latest commits, or the whole row. */
  rolledBack(row: unknown, { base, loaded }: Known): Difference[] {
    const isEarlier = (each: Difference): boolean => !hasAdvanced(each) || isEqual(each.after, at(loaded, each.path))
    return differences(base, row).filter(
      (each) => this.#isVersionField(each) && isScalar(each.after) && isEarlier(each),
    )
  }

  /** Whether a save has changed nothing but its version, rather than recorded its progress. */
  isVersionChange(found: readonly Difference[]): boolean {
    return found.every((each) => this.isVersion(each) || isTime(each)) || (found.length === 1 && found.every(isStep))
  }

  /** `hadRival` says that another holder has probably served the key, and `isContended` that one may have. */
  compare(row: unknown, known: Known, hadRival: boolean, isContended: boolean): Comparison {
    for (const { path } of differences(known.base, known.current))
      if (this.#setByMethods.size < MAX_LEARNED_FIELDS) this.#setByMethods.add(path.join('.'))
    const fromBase = differences(known.base, row)
    let closest = this.#compareWith(-1, row, known, hadRival)
    let distance = fromBase.length
    for (const [attempt, { value, isRefused }] of distance > 0 ? known.attempts.entries() : []) {
      const { length } = differences(value, row)
      if (length === 0) return { attempt, showsWrite: true, updates: [], ambiguous: [], unexplained: [] }
      const isFromAttempt = ({ path, before, after }: Difference): boolean =>
        isEqual(after, at(value, path)) || (isPartOf(after, at(value, path)) && !isPartOf(after, before))
      if (!fromBase.some(isFromAttempt)) continue
      let next = this.#compareWith(attempt, row, known, hadRival)
      if (!isRefused && !hadRival) next = this.#asCommitted(next, fromBase, known)
      // A client that retries is refused by its own commit. But another holder may have made the same change.
      // Without later changes, a conflict loses nothing in the first case, and allows a merge in the second.
      const isMergeable = isContended && isEqual(value, known.current) && !fromBase.some(hasGrown)
      if (isRefused && (hadRival || isMergeable || next.ambiguous.length > 0)) continue
      // Of two attempts that match equally well, the later one is the likelier to have committed.
      const hasItsData = !isRefused && differences(value, row).every(this.isVersion) && !fromBase.every(this.isVersion)
      const isCloser = hasItsData || length < distance || (length === distance && closest.attempt >= 0)
      if (next.unexplained.length > 0 || (closest.unexplained.length === 0 && !isCloser)) continue
      closest = next
      distance = length
    }
    return (!hadRival && this.#asPartialWrite(closest, known, isContended)) || closest
  }

  /**
   * A row with the next version and data of an attempt is the result of that attempt. So `load` has derived the fields
   * that the copy has not changed, and filtered those that lack items.
   */
  #asCommitted(comparison: Comparison, fromBase: readonly Difference[], { base, current }: Known): Comparison {
    const isNext = (each: Difference): boolean => isStep(each) || Number.isNaN(numberOf(each.after))
    if (!fromBase.some((each) => this.isVersion(each) && isNext(each))) return comparison
    const { updates, ambiguous, unexplained } = comparison
    const derived = unexplained.filter((each) => isSameIn(base, each) && isSameIn(current, each))
    const filtered = unexplained.filter((each) => !derived.includes(each))
    if (!filtered.every(({ before, after }) => isPartOf(after, before))) return comparison
    return { ...comparison, updates: [...updates, ...derived], ambiguous: [...ambiguous, ...filtered], unexplained: [] }
  }

  /** A save with several statements can fail between them. The row then has its version, and only some of its data. */
  #asPartialWrite(comparison: Comparison, known: Known, isContended: boolean): Comparison | undefined {
    const { attempts, current, hasEvictedAttempt } = known
    const { updates, unexplained } = comparison
    const versions = unexplained.filter(this.isVersion)
    const data = unexplained.filter((each) => !this.isVersion(each) && !isTime(each))
    // A list that has lost items needs a version that the attempt can have raised, or the row may be a missing one.
    const mayHaveDeleted = (value: unknown): boolean =>
      versions.some((each) => !this.isVersioned || isSameIn(value, each))
    const isFrom = (value: unknown, each: Difference): boolean =>
      isEqual(each.after, at(value, each.path)) ||
      (!isContended && (hasGrown(each) || mayHaveDeleted(value)) && includesAll(at(value, each.path), each.after))
    const isWritten = (each: Difference): boolean =>
      (hasEvictedAttempt && !isContended && versions.length > 0 && !isSameIn(current, each)) ||
      attempts.some(({ value, isRefused }) => !isRefused && isFrom(value, each))
    if (data.length === 0 || !data.every(isWritten)) return undefined
    const isRemembered = ({ path, after }: Difference): boolean =>
      attempts.some(({ value }) => isEqual(after, at(value, path)))
    const isAssumed = versions.length > 0 && !data.every(isRemembered)
    return {
      ...comparison,
      showsWrite: true,
      isIncomplete: true,
      isAssumed,
      updates: [...updates, ...versions],
      unexplained: [],
    }
  }

  #compareWith(attempt: number, row: unknown, known: Known, hadRival: boolean): Comparison {
    const { current, base, loaded, attempts } = known
    const [written, previous] = attempt < 0 ? [base, loaded] : [attempts[attempt]!.value, base]
    const isUnread = attempt >= 0 || known.hasUnreadSave
    const found = differences(written, row)
    const hasNewVersion = found.some(this.isVersion)
    const hasOnlyAdvanced = found.every((each) => hasAdvanced(each) || isEqual(each.after, at(loaded, each.path)))
    const isRewritten = hadRival || hasNewVersion
    const isUnchanged = (each: Difference): boolean =>
      isSameIn(current, each) && (known.hasBase || this.isVersion(each))
    const kindOf = (each: Difference): 'updates' | 'ambiguous' | 'unexplained' | 'unstored' => {
      const { path, after } = each
      if (isEqual(after, at(loaded, path))) {
        if (!isUnread) return 'unstored'
        return isRewritten && this.#stored.has(path.join('.')) ? 'unexplained' : 'ambiguous'
      }
      const isVersion = this.isVersion(each)
      const mayHideRival = known.isPartial && hadRival && isVersion && !isStep(each)
      const isUntouched = isUnchanged(each) && isSameIn(previous, each)
      // A lagging replica can show a value that methods have set and reset since.
      const mayBeOutdated =
        !isRewritten && (this.#setByMethods.has(path.join('.')) || !(isTime(each) || hasOnlyAdvanced))
      if (isUnread && hasAdvanced(each) && isUntouched && !mayHideRival && !mayBeOutdated) return 'updates'
      // Without a version, a change to a column that no method has touched is no conflict.
      const isColumn = path.length > 0 && (isScalar(after) || !isEmpty(after))
      if (hadRival && isUntouched && isColumn && !hasNewVersion && !known.isPartial) return 'updates'
      if (isUnread && !isVersion && (isTime(each) || this.#mayBeTruncated(each, loaded))) return 'ambiguous'
      // The methods may write the row themselves.
      const mayBeCounted = hadRival && typeof after === 'number' && !isVersion
      return isEqual(after, at(current, path)) && attempts.length === 0 && !mayBeCounted ? 'ambiguous' : 'unexplained'
    }
    const kinds = found.map(kindOf)
    const ofKind = (kind: (typeof kinds)[number]): Difference[] => found.filter((_, index) => kinds[index] === kind)
    const [updates, ambiguous, unexplained] = [ofKind('updates'), ofKind('ambiguous'), ofKind('unexplained')]
    // A new version with the same data is harmless. It may be that of a save whose changes are not visible in the row.
    const mayHaveCommitted = !hadRival && attempts.some(({ isRefused }) => !isRefused)
    const isSameData = unexplained.every((each) => isUnchanged(each) && (this.isVersion(each) || isTime(each)))
    if (isSameData && (mayHaveCommitted || (ambiguous.length === 0 && !known.isPartial)))
      updates.push(...unexplained.splice(0))
    if (this.#hasSameVersion(row, base)) ambiguous.push(...unexplained.splice(0))
    const showsWrite = differences(previous, row).some(
      ({ path, after }) => isUnread && !isEmpty(after) && isPartOf(after, at(written, path)),
    )
    return { attempt, showsWrite, updates, ambiguous, unexplained }
  }

  /** A limit on a list cannot be lower than a length that `load` has returned before. */
  #mayBeTruncated({ path, before, after }: Difference, loaded: unknown): boolean {
    const longest = Math.max(lengthOf(at(loaded, path)), this.#stored.get(path.join('.')) ?? 0)
    return lengthOf(after) >= longest && !isEqual(before, at(loaded, path)) && isPartOf(after, before)
  }

  #hasSameVersion(row: unknown, base: unknown): boolean {
    const versions = Array.from(this.#setBySave, (path) => [base, row].map((each) => at(each, path.split('.')))).filter(
      ([own]) => (own || own === 0) && isScalar(own),
    )
    const isNotLater = ([own, found]: unknown[]): boolean =>
      isEqual(found, own) || (Boolean(found) && numberOf(found) < numberOf(own))
    return versions.length > 0 && versions.every(isNotLater)
  }

  /** Whether a row proves another writer: it has a later version, or other additions to a list than the copy has. */
  isNewer(comparison: Comparison, { current, attempts }: Known): boolean {
    const { ambiguous, unexplained } = comparison
    const isLater = (each: Difference): boolean => hasAdvanced(each) && this.#timesSetBySave.has(each.path.join('.'))
    if (attempts.at(-1)?.isRefused && hasOtherData(comparison) && [...ambiguous, ...unexplained].some(isLater))
      return true
    return unexplained.some((each) => {
      const { path, before, after } = each
      const own = at(current, path)
      // A nested version may belong to a related row that `save` never writes.
      const isOfRow = path.length === 1 || this.#setBySave.has(path.join('.')) || attempts.at(-1)?.isRefused === true
      if (this.isVersion(each)) return isOfRow && !isEqual(after, own) && !(numberOf(after) < numberOf(own))
      // The database may replace fields of the items that a save with an unknown outcome has added.
      const mayBeFrom = ({ value, isRefused }: Known['attempts'][number]): boolean =>
        isPartOf(after, at(value, path)) || (!isRefused && lengthOf(after) === lengthOf(at(value, path)))
      const isOwn = isPartOf(after, own) || attempts.some(mayBeFrom)
      return hasGrown(each) && !isOwn && includesAll(own, before) && !isEqual(own, before)
    })
  }

  /** Whether a row has the copy's unsaved changes, in a number and no new list item, as another holder's may. */
  mayBeCoincidence(row: unknown, { base, loaded, current, attempts }: Known): boolean {
    const unsaved = [current, ...attempts.map(({ value }) => value)]
    const isShared = ({ path, after }: Difference): boolean =>
      !isEqual(after, at(loaded, path)) && unsaved.some((state) => isEqual(after, at(state, path)))
    const shared = differences(base, row).filter((each) => isShared(each) && !this.isVersion(each))
    return !shared.some(hasGrown) && shared.some((each) => typeof each.after === 'number' && !isTime(each))
  }

  /** Whether a row has data of an unsaved change, or may hide it. The base's version omits `versionLag` saves. */
  mayContainChanges(row: unknown, base: unknown, changed: unknown, versionLag: number): boolean {
    // After two writes, the second may have covered up the first.
    const isTwoAhead = (each: Difference): boolean =>
      this.isVersion(each) && !isTime(each) && numberOf(each.after) > numberOf(each.before ?? 0) + versionLag + 1
    if (differences(base, row).some(isTwoAhead)) return true
    const changes = differences(base, changed).filter((each) => !this.isVersion(each))
    const isInRow = ({ path, before, after }: Difference): boolean => {
      const found = at(row, path)
      const hasGrownSince = lengthOf(after) > 0 && includesAll(found, after)
      return !isEqual(found, before) && (isPartOf(found, after) || hasGrownSince)
    }
    return changes.length === 0 ? !isEqual(row, base) : changes.some(isInRow)
  }

  /** Whether a row has a later version than the base, but matches a failed save that started from an earlier one. */
  matchesOvertakenSave({ attempt, isIncomplete }: Comparison, row: unknown, { base, attempts }: Known): boolean {
    const isAfter = (earlier: unknown, later: unknown): boolean =>
      differences(earlier, later).some(
        (each) =>
          hasAdvanced(each) && [this.#setBySave, this.#timesSetBySave].some((set) => set.has(each.path.join('.'))),
      )
    const matching = attempts.filter((_, index) => index === attempt || isIncomplete)
    return matching.length > 0 && matching.every(({ value }) => isAfter(value, base)) && isAfter(base, row)
  }

  /** Whether `kept` has all data of `other`, apart from versions and tokens, and lacks what it has removed. */
  covers(kept: unknown, other: unknown, beforeRemoval: unknown): boolean {
    const isBack = ({ path, before }: Difference): boolean =>
      isEqual(at(kept, path), before) || includesAll(at(kept, path), before)
    // No conditional save can have overwritten a removal.
    if (!this.isVersioned && differences(beforeRemoval, other).filter(isRemoval).some(isBack)) return false
    return differences(other, kept).every(
      (each) =>
        this.isVersion(each) ||
        this.#timesSetBySave.has(each.path.join('.')) ||
        each.path.join('.') === this.tokenPath ||
        isAddition(each),
    )
  }
}

/** Whether a row differs without having lost a whole field, as a missing row would have. */
export const hasOtherData = ({ unexplained }: Comparison): boolean =>
  unexplained.length > 0 && !unexplained.some(({ after }) => isEmpty(after))

/** Whether a row lacks a change that was saved on top of `previous`, other than by not storing it. */
export function isOverwritten(row: unknown, previous: unknown, { base, loaded }: Known, rows: RowComparison): boolean {
  // The database may add ids and defaults to an item.
  const isExtended = (saved: unknown, stored: unknown): boolean => differences(saved, stored).every(isAddition)
  const isIntact = ({ before, after }: Difference): boolean =>
    Array.isArray(after)
      ? lengthOf(before) === after.length && includesAll(after, before, isExtended)
      : isPartOf(after, before)
  const found = differences(base, row).filter(
    (each) => !isTime(each) && !isIntact(each) && each.path.join('.') !== rows.tokenPath,
  )
  // A later version was written on top of the save.
  if (found.some(rows.isVersion)) return false
  const isForeign = ({ path, before, after }: Difference): boolean =>
    [previous, loaded].every((state) => !isEqual(after, at(state, path))) && !includesAll(before, after)
  // A field may have returned to its previous value.
  const wasChanged = (each: Difference): boolean => !isSameIn(previous, each) || rows.contested.has(each.path.join('.'))
  return (
    found.some((each) => isForeign(each) || rows.isStored(each)) &&
    found.some((each) => wasChanged(each) && (each.before === undefined || !isAddition(each)))
  )
}

export const isEmpty = (value: unknown): boolean =>
  !value || includesAll([], value) || (value instanceof Uint8Array && !value.some(Boolean))

/** Whether `state` still has the value that a difference starts from. */
export const isSameIn = (state: unknown, { path, before }: Difference): boolean => isEqual(before, at(state, path))
export const isStep = ({ before, after }: Difference): boolean =>
  numberOf(after) === numberOf(before ?? 0) + 1 && numberOf(after) < FIRST_TIMESTAMP
export const isTime = ({ before, after }: Difference): boolean =>
  [before ?? after, after].every((value) => numberOf(value) >= FIRST_TIMESTAMP)

/** A version may be a number, a string, a time, or bytes as in SQL Server. */
export const hasAdvanced = ({ path, before, after }: Difference): boolean =>
  path.length > 0 &&
  (isScalar(after) || after instanceof Uint8Array) &&
  !isEmpty(after) &&
  !(numberOf(after) < numberOf(before))
const hasGrown = ({ before, after }: Difference): boolean => includesAll(after, before)
const isAddition = (each: Difference): boolean =>
  each.before === undefined || hasGrown(each) || (isTime(each) && hasAdvanced(each))
export const isRemoval = ({ path, before, after }: Difference): boolean =>
  isAddition({ path, before: after, after: before })
