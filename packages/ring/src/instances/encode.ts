/**
 * Writes a ring as a protobuf map of instances inside a block of snappy:
 *
 *     0a <length>              map entry
 *        0a <length> <name>    key, written even when empty
 *        12 <length> <entry>   value, written even when empty
 */
import { ByteWriter, FieldWriter, writeUvarint } from '@hearsay/encoding'
import {
  concatBytes,
  delimitedSize,
  equalBytes,
  packedUint32Size,
  SnappyPieces,
  textSize,
  WireType,
} from '@hearsay/encoding/internal'
import { Field, INSTANCES, type InstanceDesc, type Int64, type Places } from './instance-desc.ts'
import type { RingDesc } from './ring-desc.ts'

/** Field numbers of a protobuf map entry. */
export const MapField = { key: 1, value: 2 } as const

/** The varint continuation bits of the four bytes in a word. */
export const CONTINUATION_BITS = 0x80808080 | 0
/** Smallest token whose varint takes five bytes. The fifth byte holds four bits. */
export const LONG = 0x1000_0000

/**
 * Entries of at least this size are left uncompressed. They are mostly random tokens, so compression would save only
 * 1-2%.
 */
const PLAIN_ENTRY_BYTES = 1024

/** Encodes a ring for the store: {@link encodeRingMessage} in a snappy block. The empty ring is the single byte 00. */
export function encodeRing(ring: RingDesc): Uint8Array {
  const block = new SnappyPieces()
  let small = new ByteWriter()
  ring.forEach((name, entry) => {
    const bytes = bytesOf(entry)
    const head = pairHead(name, bytes.length)
    if (bytes.length < PLAIN_ENTRY_BYTES) {
      small.bytes(head)
      small.bytes(bytes)
      return
    }
    if (small.size > 0) {
      block.compressed(small.finish())
      small = new ByteWriter()
    }
    block.literal(head, bytes)
  })
  block.compressed(small.finish())
  return block.finish()
}

/**
 * Encodes a ring as protobuf, with canonical entries in byte order of their names, so that equal rings give equal
 * bytes.
 */
export function encodeRingMessage(ring: RingDesc): Uint8Array {
  const parts: Uint8Array[] = []
  ring.forEach((name, entry) => {
    const bytes = encodeInstance(entry)
    parts.push(pairHead(name, bytes.length), bytes)
  })
  return concatBytes(parts)
}

/** Encodes the prefix of an entry: the map entry's header, the name, and the entry's own header. */
function pairHead(name: string, size: number): Uint8Array {
  const nameBytes = textSize(name)
  const pairBytes = delimitedSize(MapField.key, nameBytes) + delimitedSize(MapField.value, size)
  const head = new ByteWriter(delimitedSize(INSTANCES, pairBytes) - size)
  writeUvarint(head, INSTANCES * 8 + WireType.bytes)
  writeUvarint(head, pairBytes)
  new FieldWriter(head).text(MapField.key, name)
  writeUvarint(head, MapField.value * 8 + WireType.bytes)
  writeUvarint(head, size)
  return head.finish()
}

/**
 * Encodes an entry as a canonical protobuf `InstanceDesc`: fields in ascending order, defaults omitted, versions sorted
 * by key, unknown fields last. The result is cached: do not modify it.
 */
export function encodeInstance(entry: InstanceDesc): Uint8Array {
  entry.encoded ??=
    canonicalAsReceived(entry) ??
    write(entry, entry.tokens.length, (fields) => {
      writeHead(fields, entry)
      writeTokens(fields, entry.tokens)
      writeTail(fields, entry)
    })
  return entry.encoded
}

/** Returns the bytes in which an entry was received, canonical or not. Falls back to {@link encodeInstance}. */
export function bytesOf(entry: InstanceDesc): Uint8Array {
  return entry.encoded ?? entry.received?.dated(entry.timestamp) ?? encodeInstance(entry)
}

/** Returns the bytes in which an entry was received, if they are canonical. */
function canonicalAsReceived(entry: InstanceDesc): Uint8Array | undefined {
  const { received } = entry
  if (received === undefined || received.isCanonical === false) return undefined
  const bytes = received.dated(entry.timestamp)
  received.isCanonical ??= isCanonical(bytes, received, entry)
  return received.isCanonical ? bytes : undefined
}

/** Whether {@link encodeInstance} would produce these bytes. Avoids encoding the tokens, which are most of an entry. */
function isCanonical(bytes: Uint8Array, { tokensStart, tokensEnd }: Places, entry: InstanceDesc): boolean {
  const head = write(entry, 0, (fields) => writeHead(fields, entry))
  const tail = write(entry, 0, (fields) => writeTail(fields, entry))
  if (bytes.length !== head.length + tokensEnd - tokensStart + tail.length) return false
  if (tokensEnd > tokensStart) {
    const field = bytes.subarray(tokensStart, tokensEnd)
    if (tokensStart !== head.length || !isCanonicallyPacked(field, entry.tokens)) return false
  }
  return (
    equalBytes(bytes.subarray(0, head.length), head) && equalBytes(bytes.subarray(bytes.length - tail.length), tail)
  )
}

