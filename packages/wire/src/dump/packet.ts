/**
 * Packet dumps, and the parts shared with stream dumps: labels, encrypted and compressed messages, and dskit's framing.
 */

import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { ByteReader, DecodeError, decodeText } from '@hearsay/encoding'
import { equalBytes } from '@hearsay/encoding/internal'
import { parseAddress } from '../address.ts'
import { expandMessage } from '../compression.ts'
import { ENCRYPTION_OVERHEAD_BYTES, type Encryption, Keyring, keyFingerprint, openBody } from '../encryption.ts'
import { listKeys } from '../key-text.ts'
import { type LabelMode, labelBytes, readLabel } from '../label.ts'
import { MAX_DECOMPRESSED_BYTES, MAX_WRAPPER_DEPTH } from '../limits.ts'
import { type Compressed, compressed, MessageType, packetCodec } from '../messages.ts'
import { CHECKSUM_BYTES, COMPOUND_HEADER_BYTES, COMPOUND_PART_BYTES, type OpenOptions, openPacket } from '../packet.ts'
import { NONCE_BYTES } from '../system.ts'
import {
  bytesText,
  type Dump,
  DumpBuilder,
  type DumpOptions,
  dumpBody,
  type EntryWriter,
  excerpt,
  hex32,
  quotedBytes,
} from './entries.ts'

export type PacketDumpOptions = DumpOptions

/**
 * Annotates a datagram, which may be malformed. It reports the same problems as `openPacket` and `decodePacket` with
 * the same settings, but continues after a problem where possible. Throws a `KeyringError` for a key of invalid length,
 * and a `RangeError` for a label longer than 255 bytes.
 */
export function dumpPacket(bytes: Uint8Array, options: PacketDumpOptions = {}): Dump {
  const settings = {
    ...options,
    labelMode: options.labelMode ?? 'ignore',
    encryption: { keyring: new Keyring(listKeys(options.keys ?? [])), verifyIncoming: options.verifyIncoming ?? true },
  }
  const { writer, dump } = new DumpBuilder('packet', bytes)
  if (options.framing === 'dskit') dumpPacketFrame(writer, (start, end) => dumpDatagram(writer, start, end, settings))
  else dumpDatagram(writer, 0, bytes.length, settings)
  return dump
}

type Settings = PacketDumpOptions & { readonly labelMode: LabelMode; readonly encryption: Encryption }

function dumpDatagram(writer: EntryWriter, start: number, end: number, settings: Settings): void {
  const datagram = writer.bytes.subarray(start, end)
  const header = dumpLabel(writer, start, end)
  const received = header ? decodeText(header.label) : ''
  const open = (options: Pick<OpenOptions, 'label' | 'labelMode'>) => {
    const opened = openPacket(datagram, { ...options, encryption: settings.encryption })
    if (!opened.ok) writer.problem(opened.drop.reason, start + opened.drop.offset, opened.drop.detail)
    return opened
  }
  let label = settings.label ?? received
  let opened = open({ label, labelMode: settings.labelMode })
  if (!header) return writer.rest(start, end, 'unreadable', opened.ok ? '' : opened.drop.detail)
  if (!opened.ok && opened.drop.reason === 'label-mismatch') {
    // Continue with the received label, so that the rest of the packet can be shown.
    label = received
    opened = open({ label, labelMode: 'ignore' })
  }
  const { keyring } = settings.encryption
  const sealed = openWith(writer.bytes.subarray(header.end, end), keyring.keys(), labelBytes(label))
  const walk = new PayloadWalk(settings.maxDecompressedBytes ?? MAX_DECOMPRESSED_BYTES)
  if (sealed) {
    dumpSealed(writer, header.end, end)
    const inner = writer.layer('decrypted', sealed.plaintext, sealed.by)
    walk.payload(inner, 0, inner.bytes.length)
  } else if (opened.ok || opened.drop.reason === 'not-encrypted') walk.payload(writer, header.end, end)
  else dumpSealed(writer, header.end, end)
}

