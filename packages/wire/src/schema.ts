/**
 * Schema-based codecs for message bodies. A schema lists a message's fields with their Go types, sorted by name as Go
 * writes them. Size calculation, encoding and decoding are derived from the schema.
 */

import { type ByteReader, type ByteWriter, DecodeError } from '@hearsay/encoding'
import {
  bytesSize,
  equalWindows,
  intSize,
  putBool,
  putBytes,
  putInt,
  putRawHeader,
  putText,
  putUint,
  readBool,
  readBytes,
  readInt,
  readInteger,
  readKey,
  readMapHeader,
  readText,
  SCALAR_ROOM_BYTES,
  skipValue,
  textFieldRoom,
  textFieldSize,
  uintSize,
} from '@hearsay/encoding/internal'
import { assertBytes } from './byte-arguments.ts'
import { MAX_HELLO_BYTES } from './limits.ts'

/** Raw bytes, or `null` for Go's nil. */
export type Bytes = Uint8Array | null

/** A member's protocol and delegate versions, encoded as six bytes. */
export interface Versions {
  readonly protocolMin: number
  readonly protocolMax: number
  readonly protocolCurrent: number
  readonly delegateMin: number
  readonly delegateMax: number
  readonly delegateCurrent: number
}

export const VERSIONS_BYTES = 6

/** The versions that memberlist announces by default. */
export const defaultVersions: Versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
}

/** Writes the six version bytes at offset `at`. `null` is written as zeros, since fewer bytes crash some Go peers. */
export function putVersions(target: Uint8Array, at: number, versions: Versions | null): number {
  if (versions === null) target.fill(0, at, at + VERSIONS_BYTES)
  else {
    target[at] = versions.protocolMin
    target[at + 1] = versions.protocolMax
    target[at + 2] = versions.protocolCurrent
    target[at + 3] = versions.delegateMin
    target[at + 4] = versions.delegateMax
    target[at + 5] = versions.delegateCurrent
  }
  return at + VERSIONS_BYTES
}

/** Decodes the six version bytes at offset `start`. Returns `null` if there are fewer. */
export function decodeVersions(bytes: Uint8Array | null, start = 0): Versions | null {
  if (bytes === null || bytes.length < start + VERSIONS_BYTES) return null
  return {
    protocolMin: bytes[start]!,
    protocolMax: bytes[start + 1]!,
    protocolCurrent: bytes[start + 2]!,
    delegateMin: bytes[start + 3]!,
    delegateMax: bytes[start + 4]!,
    delegateCurrent: bytes[start + 5]!,
  }
}

/** Maps each field type to its decoded TypeScript type. */
interface Decoded {
  readonly text: string
  readonly bytes: Bytes
  /** A byte field of at most {@link MAX_HELLO_BYTES}. */
  readonly hello: Bytes
  readonly uint8: number
  readonly uint16: number
  readonly uint32: number
  readonly int: number
  readonly bool: boolean
  readonly versions: Versions | null
}

export type FieldType = keyof Decoded

/** One field of a schema. */
export interface Field<Body> {
  /** The field's name in Go, which is its key on the wire. */
  readonly key: string
  readonly type: FieldType
  /** The property of the decoded record. */
  readonly property: keyof Body & string
  /** Whether the field is omitted from the map when it is zero, empty or nil. */
  readonly omitEmpty?: boolean
}

type Values<Fields extends readonly { readonly type: FieldType }[]> = {
  readonly [Index in keyof Fields]: Decoded[Fields[Index]['type']]
}

/**
 * Creates a codec for a list of fields. `make` receives their values in the same order and returns the record. It
 * should use a single object literal, since JavaScript engines create objects of a known shape much faster.
 */
export function bodyCodec<const Fields extends readonly Field<Record<string, unknown>>[], Body extends object>(
  fields: Fields,
  make: (...values: Values<Fields>) => Body & Partial<Readonly<Record<Fields[number]['property'], unknown>>>,
): BodyCodec<Body> {
  return new BodyCodec(fields as readonly Field<unknown>[] as readonly Field<Body>[], make as unknown as Make<Body>)
}

type Make<Body> = (...values: unknown[]) => Body

interface CompiledField<Body> extends Required<Field<Body>> {
  readonly keyBytes: Uint8Array
  /** The default value, used when the field is missing. */
  readonly absent: unknown
}

const absent: Decoded = {
  text: '',
  bytes: null,
  hello: null,
  uint8: 0,
  uint16: 0,
  uint32: 0,
  int: 0,
  bool: false,
  versions: null,
}