/**
 * Whether every token has its shortest encoding: the field has the expected size, and no fifth byte has bits beyond the
 * 32nd.
 */
function isCanonicallyPacked(field: Uint8Array, tokens: Uint32Array): boolean {
  if (tokens.length === 0 || (field[0]! & 7) !== WireType.bytes) return false
  const size = packedUint32Size(tokens)
  if (field.length !== delimitedSize(Field.tokens, size)) return false
  let at = field.length - size
  for (const token of tokens) {
    at += token < 0x80 ? 1 : token < 0x4000 ? 2 : token < 0x20_0000 ? 3 : token < 0x1000_0000 ? 4 : 5
    if (token >= 0x1000_0000 && field[at - 1]! > 0x0f) return false
  }
  return true
}

function writeHead(fields: FieldWriter, entry: InstanceDesc): void {
  writeField(fields, Field.addr, entry.addr)
  writeField(fields, Field.timestamp, entry.timestamp)
  writeField(fields, Field.state, entry.state)
}

function writeTokens(fields: FieldWriter, tokens: Uint32Array): void {
  const packed = tokens.length > 0 ? packSpreadTokens(tokens) : undefined
  if (packed === undefined) fields.packedUint32(Field.tokens, tokens)
  else fields.bytes(Field.tokens, packed)
}

/** Maximum number of tokens that fit in the packing buffer. */
const PACKED_TOKENS = 2048
const packed = new DataView(new ArrayBuffer(5 * PACKED_TOKENS))

/**
 * Packs ascending tokens in the form that `SpreadTokenReader` decodes. The next call overwrites the result. Returns
 * `undefined` if the list is too long.
 */
export function packSpreadTokens(tokens: Uint32Array): Uint8Array | undefined {
  if (tokens.length > PACKED_TOKENS) return undefined
  let at = 0
  let index = 0
  for (; index < tokens.length && tokens[index]! < LONG; index++) {
    let rest = tokens[index]!
    for (; rest >= 0x80; rest >>>= 7) packed.setUint8(at++, (rest & 0x7f) | 0x80)
    packed.setUint8(at++, rest)
  }
  for (; index < tokens.length; index++) {
    const token = tokens[index]!
    packed.setInt32(at, spread(token), true)
    packed.setUint8(at + 4, token >>> 28)
    at += 5
  }
  return new Uint8Array(packed.buffer, 0, at)
}

/** Encodes the lower 28 bits of a token as the first four bytes of a varint. */
function spread(token: number): number {
  const pairs = (token & 0x3fff) | ((token & 0x0fff_c000) << 2)
  return (pairs & 0x007f_007f) | ((pairs & 0x3f80_3f80) << 1) | CONTINUATION_BITS
}

function writeTail(fields: FieldWriter, entry: InstanceDesc): void {
  writeField(fields, Field.zone, entry.zone)
  writeField(fields, Field.registeredTimestamp, entry.registeredTimestamp)
  writeField(fields, Field.id, entry.id)
  writeField(fields, Field.readOnlyUpdatedTimestamp, entry.readOnlyUpdatedTimestamp)
  writeField(fields, Field.readOnly, entry.readOnly)
  for (const [key, value] of [...entry.versions].sort(([a], [b]) => (a < b ? -1 : 1))) {
    fields.message(Field.versions, (version) => {
      version.int64(MapField.key, key)
      version.int64(MapField.value, value)
    })
  }
  fields.raw(entry.unknown)
}

/** Writes a field unless it has its default value. */
export function writeField(fields: FieldWriter, number: number, value: Int64 | boolean | string | Uint32Array): void {
  if (!value) return
  if (typeof value === 'object') fields.packedUint32(number, value)
  else if (typeof value === 'string') fields.text(number, value)
  else if (typeof value === 'boolean') fields.bool(number, value)
  else if (typeof value === 'bigint') fields.int64(number, value)
  else fields.int(number, value)
}

/**
 * Size of the scratch buffer in which most entries are encoded. Copying out of it is faster than allocating a buffer
 * per entry.
 */
const SHARED_BYTES = 16 * 1024
const shared = new ByteWriter(SHARED_BYTES)

/**
 * Encodes into a buffer sized for the worst case, so it never grows. UTF-8 needs at most three bytes per UTF-16 code
 * unit.
 */
function write(entry: InstanceDesc, tokenCount: number, fill: (fields: FieldWriter) => void): Uint8Array {
  const { addr, zone, id, versions, unknown } = entry
  const texts = 3 * (addr.length + zone.length + id.length)
  const most = 80 + texts + 5 * tokenCount + 26 * versions.size + unknown.length
  if (most > SHARED_BYTES) {
    const fields = new FieldWriter(new ByteWriter(most))
    fill(fields)
    return fields.finish()
  }
  shared.seek(0)
  fill(new FieldWriter(shared))
  return shared.since(0).slice()
}
