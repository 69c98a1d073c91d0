/**
 * Compares decoded snapshots as a database stores them: properties have no order, `null` and NaN equal a missing
 * property, and dates and numbers equal their strings.
 */
import { define } from './snapshots.ts'

/** A scalar, list or byte array that differs. */
export interface Difference {
  readonly path: readonly string[]
  readonly before: unknown
  readonly after: unknown
}

export function differences(
  before: unknown,
  after: unknown,
  path: string[] = [],
  parents: unknown[] = [],
): Difference[] {
  if (isEqual(before, after)) return []
  if (!isRecord(before) || !isRecord(after) || parents.length >= DETAILED_DEPTH) return [{ path, before, after }]
  if (parents.includes(after)) return []
  return namesOf(before, after).flatMap((name) =>
    differences(field(before, name), field(after, name), [...path, name], [...parents, after]),
  )
}

/** Depth below which objects are compared as a whole. */
const DETAILED_DEPTH = 4

export function isEqual(first: unknown, second: unknown): boolean {
  const pending = [first, second]
  let compared: Map<unknown, Set<unknown>> | undefined
  while (pending.length > 0) {
    const [a, b] = [pending.pop(), pending.pop()]
    if (a === b || compared?.get(a)?.has(b)) continue
    if (isScalar(a) || isScalar(b)) {
      if (!isScalar(a) || !isScalar(b) || textOf(a) !== textOf(b)) return false
      continue
    }
    compared ??= new Map()
    compared.set(a, (compared.get(a) ?? new Set()).add(b))
    const [left, right] = [listOf(a), listOf(b)]
    if (isRecord(a) && isRecord(b)) for (const name of namesOf(a, b)) pending.push(field(b, name), field(a, name))
    else if (left && left.length === right?.length)
      for (const [index, item] of left.entries()) pending.push(right[index], item)
    else if (!(a instanceof Uint8Array && b instanceof Uint8Array && Buffer.compare(a, b) === 0)) return false
  }
  return true
}

/** Whether both values are lists, and `whole` has all items of `part` in their order. */
export function includesAll(whole: unknown, part: unknown, matches = isEqual): boolean {
  const [all, wanted] = [listOf(whole), listOf(part)]
  if (all === undefined || wanted === undefined) return false
  let count = 0
  for (const item of all) if (count < wanted.length && matches(wanted[count], item)) count++
  return count === wanted.length
}

/** Whether `part` equals `whole`, apart from omitted list items, and from properties that only one of them has. */
export function isPartOf(part: unknown, whole: unknown, depth = 0): boolean {
  if (isEqual(part, whole) || isCast(part, whole)) return true
  if (depth >= DETAILED_DEPTH) return false
  const matches = (a: unknown, b: unknown): boolean => isPartOf(a, b, depth + 1)
  if (!isRecord(part) || !isRecord(whole)) return lengthOf(part) > 0 && includesAll(whole, part, matches)
  const names = Object.keys(part).filter((name) => (field(whole, name) ?? undefined) !== undefined)
  return names.length > 0 && names.every((name) => matches(part[name], whole[name]))
}

/** Whether an SQL column has returned a value as its own type: a decimal string, 0 or 1, or a time in whole seconds. */
function isCast(stored: unknown, written: unknown): boolean {
  if (typeof written === 'boolean') return stored === Number(written)
  const distance = Math.abs(numberOf(stored) - numberOf(written))
  if (stored instanceof Date && stored.getUTCMilliseconds() === 0) return distance < 1000
  return typeof stored !== typeof written && distance === 0
}

/** Whether two values differ only in the order of lists, and in the case, padding and normalization of text. */
export const isNormalized = ({ before, after }: Difference): boolean => normalFormOf(before) === normalFormOf(after)

function normalFormOf(value: unknown, depth = 0): string | undefined {
  if (isScalar(value)) return textOf(value)?.normalize('NFKC').trim().toLowerCase()
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (depth >= DETAILED_DEPTH) return undefined
  const formOf = (item: unknown): string | undefined => normalFormOf(item, depth + 1)
  const forms = listOf(value)?.map(formOf) ?? Object.entries(value!).map(([name, item]) => `${name}:${formOf(item)}`)
  return `[${forms.sort().join()}]`
}

export function applyDifferences(value: unknown, found: readonly Difference[]): void {
  for (const { path, after } of found) {
    const parent = at(value, path.slice(0, -1))
    if (path.length > 0 && isRecord(parent)) define(parent, path.at(-1)!, after)
  }
}

export const at = (value: unknown, path: readonly string[]): unknown => path.reduce(field, value)

/** Whether `fields` has the value that a difference starts from. */
export const isSameIn = (fields: unknown, { path, before }: Difference): boolean => isEqual(before, at(fields, path))

export const isEmpty = (value: unknown): boolean =>
  !value || includesAll([], value) || (value instanceof Uint8Array && !value.some(Boolean))

export const lengthOf = (value: unknown): number => listOf(value)?.length ?? 0

export const isScalar = (value: unknown): boolean =>
  typeof value !== 'object' || value === null || value instanceof Date

/** Returns the value of a number or a time in any of their usual representations, and otherwise NaN. */
export function numberOf(value: unknown): number {
  if (typeof value === 'string') return /^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : Number(value || undefined)
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Date ? Number(value) : Number.NaN
}

const field = (value: unknown, name: string): unknown =>
  isRecord(value) && Object.hasOwn(value, name) ? Reflect.get(value, name) : undefined
const namesOf = (a: object, b: object): string[] => [...new Set([...Object.keys(a), ...Object.keys(b)])]
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  !isScalar(value) && !(Symbol.iterator in (value as object))
const listOf = (value: unknown): readonly unknown[] | undefined =>
  Array.isArray(value) ? value : value instanceof Map || value instanceof Set ? [...value] : undefined
const textOf = (value: unknown): string | undefined =>
  value instanceof Date ? value.toJSON() : Number.isNaN(value) ? undefined : value?.toString()
