/**
 * Encodes snapshots so that every value keeps its type. A tree of values that MessagePack preserves is encoded as plain
 * data. Anything else becomes a JSON table of objects, after a two-byte header.
 */
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types'
import { MAX_VALUE_DEPTH, wellFormed } from '@hearsay/encoding/internal'
import { decodeData, encodeData } from '@hearsay/encoding/plain-data'

/** The first byte of the header. MessagePack never uses it. */
const EXTENDED = 0xc1
const TABLE = 1
const OUTLINE = 2
/** Stands for a state that has no snapshot. */
export const NO_SNAPSHOT: Uint8Array = Uint8Array.of(EXTENDED, OUTLINE)

/** A JSON primitive, the index of an object in the table, or a primitive that JSON lacks. */
type Cell = null | boolean | number | string | [index: number] | [type: string, text: string]
type Row = [type: string, ...cells: Cell[]]

const invalid = (message: string): Error => new TypeError(message)

class UnsupportedValueError extends TypeError {
  /** The message without its remedy. */
  readonly problem: string

  constructor(what: string) {
    const problem = `the state contains ${what}`
    super(`${problem}. Provide snapshot and restore`)
    this.problem = problem
  }
}

/** Throws for functions, symbols and instances of the application's classes. */
export function encodeSnapshot(value: unknown): Uint8Array {
  try {
    if (isPreserved(value, 0, new Set())) return encodeData(value, 'snapshot', invalid)
  } catch {
    // The table has fewer limits than plain data.
  }
  return withHeader(TABLE, JSON.stringify(tableOf(value)))
}

export const STATE_REMEDY = 'The storage does not use snapshot and restore: wrap its load and save to convert the state'

/** Like {@link encodeSnapshot}, with the remedy for users of the ready-made storage. */
export function encodeStored(data: object): Uint8Array {
  try {
    return encodeSnapshot(data)
  } catch (error) {
    throw error instanceof UnsupportedValueError ? new TypeError(`${error.problem}. ${STATE_REMEDY}`) : error
  }
}

/** Encodes a state that has no snapshot, with each unsupported value as JSON shows it. */
export function encodeDegraded(state: object): Uint8Array {
  const degraded = (value: unknown): unknown => {
    if (typeof value === 'function' || typeof value === 'symbol') return undefined
    try {
      if (typeof value === 'object' && value !== null) partsOf(value)
      return value
    } catch {
      return JSON.parse(JSON.stringify(value))
    }
  }
  return withHeader(TABLE, JSON.stringify(tableOf(state, degraded)))
}

export const isOutline = (bytes: Uint8Array): boolean => bytes[0] === EXTENDED && bytes[1] !== TABLE

export function decodeSnapshot(bytes: Uint8Array): unknown {
  if (bytes[0] !== EXTENDED) return decodeData(bytes, invalid)
  return valueOfTable(JSON.parse(bufferOf(bytes).toString('utf8', 2)) as Row[])
}

export const isSameBytes = (a: Uint8Array, b: Uint8Array | undefined): boolean =>
  a === b || (a.length === b?.length && Buffer.compare(a, b) === 0)

const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length)

function withHeader(format: number, json: string): Uint8Array {
  const bytes = Buffer.alloc(2 + Buffer.byteLength(json))
  bytes.set([EXTENDED, format])
  bytes.write(json, 2)
  return bytes
}

function isPreserved(value: unknown, depth: number, seen: Set<object>): boolean {
  if (typeof value === 'string') return wellFormed(value) === value
  if (typeof value === 'number') return !Object.is(value, -0)
  if (typeof value !== 'object' || value === null) return value === null || typeof value === 'boolean'
  if (depth >= MAX_VALUE_DEPTH || seen.size === seen.add(value).size) return false
  if (Array.isArray(value)) {
    for (const item of value) if (!isPreserved(item, depth + 1, seen)) return false
    return true
  }
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype !== Object.prototype) return prototype === Uint8Array.prototype || prototype === Date.prototype
  for (const name in value)
    if (wellFormed(name) !== name || !isPreserved(Reflect.get(value, name), depth + 1, seen)) return false
  return true
}

/** Lists each object once, so that shared references, cycles and any depth survive. Row 0 wraps the value. */
function tableOf(root: unknown, convert = (value: unknown): unknown => value): Row[] {
  const indexes = new Map<object, number>([[[root], 0]])
  const cellOf = (value: unknown): Cell => {
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
    if (typeof value === 'function' || typeof value === 'symbol') throw new UnsupportedValueError(`a ${typeof value}`)
    if (Object.is(value, -0)) return ['number', '-0']
    if (typeof value !== 'object') return Number.isFinite(value) ? (value as number) : [typeof value, String(value)]
    return [indexes.getOrInsert(value, indexes.size)]
  }
  return Array.from(indexes.keys(), (object) => partsOf(object).map((part) => cellOf(convert(part))) as Row)
}

function partsOf(object: object): unknown[] {
  if (isDate(object)) return ['Date', object.getTime()]
  if (isUint8Array(object)) return [Buffer.isBuffer(object) ? 'Buffer' : 'Bytes', object.toBase64()]
  if (Array.isArray(object)) return ['Array', object.length, ...Object.entries(object).flat()]
  const prototype: object | null = Object.getPrototypeOf(object)
  const maker: unknown = prototype && Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value
  // Classes are recognized by name, because the state may come from another realm.
  const type = typeof maker === 'function' ? maker.name : undefined
  if (type === 'Map' && isMap(object)) return [type, ...Array.from(object).flat()]
  if (type === 'Set' && isSet(object)) return [type, ...object]
  if (type !== undefined && type !== 'Object') throw new UnsupportedValueError(`an instance of ${type || 'a class'}`)
  // A method that assigns to the property `__proto__` of a dictionary replaces its prototype with data.
  return ['Object', type === 'Object' || prototype, ...Object.entries(object).flat()]
}

function valueOfTable(rows: readonly Row[]): unknown {
  const valueOfCell = (cell: Cell): unknown => {
    if (!Array.isArray(cell)) return cell
    if (cell.length === 1) return objects.at(cell[0])
    return cell[0] === 'bigint' ? BigInt(cell[1]) : cell[0] === 'number' ? Number(cell[1]) : undefined
  }
  const objects = rows.map(emptyObject)
  for (const [index, [type, ...cells]] of rows.entries()) {
    const object = objects[index]!
    const parts = cells.map(valueOfCell)
    if (object instanceof Set) for (const item of parts) object.add(item)
    else if (object instanceof Map) for (let at = 0; at < parts.length; at += 2) object.set(parts[at], parts[at + 1])
    else for (let at = 1; at < parts.length; at += 2) define(object, String(parts[at]), parts[at + 1])
    if (type === 'Object' && parts[0] !== true) Object.setPrototypeOf(object, parts[0] as object | null)
  }
  return (objects[0] as unknown[])[0]
}

function emptyObject([type, first]: Row): object {
  if (type === 'Object') return {}
  if (type === 'Array') return new Array(Number(first))
  if (type === 'Map') return new Map()
  if (type === 'Set') return new Set()
  if (type === 'Date') return new Date(Number(first))
  if (type === 'Buffer') return Buffer.from(String(first), 'base64')
  if (type === 'Bytes') return Uint8Array.fromBase64(String(first))
  throw invalid('the snapshot contains an unknown type')
}

/** Sets an own property, even if it is named `__proto__`. */
const define = (object: object, name: string, value: unknown): void =>
  void Object.defineProperty(object, name, { value, writable: true, enumerable: true, configurable: true })