// Scratch space for the field values of the body being decoded. Decoding is synchronous and never reentrant.
const values: unknown[] = [null, null, null, null, null, null, null, null, null]

/** The decoding state of a partially received map, so that decoding can resume. Each map needs its own instance. */
export class MapProgress {
  // Invariant: decoding that resumes from these fields gives the same result as decoding the whole map at once.
  /** The field values decoded so far, or `undefined` if no progress has been saved. */
  values: readonly unknown[] | undefined
  /** Number of fields that remain to be read, including the current one. */
  left = 0
  /** The offset at which decoding resumes. */
  offset = 0
  /** The stack of open containers if decoding resumes inside an unknown value; see `skipValue`. */
  open: number[] | undefined

  keep(values: readonly unknown[], left: number, fieldStart: number, valueOffset: number): void {
    this.values = values
    this.left = left
    this.offset = this.open ? valueOffset : fieldStart
  }
}

/** Reads and writes the bodies of one kind of message. */
export class BodyCodec<Body extends object> {
  readonly #fields: readonly CompiledField<Body>[]
  readonly #make: Make<Body>

  constructor(fields: readonly Field<Body>[], make: Make<Body>) {
    if (fields.length > values.length) throw new RangeError(`a body has at most ${values.length} fields`)
    this.#fields = fields.map(({ key, type, property, omitEmpty = false }) => {
      return { key, type, property, omitEmpty, keyBytes: encodedKey(key), absent: absent[type] }
    })
    this.#make = make
  }

  get fields(): readonly Field<Body>[] {
    return this.#fields
  }

  /** Looks up a field by its exact, case-sensitive name. */
  field(name: Uint8Array): Field<Body> | undefined {
    return this.#fields[this.#indexOf(name)]
  }

  /** The exact number of bytes that {@link write} writes. */
  size(body: Body): number {
    let size = 1
    for (const field of this.#fields) {
      const value = body[field.property]
      if (!(field.omitEmpty && isEmpty(value))) size += field.keyBytes.length + valueSize(field.type, value)
    }
    return size
  }

  write(writer: ByteWriter, body: Body): void {
    const fields = this.#fields
    const header = writer.reserve(1)
    let at = header + 1
    let target = writer.claim(0)
    let count = 0
    for (let index = 0; index < fields.length; index++) {
      const { keyBytes, type, property, omitEmpty } = fields[index]!
      const value = body[property]
      if (omitEmpty && isEmpty(value)) continue
      // The estimate is faster than the exact size, which is computed only when the estimate does not fit.
      if (at + keyBytes.length + maxValueSize(type, value) > target.length) {
        writer.seek(at)
        target = writer.claim(keyBytes.length + valueSize(type, value))
      }
      for (let letter = 0; letter < keyBytes.length; letter++) target[at + letter] = keyBytes[letter]!
      at = putValue(target, at + keyBytes.length, type, value)
      count++
    }
    target[header] = 0x80 | count
    writer.seek(at)
  }

  /**
   * Decodes a map. Unknown fields are skipped, missing ones get zero values, and the last duplicate wins. Byte fields
   * are views. With `progress`, decoding resumes where the previous call ran out of input.
   */
  read(reader: ByteReader, progress?: MapProgress): Body {
    const fields = this.#fields
    if (progress?.values) return this.#continue(reader, progress, progress.values)
    let left = readMapHeader(reader)
    let index = 0
    // Fast path: known peers write all fields in schema order, so compare the next key with the expected bytes.
    for (; left > 0 && index < fields.length; index++) {
      const { keyBytes, type } = fields[index]!
      if (!reader.accept(keyBytes)) break
      values[index] = readValue(reader, type)
      left--
    }
    for (; index < fields.length; index++) values[index] = fields[index]!.absent
    if (left > 0) this.#readRest(reader, left, progress)
    return this.#record()
  }

  #record(): Body {
    return this.#make(values[0], values[1], values[2], values[3], values[4], values[5], values[6], values[7], values[8])
  }

  /**
   * Reads the remaining fields in any order. Saves its progress, so that completed fields are not decoded again for
   * each chunk.
   */
  #readRest(reader: ByteReader, count: number, progress: MapProgress | undefined): void {
    let left = count
    let start = reader.offset
    try {
      for (; left > 0; left--) {
        start = reader.offset
        this.#readAny(reader, progress)
      }
    } catch (error) {
      progress?.keep(values.slice(0, this.#fields.length), left, start, reader.offset)
      throw error
    }
  }

  #continue(reader: ByteReader, progress: MapProgress, kept: readonly unknown[]): Body {
    for (let index = 0; index < kept.length; index++) values[index] = kept[index]
    reader.offset = progress.offset
    let { left } = progress
    if (progress.open) {
      try {
        skipValue(reader, progress.open)
      } catch (error) {
        progress.keep(kept, left, reader.offset, reader.offset)
        throw error
      }
      progress.open = undefined
      left--
    }
    this.#readRest(reader, left, progress)
    return this.#record()
  }

  #readAny(reader: ByteReader, progress: MapProgress | undefined): void {
    const index = this.#indexOf(readKey(reader))
    if (index >= 0) {
      values[index] = readValue(reader, this.#fields[index]!.type)
      return
    }
    const open = [1]
    if (progress) progress.open = open
    skipValue(reader, open)
    if (progress) progress.open = undefined
  }

  #indexOf(name: Uint8Array): number {
    const { length } = name
    return this.#fields.findIndex(
      ({ keyBytes }) => keyBytes.length === length + 1 && equalWindows(name, 0, keyBytes, 1, length),
    )
  }
}

