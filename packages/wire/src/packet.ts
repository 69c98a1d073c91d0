/**
 * Encodes and decodes packets, which carry one or more messages in a datagram. The layers, outermost first, are the
 * label, encryption, the checksum, compression, and a compound message if there are several messages.
 */

import { crc32 } from 'node:zlib'
import { ByteReader, DecodeError } from '@hearsay/encoding'
import { assertByteFields, assertBytes, invalidCall } from './byte-arguments.ts'
import { type Compression, compressMessage, expandMessage, looksRandom, worstExpansion } from './compression.ts'
import type { Drop, DropReason } from './drop.ts'
import {
  assertNoMisplacedKeyring,
  bodySize,
  ENCRYPTION_OVERHEAD_BYTES,
  type Encryption,
  KEY_MISSING,
  openBody,
  requiresEncryption,
  sealInto,
  sealing,
} from './encryption.ts'
import { checkLabel, type LabelMode, labelBytes, labelHeader, readLabel } from './label.ts'
import {
  MAX_COMPOUND_PARTS,
  MAX_DECOMPRESSED_BYTES,
  MAX_PACKET_MESSAGES,
  MAX_PART_BYTES,
  MAX_WRAPPER_DEPTH,
} from './limits.ts'
import {
  blockWith,
  completed,
  compressed,
  decodeMessage,
  encodedSize,
  encodeMessage,
  type MessageDraft,
  MessageType,
  type PacketMessage,
  plainBytes,
} from './messages.ts'

/** Label and encryption settings for packets. */
export interface Seal {
  /** The cluster label. Default: none. */
  readonly label?: string | undefined
  /** Encryption settings. Default: nothing is encrypted. */
  readonly encryption?: Encryption | undefined
}

/** Encrypts an encoded packet and prepends the label header, as configured. Throws `KEY_MISSING`. */
export function sealPacket(payload: Uint8Array, options: Seal = {}): Uint8Array {
  assertBytes(payload, 'payload')
  const { label = '', encryption } = options
  if (encryption === undefined) assertNoMisplacedKeyring('sealPacket()', options)
  const header = labelHeader(label)
  const seal = sealing(encryption)
  if (header.length === 0 && !seal) return payload
  const packet = new Uint8Array(header.length + (seal ? bodySize(payload.length, seal.version) : payload.length))
  packet.set(header)
  if (seal) sealInto(packet, payload, labelBytes(label), seal)
  else packet.set(payload, header.length)
  return packet
}

/** The plaintext of a packet (a view), or the reason it was rejected. */
export type Opened = { readonly ok: true; readonly payload: Uint8Array } | { readonly ok: false; readonly drop: Drop }

export interface OpenOptions extends Seal {
  /** Which labels are accepted. Default `strict`. */
  readonly labelMode?: LabelMode | undefined
}

/** Checks the label of a datagram and decrypts it. Never throws because of the datagram's contents. */
export function openPacket(datagram: Uint8Array, options: OpenOptions = {}): Opened {
  assertBytes(datagram, 'datagram')
  const { label = '', labelMode = 'strict', encryption } = options
  if (encryption === undefined) assertNoMisplacedKeyring('openPacket()', options)
  if (datagram.length === 0) return rejected('empty', 0, 'an empty datagram')
  // Sockets deliver Buffers, whose `slice()` does not copy, so a sliced field would retain the whole packet.
  const bytes = plainBytes(datagram)
  const read = readLabel(bytes)
  if (read.kind === 'malformed') return { ok: false, drop: read.drop }
  if (read.kind === 'need-more') return rejected('label-malformed', datagram.length, 'the label header is truncated')
  const drop = checkLabel(read.label, label, labelMode)
  if (drop) return { ok: false, drop }
  const { sizeBytes } = read
  const body = bytes.subarray(sizeBytes)
  const keys = encryption?.keyring.keys() ?? []
  if (keys.length === 0 && looksEncrypted(body))
    return rejected('encrypted', sizeBytes, 'the packet appears to be encrypted, but no key is installed')
  if (keys.length === 0)
    return requiresEncryption(encryption)
      ? rejected('not-encrypted', sizeBytes, KEY_MISSING)
      : { ok: true, payload: body }
  let payload = openBody(body, keys, labelBytes(label))
  // The label is associated data. During a label change, peers may encrypt under either the old or the new label.
  if (!payload && labelMode === 'ignore') payload = openBody(body, keys, read.label)
  if (payload) return { ok: true, payload }
  if (!requiresEncryption(encryption)) return { ok: true, payload: body }
  return looksPlain(body)
    ? rejected('not-encrypted', sizeBytes, 'the packet is not encrypted, but encryption is required')
    : rejected(
        'decrypt-failed',
        sizeBytes,
        'decryption failed with every installed key: wrong key, wrong label, or corrupt data',
      )
}