/** Maximum number of part lengths listed for a compound message in a dump. */
const MAX_LISTED_LENGTHS = 16

/** Dumps the plaintext of one packet. All of its compressed messages share one decompression limit. */
class PayloadWalk {
  #expandableBytes: number

  constructor(maxDecompressedBytes: number) {
    this.#expandableBytes = maxDecompressedBytes
  }

  /** Dumps the checksum, if there is one, and the message. A checksum mismatch does not stop the dump. */
  payload(writer: EntryWriter, start: number, end: number): void {
    const { bytes } = writer
    if (bytes[start] !== MessageType.hasCrc || end - start < CHECKSUM_BYTES) return this.#message(writer, start, end, 0)
    const stated = new DataView(bytes.buffer, bytes.byteOffset).getUint32(start + 1)
    const computed = crc32(bytes.subarray(start + CHECKSUM_BYTES, end))
    const verdict = stated === computed ? 'correct' : `computed ${hex32(computed)}`
    writer.entry(start, start + CHECKSUM_BYTES, 'checksum', `${hex32(stated)}, ${verdict}`)
    if (stated !== computed) writer.problem('checksum-mismatch', start, 'the checksum does not match')
    this.#message(writer, start + CHECKSUM_BYTES, end, 0)
  }

  /**
   * Dumps one message. `nesting` is the number of enclosing wrappers, and `place` is its position in a compound
   * message.
   */
  #message(writer: EntryWriter, start: number, end: number, nesting: number, place = ''): void {
    if (start === end) {
      writer.entry(start, end, 'nothing', place)
      return writer.problem('empty', start, 'a message without a type byte')
    }
    if (nesting > MAX_WRAPPER_DEPTH)
      return writer.reject('too-deep', start, end, `wrappers nested more than ${MAX_WRAPPER_DEPTH} deep`)
    try {
      this.#typed(writer, start, end, nesting, place)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      writer.problem(error.reason, error.offset, error.message)
    }
  }

  #typed(writer: EntryWriter, start: number, end: number, nesting: number, place: string): void {
    const type = writer.bytes[start]!
    const reader = new ByteReader(writer.bytes, start + 1, end)
    if (type === MessageType.compound) return this.#compound(writer, reader, nesting, place)
    if (type === MessageType.compress) return this.#compressed(writer, reader, nesting, place)
    if (type === MessageType.user) {
      writer.entry(start, start + 1, 'user', place).sizeBytes = end - start
      return writer.nested().rest(start + 1, end, 'payload', excerpt(writer.bytes.subarray(start + 1, end)))
    }
    const codec = packetCodec(type)
    if (codec === undefined)
      return writer.reject('unknown-type', start, end, `messages of type ${typeText(type)} are not allowed in packets`)
    const name = typeNames.get(type)!.replace('P', ' p')
    const { body } = dumpBody(writer, reader, codec, { start, name, value: place })
    writer.nested().rest(reader.offset, end, 'trailing data', `${bytesText(end - reader.offset)}, ignored`)
    if (body.type === 'indirect-ping' && body.target?.length !== 4 && body.target?.length !== 16)
      writer.problem('malformed', start, 'an indirect ping whose target is not an IP address')
  }

  #compound(writer: EntryWriter, reader: ByteReader, nesting: number, place: string): void {
    const start = reader.offset - 1
    const { end } = reader
    const inner = writer.nested()
    const title = writer.entry(start, Math.min(start + COMPOUND_HEADER_BYTES, end), 'compound', place)
    title.sizeBytes = end - start
    const count = reader.u8()
    title.value += `${place && ': '}${count} ${count === 1 ? 'part' : 'parts'}`
    const tableBytes = COMPOUND_PART_BYTES * count
    if (tableBytes > reader.remaining)
      return inner.reject('truncated', reader.offset, end, reader.truncated(tableBytes).message)
    const lengths = Array.from({ length: count }, () => reader.u16())
    inner.rest(start + COMPOUND_HEADER_BYTES, reader.offset, 'lengths', lengthsText(lengths))
    for (const [index, length] of lengths.entries()) {
      const at = reader.offset
      const part = `part ${index + 1} of ${count}`
      if (length > reader.remaining)
        return inner.reject(
          'compound-truncated',
          at,
          end,
          `${part} has ${length} bytes, but ${reader.remaining} are left`,
        )
      reader.skip(length)
      this.#message(inner, at, reader.offset, nesting + 1, part)
    }
    inner.rest(reader.offset, end, 'trailing data', `${bytesText(reader.remaining)}, ignored`)
  }

  #compressed(writer: EntryWriter, reader: ByteReader, nesting: number, place: string): void {
    const start = reader.offset - 1
    const { body } = dumpBody(writer, reader, compressed, { start, name: 'compress', value: place })
    const inner = writer.nested()
    inner.rest(reader.offset, reader.end, 'trailing data', `${bytesText(reader.remaining)}, ignored`)
    const inside = expand(inner, start, body, this.#expandableBytes)
    if (inside === undefined) return
    this.#expandableBytes -= inside.bytes.length
    this.#message(inside, 0, inside.bytes.length, nesting + 1)
  }
}

