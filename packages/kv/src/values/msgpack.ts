/**
 * Plain data as the store keeps it: the codec of `@hearsay/encoding` with the store's errors, and conversion to and
 * from JSON.
 */
import {
  decodeData,
  encodeData,
  encodePooledData,
  type InvalidData,
  type PlainArgument,
  type PlainValue,
  type SizeLimit,
} from '@hearsay/encoding/plain-data'
import { KvError } from '../types/errors.ts'

export { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '@hearsay/encoding/internal'
export type { PlainArgument, PlainData, PlainValue } from '@hearsay/encoding/plain-data'

export const invalidValue: InvalidData = (message) => new KvError('VALUE_INVALID', message)

/**
 * Encodes plain data as standard MessagePack, using no extension except timestamps. Integers beyond 32 bits are encoded
 * as 64-bit integers, because other languages do not accept floats for them. Lone surrogates become U+FFFD.
 *
 * Throws VALUE_INVALID, with the path, for anything that is not plain data: functions, symbols, class instances,
 * `undefined` outside a property, integers beyond 64 bits, or nesting deeper than 64 levels. Throws STORE_FULL
 * for a value whose encoding is larger than a store.
 */
export function encodeValue<Value>(value: PlainArgument<Value>): Uint8Array
export function encodeValue(value: PlainValue): Uint8Array
export function encodeValue(value: PlainValue): Uint8Array {
  return encodeWritten(value)
}

/** Like {@link encodeValue}, for data that a store already holds, whose size the store's own limit bounds. */
export const encodeStored = (value: PlainValue): Uint8Array => encodeData(value, '$', invalidValue)

/** Maximum size of a value that an application writes: the default size of a whole store. @limit */
const MAX_WRITTEN_BYTES = 64 * 1024 * 1024

const writtenLimit: SizeLimit = {
  maxBytes: MAX_WRITTEN_BYTES,
  tooLarge: () =>
    new KvError(
      'STORE_FULL',
      `the value is larger than a store: the limit is ${MAX_WRITTEN_BYTES} bytes (MAX_WRITTEN_BYTES). Keep large values in a database.`,
    ),
}

/** Like {@link encodeValue}, for a value of any type. Paths in error messages start with `path`. */
export const encodeWritten = (value: unknown, path = '$'): Uint8Array =>
  encodeData(value, path, invalidValue, writtenLimit)

/** Like {@link encodeStored}, but the result may be a view of a shared buffer, which saves an allocation. */
export const encodePooled = (value: PlainValue): Uint8Array => encodePooledData(value, '$', invalidValue)

/** Like {@link encodePooled}, for a value of the application. */
export const encodeBriefly = (value: unknown): Uint8Array => encodePooledData(value, '$', invalidValue, writtenLimit)

/**
 * Decodes one MessagePack value. The result does not reference `bytes`. Safe for untrusted input: throws VALUE_INVALID
 * unless the input is exactly one plain value.
 */
export function decodeValue(bytes: Uint8Array): PlainValue {
  return decodeData(bytes, invalidValue)
}

/**
 * Like {@link encodeWritten}, for a value parsed from JSON. Rejects infinite numbers, which result from overflow while
 * parsing.
 */
export function encodeJsonAt(value: unknown, path: string): Uint8Array {
  // Encode first, because that also limits the nesting depth for the recursive check below.
  const bytes = encodeWritten(value, path)
  assertFinite(value, path)
  return bytes
}

function assertFinite(value: unknown, path: string): void {
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new KvError('VALUE_INVALID', `${path}: the number is too large; write it as a string`)
  if (Array.isArray(value)) for (const [index, item] of value.entries()) assertFinite(item, `${path}[${index}]`)
  else if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
    for (const [name, item] of Object.entries(value)) assertFinite(item, `${path}.${name}`)
}

/**
 * A decoded value with the properties of its objects in sorted order, so that equal values are encoded as equal bytes.
 */
export function withSortedProperties(value: PlainValue): PlainValue {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array || value instanceof Date) return value
  if (Array.isArray(value)) return value.map(withSortedProperties)
  const properties = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(properties.map(([name, item]) => [name, withSortedProperties(item as PlainValue)]))
}

/** Converts plain data to JSON. Dates, `bigint` and non-finite numbers become strings, and bytes become base64. */
export function toJsonValue(value: PlainValue): unknown {
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return value.toString()
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return value.toBase64()
  if (value instanceof Date) return value.toISOString()
  if (Array.isArray(value)) return value.map(toJsonValue)
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, toJsonValue(item ?? null)]))
}
