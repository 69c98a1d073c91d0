/** Produces annotated dumps of stream messages. */

import { ByteReader, DecodeError, decodeText } from '@hearsay/encoding'
import { concatBytes } from '@hearsay/encoding/internal'
import { FRAME_HEADER_BYTES, frameBodyBytes, Keyring } from '../encryption.ts'
import { listKeys } from '../key-text.ts'
import { checkLabel, labelBytes } from '../label.ts'
import {
  MAX_COMPRESSED_BYTES,
  MAX_DECOMPRESSED_BYTES,
  MAX_FRAME_BYTES,
  MAX_NODE_STATE_BYTES,
  MAX_NODE_STATES,
  MAX_SMALL_MESSAGE_BYTES,
  MAX_STREAM_BYTES,
  MAX_STREAM_USER_BYTES,
  MAX_USER_STATE_BYTES,
} from '../limits.ts'
import {
  ack,
  type Compressed,
  compressed,
  errorReply,
  MessageType,
  nodeState,
  ping,
  pushPullHeader,
  userHeader,
} from '../messages.ts'
import type { StreamRole } from '../stream.ts'
import {
  bytesText,
  type Dump,
  DumpBuilder,
  type DumpOptions,
  dumpBody,
  type EntryWriter,
  excerpt,
  quotedBytes,
} from './entries.ts'
import { dumpLabel, dumpSealed, dumpStreamFrame, expand, openWith, typeText } from './packet.ts'

export interface StreamDumpOptions extends DumpOptions {
  /** `acceptor` (the default) for requests, which may have a label, or `initiator` for replies, which have none. */
  readonly role?: StreamRole | undefined
}

/**
 * Annotates one direction of a stream, which may be malformed. It reports the problems that make a `StreamReader` with
 * the same settings fail. Throws a `KeyringError` for a key of invalid length, and a `RangeError` for a label longer
 * than 255 bytes.
 */
export function dumpStream(bytes: Uint8Array, options: StreamDumpOptions = {}): Dump {
  const { role = 'acceptor', framing = 'none' } = options
  const keyring = new Keyring(listKeys(options.keys ?? []))
  const { writer, dump } = new DumpBuilder('stream', bytes)
  // Replies have neither dskit's first byte nor a label.
  const isFramed = framing === 'dskit' && role === 'acceptor'
  if (isFramed && !dumpStreamFrame(writer)) return dump
  new StreamWalk(role, options, keyring.keys()).connection(writer, isFramed ? 1 : 0)
  return dump
}

class StreamWalk {
  readonly #role: StreamRole
  readonly #options: StreamDumpOptions
  readonly #keys: readonly Uint8Array[]
  #label: Uint8Array

  constructor(role: StreamRole, options: StreamDumpOptions, keys: readonly Uint8Array[]) {
    this.#role = role
    this.#options = options
    this.#keys = keys
    this.#label = labelBytes(options.label ?? '')
  }

  connection(writer: EntryWriter, start: number): void {
    const end = writer.bytes.length
    if (end > MAX_STREAM_BYTES)
      return writer.reject('too-large', start, end, `more than ${MAX_STREAM_BYTES} bytes on one stream`)
    if (start === end) return writer.problem('empty', start, 'the stream ended before its first byte')
    const messageStart = this.#role === 'acceptor' ? this.#labelled(writer, start, end) : start
    if (messageStart === undefined) return
    if (messageStart === end) return writer.problem('truncated', end, 'the stream ended inside a message')
    if (writer.bytes[messageStart] === MessageType.encrypt) return this.#frame(writer, messageStart, end)
    if (this.#keys.length > 0 && this.#options.verifyIncoming !== false)
      writer.problem(
        'not-encrypted',
        messageStart,
        'the message is not encrypted but encryption is required, or the peer uses a different transport',
      )
    this.#message(writer, messageStart, end)
  }

  /** Dumps and checks the label header. Returns the offset of the message, or `undefined` if the header is invalid. */
  #labelled(writer: EntryWriter, start: number, end: number): number | undefined {
    const header = dumpLabel(writer, start, end)
    if (!header) {
      const isEmpty = writer.bytes[start + 1] === 0
      const detail = isEmpty ? 'a label header with an empty label' : 'the stream ended inside the label header'
      writer.reject('label-malformed', start, end, detail, isEmpty ? start + 1 : end)
      return undefined
    }
    const { label, labelMode = 'ignore' } = this.#options
    const drop = checkLabel(header.label, label ?? decodeText(header.label), labelMode)
    if (drop) writer.problem(drop.reason, start + drop.offset, drop.detail)
    // Continue with the received label, so that the rest of the stream can be shown.
    if (drop || label === undefined) this.#label = header.label
    return header.end
  }

