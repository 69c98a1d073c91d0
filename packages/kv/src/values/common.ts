/** Helpers shared by the built-in value types: writer names, timestamps, TTLs and encoding. */
import { hash } from 'node:crypto'
import { wellFormed } from '@hearsay/encoding/internal'
import { shown } from '@hearsay/runtime/internal'
import { KvError } from '../types/errors.ts'
import { assertNoSurplus, callChecks, checkCallOptions } from '../types/options.ts'
import { asUnixMs, type UnixMs } from '../types/system.ts'
import type { PlainValue } from './msgpack.ts'

/** Maximum accepted timestamp: the latest time that a `Date` can represent. */
export const MAX_TIMESTAMP_MS = 8.64e15

/** Maximum length of a writer name, in characters. @limit */
export const MAX_WRITER_LENGTH = 512

/**
 * Maximum length of a writer name before it is shortened. It leaves space for the prefix that a counter's `clear` adds
 * to the name.
 */
const UNSHORTENED_WRITER_LENGTH = 480

/** Returns a writer name that every reader accepts and decodes unchanged. Distinct names stay distinct. */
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

/**
 * Returns the TTL in whole milliseconds. Throws VALUE_INVALID if it is below 1, and OPTION_INVALID for any other
 * option.
 */
export function lifetimeOf(options: WriteOptions): UnixMs | undefined {
  checkCallOptions(options, callChecks.write)
  return durationOf(options.ttlMs, 'ttlMs')
}

/** Parses an optional duration into whole milliseconds. Throws VALUE_INVALID if it is below 1. */
export function durationOf(given: unknown, option: string): UnixMs | undefined {
  if (given === undefined) return undefined
  const ms = numberOf(given)
  if (ms >= 1 && ms <= MAX_TIMESTAMP_MS) return asUnixMs(Math.floor(ms))
  const rule = ms > MAX_TIMESTAMP_MS ? `at most ${MAX_TIMESTAMP_MS} milliseconds, or omitted` : 'at least 1 millisecond'
  throw new KvError('VALUE_INVALID', `${option}: must be ${rule}, not ${shown(given)}`)
}

/**
 * Converts a number or a numeric string, such as an environment variable, to a number. Returns `NaN` for anything else.
 */
export function numberOf(given: unknown): number {
  if (typeof given === 'number') return given
  return typeof given === 'string' && given.trim() !== '' ? Number(given) : Number.NaN
}

/** Returns the expiry time of a value written now with the given TTL. */
export const expiryOf = (ttlMs: number, wallNow: UnixMs): UnixMs =>
  asUnixMs(Math.min(MAX_TIMESTAMP_MS, Math.floor(wallNow) + ttlMs))

/**
 * Returns the timestamp for a write: now, but after the write that it replaces, so that a slow clock does not lose its
 * own edits.
 */
export const timeAfter = (last: number, wallNow: UnixMs): UnixMs =>
  asUnixMs(Math.min(MAX_TIMESTAMP_MS, Math.max(Math.floor(wallNow), last + 1)))

/** Whether a value is a valid timestamp or duration: a positive whole number of milliseconds. */
export const isTimestamp = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value > 0 && value <= MAX_TIMESTAMP_MS

/** Encodes a writer's name and numbers as one row, omitting trailing zeros. */
export function encodeNumbers(writer: string, numbers: readonly number[]): readonly PlainValue[] {
  let { length } = numbers
  while (numbers[length - 1] === 0) length--
  return [writer, ...numbers.slice(0, length)]
}

/**
 * The inverse of {@link encodeNumbers}. Throws VALUE_INVALID if the row has no writer, or more than `maxCount` numbers.
 */
export function decodeNumbers(row: PlainValue | undefined, maxCount: number): [writer: string, numbers: PlainValue[]] {
  const [writer, ...numbers] = Array.isArray(row) ? (row as readonly PlainValue[]) : []
  if (typeof writer !== 'string' || writer.length > MAX_WRITER_LENGTH || numbers.length > maxCount)
    throw new KvError('VALUE_INVALID', 'malformed per-writer data')
  return [writer, numbers]
}

/** Returns a copy of an object without the properties that are 0, for its JSON form. */
export const withoutZeros = <Numbers extends object>(numbers: Numbers): Partial<Numbers> =>
  Object.fromEntries(Object.entries(numbers).filter(([, number]) => number !== 0)) as Partial<Numbers>

/** Returns `json` if it is a JSON object. Otherwise throws VALUE_INVALID with the path. */
export function jsonObject(json: unknown, path: string): { readonly [name: string]: unknown } {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw malformedJson(path, 'must be an object')
  return json as { readonly [name: string]: unknown }
}

/** Creates the error for malformed JSON at a path. */
export const malformedJson = (path: string, what: string): KvError => new KvError('VALUE_INVALID', `${path}: ${what}`)

/**
 * Makes a value type usable both directly, as `orSet`, and with a type argument, as `orSet<string>()`. Both have the
 * same methods.
 */
export function callable<Type extends object, Call extends () => unknown>(type: Type): Type & Call {
  const call = (surplus?: unknown): Type => {
    assertNoSurplus('A value type', surplus, 'pass ttlMs to each write, and a schema to defineKey(name, { value })')
    return type
  }
  // `Object.assign` would put the function into V8's dictionary mode, in which every call of a method needs a hash
  // lookup.
  return Object.defineProperties(call, {
    ...Object.getOwnPropertyDescriptors(type),
    // Otherwise every key definition and entry would print all methods of its type.
    [Symbol.for('nodejs.util.inspect.custom')]: { value: () => `[ValueType ${Object(type).codecId}]` },
  }) as unknown as Type & Call
}

/** Digests have 48 bits, so that sums of two are exact. */
const DIGEST_MODULUS = 2 ** 48

/** Combines two digests. The operation is commutative and associative. */
export function addDigests(a: number, b: number): number {
  const sum = a + b
  return sum >= DIGEST_MODULUS ? sum - DIGEST_MODULUS : sum
}

/** The inverse of {@link addDigests}. */
export const subtractDigests = (sum: number, digest: number): number => addDigests(sum, DIGEST_MODULUS - digest)

/** Returns per-writer entries sorted by writer name, so that equal values have equal bytes on every member. */
export const inOrder = <T>(byWriter: Iterable<readonly [string, T]>): (readonly [writer: string, T])[] =>
  [...byWriter].sort(([a], [b]) => (a < b ? -1 : 1))
