/**
 * Interprets a row, which is what `load` returns. That it differs from what was saved proves nothing by itself: `save`
 * may omit fields, a replica may lag, and some clients report a missing row while their server is down.
 */
import { at, type Difference, differences, includesAll, isEqual, isScalar, numberOf } from './differences.ts'
import type { LossyField } from './protocol.ts'

/** The decoded snapshots that a copy knows of its key. */
export interface Known {
  readonly current: unknown
  /** What the copy last loaded or saved. */
  readonly base: unknown
  /** Whether the base is from a save that did not write a new version back into the state. */
  readonly isVersionBehind: boolean
  /** Time since the base was loaded or saved. */
  readonly ageMs: number
  /** What its unsuccessful saves were writing. */
  readonly attempts: readonly { readonly value: unknown; readonly isRefused: boolean }[]
}

const VERSION_NAME = /^_*(_v|rev|revision|e_?tag|cas|(lock|row|resource)?_?version)$/i
const TIMESTAMP_NAME = /^_*(last_?)?(updated|modified|saved)/i
/** Numbers from this value on are timestamps rather than counters. */
const FIRST_TIMESTAMP = 1e9
/** Time after which `load` is assumed to see a save. */
const REPLICA_LAG_MS = 10_000
const TOKEN_NAME = /fenc|owner|lease|^token$/i
/** Maximum number of fields that a sharded state remembers as being set by `save`, and as not being stored intact. */
export const MAX_LEARNED_FIELDS = 64

export class RowComparison {
  readonly #setBySave = new Set<string>()
  /**
   * The top-level fields that `load` has returned differently just after a save: with less data, or with other data.
   */
  readonly #lossy = new Map<string, LossyField[1]>()