const isEmpty = (value: unknown): boolean =>
  value === undefined ||
  value === null ||
  value === 0 ||
  value === '' ||
  (value instanceof Uint8Array && value.length === 0)

function valueSize(type: FieldType, value: unknown): number {
  switch (type) {
    case 'text':
      return textFieldSize(value as string)
    case 'bytes':
    case 'hello':
      return bytesSize(value as Uint8Array | null)
    case 'int':
      return intSize(value as number)
    case 'bool':
      return 1
    case 'versions':
      return 1 + VERSIONS_BYTES
    default:
      return uintSize(value as number)
  }
}

/** Returns an upper bound on the encoded size of a value. */
function maxValueSize(type: FieldType, value: unknown): number {
  if (type === 'text') return textFieldRoom(value as string)
  const isBytes = type === 'bytes' || type === 'hello'
  return SCALAR_ROOM_BYTES + (isBytes && value !== null ? (value as Uint8Array).length : 0)
}

function putValue(target: Uint8Array, at: number, type: FieldType, value: unknown): number {
  switch (type) {
    case 'text':
      return putText(target, at, value as string)
    case 'bytes':
    case 'hello':
      assertBytes(value, 'a byte field of a message')
      return putBytes(target, at, value as Bytes)
    case 'int':
      return putInt(target, at, value as number)
    case 'bool':
      return putBool(target, at, value as boolean)
    case 'versions':
      return putVersions(target, putRawHeader(target, at, VERSIONS_BYTES), value as Versions | null)
    default:
      return putUint(target, at, value as number)
  }
}

function readVersions(reader: ByteReader): Versions | null {
  // Fast path: peers write a six-byte raw string, which can be decoded without creating a view.
  if (reader.peek() !== (0xa0 | VERSIONS_BYTES)) return decodeVersions(readBytes(reader))
  reader.skip(1 + VERSIONS_BYTES)
  return decodeVersions(reader.bytes, reader.offset - VERSIONS_BYTES)
}

function readHello(reader: ByteReader): Bytes {
  const start = reader.offset
  const hello = readBytes(reader)
  if (hello === null || hello.length <= MAX_HELLO_BYTES) return hello
  throw new DecodeError('malformed', start, `a hello of ${hello.length} bytes; the limit is ${MAX_HELLO_BYTES}`)
}

/** Reads a value. Throws `DecodeError`. */
export function readValue(reader: ByteReader, type: FieldType): unknown {
  switch (type) {
    case 'text':
      return readText(reader)
    case 'bytes':
      return readBytes(reader)
    case 'hello':
      return readHello(reader)
    case 'uint32':
      return readInteger(reader, 0, 0xffff_ffff)
    case 'uint16':
      return readInteger(reader, 0, 0xffff)
    case 'uint8':
      return readInteger(reader, 0, 0xff)
    case 'int':
      return readInt(reader)
    case 'bool':
      return readBool(reader)
    case 'versions':
      return readVersions(reader)
  }
}

/** Encodes a field name as a MessagePack raw string. */
export const encodedKey = (key: string): Uint8Array =>
  Uint8Array.of(0xa0 | key.length, ...[...key].map((letter) => letter.charCodeAt(0)))
