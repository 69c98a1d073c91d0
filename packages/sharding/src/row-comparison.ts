/**
 * Decides whether another writer has changed a row, which is what `load` returns. Equality is not enough: databases
 * reorder properties and convert types, `save` omits fields and raises versions, `load` raises fencing tokens, and some
 * clients return an empty row while their server is down.
 */
import { define } from './snapshots.ts'

/** The decoded snapshots that a copy knows of its key. */
export interface Known {
  readonly current: unknown
  /** What the copy last loaded or saved. */
  readonly base: unknown
  /** What its unsuccessful saves were writing. */
  readonly attempts: readonly { readonly value: unknown; readonly isRefused: boolean }[]
}

/** A place where the row differs from a known snapshot. */
export interface Difference {
  readonly path: readonly string[]
  readonly known: unknown
  readonly row: unknown
}

/**
 * - `newer`: the row has a higher version, or more data. Only another writer causes that.
 * - `different`: it has other data, which could also be the defaults of a missing row.
 * - `empty`: it has lost whole fields and kept no collection, so it could also be a missing row.
 * - `partial`: it could be the part of the state that is saved, or a write that a method has made itself.
 */
export type Mismatch = 'newer' | 'different' | 'empty' | 'partial'

/** Numbers from this value on count as timestamps rather than versions. */
const FIRST_TIMESTAMP = 1e9
/** Depth below which values are not compared. */
const COMPARED_DEPTH = 32

/**
 * Finds the copy's own write that the row contains: an attempt, or the base (-1). `updates` are the versions, tokens
 * and timestamps that the copy has to adopt.
 */
export function findOwnWrite(row: unknown, known: Known): { attempt: number; updates: Difference[] } | undefined {
  const { base, current, attempts } = known
  const fromBase = differences(base, row)
  if (fromBase.every((each) => isMetadata(each, known))) return { attempt: -1, updates: fromBase }
  for (const [attempt, { value, isRefused }] of Array.from(attempts.entries()).reverse()) {
    const found = differences(value, row)
    if (found.length === 0) return { attempt, updates: [] }
    // A refused save has not raised the version, so another writer has made the same change.
    if (isRefused || !fromBase.some((each) => !isEmpty(each.row) && isEqual(each.row, at(value, each.path)))) continue
    const updates = found.filter((each) => !isEmpty(each.row))
    const isOfSave = (each: Difference): boolean =>
      isScalar(each.row) &&
      (isUntouched(each, known) || isMetadata(each, known) || isEqual(each.row, at(current, each.path)))
    if (updates.every(isOfSave)) return { attempt, updates }
  }
  return undefined
}

/**
 * Finds the fields that `load` itself changes, given two consecutive results. `tokens` have their new values. Random
 * defaults are `noise`, and have the values of the base.
 */
export function changedByLoad(
  first: unknown,
  second: unknown,
  { base, current }: Known,
): { tokens: Difference[]; noise: Difference[] } {
  const found = differences(first, second)
  const isOfLoad = ({ path, row }: Difference): boolean =>
    path.length > 0 && isScalar(row) && isEqual(at(base, path), at(current, path))
  const isToken = ({ known, row }: Difference): boolean =>
    Number.isInteger(numberOf(row)) && numberOf(row) > numberOf(known)
  if (!found.every(isOfLoad)) return { tokens: [], noise: [] }
  const noise = found.flatMap((each) => (isToken(each) ? [] : [{ ...each, row: at(base, each.path) }]))
  return { tokens: found.filter(isToken), noise }
}

/** Classifies a row that has none of the copy's writes. With `trustsCounters`, any counter can serve as a version. */
export function mismatchOf(row: unknown, known: Known, trustsCounters: boolean): Mismatch {
  const { base, current, attempts } = known
  const found = differences(base, row)
  const own = [base, current, ...attempts.map(({ value }) => value)]
  const foreign = found.filter(
    (each) => !isLaterTime(each, known) && !own.some((value) => contains(at(value, each.path), each.row)),
  )
  const hasGrown = (each: Difference): boolean => {
    const count = numberOf(each.row)
    if (Number.isNaN(count)) return sizeOf(each.row) > sizeOf(each.known)
    const isHighest = own.every((value) => !(count <= numberOf(at(value, each.path))))
    return isHighest && (trustsCounters || isEmpty(each.known) || isUntouched(each, known))
  }
  if (foreign.some(hasGrown)) return 'newer'
  const hasShrunk = (each: Difference): boolean => !isScalar(each.row) && !contains(each.row, each.known)
  if (!found.some((each) => isEmpty(each.row)))
    return foreign.length > 0 || found.some(hasShrunk) ? 'different' : 'partial'
  const isIntact = ([name, value]: [string, unknown]): boolean =>
    !isScalar(value) && !isEmpty(value) && isEqual(value, at(base, [name]))
  return isRecord(row) && Object.entries(row).some(isIntact) ? 'partial' : 'empty'
}