const lengthsText = (lengths: readonly number[]): string =>
  lengths.slice(0, MAX_LISTED_LENGTHS).join(', ') + (lengths.length > MAX_LISTED_LENGTHS ? ', …' : '')

const typeNames = new Map<number, string>(Object.entries(MessageType).map(([name, number]) => [number, name]))

/** Formats a message type, such as `3 (suspect)` or `99 (not assigned)`. */
export const typeText = (type: number): string => `${type} (${typeNames.get(type) ?? 'not assigned'})`

/** Decompresses a message into a new layer. On failure, reports a problem at `start` and returns `undefined`. */
export function expand(
  writer: EntryWriter,
  start: number,
  wrapper: Compressed,
  maxBytes: number,
): EntryWriter | undefined {
  try {
    const message = expandMessage(wrapper, maxBytes)
    const size = wrapper.data?.length ?? 0
    const ratio = size === 0 ? '' : `, ${(message.length / size).toFixed(2)} times the ${bytesText(size)}`
    return writer.layer('expanded', message, `${bytesText(message.length)}${ratio}`)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    writer.problem(error.reason === 'too-large' ? 'too-large' : 'compression', start, error.message)
    return undefined
  }
}

const TAG_BYTES = 16

/** Dumps version, nonce, ciphertext and tag of an encrypted body. */
export function dumpSealed(writer: EntryWriter, start: number, end: number): void {
  const version = writer.bytes[start]
  if (start >= end) return
  if (version !== 0 && version !== 1) return writer.rest(start, end, 'unreadable', bytesText(end - start))
  writer.entry(start, start + 1, 'encrypted', `version ${version}`).sizeBytes = end - start
  const inner = writer.nested()
  if (end - start < ENCRYPTION_OVERHEAD_BYTES[version])
    return inner.rest(
      start + 1,
      end,
      'unreadable',
      `${bytesText(end - start)} in all, a body of version ${version} has at least ${ENCRYPTION_OVERHEAD_BYTES[version]}`,
    )
  const ciphertext = start + 1 + NONCE_BYTES
  const tag = end - TAG_BYTES
  inner.entry(start + 1, ciphertext, 'nonce')
  inner.rest(ciphertext, tag, 'ciphertext', bytesText(tag - ciphertext))
  inner.entry(tag, end, 'tag')
}

/**
 * Decrypts a body, and returns its plaintext with a description of the key used. Returns `undefined` if no key decrypts
 * it.
 */