function rejected(reason: DropReason, offset: number, detail: string): Opened {
  return { ok: false, drop: { reason, offset, detail } }
}

/**
 * Returns whether a body appears to be encrypted, rather than a malformed ping. This affects only the reported drop
 * reason.
 */
const looksEncrypted = (body: Uint8Array): boolean =>
  body[0]! <= MessageType.indirectPing && body.length >= ENCRYPTION_OVERHEAD_BYTES[1] && !isStruct(body[1]!)

/** Whether a body that could not be decrypted seems to be plaintext. */
const looksPlain = (body: Uint8Array): boolean =>
  body.length > 0 && (body[0]! > MessageType.indirectPing || (body.length > 1 && isMapWithKey(body)))

/** Returns whether `header` is a valid first byte of a message body: a MessagePack map, array or nil. */
const isStruct = (header: number): boolean =>
  (header >= 0x80 && header <= 0x9f) || (header >= 0xdc && header <= 0xdf) || header === 0xc0

/**
 * Returns whether the body starts like a plaintext ping: a small map with a short, capitalized key. 1 random nonce in
 * 4,500 does too.
 */
const isMapWithKey = (body: Uint8Array): boolean =>
  body[1]! >> 4 === 0x8 && body[2]! >= 0xa4 && body[2]! <= 0xac && body[3]! >= 0x41 && body[3]! <= 0x5a

/** Options for encoding a packet. */
export interface PacketOptions {
  /** The compression algorithm. Default `none`. */
  readonly compression?: Compression | undefined
  /** Adds a CRC-32 checksum. Use it only if the receiver's `protocolMax` is at least 5. Default false. */
  readonly checksum?: boolean | undefined
}

/**
 * Encodes messages as one packet, compressed if that makes it smaller. LZW is not tried on bytes that look random.
 * Throws a `RangeError` if there are no messages, more than 255, or several of which one exceeds 65,535 bytes.
 */
export function encodePacket(
  parts: readonly Part[],
  { compression = 'none', checksum = false }: PacketOptions = {},
): Uint8Array {
  if (parts.length > 0 && parts[0]?.bytes === undefined)
    throw invalidCall('encodePacket()', 'takes a list of parts: pass [Part.of(message)]')
  const plain = parts.length === 1 ? parts[0]!.bytes : encodeCompound(parts)
  const isFutile = compression === 'lzw' && looksRandom(plain)
  const compact = compression === 'none' || isFutile ? plain : compressMessage(plain, compression)
  const message = compact.length < plain.length ? compact : plain
  return checksum ? withChecksum(message) : message
}

export interface PacketLimits {
  /** Maximum total decompressed size of all compressed parts. Default 40 MiB. */
  readonly maxDecompressedBytes?: number | undefined
  /** Maximum number of messages and drops, at most 32,768. Default 32,768. */
  readonly maxMessages?: number | undefined
}

/** The decoded messages and the drops of a packet. Byte fields are views of the packet. */
export interface DecodedPacket {
  readonly messages: readonly PacketMessage[]
  readonly drops: readonly Drop[]
  /** Total decompressed size of the compressed parts, or an upper bound if they could not be decoded. */
  readonly expandedBytes?: number
}

/** Decodes the plaintext of a packet. Never throws because of its contents. */
export function decodePacket(payload: Uint8Array, limits?: PacketLimits): DecodedPacket {
  assertBytes(payload, 'payload')
  const decoder = new PacketDecoder(limits)
  decoder.packet(plainBytes(payload))
  return decoder
}

// Decodes the messages of one packet by offset, since creating a view of each message costs more than decoding it.
class PacketDecoder implements DecodedPacket {
  // Invariant: `messages` and `drops` together have at most `#maxMessages` items. If `#full`, the last drop is the only
  // `too-many-messages`.
  readonly messages: PacketMessage[] = []
  readonly drops: Drop[] = []
  readonly #maxDecompressedBytes: number
  readonly #maxMessages: number
  // Invariant: 0 <= `#expandableBytes` <= `#maxDecompressedBytes`.
  #expandableBytes: number
  #full = false

