/** Validates a value for the reference encoder, and enforces the limits while it reads the value. */
import { isDate, isUint8Array } from 'node:util/types'
import {
  type InvalidData,
  MAX_VALUE_BYTES,
  MAX_VALUE_DEPTH,
  MAX_VALUE_FIELDS,
  MAX_VALUE_OBJECTS,
  type SizeLimit,
  TOO_MANY_BYTES,
  TOO_MANY_FIELDS,
  TOO_MANY_OBJECTS,
  wellFormed,
} from './values.ts'

/**
 * Returns whether a prototype is the `Object.prototype` of any realm. Jest, for example, runs each test file in its own
 * realm.
 */
const isObjectPrototype = (prototype: object): boolean =>
  prototype === Object.prototype ||
  (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf'))

const isOfThisRealm = (value: object): boolean => value instanceof Uint8Array || value instanceof Date

/** Minimum number of fields of an array or object that is remembered. A smaller one is cheaper to read again. */
const MIN_REMEMBERED_FIELDS = 8

/** An array or object that has been read, and what each occurrence of it adds to the value. */
interface Part {
  readonly prepared: unknown
  /** The depth at which it was read. At a greater one, it could exceed {@link MAX_VALUE_DEPTH}. */
  readonly depth: number
  readonly fields: number
  readonly objects: number
  readonly bytes: number
}

/**
 * One pass over a value. A part that occurs several times is read once, and counted at each occurrence, so the cost
 * follows the value's size in memory, even if its encoding would be far larger.
 */
export class Preparation {
  readonly #invalid: InvalidData
  readonly #limit: SizeLimit | undefined
  readonly #parts = new Map<object, Part>()
  /** Starts at -1, because the top-level value is not a field. */
  #fields = -1
  #objects = 0
  /** A lower bound of the encoded size. */
  #bytes = 0

  constructor(invalid: InvalidData, limit: SizeLimit | undefined) {
    this.#invalid = invalid
    this.#limit = limit
  }

  /**
   * Checks that a value is plain, and returns it in the form that the encoder writes correctly. The value itself is not
   * changed.
   */
  prepare(value: unknown, path: string, depth: number): unknown {
    this.#count(1, 0, 1)
    switch (typeof value) {
      case 'boolean':
        return value
      case 'number':
        return needs64Bits(value) ? BigInt(value) : value
      case 'bigint':
        if (BigInt.asIntN(64, value) !== value && BigInt.asUintN(64, value) !== value)
          throw this.#notPlainData(path, 'an integer beyond 64 bits')
        return value
      case 'string':
        this.#count(0, 0, value.length)
        return wellFormed(value)
      case 'object':
        return value === null ? null : this.#object(value, path, depth)
      default:
        throw this.#notPlainData(path, value === undefined ? 'undefined' : `a ${typeof value}`)
    }
  }

  #object(value: object, path: string, depth: number): unknown {
    const isList = Array.isArray(value)
    const prototype: object | null = isList ? null : Object.getPrototypeOf(value)
    const isOfClass = prototype !== null && !isObjectPrototype(prototype)
    // The encoder recognizes only the classes of this realm.
    if (isOfClass && isUint8Array(value)) {
      this.#count(0, 1, value.length)
      return isOfThisRealm(value) ? value : new Uint8Array(value.buffer, value.byteOffset, value.length)
    }
    if (isOfClass && isDate(value)) {
      this.#count(0, 1, 0)
      if (Number.isNaN(value.getTime())) throw this.#notPlainData(path, 'an invalid Date')
      return isOfThisRealm(value) ? value : new Date(value.getTime())
    }
    if (depth >= MAX_VALUE_DEPTH)
      throw this.#notPlainData(path, `a value nested deeper than ${MAX_VALUE_DEPTH} (does it contain itself?)`)
    if (isOfClass) throw this.#notPlainData(path, `an instance of ${value.constructor?.name || 'a class'}`)
    const part = this.#parts.get(value)
    if (part !== undefined && depth <= part.depth) {
      this.#count(part.fields, part.objects, part.bytes)
      return part.prepared
    }
    const fieldsBefore = this.#fields
    const objectsBefore = this.#objects
    const bytesBefore = this.#bytes
    this.#count(0, 1, 0)
    const prepared = isList
      ? this.#array(value, path, depth)
      : this.#record(value as Record<string, unknown>, path, depth)
    const fields = this.#fields - fieldsBefore
    if (fields >= MIN_REMEMBERED_FIELDS)
      this.#parts.set(value, {
        prepared,
        depth,
        fields,
        objects: this.#objects - objectsBefore,
        bytes: this.#bytes - bytesBefore,
      })
    return prepared
  }

  #array(array: readonly unknown[], path: string, depth: number): readonly unknown[] {
    if (array.length > MAX_VALUE_FIELDS) throw this.#invalid(TOO_MANY_FIELDS)
    let prepared: unknown[] | undefined
    for (let index = 0; index < array.length; index++) {
      const item = array[index]
      // Numbers are always valid, so skip building their error path.
      const next = this.prepare(item, typeof item === 'number' ? path : `${path}[${index}]`, depth + 1)
      if (next === item) continue
      prepared ??= Array.from(array)
      prepared[index] = next
    }
    return prepared ?? array
  }

  #record(object: Record<string, unknown>, path: string, depth: number): Record<string, unknown> {
    const prepared: Record<string, unknown> = {}
    for (const given of Object.keys(object)) {
      const item = object[given]
      if (given === '__proto__') throw this.#notPlainData(path, 'a property named __proto__')
      if (item === undefined) continue
      this.#count(0, 0, 1 + given.length)
      const name = wellFormed(given)
      if (name !== given && (Object.hasOwn(object, name) || Object.hasOwn(prepared, name)))
        throw this.#notPlainData(path, 'two property names that differ only in a lone surrogate')
      prepared[name] = this.prepare(item, `${path}.${name}`, depth + 1)
    }
    // Always return the copy, since a getter could give the encoder a different value from the one that was validated.
    return prepared
  }

  #count(fields: number, objects: number, bytes: number): void {
    this.#fields += fields
    this.#objects += objects
    this.#bytes += bytes
    if (this.#limit !== undefined && this.#bytes > this.#limit.maxBytes) throw this.#limit.tooLarge()
    if (this.#bytes > MAX_VALUE_BYTES) throw this.#invalid(TOO_MANY_BYTES)
    if (this.#fields > MAX_VALUE_FIELDS) throw this.#invalid(TOO_MANY_FIELDS)
    if (this.#objects > MAX_VALUE_OBJECTS) throw this.#invalid(TOO_MANY_OBJECTS)
  }

  #notPlainData(path: string, what: string): Error {
    const place = path.length > MAX_SHOWN_PATH_LENGTH ? `${path.slice(0, MAX_SHOWN_PATH_LENGTH)}…` : path
    const allowed = 'null, booleans, numbers, strings, dates, byte arrays, arrays and plain objects'
    return this.#invalid(`${place}: ${what} cannot be stored or sent; use only ${allowed}`)
  }
}

/**
 * Returns whether `value` is a safe integer outside the 32-bit range, which msgpackr would otherwise encode as a float.
 */
const needs64Bits = (value: number): boolean =>
  Number.isSafeInteger(value) && (value > 0xffff_ffff || value < -0x8000_0000)

/** Maximum number of characters of a path shown in an error. */
const MAX_SHOWN_PATH_LENGTH = 80