  /** Records fields that `save` is known to set, so that versions of any name are recognized. */
  learn(found: readonly Difference[]): void {
    for (const { path } of found) if (this.#setBySave.size < MAX_LEARNED_FIELDS) this.#setBySave.add(path.join('.'))
  }

  /** Learns from a row that was read back just after a save. Returns the fencing token that this load has raised. */
  calibrate(saved: unknown, row: unknown): Difference[] {
    const found = differences(saved, row)
    for (const each of found) {
      this.addLossy([[each.path[0] ?? '', isLess(each) ? 'less' : 'other']])
    }
    return found.filter((each) => isStep(each) && TOKEN_NAME.test(each.path.at(-1) ?? ''))
  }

  lossyFields(): LossyField[] {
    return [...this.#lossy]
  }

  addLossy(fields: readonly LossyField[]): void {
    for (const [name, kind] of fields)
      if (this.#lossy.get(name) !== 'other' && this.#lossy.size < MAX_LEARNED_FIELDS) this.#lossy.set(name, kind)
  }

  /** Whether a field that is not stored intact could be a version. */
  get hasUnwrittenVersion(): boolean {
    return [...this.#lossy.values()].includes('other')
  }

  /** Whether a field has differed in this way without another writer. */
  readonly isLossy = (difference: Difference): boolean => {
    const kind = this.#lossy.get(difference.path[0] ?? '')
    return kind === 'other' || (kind === 'less' && isLess(difference))
  }

  /** Whether a difference is a version or a modification time that has advanced. */
  readonly isMetadata = ({ path, before, after }: Difference): boolean => {
    const name = path.at(-1) ?? ''
    const isTimestamp = TIMESTAMP_NAME.test(name) && numberOf(after) >= FIRST_TIMESTAMP
    const isKnown = VERSION_NAME.test(name) || isTimestamp || this.#setBySave.has(path.join('.'))
    return isKnown && isScalar(after) && Boolean(after) && !(numberOf(after) < numberOf(before))
  }

  /** Whether a save has changed nothing but its version, rather than recorded its progress. */
  isVersionChange(found: readonly Difference[]): boolean {
    return found.every(this.isMetadata) || (found.length === 1 && found.every(isStep))
  }

  /**
   * Finds the copy's own write in the row: an attempt, or the base (-1). `updates` is the metadata that the copy has to
   * adopt. If `hadRival`, all other data must be equal, since the new version would let a stale copy overwrite it.
   */
  findOwnWrite(row: unknown, known: Known, hadRival: boolean): { attempt: number; updates: Difference[] } | undefined {
    const { base, current, attempts, isVersionBehind } = known
    const isUntouched = ({ path, before }: Difference): boolean => isEqual(before, at(current, path))
    const isAdoptable = (each: Difference): boolean =>
      this.isMetadata(each) && (isUntouched(each) || !this.#isVersion(each))
    const fromBase = differences(base, row)
    const exact = fromBase.length > 0 ? attempts.findLastIndex(({ value }) => isEqual(value, row)) : -1
    if (exact >= 0) return { attempt: exact, updates: [] }
    if (fromBase.every(isAdoptable)) return { attempt: -1, updates: fromBase.filter(isUntouched) }
    for (const [attempt, { value, isRefused }] of Array.from(attempts.entries()).reverse()) {
      // A refused save has not raised the version, so another writer has made the same change.
      if (isRefused || !fromBase.some(({ path, after }) => isEqual(after, at(value, path)))) continue
      const found = differences(value, row).filter((each) => !this.isLossy(each) || this.isMetadata(each))
      const updates = found.filter(
        (each) => this.isMetadata(each) || (isStep(each) && isEqual(each.before, at(base, each.path))),
      )
      if (
        updates.length === found.length ||
        (!hadRival && updates.some((each) => isStep(each) || this.#isVersion(each)) && !found.some(hasGrown))
      )
        return { attempt, updates: updates.filter(isUntouched) }
    }
    if (!isVersionBehind) return undefined
    // Only a failed save suggests that a field of any other name is a version. A replica may lag meanwhile.
    const wasRefused = attempts.length > 0 && (attempts.at(-1)!.isRefused || known.ageMs > REPLICA_LAG_MS)
    const isOfOwnSave = (each: Difference): boolean =>
      this.isLossy(each) && isUntouched(each) && (this.isMetadata(each) || (wasRefused && mayBeVersion(each)))
    const updates = fromBase.filter(isOfOwnSave)
    // One step of the version leaves no room for another writer, whatever else differs.
    const isOneSave = updates.some((each) => this.#isVersion(each) && isStep(each))
    const isOwn = isOneSave || (updates.length > 0 && fromBase.every(this.#isHarmless))
    return isOwn ? { attempt: -1, updates } : undefined
  }

  /** Whether a row that differs from the base would do so without another writer too. */
  isExpected(row: unknown, { base }: Pick<Known, 'base'>): boolean {
    const versions = Array.from(this.#setBySave, (path) => path.split('.')).filter(
      (path) => at(base, path) && isScalar(at(base, path)),
    )
    const isNotLater = (path: string[]): boolean =>
      isEqual(at(row, path), at(base, path)) ||
      (Boolean(at(row, path)) && numberOf(at(row, path)) < numberOf(at(base, path)))
    if (versions.length > 0 && versions.every(isNotLater)) return true
    return differences(base, row).every((each) => this.#isHarmless(each) && !this.#isVersion(each))
  }

  readonly #isHarmless = (each: Difference): boolean => this.isLossy(each) || isTime(each)

  /** Whether a row proves another writer: it has a later version, or other additions to a list than the copy has. */
  isNewer(row: unknown, { base, current, attempts }: Known): boolean {
    return differences(base, row).some((each) => {
      const { path, before, after } = each
      const own = at(current, path)
      // The methods may write the row, and its version, themselves.
      if (this.#isVersion(each)) return !isEqual(after, own) && !(numberOf(after) < numberOf(own))
      const isOwn = includesAll(own, after) || attempts.some(({ value }) => includesAll(at(value, path), after))
      return hasGrown(each) && !this.isLossy(each) && !isOwn && includesAll(own, before) && !isEqual(own, before)
    })
  }

  /** Whether a row has lost a whole field of the base, as a missing row would have. */
  mayBeMissing(row: unknown, base: unknown): boolean {
    return differences(base, row).some(
      ({ after }) => !after || includesAll([], after) || (after instanceof Uint8Array && !after.some(Boolean)),
    )
  }

  /** Whether `kept` has all data of `other`, apart from metadata and times. */
  covers(kept: unknown, other: unknown): boolean {
    return differences(other, kept).every(
      (each) => this.isMetadata(each) || isTime(each) || each.before === undefined || hasGrown(each),
    )
  }

  #isVersion(difference: Difference): boolean {
    const name = difference.path.at(-1) ?? ''
    const isCounter = !TIMESTAMP_NAME.test(name) && numberOf(difference.after) < FIRST_TIMESTAMP
    return this.isMetadata(difference) && (VERSION_NAME.test(name) || isCounter)
  }
}

/**
 * Finds the fields that `load` itself changes, given two consecutive results: fencing tokens and random defaults.
 * `isUninterrupted` means that a token shows that nobody else has loaded the key since the copy did.
 */
export function changedByLoad(
  first: unknown,
  second: unknown,
  { base, current }: Known,
  isLossy: (difference: Difference) => boolean,
): { tokens: Difference[]; reverted: Difference[]; isUninterrupted: boolean } {
  const all = differences(first, second)
  const isOfLoad = ({ path, after }: Difference): boolean =>
    path.length > 0 && isScalar(after) && isEqual(at(base, path), at(current, path))
  const found = all.every((each) => isOfLoad(each) || isTime(each)) ? all.filter(isOfLoad) : []
  const isCounter = ({ before, after }: Difference): boolean =>
    Number.isInteger(numberOf(after)) && numberOf(after) > numberOf(before) && numberOf(after) < FIRST_TIMESTAMP
  const tokens = found.filter((each) => isCounter(each) || isLossy(each) || TOKEN_NAME.test(each.path.at(-1)!))
  return {
    tokens,
    reverted: found.map((each) => ({ ...each, after: at(base, each.path) })),
    isUninterrupted:
      tokens.length === 1 &&
      tokens.every((each) => isStep(each) && numberOf(each.before) === numberOf(at(base, each.path)) + 1),
  }
}

const isStep = ({ before, after }: Difference): boolean => numberOf(after) === numberOf(before ?? 0) + 1
const isTime = ({ before, after }: Difference): boolean =>
  [before, after].every((value) => numberOf(value) >= 1000 * FIRST_TIMESTAMP)
const isLess = ({ before, after }: Difference): boolean => !after || includesAll(before, after)
const mayBeVersion = ({ path, after }: Difference): boolean => path.length > 0 && isScalar(after) && Boolean(after)
const hasGrown = ({ before, after }: Difference): boolean => includesAll(after, before)