export function openWith(
  body: Uint8Array,
  keys: readonly Uint8Array[],
  aad: Uint8Array,
): { readonly plaintext: Uint8Array; readonly by: string } | undefined {
  for (const [index, key] of keys.entries()) {
    const plaintext = openBody(body, [key], aad)
    if (plaintext === undefined) continue
    const ciphertextBytes = body.length - ENCRYPTION_OVERHEAD_BYTES[1]
    const padding = ciphertextBytes - plaintext.length
    const padded = padding > 0 ? `, ${bytesText(padding)} of padding removed` : ''
    return {
      plaintext,
      by: `${bytesText(plaintext.length)} by key ${index + 1} of ${keys.length} (sha256 ${keyFingerprint(key)}…)${padded}`,
    }
  }
  return undefined
}

/**
 * Dumps the label header, if any. Returns the label and the header's end offset, or `undefined` if the header is
 * invalid.
 */
export function dumpLabel(
  writer: EntryWriter,
  start: number,
  end: number,
): { readonly label: Uint8Array; readonly end: number } | undefined {
  const read = readLabel(writer.bytes.subarray(start, end))
  if (read.kind !== 'label') return undefined
  if (read.sizeBytes > 0) writer.entry(start, start + read.sizeBytes, 'label', quotedBytes(read.label))
  return { label: read.label, end: start + read.sizeBytes }
}

const PACKET_CONNECTION = 1
const STREAM_CONNECTION = 2
const DIGEST_BYTES = 16

/** Dumps the header and digest of dskit's TCP transport. `inside` dumps the packet between them. */
function dumpPacketFrame(writer: EntryWriter, inside: (start: number, end: number) => void): void {
  const { bytes } = writer
  if (!isConnection(writer, PACKET_CONNECTION, 'packet')) return
  const addressEnd = 2 + (bytes[1] ?? 0)
  if (bytes.length < addressEnd)
    return writer.reject('frame-malformed', 1, bytes.length, 'the address is missing or truncated')
  const from = bytes.subarray(2, addressEnd)
  writer.entry(1, addressEnd, 'from', quotedBytes(from))
  if (parseAddress(decodeText(from)) === undefined) writer.problem('frame-malformed', 1, 'the address is not ip:port')
  const payloadEnd = bytes.length - DIGEST_BYTES
  if (payloadEnd < addressEnd)
    return writer.reject(
      'frame-malformed',
      addressEnd,
      bytes.length,
      `fewer than ${DIGEST_BYTES} bytes follow the address`,
    )
  inside(addressEnd, payloadEnd)
  const stated = bytes.subarray(payloadEnd)
  const computed = md5(bytes.subarray(addressEnd, payloadEnd))
  const isCorrect = computed && equalBytes(stated, computed)
  const verdict = !computed ? 'not checked' : isCorrect ? 'correct' : `computed ${computed.toHex()}`
  writer.entry(payloadEnd, bytes.length, 'MD5', `${stated.toHex()}, ${verdict}`)
  if (isCorrect === false)
    writer.problem('digest-mismatch', payloadEnd, `the digest of ${payloadEnd - addressEnd} bytes does not match`)
}

/** Dumps the first byte of a stream of dskit's TCP transport. Returns false if that byte is invalid. */
export const dumpStreamFrame = (writer: EntryWriter): boolean => isConnection(writer, STREAM_CONNECTION, 'stream')

function isConnection(writer: EntryWriter, wanted: number, name: string): boolean {
  const type = writer.bytes[0]
  if (type === wanted) {
    writer.entry(0, 1, 'connection', name)
    return true
  }
  const detail = type === undefined ? 'an empty connection' : `a ${name} connection begins with ${wanted}, not ${type}`
  writer.reject('frame-malformed', 0, writer.bytes.length, detail)
  return false
}

/** Returns the MD5 digest, or `undefined` if MD5 is unavailable, as in OpenSSL's FIPS mode. */
function md5(bytes: Uint8Array): Uint8Array | undefined {
  try {
    return createHash('md5').update(bytes).digest()
  } catch {
    return undefined
  }
}
