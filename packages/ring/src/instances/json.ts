/** JSON conversion of rings, using dskit's property names, and field readers shared with other dskit value types. */
import { decodeText, encodeText } from '@hearsay/encoding'
import { RingError } from '../errors.ts'
import { whyTooLarge } from './entry-size.ts'
import { asInt64, InstanceDesc, InstanceState, type Int64, stateName, stateNumber } from './instance-desc.ts'
import { RingDesc } from './ring-desc.ts'

/** The JSON form of an instance. Integers beyond 2^53 are decimal strings. */
export interface InstanceJson {
  readonly addr: string
  /** Unix seconds. */
  readonly timestamp: number | string
  /** A name, or the number of a state that this version does not know. */
  readonly state: string | number
  readonly tokens: readonly number[]
  readonly zone: string
  /** Unix seconds. */
  readonly registered_timestamp: number | string
  readonly id?: string
  /** Unix seconds. */
  readonly read_only_updated_timestamp?: number | string
  readonly read_only?: boolean
  readonly versions?: { readonly [component: string]: number | string }
}

/** The JSON form of a ring. */
export interface RingDescJson {
  readonly ingesters: { readonly [name: string]: InstanceJson }
}

/** Converts a ring to JSON, omitting fields unknown to this version. */
export function ringToJson(ring: RingDesc): RingDescJson {
  return { ingesters: Object.fromEntries(Array.from(ring, ([name, entry]) => [name, instanceToJson(entry)])) }
}

/**
 * Parses a ring from JSON. Tokens may be unsorted or repeated, and unknown properties are ignored. Throws `RingError`
 * JSON_INVALID.
 */
export function ringFromJson(json: unknown): RingDesc {
  const { ingesters } = object(json, '$')
  return RingDesc.of(
    mapOf(ingesters, '$.ingesters', (name, value, path) => [text(name, path), instanceFromJson(value, path)]),
  )
}

function instanceToJson(entry: InstanceDesc): InstanceJson {
  return {
    addr: entry.addr,
    timestamp: int64ToJson(entry.timestamp),
    state: stateNumber(stateName(entry.state)) === undefined ? entry.state : stateName(entry.state),
    tokens: Array.from(entry.tokens),
    zone: entry.zone,
    registered_timestamp: int64ToJson(entry.registeredTimestamp),
    ...(entry.id === '' ? {} : { id: entry.id }),
    ...(entry.readOnlyUpdatedTimestamp === 0
      ? {}
      : { read_only_updated_timestamp: int64ToJson(entry.readOnlyUpdatedTimestamp) }),
    ...(entry.readOnly ? { read_only: true } : {}),
    ...(entry.versions.size === 0 ? {} : { versions: versionsToJson(entry.versions) }),
  }
}

function instanceFromJson(json: unknown, path: string): InstanceDesc {
  const fields = object(json, path)
  const state = stateFromJson(fields.state, `${path}.state`)
  const entry = new InstanceDesc({
    addr: text(fields.addr, `${path}.addr`),
    timestamp: timestamp(fields.timestamp, `${path}.timestamp`),
    state,
    tokens: tokens(fields.tokens, `${path}.tokens`),
    zone: text(fields.zone, `${path}.zone`),
    registeredTimestamp: timestamp(fields.registered_timestamp, `${path}.registered_timestamp`),
    id: text(fields.id, `${path}.id`),
    readOnlyUpdatedTimestamp: timestamp(fields.read_only_updated_timestamp, `${path}.read_only_updated_timestamp`),
    readOnly: boolean(fields.read_only, `${path}.read_only`),
    versions: versionsFromJson(fields.versions, `${path}.versions`),
  })
  const excess = whyTooLarge(entry)
  if (excess) fail(path, excess)
  // Every store would reject an entry without a positive timestamp.
  if (entry.isVoid) fail(`${path}.timestamp`, 'must be greater than 0')
  return entry
}

function stateFromJson(json: unknown, path: string): number {
  if (json === undefined) return InstanceState.ACTIVE
  if (typeof json === 'number' && (json | 0) === json) return json
  const number = typeof json === 'string' ? stateNumber(json) : undefined
  return number ?? fail(path, `must be one of ${Object.keys(InstanceState).join(', ')}, or a number, not ${show(json)}`)
}

function versionsToJson(versions: ReadonlyMap<bigint, bigint>): Record<string, number | string> {
  return Object.fromEntries(Array.from(versions, ([key, value]) => [String(key), int64ToJson(value)]))
}