  #frame(writer: EntryWriter, start: number, end: number): void {
    const bodyStart = start + FRAME_HEADER_BYTES
    if (this.#keys.length === 0) writer.problem('encrypted', start, 'the message is encrypted, but no key is installed')
    if (bodyStart > end)
      return writer.reject('truncated', start, end, 'the stream ended inside the header of a frame', end)
    const sizeBytes = frameBodyBytes(writer.bytes.subarray(start))
    writer.entry(start, bodyStart, 'frame', `encrypted, ${bytesText(sizeBytes)}`).sizeBytes = Math.min(
      end - start,
      FRAME_HEADER_BYTES + sizeBytes,
    )
    const inner = writer.nested()
    if (sizeBytes > MAX_FRAME_BYTES)
      return inner.reject(
        'too-large',
        bodyStart,
        end,
        `an encrypted message of ${sizeBytes} bytes; the limit is ${MAX_FRAME_BYTES}`,
        start,
      )
    const bodyEnd = bodyStart + sizeBytes
    if (bodyEnd > end)
      return inner.reject('truncated', bodyStart, end, `expected ${sizeBytes} bytes, found ${end - bodyStart}`, end)
    const header = writer.bytes.subarray(start, bodyStart)
    const named = this.#label.length === 0 ? 'no label' : `the label ${quotedBytes(this.#label)}`
    inner.entry(bodyStart, bodyStart, 'associated data', `these ${FRAME_HEADER_BYTES} bytes and ${named}`)
    dumpSealed(inner, bodyStart, bodyEnd)
    writer.rest(bodyEnd, end, 'trailing data', `${bytesText(end - bodyEnd)}, not read`)
    if (this.#keys.length > 0) this.#opened(inner, start, writer.bytes.subarray(bodyStart, bodyEnd), header)
  }

  #opened(writer: EntryWriter, start: number, body: Uint8Array, header: Uint8Array): void {
    const opened = openWith(body, this.#keys, concatBytes([header, this.#label]))
    if (!opened)
      return writer.problem(
        'decrypt-failed',
        start,
        'decryption failed with every installed key: wrong key, wrong label, or corrupt data',
      )
    const inside = writer.layer('decrypted', opened.plaintext, opened.by)
    if (inside.bytes.length === 0) return writer.problem('empty', start, 'the encrypted message is empty')
    this.#message(inside, 0, inside.bytes.length)
  }

  #message(writer: EntryWriter, start: number, end: number): void {
    if (writer.bytes[start] !== MessageType.compress) return dumpStreamBody(writer, start, end, this.#role)
    const reader = new ByteReader(writer.bytes, start + 1, end)
    try {
      const { body } = dumpBody(writer, reader, compressed, { start, name: 'compress' })
      writer.rest(reader.offset, end, 'trailing data', `${bytesText(end - reader.offset)}, not read`)
      this.#expand(writer.nested(), start, body)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      const isTooLarge = error.reason === 'truncated' && end - start > MAX_COMPRESSED_BYTES + MAX_SMALL_MESSAGE_BYTES
      writer.problem(isTooLarge ? 'too-large' : error.reason, error.offset, error.message)
    }
  }

  #expand(writer: EntryWriter, start: number, wrapper: Compressed): void {
    if ((wrapper.data?.length ?? 0) > MAX_COMPRESSED_BYTES)
      return writer.problem('too-large', start, `compressed data above ${MAX_COMPRESSED_BYTES} bytes`)
    const inside = expand(writer, start, wrapper, this.#options.maxDecompressedBytes ?? MAX_DECOMPRESSED_BYTES)
    if (inside === undefined) return
    if (inside.bytes.length === 0) return writer.problem('empty', start, 'the compressed message is empty')
    dumpStreamBody(inside, 0, inside.bytes.length, this.#role)
  }
}

/** Dumps an unencrypted, uncompressed message and any ignored trailing bytes. */
function dumpStreamBody(writer: EntryWriter, start: number, end: number, role: StreamRole): void {
  const unit = { start, maxBytes: MAX_SMALL_MESSAGE_BYTES }
  try {
    const reader = new ByteReader(writer.bytes, start + 1, end)
    const type = writer.bytes[start]!
    if (type === MessageType.pushPull) dumpPushPull(writer, reader, unit)
    else if (type === MessageType.user && role === 'acceptor') dumpUser(writer, reader)
    else if (type === MessageType.ping && role === 'acceptor') dumpBody(writer, reader, ping, { start, name: 'ping' })
    else if (type === MessageType.ack && role === 'initiator') dumpBody(writer, reader, ack, { start, name: 'ack' })
    else if (type === MessageType.error && role === 'initiator')
      dumpBody(writer, reader, errorReply, { start, name: 'error' })
    else return writer.reject('unknown-type', start, end, `messages of type ${typeText(type)} are not allowed here`)
    writer.rest(reader.offset, end, 'trailing data', `${bytesText(reader.remaining)}, not read`)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    // A member rejects a message that exceeds the size limit without waiting for its end.
    if (error.reason === 'truncated' && end - unit.start > unit.maxBytes)
      writer.problem('too-large', unit.start, `a message that is not complete after ${unit.maxBytes} bytes`)
    else writer.problem(error.reason, error.offset, error.message)
  }
}

/** The start offset and size limit of the MessagePack map being read. */
interface Unit {
  start: number
  maxBytes: number
}

function dumpUser(writer: EntryWriter, reader: ByteReader): void {
  const start = reader.offset - 1
  const { body, title } = dumpBody(writer, reader, userHeader, { start, name: 'user' })
  const size = body.payloadBytes
  if (size < 0 || size > MAX_STREAM_USER_BYTES)
    return rejectRest(writer, reader, start, `a user message of ${size} bytes`, MAX_STREAM_USER_BYTES)
  dumpOpaque(writer, reader, size, 'payload', 'a user message')
  title.sizeBytes = reader.offset - start
}

function dumpPushPull(writer: EntryWriter, reader: ByteReader, unit: Unit): void {
  const { start } = unit
  const { body, title } = dumpBody(writer, reader, pushPullHeader, { start, name: 'push/pull' })
  const { nodeCount, userStateBytes } = body
  const inner = writer.nested()
  title.sizeBytes = reader.end - start
  if (nodeCount < 0 || nodeCount > MAX_NODE_STATES)
    return rejectRest(writer, reader, start, `${nodeCount} entries`, MAX_NODE_STATES)
  for (let index = 1; index <= nodeCount; index++) {
    unit.start = reader.offset
    unit.maxBytes = MAX_NODE_STATE_BYTES
    const value = `${index} of ${nodeCount}`
    dumpBody(inner, reader, nodeState, { start: reader.offset, name: 'node', value })
  }
  if (userStateBytes < 0 || userStateBytes > MAX_USER_STATE_BYTES)
    return rejectRest(writer, reader, reader.offset, `a user state of ${userStateBytes} bytes`, MAX_USER_STATE_BYTES)
  dumpOpaque(writer, reader, userStateBytes, 'user state', 'a user state')
  title.sizeBytes = reader.offset - start
}

/** Reports that the size declared at `offset` exceeds a limit, and skips the rest of the message. */
function rejectRest(writer: EntryWriter, reader: ByteReader, offset: number, what: string, limit: number): void {
  writer.nested().reject('too-large', reader.offset, reader.end, `${what}; the limit is ${limit}`, offset)
  reader.offset = reader.end
}

/**
 * Dumps an opaque application payload as the entry `name`. `what` names the payload in the problem reported if it is
 * truncated.
 */
function dumpOpaque(writer: EntryWriter, reader: ByteReader, sizeBytes: number, name: string, what: string): void {
  const start = reader.offset
  const isWhole = sizeBytes <= reader.remaining
  reader.offset = isWhole ? start + sizeBytes : reader.end
  const bytes = writer.bytes.subarray(start, reader.offset)
  writer.nested().rest(start, reader.offset, name, isWhole ? excerpt(bytes) : `truncated after ${excerpt(bytes)}`)
  if (!isWhole)
    writer.problem('truncated', reader.end, `${what} of ${sizeBytes} bytes, but only ${bytes.length} are present`)
}