/** Sets the row's values in `value`. */
export function applyUpdates(value: unknown, updates: readonly Difference[]): void {
  for (const { path, row } of updates) {
    const parent = at(value, path.slice(0, -1))
    if (path.length > 0 && isRecord(parent)) define(parent, path.at(-1)!, row)
  }
}

/** Whether all data of `part` is also in `whole`. */
export function contains(whole: unknown, part: unknown, depth = 0): boolean {
  if (isEmpty(part) || depth > COMPARED_DEPTH) return true
  if (isRecord(part)) return Object.keys(part).every((name) => contains(at(whole, [name]), part[name], depth + 1))
  const [all, wanted] = [listOf(whole), listOf(part)]
  if (all === undefined || wanted === undefined) return isEqual(whole, part)
  let count = 0
  for (const item of all) if (count < wanted.length && isEqual(item, wanted[count])) count++
  return count === wanted.length
}

function differences(known: unknown, row: unknown, path: string[] = [], seen = new Set<object>()): Difference[] {
  if (!isRecord(known) || !isRecord(row)) return isEqual(known, row) ? [] : [{ path, known, row }]
  if (path.length > COMPARED_DEPTH || seen.size === seen.add(row).size) return []
  return namesOf(known, row).flatMap((name) => differences(at(known, [name]), at(row, [name]), [...path, name], seen))
}

/** Compares values as a database would store them. `seen` ends cycles. */
function isEqual(a: unknown, b: unknown, seen?: Set<unknown>): boolean {
  if (a === b || (isEmpty(a) && isEmpty(b))) return true
  if (isScalar(a) || isScalar(b)) return isScalar(a) && isScalar(b) && textOf(a) === textOf(b)
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0
  const visited = seen ?? new Set()
  if (visited.size === visited.add(a).size) return true
  if (isRecord(a) && isRecord(b)) return namesOf(a, b).every((name) => isEqual(at(a, [name]), at(b, [name]), visited))
  const [left, right] = [listOf(a), listOf(b)]
  return (
    left !== undefined && left.length === right?.length && left.every((each, i) => isEqual(each, right[i], visited))
  )
}

const isUntouched = ({ path, known }: Difference, { base, current }: Known): boolean =>
  path.length > 0 && isEqual(known, at(base, path)) && isEqual(known, at(current, path))

const isLaterTime = ({ path, known, row }: Difference, { current }: Known): boolean =>
  path.length > 0 &&
  /^(updated|modified|saved|loaded|created|last)/i.test(path.at(-1)!) &&
  numberOf(row) >= Math.max(FIRST_TIMESTAMP, numberOf(known) || 0, numberOf(at(current, path)) || 0)

/** Whether a difference is a later timestamp, or a higher number that no method of this copy has changed. */
const isMetadata = (each: Difference, known: Known): boolean =>
  isLaterTime(each, known) || (numberOf(each.row) > numberOf(each.known) && isUntouched(each, known))

function at(value: unknown, path: readonly string[]): unknown {
  return path.reduce((each, name) => (isRecord(each) && Object.hasOwn(each, name) ? each[name] : undefined), value)
}

const namesOf = (a: object, b: object): string[] => [...new Set([...Object.keys(a), ...Object.keys(b)])]
const isScalar = (value: unknown): boolean => typeof value !== 'object' || value === null || value instanceof Date
const isRecord = (value: unknown): value is Record<string, unknown> =>
  !isScalar(value) && !(Symbol.iterator in (value as object))
const listOf = (value: unknown): readonly unknown[] | undefined =>
  Array.isArray(value) ? value : value instanceof Map || value instanceof Set ? [...value] : undefined
const textOf = (value: unknown): string => String(value instanceof Date ? value.toJSON() : value)
const isEmpty = (value: unknown): boolean => sizeOf(value) === 0

function sizeOf(value: unknown): number {
  if (isScalar(value)) return value && value !== '0' ? 1 : 0
  // An empty Yjs document is two zero bytes.
  if (value instanceof Uint8Array) return value.some(Boolean) ? value.length : 0
  return (listOf(value) ?? Object.keys(value as object)).length
}

/** Returns the value of a number or a time in any of their usual representations, and otherwise NaN. */
function numberOf(value: unknown): number {
  if (typeof value === 'string') return /^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : Number(value || undefined)
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Date ? Number(value) : Number.NaN
}