  constructor({ maxDecompressedBytes = MAX_DECOMPRESSED_BYTES, maxMessages = MAX_PACKET_MESSAGES }: PacketLimits = {}) {
    this.#maxDecompressedBytes = maxDecompressedBytes
    this.#maxMessages = Math.min(maxMessages, MAX_PACKET_MESSAGES)
    this.#expandableBytes = maxDecompressedBytes
  }

  get expandedBytes(): number {
    return this.#maxDecompressedBytes - this.#expandableBytes
  }

  packet(payload: Uint8Array): void {
    const { length } = payload
    if (payload[0] !== MessageType.hasCrc || length < CHECKSUM_BYTES) this.#dispatch(payload, 0, length, 0, 0)
    else if (isIntact(payload)) this.#dispatch(payload, CHECKSUM_BYTES, length, 0, 0)
    else this.#drop('checksum-mismatch', 0, 'the checksum does not match')
  }

  /**
   * Decodes the message from `start` to `end`. `base` is the packet offset of `bytes`, or of the wrapper that contained
   * them.
   */
  #dispatch(bytes: Uint8Array, start: number, end: number, base: number, depth: number): void {
    if (start >= end) return this.#drop('empty', base + start, 'a message without a type byte')
    if (depth > MAX_WRAPPER_DEPTH)
      return this.#drop('too-deep', base + start, `wrappers nested more than ${MAX_WRAPPER_DEPTH} deep`)
    const type = bytes[start]!
    try {
      if (type === MessageType.compound) this.#compound(bytes, start, end, base, depth)
      else if (type === MessageType.compress) this.#compressed(bytes, start, end, base, depth)
      else this.#leaf(bytes, start, end, base)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.#drop(error.reason, base + error.offset, error.message)
    }
  }

  #leaf(bytes: Uint8Array, start: number, end: number, base: number): void {
    const message = decodeMessage(bytes, start, end)
    if (message === undefined)
      return this.#drop('unknown-type', base + start, `messages of type ${bytes[start]} are not allowed in packets`)
    if (message.type === 'indirect-ping' && message.target?.length !== 4 && message.target?.length !== 16)
      return this.#drop('malformed', base + start, 'an indirect ping whose target is not an IP address')
    this.messages.push(message)
  }

  #compound(bytes: Uint8Array, start: number, end: number, base: number, depth: number): void {
    const missing = splitCompound(bytes, start, end, (partStart, partEnd) => {
      if (this.#isFull(base + partStart)) return false
      this.#dispatch(bytes, partStart, partEnd, base, depth + 1)
      return true
    })
    if (missing && !this.#isFull(base + missing.offset))
      this.#drop('compound-truncated', base + missing.offset, missing.detail)
  }

  #compressed(bytes: Uint8Array, start: number, end: number, base: number, depth: number): void {
    const body = compressed.read(new ByteReader(bytes, start + 1, end))
    let message: Uint8Array
    try {
      message = expandMessage(body, this.#expandableBytes)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      // A failed decompression can cost as much as a successful one, so it also counts towards the packet's limit.
      this.#expandableBytes -= Math.min(this.#expandableBytes, worstExpansion(body))
      return this.#drop(error.reason === 'too-large' ? 'too-large' : 'compression', base + start, error.message)
    }
    this.#expandableBytes -= message.length
    this.#dispatch(message, 0, message.length, base + start, depth + 1)
  }

  /** Returns whether the packet has reached its message limit, and reports the first time that it does. */
  #isFull(offset: number): boolean {
    // Reserve the last slot for the `too-many-messages` drop.
    if (this.messages.length + this.drops.length < this.#maxMessages - 1) return this.#full
    if (!this.#full) this.#drop('too-many-messages', offset, `more than ${this.#maxMessages} messages in one packet`)
    this.#full = true
    return true
  }

  #drop(reason: DropReason, offset: number, detail: string): void {
    this.drops.push({ reason, offset, detail })
  }
}

/**
 * An outgoing message. Its exact size is known without encoding it; it is encoded once, when {@link bytes} is first
 * read. The simulator passes messages by reference and never encodes them.
 */
export class Part {
  readonly message: PacketMessage
  // Invariant: `#sizeBytes` is -1 or the length of the encoded message, whichever getter is read first.
  #sizeBytes = -1
  #bytes: Uint8Array | undefined

