/** What the value types in this folder have in common: writers and times, the time to live, and parts of their encodings. */
import { hash } from 'node:crypto'
import { wellFormed } from '@hearsay/encoding/plain-data'
import { shown } from '@hearsay/runtime'
import { KvError } from '../errors.ts'
import { callChecks, checkCallOptions } from '../options.ts'
import { asUnixMs, type UnixMs } from '../system.ts'
import type { PlainValue } from './msgpack.ts'

/** Maximum accepted timestamp: the latest time that a `Date` can represent. */
export const MAX_TIMESTAMP_MS = 8.64e15

/** Maximum length of a writer name, in characters. */
export const MAX_WRITER_LENGTH = 512

/** Longer writer names are shortened. It leaves room for the prefix of the lines that record a `clear` of a counter. */
const UNSHORTENED_WRITER_LENGTH = 480

/** The name under which a store writes: one that every reader accepts and decodes unchanged. Different names stay different. */
export function writerName(name: string): string {
  if (name.length <= UNSHORTENED_WRITER_LENGTH && wellFormed(name) === name) return name
  const suffix = `#${hash('sha256', JSON.stringify(name), 'hex').slice(0, 16)}`
  return wellFormed(name.slice(0, UNSHORTENED_WRITER_LENGTH - suffix.length)) + suffix
}

/** Whether a writer's name from JSON is one that every reader accepts and decodes unchanged. */
export const isWriter = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= MAX_WRITER_LENGTH && wellFormed(name) === name

/** Options for writing a part of a value. */
export interface WriteOptions {
  /** Time to live. The entry expires on every member after this time unless it is written again. Default: no expiry. */
  readonly ttlMs?: number | undefined
}

/** Whole milliseconds to live. Throws VALUE_INVALID for less than one, and OPTION_INVALID for any other option. */
export function lifetimeOf(options: WriteOptions): UnixMs | undefined {
  checkCallOptions(options, callChecks.write)
  return durationOf(options.ttlMs, 'ttlMs')
}

/** An optional duration in whole milliseconds. Throws VALUE_INVALID for less than one. */
export function durationOf(given: unknown, option: string): UnixMs | undefined {
  if (given === undefined) return undefined
  const ms = numberOf(given)
  if (ms >= 1 && ms <= MAX_TIMESTAMP_MS) return asUnixMs(Math.floor(ms))
  throw new KvError('VALUE_INVALID', `${option}: must be at least 1 millisecond, not ${shown(given)}`)
}

/** A number, or a numeric string such as an environment variable gives. `NaN` for anything else. */
export function numberOf(given: unknown): number {
  if (typeof given === 'number') return given
  return typeof given === 'string' && given.trim() !== '' ? Number(given) : Number.NaN
}

/** When something expires that is written now. */
export const expiryOf = (ttlMs: number, wallNow: UnixMs): UnixMs =>
  asUnixMs(Math.min(MAX_TIMESTAMP_MS, Math.floor(wallNow) + ttlMs))

/** The time of a write: now, but later than the write that it replaces, or a slow clock would lose its own edits. */
export const timeAfter = (last: number, wallNow: UnixMs): UnixMs =>
  asUnixMs(Math.min(MAX_TIMESTAMP_MS, Math.max(Math.floor(wallNow), last + 1)))

/** Whether something is a time, or a duration, in whole milliseconds above 0. */
export const isTimestamp = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value > 0 && value <= MAX_TIMESTAMP_MS

/** Numbers of a writer as they are encoded: without zeros at the end. */
export function encodeNumbers(writer: string, numbers: readonly number[]): readonly PlainValue[] {
  let { length } = numbers
  while (numbers[length - 1] === 0) length--
  return [writer, ...numbers.slice(0, length)]
}

/** Splits what {@link encodeNumbers} made. Throws VALUE_INVALID when there is no writer, or more than `maxCount` numbers. */
export function decodeNumbers(row: PlainValue | undefined, maxCount: number): [writer: string, numbers: PlainValue[]] {
  const [writer, ...numbers] = Array.isArray(row) ? (row as readonly PlainValue[]) : []
  if (typeof writer !== 'string' || writer.length > MAX_WRITER_LENGTH || numbers.length > maxCount)
    throw new KvError('VALUE_INVALID', 'malformed per-writer data')
  return [writer, numbers]
}

/** The JSON form of numbers by name: without those that are 0. */
export const withoutZeros = <Numbers extends object>(numbers: Numbers): Partial<Numbers> =>
  Object.fromEntries(Object.entries(numbers).filter(([, number]) => number !== 0)) as Partial<Numbers>

/** An object in JSON. Throws VALUE_INVALID with the path of what is none. */
export function jsonObject(json: unknown, path: string): { readonly [name: string]: unknown } {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw malformedJson(path, 'must be an object')
  return json as { readonly [name: string]: unknown }
}

/** The error for JSON that is no such value. */
export const malformedJson = (path: string, what: string): KvError => new KvError('VALUE_INVALID', `${path}: ${what}`)

/** A value type that can be used as it is, `orSet`, or called for values of one type, `orSet<string>()`. Both are the same object. */
export function callable<Type extends object, Call extends () => unknown>(type: Type): Type & Call {
  return Object.assign(() => type, type) as unknown as Type & Call
}

/** Digests have 48 bits, so that sums of two are exact. */
const DIGEST_MODULUS = 2 ** 48

/** The digest of two sets of things together, in whatever order. */
export function addDigests(a: number, b: number): number {
  const sum = a + b
  return sum >= DIGEST_MODULUS ? sum - DIGEST_MODULUS : sum
}

/** The inverse of {@link addDigests}. */
export const subtractDigests = (sum: number, digest: number): number => addDigests(sum, DIGEST_MODULUS - digest)

/** What belongs to writers, in the order of their names, so that equal values have equal bytes on every member. */
export const inOrder = <T>(byWriter: ReadonlyMap<string, T>): (readonly [writer: string, T])[] =>
  byWriter.size < 2 ? [...byWriter] : [...byWriter].sort(([a], [b]) => (a < b ? -1 : 1))
