/** Knows which fields of a state are stamps: versions, fencing tokens and times, which no method sets. */
import { type Difference, isEmpty, isScalar, numberOf } from '../copies/differences.ts'

const VERSION_NAME = /^_*(_v|rev|revision|e_?tag|cas|(lock|row|resource)?_?version)$/i
/** Numbers from this value on are timestamps rather than counters. */
const FIRST_TIMESTAMP = 1e9
/** Maximum number of fields that a sharded state remembers as versions, and as set by methods. */
export const MAX_LEARNED_FIELDS = 64

export class Stamps {
  readonly #versions = new Set<string>()
  readonly #data = new Set<string>()

  /** Whether `save` is known to keep a version in the state, and so is presumably conditional. */
  get isVersioned(): boolean {
    return this.#versions.size > 0
  }

  /** Records the fields that a save has set in both the state and the row. */
  learnVersions(found: readonly Difference[]): void {
    remember(
      this.#versions,
      found.filter((each) => hasAdvanced(each) && !isTime(each)),
    )
  }

  /** Records fields that methods have changed. */
  learnData(found: readonly Difference[]): void {
    remember(this.#data, found)
  }

  /** A conventional name makes a version, unless methods change that field and `save` keeps another. */
  readonly isVersion = ({ path }: Difference): boolean => {
    const name = path.join('.')
    return this.#versions.has(name) || (VERSION_NAME.test(name) && !(this.isVersioned && this.#data.has(name)))
  }

  /** Whether a difference is a stamp that has advanced. */
  readonly isStamp = (each: Difference): boolean =>
    hasAdvanced(each) && (this.isVersion(each) || !this.#data.has(each.path.join('.')))

  /** The ready-made storage recognizes its own commits, so a save that it refuses is never in the row. */
  isRefusalFinal(fields: unknown): boolean {
    return '_version' in Object(fields) && '_etag' in Object(fields)
  }

  hasVersion(fields: unknown): boolean {
    const names = ArrayBuffer.isView(fields) ? [] : Object.keys(Object(fields))
    return this.isVersioned || names.some((name) => VERSION_NAME.test(name))
  }
}

function remember(names: Set<string>, found: readonly Difference[]): void {
  for (const { path } of found) if (names.size < MAX_LEARNED_FIELDS) names.add(path.join('.'))
}

export const hasVersionName = ({ path }: Difference): boolean => VERSION_NAME.test(path.join('.'))

/** Returns by how much a counter has risen, or NaN for any other stamp. */
export const stepsOf = (each: Difference): number =>
  isTime(each) ? Number.NaN : numberOf(each.after) - numberOf(each.before ?? 0)

/** Whether a version can be the result of a single save. */
export const isNext = (each: Difference): boolean => hasAdvanced(each) && !(stepsOf(each) > 1)

export const isTime = ({ before, after }: Difference): boolean =>
  [before ?? after, after].every((value) => numberOf(value) >= FIRST_TIMESTAMP)

/** A stamp may be a number, a string, a time, or eight bytes as in SQL Server. */
export const hasAdvanced = ({ path, before, after }: Difference): boolean =>
  path.length > 0 &&
  (after instanceof Uint8Array ? after.length <= 8 : isScalar(after) && after !== true) &&
  !isEmpty(after) &&
  !(numberOf(after) < numberOf(before))
