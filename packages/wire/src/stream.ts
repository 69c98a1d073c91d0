/**
 * Encodes and decodes stream messages. A {@link StreamReader} decodes one message incrementally as chunks arrive, and
 * ignores later bytes. It never allocates on the basis of a declared length alone, and does not parse completed entries
 * again.
 */

import { ByteReader, ByteWriter, DecodeError, decodeText } from '@hearsay/encoding'
import { assertByteFields, assertBytes } from './byte-arguments.ts'
import {
  type Compression,
  compressInSteps,
  compressLargeMessage,
  compressMessage,
  estimateRatio,
  expandInSteps,
  looksRandom,
  STEP_BYTES,
} from './compression.ts'
import type { Drop, DropReason } from './drop.ts'
import {
  assertNoMisplacedKeyring,
  type Encryption,
  FRAME_HEADER_BYTES,
  frameBodyBytes,
  KEY_MISSING,
  openFrame,
  requiresEncryption,
  sealFrame,
  sealing,
} from './encryption.ts'
import { checkLabel, type LabelMode, readLabel } from './label.ts'
import {
  MAX_COMPRESSED_BYTES,
  MAX_COMPRESSIBLE_BYTES,
  MAX_DECOMPRESSED_BYTES,
  MAX_FRAME_BYTES,
  MAX_NODE_STATE_BYTES,
  MAX_NODE_STATES,
  MAX_SMALL_MESSAGE_BYTES,
  MAX_STREAM_BYTES,
  MAX_STREAM_USER_BYTES,
  MAX_UNUSUAL_NODE_STATES,
  MAX_USER_STATE_BYTES,
} from './limits.ts'
import {
  ack,
  type Compressed,
  compressed,
  errorReply,
  MessageType,
  nodeState,
  type PushPull,
  type PushPullHeader,
  ping,
  pushPullHeader,
  type StreamMessage,
  userHeader,
} from './messages.ts'
import { entryEnd, PackedStates, ReceivedStates, wordsOf } from './push-pull-entries.ts'
import { startsLikeStream } from './recognition.ts'
import { type BodyCodec, MapProgress } from './schema.ts'

/** Size of the prefix that is compressed as a trial. A larger message of one step is compressed only if it shrinks. */
const SAMPLE_BYTES = 64 * 1024

/** Snappy is about four times as fast as LZW, which is worth a result that is this much larger. */
const SNAPPY_TOLERANCE = 1.25

/** Options for encoding a stream message. */
export interface StreamOptions {
  /** The compression algorithm. Default `none`. */
  readonly compression?: Compression | undefined
  /**
   * When to compress. `always` compresses even if the message grows, like HashiCorp's memberlist. `if-smaller` (the
   * default) follows Grafana's fork, and compresses only if a sample of the message shrinks, and then the whole.
   */
  readonly when?: 'always' | 'if-smaller' | undefined
  /** @internal Lets `if-smaller` use snappy instead of LZW for a large message, unless LZW saves much more. */
  readonly peerReadsSnappy?: boolean | undefined
  /** The cluster label, used as associated data for encryption. The label header is not written. Default none. */
  readonly label?: string | undefined
  /** Encryption settings. Default: nothing is encrypted. */
  readonly encryption?: Encryption | undefined
}

/**
 * Encodes a message for a stream. The caller must send `labelHeader(label)` before a request. A reply has no label
 * header, but still authenticates the label when encrypted.
 */