function versionsFromJson(json: unknown, path: string): ReadonlyMap<bigint, bigint> {
  if (json === undefined) return new Map()
  return mapOf(json, path, (key, value, valuePath) => [unsigned64(key, `${path}: key`), unsigned64(value, valuePath)])
}

/* Readers of single fields. They throw {@link RingError} JSON_INVALID with the path of the problem. */

/** Reads tokens in any order. A missing or null value gives an empty list. */
export function tokens(json: unknown, path: string): Uint32Array {
  if (json === undefined || json === null) return new Uint32Array(0)
  if (!Array.isArray(json)) fail(path, `not an array: ${show(json)}`)
  return Uint32Array.from(json, (token: unknown, index) =>
    typeof token === 'number' && Number.isInteger(token) && token >= 0 && token < 2 ** 32
      ? token
      : fail(`${path}[${index}]`, `not an integer from 0 to 4294967295: ${show(token)}`),
  )
}

/** Returns a number if that is exact, otherwise a decimal string. */
export function int64ToJson(value: Int64): number | string {
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
}

/** Reads a non-negative timestamp. A missing value gives 0. */
export function timestamp(json: unknown, path: string): Int64 {
  const value = json === undefined ? 0n : wholeNumber(json, path)
  if (value < 0n) fail(path, `must not be negative: ${show(json)}`)
  return value < 2n ** 63n ? asInt64(value) : fail(path, `out of range for a 64-bit integer: ${show(json)}`)
}

function unsigned64(json: unknown, path: string): bigint {
  const value = wholeNumber(json, path)
  return value >= 0n && value < 2n ** 64n ? value : fail(path, `not an integer from 0 to 2^64 - 1: ${show(json)}`)
}

function wholeNumber(json: unknown, path: string): bigint {
  if (typeof json === 'number' && Number.isSafeInteger(json)) return BigInt(json)
  if (typeof json === 'string' && /^-?\d{1,20}$/.test(json)) return BigInt(json)
  return fail(path, `not an integer: ${show(json)}`)
}

/** Reads a string. A missing value gives the empty string. */
export function text(json: unknown, path: string): string {
  if (json === undefined) return ''
  if (typeof json !== 'string') fail(path, `not a string: ${show(json)}`)
  // Go strings may hold any bytes, which are decoded losslessly as lone surrogates. Only surrogates that round-trip are
  // accepted.
  if (/\p{Surrogate}/u.test(json) && decodeText(encodeText(json)) !== json)
    fail(path, `contains a lone surrogate: ${show(json)}`)
  return json
}

/** Reads a boolean. A missing value gives false. */
export function boolean(json: unknown, path: string): boolean {
  if (json === undefined) return false
  return typeof json === 'boolean' ? json : fail(path, `not a boolean: ${show(json)}`)
}

export function object(json: unknown, path: string): { readonly [name: string]: unknown } {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) fail(path, `not an object: ${show(json)}`)
  return json as { readonly [name: string]: unknown }
}

/** Converts an object's properties to a map. `read` receives each property with its path and returns the map entry. */
export function mapOf<Key, Value>(
  json: unknown,
  path: string,
  read: (name: string, value: unknown, path: string) => [Key, Value],
): Map<Key, Value> {
  const properties = Object.entries(object(json, path))
  return new Map(properties.map(([name, value]) => read(name, value, `${path}[${JSON.stringify(name)}]`)))
}

const MAX_SHOWN_CHARACTERS = 40

/** Formats a value for an error message. */
export function show(json: unknown): string {
  let shown: string
  try {
    shown = typeof json === 'number' ? String(json) : (JSON.stringify(json) ?? 'missing')
  } catch {
    // `JSON.stringify` throws on a `bigint` or a cyclic object.
    shown = String(json)
  }
  return shown.length > MAX_SHOWN_CHARACTERS ? `${shown.slice(0, MAX_SHOWN_CHARACTERS)}…` : shown
}

export function fail(path: string, problem: string): never {
  throw new RingError('JSON_INVALID', `${path}: ${problem}`)
}

/** Reads a signed 32-bit integer. A missing value gives 0. */
export function int32(json: unknown, path: string): number {
  if (json === undefined) return 0
  return typeof json === 'number' && (json | 0) === json ? json : fail(path, `not a 32-bit integer: ${show(json)}`)
}
