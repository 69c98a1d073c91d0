/// <reference path="./msgpackr-no-eval.d.ts" />

/**
 * The reference codec, which validates a value and then calls msgpackr. It defines the encoding and the error messages,
 * handles the input that the fast paths decline, and serves as their test oracle.
 */

import { isDate, isUint8Array } from 'node:util/types'
import { Packr, Unpackr } from 'msgpackr/index-no-eval'
import { BOM, Scan, scanMsgpack, type TextSpan } from './scan.ts'
import { type InvalidData, MAX_VALUE_DEPTH, MAX_VALUE_OBJECTS, type PlainValue, wellFormed } from './values.ts'

// Disable `useToJSON`, so that a property named `toJSON` is not called.
const packr = new Packr({ useRecords: false, variableMapSize: true, useToJSON: false })
const unpackr = new Unpackr({
  useRecords: false,
  mapsAsObjects: true,
  copyBuffers: true,
  int64AsType: 'auto' as 'number',
})

/**
 * Small values are copied here for decoding, since msgpackr creates a `DataView` for each new array, which costs more
 * than the copy.
 */
const scratch = new Uint8Array(1024)

/**
 * Encodes plain data as standard MessagePack. For any other value, the error gives the problem's location, starting
 * with `path`.
 */
export function referenceEncode(value: unknown, path: string, invalid: InvalidData): Uint8Array {
  // Copy the result, since msgpackr returns a view of a large buffer that it reuses.
  const bytes = new Uint8Array(packr.pack(prepare(value, path, 0, invalid)))
  // Each object and field takes at least one byte, so only a large value can exceed the decoder's limits.
  if (bytes.length > MAX_VALUE_OBJECTS) scanMsgpack(bytes, invalid)
  return bytes
}

/**
 * Decodes one MessagePack value. The result does not reference `encoded`. Safe for untrusted input: throws unless the
 * input is exactly one plain value.
 */
export function referenceDecode(encoded: Uint8Array, invalid: InvalidData): PlainValue {
  const scan = new Scan(encoded, 0, invalid)
  scan.value(0)
  scan.end()
  const bytes = scan.textsWithBom ? withDoubledBoms(encoded, scan.textsWithBom) : encoded
  if (bytes.length <= scratch.length) {
    scratch.set(bytes)
    return unpackr.unpack(scratch, bytes.length) as PlainValue
  }
  // Pass a new plain view, since msgpackr adds a property to its input, and returns Buffers if the input is a Buffer.
  return unpackr.unpack(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)) as PlainValue
}

/**
 * Returns a copy in which each of the given strings starts with an extra byte order mark, which the decoder then
 * strips.
 */
function withDoubledBoms(bytes: Uint8Array, texts: readonly TextSpan[]): Uint8Array {
  const parts: Uint8Array[] = []
  let copiedTo = 0
  for (const { at, start, end } of texts) {
    const header = Buffer.of(0xdb, 0, 0, 0, 0)
    header.writeUInt32BE(BOM.length + end - start, 1)
    parts.push(bytes.subarray(copiedTo, at), header, BOM)
    copiedTo = start
  }
  parts.push(bytes.subarray(copiedTo))
  return Buffer.concat(parts)
}

/**
 * Returns whether a prototype is the `Object.prototype` of any realm. Jest, for example, runs each test file in its own
 * realm.
 */
const isObjectPrototype = (prototype: object): boolean =>
  prototype === Object.prototype ||
  (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf'))

/**
 * Checks that a value is plain, and returns it in the form that the encoder writes correctly. The value itself is not
 * changed.
 */
function prepare(value: unknown, path: string, depth: number, invalid: InvalidData): unknown {
  switch (typeof value) {
    case 'boolean':
      return value
    case 'number':
      return needs64Bits(value) ? BigInt(value) : value
    case 'bigint':
      if (BigInt.asIntN(64, value) !== value && BigInt.asUintN(64, value) !== value)
        throw notPlainData(invalid, path, 'an integer beyond 64 bits')
      return value
    case 'string':
      return wellFormed(value)
    case 'object':
      break
    default:
      throw notPlainData(invalid, path, value === undefined ? 'undefined' : `a ${typeof value}`)
  }
  if (value === null) return null
  if (value instanceof Uint8Array) return value
  if (value instanceof Date) {
    if (Number.isNaN(value.getTime())) throw notPlainData(invalid, path, 'an invalid Date')
    return value
  }
  const isList = Array.isArray(value)
  const prototype: object | null = isList ? null : Object.getPrototypeOf(value)
  if (prototype !== null && prototype !== Object.prototype) {
    // The encoder recognizes only the classes of this realm.
    if (isUint8Array(value)) return new Uint8Array(value.buffer, value.byteOffset, value.length)
    if (isDate(value)) return prepare(new Date(value.getTime()), path, depth, invalid)
  }
  if (depth >= MAX_VALUE_DEPTH)
    throw notPlainData(invalid, path, `a value nested deeper than ${MAX_VALUE_DEPTH} (does it contain itself?)`)
  if (isList) return prepareArray(value, path, depth, invalid)
  if (prototype === null || isObjectPrototype(prototype))
    return prepareObject(value as Record<string, unknown>, path, depth, invalid)
  throw notPlainData(invalid, path, `an instance of ${(value as object).constructor?.name || 'a class'}`)
}

function prepareArray(
  array: readonly unknown[],
  path: string,
  depth: number,
  invalid: InvalidData,
): readonly unknown[] {
  let prepared: unknown[] | undefined
  for (let index = 0; index < array.length; index++) {
    const item = array[index]
    // Numbers are always valid, so skip building their error path.
    const next = prepare(item, typeof item === 'number' ? path : `${path}[${index}]`, depth + 1, invalid)
    if (next === item) continue
    prepared ??= Array.from(array)
    prepared[index] = next
  }
  return prepared ?? array
}

function prepareObject(
  object: Record<string, unknown>,
  path: string,
  depth: number,
  invalid: InvalidData,
): Record<string, unknown> {
  const prepared: Record<string, unknown> = {}
  for (const given of Object.keys(object)) {
    const item = object[given]
    if (given === '__proto__') throw notPlainData(invalid, path, 'a property named __proto__')
    if (item === undefined) continue
    const name = wellFormed(given)
    if (name !== given && (Object.hasOwn(object, name) || Object.hasOwn(prepared, name)))
      throw notPlainData(invalid, path, 'two property names that differ only in a lone surrogate')
    prepared[name] = prepare(item, `${path}.${name}`, depth + 1, invalid)
  }
  // Always return the copy, since a getter could give the encoder a different value from the one that was validated.
  return prepared
}

/**
 * Returns whether `value` is a safe integer outside the 32-bit range, which msgpackr would otherwise encode as a float.
 */
const needs64Bits = (value: number): boolean =>
  Number.isSafeInteger(value) && (value > 0xffff_ffff || value < -0x8000_0000)

function notPlainData(invalid: InvalidData, path: string, what: string): Error {
  const place = path.length > MAX_SHOWN_PATH_LENGTH ? `${path.slice(0, MAX_SHOWN_PATH_LENGTH)}…` : path
  const allowed = 'null, booleans, numbers, strings, dates, byte arrays, arrays and plain objects'
  return invalid(`${place}: ${what} cannot be stored or sent; use only ${allowed}`)
}

/** Maximum number of characters of a path shown in an error. */
const MAX_SHOWN_PATH_LENGTH = 80