export function encodeStreamMessage(message: StreamMessage, options: StreamOptions = {}): Uint8Array {
  const steps = encodeStreamMessageInSteps(message, options)
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

/**
 * Like {@link encodeStreamMessage}, in steps of a few milliseconds. The first copies the message, and is the only one
 * for a small message.
 */
export function* encodeStreamMessageInSteps(
  message: StreamMessage,
  options: StreamOptions,
): Generator<void, Uint8Array> {
  assertByteFields(message)
  if (options.encryption === undefined) assertNoMisplacedKeyring('encodeStreamMessage()', options)
  const plain = encodePlain(message)
  const compact = plain.length > STEP_BYTES ? yield* compactLarge(plain, options) : compactSmall(plain, options)
  const seal = sealing(options.encryption)
  if (!seal) return compact
  if (compact.length > STEP_BYTES) yield
  return sealFrame(compact, options.label ?? '', seal)
}

function* compactLarge(
  plain: Uint8Array,
  { compression = 'none', when = 'if-smaller', peerReadsSnappy = false }: StreamOptions,
): Generator<void, Uint8Array> {
  if (compression === 'none' || plain.length > MAX_COMPRESSIBLE_BYTES) return plain
  yield
  const ratio = when === 'always' ? 0 : estimateRatio(plain, compression)
  const snappyRatio = peerReadsSnappy && compression === 'lzw' ? estimateRatio(plain, 'snappy') : 1
  const isSnappy = snappyRatio < Math.min(1, SNAPPY_TOLERANCE * ratio)
  if (ratio >= 1 && !isSnappy) return plain
  const compact = yield* compressInSteps(plain, isSnappy ? 'snappy' : compression)
  return when === 'always' || compact.length < plain.length ? compact : plain
}

function compactSmall(plain: Uint8Array, { compression = 'none', when = 'if-smaller' }: StreamOptions): Uint8Array {
  if (compression === 'none' || (when === 'if-smaller' && compression === 'lzw' && looksRandom(plain))) return plain
  if (when === 'if-smaller' && plain.length > SAMPLE_BYTES) {
    if (compression === 'lzw') return compressLargeMessage(plain, SAMPLE_BYTES) ?? plain
    if (compressMessage(plain.subarray(0, SAMPLE_BYTES), compression).length >= SAMPLE_BYTES) return plain
  }
  const compact = compressMessage(plain, compression)
  return when === 'always' || compact.length < plain.length ? compact : plain
}

function encodePlain(message: StreamMessage): Uint8Array {
  switch (message.type) {
    case 'ping':
      return framed(MessageType.ping, ping, message)
    case 'ack':
      return framed(MessageType.ack, ack, message)
    case 'error':
      return framed(MessageType.error, errorReply, message)
    case 'user':
      return framed(MessageType.user, userHeader, { payloadBytes: message.payload.length }, message.payload)
    case 'push-pull':
      return encodePushPull(message)
  }
}

function framed<Body extends object>(
  type: number,
  codec: BodyCodec<Body>,
  body: Body,
  after: Uint8Array = new Uint8Array(0),
): Uint8Array {
  const writer = new ByteWriter(1 + codec.size(body) + after.length)
  writer.u8(type)
  codec.write(writer, body)
  writer.bytes(after)
  return writer.finish()
}

/** Maximum number of broken links read from a push/pull. Further ones are ignored. */
const MAX_BROKEN_LINKS = 64

/** Upper bound on the size of a push/pull header, excluding broken links and moves. */
const HEADER_BYTES = 124

function encodePushPull(message: PushPull): Uint8Array {
  const { join, nodes, userState, membersOnly, clock = 0, processId = 0, brokenLinks = [], moves = '' } = message
  const { bytes } = PackedStates.of(nodes)
  const writer = new ByteWriter(HEADER_BYTES + bytes.length + userState.length)
  writer.u8(MessageType.pushPull)
  pushPullHeader.write(writer, {
    join,
    nodeCount: nodes.length,
    userStateBytes: userState.length,
    clock,
    processId,
    unjoined: message.unjoined ?? 0,
    withoutUserState: Number(membersOnly === true),
    brokenLinks: brokenLinks.join('\n'),
    moves,
  })
  writer.bytes(bytes)
  writer.bytes(userState)
  return writer.since(0)
}

/** The side of a stream: the acceptor reads requests, and the initiator reads replies. */
export type StreamRole = 'acceptor' | 'initiator'

/** The state of a {@link StreamReader}. A message or a failure is final. */
export type StreamResult =
  | { readonly kind: 'need-more' }
  /** Byte fields are views of the reader's own buffer. */
  | { readonly kind: 'message'; readonly message: StreamMessage }
  /** `reply` is the error text to send to the peer. If it is `undefined`, the stream is closed without a reply. */
  | { readonly kind: 'failed'; readonly drop: Drop; readonly reply: string | undefined }

const needMore: StreamResult = { kind: 'need-more' }

function failure(reason: DropReason, offset: number, detail: string, shouldReply = false): StreamResult {
  return { kind: 'failed', drop: { reason, offset, detail }, reply: shouldReply ? detail : undefined }
}

const tooLarge = (most: number, offset: number, what: string): StreamResult =>
  failure('too-large', offset, `${what}; the limit is ${most}`)

const allowedTypes: Readonly<Record<StreamRole, ReadonlySet<number>>> = {
  acceptor: new Set([MessageType.ping, MessageType.user, MessageType.pushPull]),
  initiator: new Set([MessageType.ack, MessageType.pushPull, MessageType.error]),
}

/**
 * Decodes an unencrypted, uncompressed stream message. Each complete push/pull entry is parsed only once, regardless of
 * chunk size.
 */
class MessageReader {
  readonly #role: StreamRole
  readonly #maxUserStateBytes: number
  readonly #maxNodeStates: number
  #nonCanonicalNodes = 0
  isPushPull = false
  #map = new MapProgress()
  // Invariant: `nodes` is empty until `#header` is set, and then holds the complete entries before `offset`: at most
  // `#header.nodeCount`, which is at most `#maxNodeStates`.
  /** The push/pull header, once it has been decoded. */
  #header: PushPullHeader | undefined
  /** The push/pull entries received so far. */
  readonly nodes = new ReceivedStates()
  /** The offset at which the next {@link read} must start. */
  offset = 0

  constructor({ role, limits }: StreamReaderOptions) {
    this.#role = role
    this.#maxUserStateBytes = limits?.maxUserStateBytes ?? MAX_USER_STATE_BYTES
    this.#maxNodeStates = limits?.maxNodeStates ?? MAX_NODE_STATES
  }

  read(reader: ByteReader): StreamResult {
    this.offset = reader.offset
    try {
      if (this.#header) return this.#readNodes(reader, this.#header)
      return this.#readMessage(reader)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      if (error.reason !== 'truncated') return failure(error.reason, error.offset, error.message)
      const maxBytes = this.#header ? MAX_NODE_STATE_BYTES : MAX_SMALL_MESSAGE_BYTES
      if (reader.end - this.offset <= maxBytes) return needMore
      return failure('too-large', this.offset, `a message that is not complete after ${maxBytes} bytes`)
    }
  }

  /** Decodes a map and enforces `maxBytes`, regardless of how the input is chunked. */
  #bounded<Body extends object>(codec: BodyCodec<Body>, reader: ByteReader, maxBytes: number): Body {
    const body = codec.read(reader, this.#map)
    if (reader.offset - this.offset > maxBytes)
      throw new DecodeError('too-large', this.offset, `a message that is not complete after ${maxBytes} bytes`)
    this.#map = new MapProgress()
    return body
  }

  #readMessage(reader: ByteReader): StreamResult {
    const type = reader.u8()
    if (!allowedTypes[this.#role].has(type))
      return failure('unknown-type', this.offset, `messages of type ${type} are not allowed here`)
    switch (type) {
      case MessageType.ping:
        return { kind: 'message', message: this.#bounded(ping, reader, MAX_SMALL_MESSAGE_BYTES) }
      case MessageType.ack:
        return { kind: 'message', message: this.#bounded(ack, reader, MAX_SMALL_MESSAGE_BYTES) }
      case MessageType.error:
        return { kind: 'message', message: this.#bounded(errorReply, reader, MAX_SMALL_MESSAGE_BYTES) }
      case MessageType.user:
        return this.#readUser(reader)
      default:
        return this.#readPushPull(reader)
    }
  }

  #readUser(reader: ByteReader): StreamResult {
    const { payloadBytes } = this.#bounded(userHeader, reader, MAX_SMALL_MESSAGE_BYTES)
    if (payloadBytes < 0 || payloadBytes > MAX_STREAM_USER_BYTES)
      return tooLarge(MAX_STREAM_USER_BYTES, this.offset, `a user message of ${payloadBytes} bytes`)
    if (payloadBytes > reader.remaining) return needMore
    return { kind: 'message', message: { type: 'user', payload: reader.take(payloadBytes) } }
  }

  #readPushPull(reader: ByteReader): StreamResult {
    this.isPushPull = true
    const header = this.#bounded(pushPullHeader, reader, MAX_SMALL_MESSAGE_BYTES)
    if (header.nodeCount < 0 || header.nodeCount > this.#maxNodeStates)
      return tooLarge(this.#maxNodeStates, this.offset, `${header.nodeCount} entries`)
    this.#header = header
    this.offset = reader.offset
    return this.#readNodes(reader, header)
  }

  #readNodes(reader: ByteReader, header: PushPullHeader): StreamResult {
    const { join, nodeCount, userStateBytes } = header
    const nodes = this.nodes
    while (nodes.length < nodeCount) {
      // Use the fast path, unless the codec has partially decoded a non-canonical entry.
      if (!this.#map.values) nodes.read(reader, nodeCount)
      this.offset = reader.offset
      if (nodes.length === nodeCount) break
      if (this.#nonCanonicalNodes >= MAX_UNUSUAL_NODE_STATES)
        return failure(
          'too-large',
          this.offset,
          `more than ${MAX_UNUSUAL_NODE_STATES} entries with a non-canonical encoding`,
        )
      nodes.add(this.#bounded(nodeState, reader, MAX_NODE_STATE_BYTES))
      // A canonical entry also takes the slow path if it is split across chunks, and must not count towards the limit.
      if (entryEnd(wordsOf(reader.bytes), this.offset, reader.offset) < 0) this.#nonCanonicalNodes++
      this.offset = reader.offset
    }
    if (userStateBytes < 0 || userStateBytes > this.#maxUserStateBytes)
      return tooLarge(this.#maxUserStateBytes, reader.offset, `a user state of ${userStateBytes} bytes`)
    if (userStateBytes > reader.remaining) return needMore
    const message: PushPull = {
      type: 'push-pull',
      join,
      nodes,
      userState: reader.take(userStateBytes),
      ...(header.clock > 0 && { clock: header.clock }),
      ...(header.processId > 0 && { processId: header.processId }),
      ...(header.unjoined > 0 && { unjoined: header.unjoined }),
      ...(header.withoutUserState > 0 && { membersOnly: true }),
      ...(header.brokenLinks !== '' && { brokenLinks: header.brokenLinks.split('\n', MAX_BROKEN_LINKS) }),
      ...(header.moves !== '' && { moves: header.moves }),
    }
    return { kind: 'message', message }
  }
}

export interface StreamLimits {
  /** Maximum total decompressed size of all compressed parts. Default 40 MiB. */
  readonly maxDecompressedBytes?: number | undefined
  /** Maximum size of the application state in a push/pull. Default 64 MiB. */
  readonly maxUserStateBytes?: number | undefined
  /** Maximum number of entries in a push/pull. Default 1,048,576. */
  readonly maxNodeStates?: number | undefined
}

export interface StreamReaderOptions {
  /** The acceptor reads requests, which have a label; the initiator reads replies, which have none. */
  readonly role: StreamRole
  /** The cluster label. Default: none. */
  readonly label?: string | undefined
  /** Which labels are accepted. Default `strict`. */
  readonly labelMode?: LabelMode | undefined
  /** Encryption settings. Default: encrypted messages are rejected. */
  readonly encryption?: Encryption | undefined
  /** Size limits for the message. */
  readonly limits?: StreamLimits | undefined
}

/** Maximum size of a compressed message, including all fields of its wrapper. */
const MAX_WRAPPER_BYTES = MAX_COMPRESSED_BYTES + MAX_SMALL_MESSAGE_BYTES

/** Approximate memory used by one decoded push/pull entry, which may be a single byte on the wire. */
const NODE_STATE_MEMORY_BYTES = 256

/** Incrementally decodes one message from the chunks of a stream. */
export class StreamReader {
  readonly #options: StreamReaderOptions
  /** The label of the request, which an encrypted reply must authenticate. */
  label: string
  // Invariant: `#offset` and `#end` <= `#length` <= `#bytes.length` <= 2 * `#length`. The first `#length` bytes are the
  // input so far, so `heldBytes` never counts less than the buffered input.
  #bytes = new Uint8Array(0)
  #length = 0
  #offset = 0
  /** The end offset of the message, once it has been decoded. */
  #end = 0
  #ended = false
  #labelRead = false
  readonly #compressedMap = new MapProgress()
  /** The decoder of an unencrypted, uncompressed message, once such a message has started. */
  #message: MessageReader | undefined
  /** The remaining steps of a compressed message that has arrived in full. */
  #expansion: Generator<number, StreamResult> | undefined
  #expansionBytes = 0
  // Invariant: a decoded message is final, and a failure stays a failure.
  #result: StreamResult = needMore

  constructor(options: StreamReaderOptions) {
    if (options.encryption === undefined) assertNoMisplacedKeyring('new StreamReader()', options)
    this.#options = options
    this.label = options.label ?? ''
    this.#labelRead = options.role === 'initiator'
  }

  /** Appends a copy of the next chunk. */
  push(chunk: Uint8Array): void {
    assertBytes(chunk, 'chunk')
    if (this.#result.kind === 'message' || this.#ended) return
    if (this.#result.kind === 'failed' && this.isMemberlist !== undefined) return
    const needed = this.#length + chunk.length
    if (needed > MAX_STREAM_BYTES) {
      this.#result = failure('too-large', this.#length, `more than ${MAX_STREAM_BYTES} bytes on one stream`)
      return
    }
    if (needed > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(needed, Math.min(2 * this.#bytes.length, MAX_STREAM_BYTES)))
      larger.set(this.#bytes.subarray(0, this.#length))
      this.#bytes = larger
    }
    this.#bytes.set(chunk, this.#length)
    this.#length = needed
  }

  /** A view of the bytes that followed the message and were pushed before {@link next} returned it. */
  get rest(): Uint8Array {
    return this.#bytes.subarray(this.#end, this.#length)
  }

  /**
   * Whether the stream starts like memberlist's protocol, with any label and key, or `undefined` until enough bytes
   * have been pushed. A rejected label or encryption shows a misconfigured member only if this is true.
   */
  get isMemberlist(): boolean | undefined {
    return startsLikeStream(this.#bytes.subarray(0, this.#length)) ?? (this.#ended ? false : undefined)
  }

  /** Whether an unencrypted, uncompressed push/pull is being received. */
  get isPushPullUnderWay(): boolean {
    return this.#message?.isPushPull ?? false
  }

  /** Approximate memory held for the incomplete message. Use it to enforce a limit across streams. */
  get heldBytes(): number {
    return this.#bytes.length + this.#expansionBytes + NODE_STATE_MEMORY_BYTES * (this.#message?.nodes.length ?? 0)
  }

  /** Signals that the peer has finished sending. */
  end(): void {
    this.#ended = true
  }

  /** Returns the message if it is complete, or else the current state. Never throws. */
  next(): StreamResult {
    let result = this.step()
    while (this.isExpanding) result = this.step()
    return result
  }

  /** @internal Like {@link next}, but works for a few milliseconds only. Call it again while {@link isExpanding}. */
  step(): StreamResult {
    if (this.#result.kind === 'need-more') this.#result = this.#read()
    if (this.#result.kind === 'need-more' && this.#ended && !this.#expansion) this.#result = this.#truncated()
    return this.#result
  }

  /** @internal Whether the whole message has arrived, and {@link step} has yet to decompress the rest of it. */
  get isExpanding(): boolean {
    return this.#expansion !== undefined && this.#result.kind === 'need-more'
  }

  #read(): StreamResult {
    if (this.#expansion) return this.#advance(this.#expansion)
    if (!this.#labelRead) {
      const problem = this.#readLabel()
      if (problem) return problem
    }
    if (this.#offset >= this.#length) return needMore
    if (this.#message) return this.#readMessage(this.#message)
    const { encryption } = this.#options
    const type = this.#bytes[this.#offset]
    if (type === MessageType.encrypt) return this.#readFrame(encryption?.keyring.keys() ?? [])
    if (requiresEncryption(encryption))
      return failure(
        'not-encrypted',
        this.#offset,
        encryption?.keyring.isKeyMissing
          ? KEY_MISSING
          : 'the message is not encrypted but encryption is required, or the peer uses a different transport',
        true,
      )
    if (type === MessageType.compress) return this.#readCompressed()
    this.#message = new MessageReader(this.#options)
    return this.#readMessage(this.#message)
  }

  #readLabel(): StreamResult | undefined {
    const { labelMode = 'strict' } = this.#options
    const read = readLabel(this.#bytes.subarray(0, this.#length))
    if (read.kind === 'need-more') return needMore
    if (read.kind === 'malformed') return { kind: 'failed', drop: read.drop, reply: undefined }
    const drop = checkLabel(read.label, this.label, labelMode)
    if (drop) return { kind: 'failed', drop, reply: undefined }
    if (labelMode === 'ignore') this.label = decodeText(read.label)
    this.#offset = read.sizeBytes
    this.#labelRead = true
    return undefined
  }

  #readFrame(keys: readonly Uint8Array[]): StreamResult {
    const at = this.#offset
    if (keys.length === 0) return failure('encrypted', at, 'the message is encrypted, but no key is installed', true)
    const available = this.#length - at
    if (available < FRAME_HEADER_BYTES) return needMore
    const bodyBytes = frameBodyBytes(this.#bytes.subarray(at))
    if (bodyBytes > MAX_FRAME_BYTES)
      return failure(
        'too-large',
        at,
        `an encrypted message of ${bodyBytes} bytes; the limit is ${MAX_FRAME_BYTES}`,
        true,
      )
    if (available < FRAME_HEADER_BYTES + bodyBytes) return needMore
    this.#end = at + FRAME_HEADER_BYTES + bodyBytes
    const frame = this.#bytes.subarray(at, this.#end)
    let message = openFrame(frame, this.label, keys)
    const { label = '' } = this.#options
    if (!message && this.label !== label) {
      message = openFrame(frame, label, keys)
      this.label = label
    }
    if (!message)
      return failure(
        'decrypt-failed',
        at,
        'decryption failed with every installed key: wrong key, wrong label, or corrupt data',
        true,
      )
    if (message.length === 0) return failure('empty', at, 'the encrypted message is empty', true)
    const reader = new ByteReader(message)
    if (message[0] !== MessageType.compress) return this.#readWhole(reader, 'encrypted')
    reader.u8()
    try {
      return this.#expand(compressed.read(reader))
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      // Go treats a truncated message as a closed connection, and sends no error reply.
      return failure(error.reason, at, `inside the encrypted message: ${error.message}`, error.reason !== 'truncated')
    }
  }

  #readMessage(message: MessageReader): StreamResult {
    const reader = new ByteReader(this.#bytes, this.#offset, this.#length)
    const result = message.read(reader)
    this.#offset = message.offset
    this.#end = reader.offset
    return result
  }

  #readCompressed(): StreamResult {
    const reader = new ByteReader(this.#bytes, this.#offset + 1, this.#length)
    let wrapper: Compressed
    try {
      wrapper = compressed.read(reader, this.#compressedMap)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      if (error.reason !== 'truncated') return failure(error.reason, this.#offset, error.message, true)
      return this.#length - this.#offset > MAX_WRAPPER_BYTES ? this.#wrapperTooLarge() : needMore
    }
    this.#end = reader.offset
    return reader.offset - this.#offset > MAX_WRAPPER_BYTES ? this.#wrapperTooLarge() : this.#expand(wrapper)
  }

  #wrapperTooLarge(): StreamResult {
    return failure('too-large', this.#offset, `a message that is not complete after ${MAX_WRAPPER_BYTES} bytes`)
  }

  #expand(wrapper: Compressed): StreamResult {
    return this.#advance(this.#expandInSteps(wrapper))
  }

  #advance(expansion: Generator<number, StreamResult>): StreamResult {
    const step = expansion.next()
    this.#expansion = step.done ? undefined : expansion
    this.#expansionBytes = step.done ? 0 : step.value
    return step.done ? step.value : needMore
  }

  *#expandInSteps(wrapper: Compressed): Generator<number, StreamResult> {
    if ((wrapper.data?.length ?? 0) > MAX_COMPRESSED_BYTES)
      return failure('too-large', this.#offset, `compressed data above ${MAX_COMPRESSED_BYTES} bytes`, true)
    let message: Uint8Array
    try {
      message = yield* expandInSteps(wrapper, this.#options.limits?.maxDecompressedBytes ?? MAX_DECOMPRESSED_BYTES)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      return failure(error.reason === 'too-large' ? 'too-large' : 'compression', this.#offset, error.message, true)
    }
    if (message.length === 0) return failure('empty', this.#offset, 'the compressed message is empty', true)
    return this.#readWhole(new ByteReader(message), 'compressed')
  }

  /** Decodes a decrypted or decompressed message, which must be complete. */
  #readWhole(reader: ByteReader, wrapped: 'encrypted' | 'compressed'): StreamResult {
    const result = new MessageReader(this.#options).read(reader)
    if (result.kind === 'message') return result
    const { reason, detail } =
      result.kind === 'failed' ? result.drop : ({ reason: 'truncated', detail: 'unexpected end of data' } as const)
    return failure(reason, this.#offset, `inside the ${wrapped} message: ${detail}`)
  }

  #truncated(): StreamResult {
    if (this.#length === 0) return failure('empty', 0, 'the stream ended before its first byte')
    if (!this.#labelRead) return failure('label-malformed', this.#length, 'the stream ended inside the label header')
    return failure('truncated', this.#length, 'the stream ended inside a message')
  }
}