  /** Takes a message with all fields set, such as a decoded one. Use {@link of} to omit empty fields. */
  constructor(message: PacketMessage) {
    this.message = message
  }

  /**
   * Creates a part from a message whose empty fields are omitted: `Part.of({ type: 'ping', seqNo: 1, node: 'api-1' })`.
   */
  static of(draft: MessageDraft): Part {
    assertByteFields(draft)
    return new Part(completed(draft))
  }

  /** The exact length of {@link bytes}. */
  get sizeBytes(): number {
    if (this.#sizeBytes < 0) this.#sizeBytes = this.#bytes?.length ?? encodedSize(this.message)
    return this.#sizeBytes
  }

  /** The encoded message, starting with its type byte. Do not modify it. */
  get bytes(): Uint8Array {
    this.#bytes ??= encodeMessage(this.message)
    return this.#bytes
  }
}

/* A compound message consists of a type byte, the number of parts, their lengths, and the parts. */

export const COMPOUND_HEADER_BYTES = 2
/** Size of the length field of one part in a compound message. */
export const COMPOUND_PART_BYTES = 2

/**
 * Encodes a compound message and returns a read-only view of a shared block. Throws a `RangeError` unless there are 1
 * to 255 parts of at most 65,535 bytes.
 */
export function encodeCompound(parts: readonly Part[]): Uint8Array {
  if (parts.length === 0 || parts.length > MAX_COMPOUND_PARTS)
    throw new RangeError(`a compound message must have 1 to ${MAX_COMPOUND_PARTS} parts, not ${parts.length}`)
  // Encode all parts before claiming space, since they are written to the same shared block.
  let size = COMPOUND_HEADER_BYTES + COMPOUND_PART_BYTES * parts.length
  for (const { bytes } of parts) {
    if (bytes.length > MAX_PART_BYTES)
      throw new RangeError(`a message of ${bytes.length} bytes needs a packet of its own`)
    size += bytes.length
  }
  const writer = blockWith(size)
  const start = writer.size
  const target = writer.claim(size)
  target[start] = MessageType.compound
  target[start + 1] = parts.length
  let lengthAt = start + COMPOUND_HEADER_BYTES
  let at = lengthAt + COMPOUND_PART_BYTES * parts.length
  for (const { bytes } of parts) {
    target[lengthAt] = bytes.length >>> 8
    target[lengthAt + 1] = bytes.length
    lengthAt += COMPOUND_PART_BYTES
    target.set(bytes, at)
    at += bytes.length
  }
  writer.seek(at)
  return writer.since(start)
}

/** The first truncated part of a compound message. That part and all later ones are lost. */
export interface MissingPart {
  readonly offset: number
  readonly detail: string
}

/**
 * Calls `visit` with the start and end of each complete part of a compound message, until it returns false. Returns the
 * first truncated part, if any. Throws `DecodeError` if the list of lengths is truncated.
 */
export function splitCompound(
  bytes: Uint8Array,
  start: number,
  end: number,
  visit: (start: number, end: number) => boolean,
): MissingPart | undefined {
  const reader = new ByteReader(bytes, start + 1, end)
  const count = reader.u8()
  let lengthAt = reader.offset
  reader.skip(COMPOUND_PART_BYTES * count)
  let at = reader.offset
  for (let index = 1; index <= count; index++) {
    const length = (bytes[lengthAt]! << 8) | bytes[lengthAt + 1]!
    lengthAt += COMPOUND_PART_BYTES
    if (length > end - at)
      return { offset: at, detail: `part ${index} of ${count} has ${length} bytes, but ${end - at} are left` }
    if (!visit(at, at + length)) return undefined
    at += length
  }
  return undefined
}

/** Size of the checksum header of a packet: a type byte and a CRC-32. */
export const CHECKSUM_BYTES = 5

export function withChecksum(message: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(CHECKSUM_BYTES + message.length)
  bytes[0] = MessageType.hasCrc
  new DataView(bytes.buffer).setUint32(1, crc32(message))
  bytes.set(message, CHECKSUM_BYTES)
  return bytes
}

/** Whether the checksum of a packet is correct. The packet must have one. */
export function isIntact(packet: Uint8Array): boolean {
  const stated = ((packet[1]! << 24) | (packet[2]! << 16) | (packet[3]! << 8) | packet[4]!) >>> 0
  return stated === crc32(packet.subarray(CHECKSUM_BYTES))
}
