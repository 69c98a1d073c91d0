/**
 * The frames that two members exchange on a persistent connection. Each frame has a kind and a length. Frames are sent
 * in batches, which are written, encrypted and acknowledged as a unit.
 */
import { decodeText, encodeText } from '@hearsay/encoding'
import { MAX_STREAM_USER_BYTES } from '@hearsay/wire/internal'
import { type RequestHeaders, readRequestHeaders } from './request-headers.ts'

/** The first byte of each frame. Unknown kinds are skipped, so that later versions can add some. */
export const FrameKind = {
  message: 1,
  request: 2,
  answer: 3,
  failure: 4,
  cancel: 5,
  /** A cumulative acknowledgement: the number of batches received so far. */
  taken: 6,
  /** The sender starts no new calls on this connection. */
  close: 7,
  /** Replication data between the members' key-value stores. */
  store: 8,
  /** A membership packet. Only sent when both sides have offered support in the handshake. */
  packet: 10,
  /** The sequence number of the batch, used to detect retransmissions. */
  sequence: 11,
  /** A piece of a large frame. */
  chunk: 12,
  /** Whether the sender of this frame accepts messages. */
  flow: 13,
  /** Reports a session reset or a death declaration that occurred while the session had no connection. */
  notice: 14,
  /** Broadcasts were discarded at this point. */
  gap: 15,
  /** The headers of the request in the next frame. */
  headers: 16,
  /** A reading of the sender's clocks. Only sent when both sides have offered clocks. */
  clock: 17,
  /** The ring key of the request that follows, before its headers, with the caller's ring options. */
  ringKey: 19,
  /** Messages of topics. Only sent to a member that has subscribed. */
  topic: 20,
} as const

const UNASSIGNED_KIND = 9

/**
 * Whether a member accepts messages and notifications. `stalled`: its application has consumed none for a long time.
 */
export const Flow = { open: 0, paused: 1, stalled: 2 } as const
export type Flow = (typeof Flow)[keyof typeof Flow]

/** The encoding of a body: raw bytes, plain data as MessagePack, or no body. */
export const Format = { bytes: 0, data: 1, nothing: 2 } as const

/** The largest body of a message, request or answer, as in memberlist. */
export const MAX_BODY_BYTES = MAX_STREAM_USER_BYTES
/** The longest request name, in UTF-8 bytes. @limit */
export const MAX_REQUEST_NAME_BYTES = 255
/** The longest error code or error message sent to another member. Longer ones are truncated. @limit */
export const MAX_ERROR_TEXT_BYTES = 4096
/** Frames accepted per batch. This package sends far fewer, because batches with several frames are small. */
export const MAX_FRAMES_PER_BATCH = 16_384
/**
 * The largest membership packet on a connection. Larger packets are sent through the transport, and dropped if received
 * on a connection.
 */
export const MAX_CARRIED_PACKET_BYTES = 64 * 1024
/** Excluded zones sent with a ring request. If the caller excludes more, the receiver does not check ownership. */
export const MAX_EXCLUDED_ZONES = 64

/** Flag in the first byte of a packet frame: the sender wants its batch acknowledged. */
const WANTS_ACK = 1
/** Flags in the first byte of a notice. */
const IS_RESET = 1
const WAS_DECLARED_DEAD = 2
/** A clock frame has a count and three 64-bit floats. */
const CLOCK_BYTES = 25
/** A ring key frame has two 32-bit numbers, a 64-bit float and a count, followed by the zones. */
const RING_KEY_BYTES = 17
/** Maximum number of replies to the first frame of a clock exchange. */
const MAX_CLOCK_REPLIES = 2

/** A single outgoing message. {@link readFrames} returns received messages as `messages` frames. */
export interface MessageFrame {
  readonly kind: 'message'
  readonly format: number
  readonly body: Uint8Array
}

/** One or more consecutive messages in their wire encoding. `ReceivedMessages` decodes them. */
export interface MessagesFrame {
  readonly kind: 'messages'
  readonly count: number
  readonly body: Uint8Array
}

/** A position in a hash ring. A request that has one is handled only by the member that owns it. */
export interface RingKey {
  /** The 32-bit hash of the ring's name. */
  readonly ring: number
  readonly token: number
  readonly rules: RingRules
}

/** The ring options with which the caller chose the owner. */
interface RingRules {
  readonly heartbeatTimeoutMs: number
  /** The 32-bit hashes of the zones' names. */
  readonly excludedZones: readonly number[]
}

export interface RequestFrame {
  readonly kind: 'request'
  /** The ID that matches the answer to the request, or 0 for a notification. */
  readonly id: number
  readonly name: string
  readonly format: number
  /** Decoded bodies are views of their batch. */
  readonly body: Uint8Array
  readonly headers?: RequestHeaders | undefined
  readonly ringKey?: RingKey | undefined
}

export interface AnswerFrame {
  readonly kind: 'answer'
  readonly id: number
  readonly format: number
  readonly body: Uint8Array
}

/** The request failed. */
export interface FailureFrame {
  readonly kind: 'failure'
  readonly id: number
  readonly code: string
  /** The code or name of the handler's own error; empty if there is none. */
  readonly cause: string
  readonly message: string
}

/** Cancels a request. */
export interface CancelFrame {
  readonly kind: 'cancel'
  readonly id: number
}

export interface StoreFrame {
  readonly kind: 'store'
  readonly body: Uint8Array
}

export interface TopicFrame {
  readonly kind: 'topic'
  /** The encoded topic messages, which `TopicReader` decodes. */
  readonly body: Uint8Array
}

export interface GapFrame {
  readonly kind: 'gap'
  /** If set, the loss concerns only the process that had this incarnation, and not a later one with the same name. */
  readonly incarnation?: number | undefined
}

/** Frames that carry application or store traffic. */
export type Frame =
  | MessageFrame
  | MessagesFrame
  | RequestFrame
  | AnswerFrame
  | FailureFrame
  | CancelFrame
  | StoreFrame
  | TopicFrame
  | GapFrame

export interface ChunkFrame {
  readonly kind: 'chunk'
  /** Each lane carries one large frame at a time. */
  readonly lane: number
  /** The size of the whole frame. 0 discards the unfinished frame of the lane. */
  readonly totalBytes: number
  readonly offset: number
  readonly body: Uint8Array
}

export const isChunk = (frame: ReceivedFrame | ChunkFrame): frame is ChunkFrame => frame.kind === 'chunk'

export interface FlowFrame {
  readonly kind: 'flow'
  readonly flow: Flow
  /** The sender has moved to this connection because its previous one stopped working. */
  readonly isReplacement: boolean
}

export interface NoticeFrame {
  readonly kind: 'notice'
  /**
   * If set, the sender has abandoned its own requests, and those that it received in batches up to this sequence
   * number.
   */
  readonly resetAt: number | undefined
  /** The incarnation at which the sender declared the receiver dead. */
  readonly deadIncarnation: number | undefined
}

/** One step of a clock exchange. It is never queued, acknowledged or retransmitted. */
export interface ClockFrame {
  readonly kind: 'clock'
  /** The number of frames that are to follow in this exchange, in alternating directions. */
  readonly replies: number
  /** The sender's wall clock. */
  readonly wallMs: number
  /** The sender's monotonic clock. */
  readonly sentAtMs: number
  /** The `sentAtMs` of the frame that this one responds to. */
  readonly echoMs: number | undefined
}

/** A frame as returned by {@link readFrames}. */
export type ReceivedFrame = Exclude<Frame, MessageFrame>

/** Control frames, which manage the connection and carry no application data. */
export type ControlFrame =
  | { readonly kind: 'taken' | 'sequence'; readonly count: number }
  | { readonly kind: 'close' }
  | ChunkFrame
  | FlowFrame
  | NoticeFrame
  | ClockFrame

/** A membership packet. It is never queued, and is not ordered relative to other frames. */
export interface PacketFrame {
  readonly kind: 'packet'
  /** Whether the sender requests an acknowledgement (a `taken` frame) for the packet's batch. */
  readonly wantsAck: boolean
  readonly body: Uint8Array
}

export const FRAME_HEADER_BYTES = 5
export const BATCH_HEADER_BYTES = 5

/** Writes frames into a buffer, after space reserved for the batch header. */
export class BatchWriter {
  #bytes: Uint8Array
  #length = BATCH_HEADER_BYTES

  constructor(sizeBytes: number) {
    // Not zeroed: every byte up to `length` is written.
    this.#bytes = Buffer.allocUnsafe(BATCH_HEADER_BYTES + sizeBytes)
  }

  /** The total size of the frames in bytes. */
  get length(): number {
    return this.#length - BATCH_HEADER_BYTES
  }

  /** The allocated size of the writer's buffer, in bytes. */
  get capacity(): number {
    return this.#bytes.length
  }

  /** Adds frames that are encoded already. */
  append(frames: Uint8Array): void {
    this.#reserve(frames.length)
    this.#bytes.set(frames, this.#length)
    this.#length += frames.length
  }

  /** Returns the encoded frames. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(BATCH_HEADER_BYTES, this.#length)
  }

  write(frame: Frame | ControlFrame | PacketFrame): void {
    switch (frame.kind) {
      case 'message':
        this.#reserve(messageBytes(frame.body))
        this.#length = writeMessage(this.#bytes, this.#length, frame.format, frame.body)
        return
      case 'messages':
        return this.append(frame.body)
      case 'request':
        if (frame.ringKey) this.#ringKey(frame.ringKey)
        if (frame.headers) {
          const at = this.#begin(FrameKind.headers, frame.headers.bytes.length)
          this.#bytes.set(frame.headers.bytes, at)
        }
        this.#reserve(requestBytes(frame.name, frame.body))
        this.#length = writeRequest(this.#bytes, this.#length, frame)
        return
      case 'answer': {
        const at = this.#begin(FrameKind.answer, 5 + frame.body.length)
        this.#uint32(at, frame.id)
        this.#bytes[at + 4] = frame.format
        this.#bytes.set(frame.body, at + 5)
        return
      }
      case 'failure': {
        const texts = [frame.code, frame.cause, frame.message].map(shortText)
        let at = this.#begin(FrameKind.failure, 4 + texts.reduce((sum, text) => sum + 4 + text.length, 0))
        this.#uint32(at, frame.id)
        at += 4
        for (const text of texts) {
          this.#uint32(at, text.length)
          this.#bytes.set(text, at + 4)
          at += 4 + text.length
        }
        return
      }
      case 'cancel':
        return this.#uint32(this.#begin(FrameKind.cancel, 4), frame.id)
      case 'taken':
        return this.#uint32(this.#begin(FrameKind.taken, 4), frame.count)
      case 'close':
        return void this.#begin(FrameKind.close, 0)
      case 'gap':
        if (frame.incarnation === undefined) return void this.#begin(FrameKind.gap, 0)
        return this.#uint32(this.#begin(FrameKind.gap, 4), frame.incarnation)
      case 'sequence':
        return this.#uint48(this.#begin(FrameKind.sequence, 6), frame.count)
      case 'chunk': {
        const at = this.#begin(FrameKind.chunk, 9 + frame.body.length)
        this.#bytes[at] = frame.lane
        this.#uint32(at + 1, frame.totalBytes)
        this.#uint32(at + 5, frame.offset)
        this.#bytes.set(frame.body, at + 9)
        return
      }
      case 'flow': {
        const at = this.#begin(FrameKind.flow, 2)
        this.#bytes[at] = frame.flow
        this.#bytes[at + 1] = frame.isReplacement ? 1 : 0
        return
      }
      case 'notice': {
        const { resetAt, deadIncarnation } = frame
        const at = this.#begin(FrameKind.notice, 11)
        this.#bytes[at] =
          (resetAt === undefined ? 0 : IS_RESET) | (deadIncarnation === undefined ? 0 : WAS_DECLARED_DEAD)
        this.#uint48(at + 1, resetAt ?? 0)
        return this.#uint32(at + 7, deadIncarnation ?? 0)
      }
      case 'clock': {
        const at = this.#begin(FrameKind.clock, CLOCK_BYTES)
        const view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + at, CLOCK_BYTES)
        view.setUint8(0, frame.replies)
        view.setFloat64(1, frame.wallMs)
        view.setFloat64(9, frame.sentAtMs)
        return view.setFloat64(17, frame.echoMs ?? Number.NaN)
      }
      case 'packet': {
        const at = this.#begin(FrameKind.packet, 1 + frame.body.length)
        this.#bytes[at] = frame.wantsAck ? WANTS_ACK : 0
        this.#bytes.set(frame.body, at + 1)
        return
      }
      case 'topic':
      case 'store': {
        // Must be called before `#bytes` is read, because it may reallocate the buffer.
        const at = this.#begin(FrameKind[frame.kind], frame.body.length)
        this.#bytes.set(frame.body, at)
        return
      }
    }
  }

  #ringKey({ ring, token, rules }: RingKey): void {
    const zones = rules.excludedZones
    const at = this.#begin(FrameKind.ringKey, RING_KEY_BYTES + 4 * zones.length)
    this.#uint32(at, ring)
    this.#uint32(at + 4, token)
    new DataView(this.#bytes.buffer, this.#bytes.byteOffset).setFloat64(at + 8, rules.heartbeatTimeoutMs)
    this.#bytes[at + 16] = zones.length
    for (const [index, zone] of zones.entries()) this.#uint32(at + RING_KEY_BYTES + 4 * index, zone)
  }

  /** Writes the header, and returns where the body begins. */
  #begin(kind: number, bodyBytes: number): number {
    const at = this.#length
    this.#reserve(FRAME_HEADER_BYTES + bodyBytes)
    this.#length = at + FRAME_HEADER_BYTES + bodyBytes
    return writeHeader(this.#bytes, at, kind, bodyBytes)
  }

  #reserve(sizeBytes: number): void {
    const needed = this.#length + sizeBytes
    if (needed <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#bytes.length))
    larger.set(this.#bytes.subarray(0, this.#length))
    this.#bytes = larger
  }

  #uint32(at: number, value: number): void {
    writeUint32(this.#bytes, at, value)
  }

  #uint48(at: number, value: number): void {
    const high = Math.floor(value / 2 ** 32)
    this.#bytes[at] = high >>> 8
    this.#bytes[at + 1] = high
    this.#uint32(at + 2, value >>> 0)
  }
}

/** Encodes a frame into its own buffer. */
export function encodeFrame(frame: Frame | ControlFrame): Uint8Array {
  const writer = new BatchWriter('body' in frame ? frameRoom(frame as Frame) : 0)
  writer.write(frame)
  return writer.finish()
}

/**
 * The last request name in each direction. Most requests repeat it, and converting text costs more than the rest of a
 * frame.
 */
let sentName = { text: '', bytes: encodeText('') }
let receivedName = sentName

function nameBytes(text: string): Uint8Array {
  if (text !== sentName.text) sentName = { text, bytes: encodeText(text) }
  return sentName.bytes
}

function readName(bytes: Uint8Array, start: number, end: number): string {
  const known = receivedName.bytes
  let isSame = known.length === end - start
  for (let at = 0; isSame && at < known.length; at++) isSame = known[at] === bytes[start + at]
  if (!isSame) {
    const own = new Uint8Array(bytes.subarray(start, end))
    receivedName = { text: decodeText(own), bytes: own }
  }
  return receivedName.text
}

/** The encoded size of a request frame. */
export const requestBytes = (name: string, body: Uint8Array): number =>
  FRAME_HEADER_BYTES + 6 + nameBytes(name).length + body.length

/** Writes a request frame, and returns its end offset. */
export function writeRequest(bytes: Uint8Array, at: number, { id, name, format, body }: RequestFrame): number {
  const text = nameBytes(name)
  const start = writeHeader(bytes, at, FrameKind.request, 6 + text.length + body.length)
  writeUint32(bytes, start, id)
  bytes[start + 4] = format
  bytes[start + 5] = text.length
  for (let index = 0; index < text.length; index++) bytes[start + 6 + index] = text[index]!
  bytes.set(body, start + 6 + text.length)
  return start + 6 + text.length + body.length
}

/** Extends the frames of a {@link BatchWriter} to include the space reserved for the batch header. */
export const withHeaderRoom = ({ buffer, byteOffset, length }: Uint8Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset - BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + length)

/** The encoded size of a message frame. */
export const messageBytes = (body: Uint8Array): number => FRAME_HEADER_BYTES + 1 + body.length

/** Writes a message frame, and returns its end offset. */
export function writeMessage(bytes: Uint8Array, at: number, format: number, body: Uint8Array): number {
  const start = writeHeader(bytes, at, FrameKind.message, 1 + body.length)
  bytes[start] = format
  bytes.set(body, start + 1)
  return start + 1 + body.length
}

/** Writes a frame header, and returns the offset of the body. */
function writeHeader(bytes: Uint8Array, at: number, kind: number, bodyBytes: number): number {
  bytes[at] = kind
  writeUint32(bytes, at + 1, bodyBytes)
  return at + FRAME_HEADER_BYTES
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24
  bytes[at + 1] = value >>> 16
  bytes[at + 2] = value >>> 8
  bytes[at + 3] = value
}

/** Copies the bytes of a frame that will be sent later, because the caller may reuse its buffer. */
export function withOwnBody<F extends Frame>(frame: F): F {
  if (!('body' in frame)) return frame
  const own = { ...frame, body: new Uint8Array(frame.body) }
  const headers = headersOf(frame)
  return headers ? { ...own, headers: { ...headers, bytes: new Uint8Array(headers.bytes) } } : own
}

/** Whether a frame is queued once and handled once, unlike a message or a notification, which may be retained. */
export const hasOneReader = (frame: Frame): frame is RequestFrame | AnswerFrame =>
  frame.kind === 'answer' || (frame.kind === 'request' && frame.id !== 0)

export const headersOf = (frame: Frame): RequestHeaders | undefined =>
  frame.kind === 'request' ? frame.headers : undefined

/** An upper bound on the encoded size of a frame. */
export function frameRoom(frame: Frame): number {
  if (frame.kind === 'cancel' || frame.kind === 'gap') return FRAME_HEADER_BYTES + 4
  if (frame.kind === 'failure')
    return FRAME_HEADER_BYTES + 16 + textRoom(frame.code) + textRoom(frame.cause) + textRoom(frame.message)
  const room = FRAME_HEADER_BYTES + 6 + frame.body.length
  if (frame.kind !== 'request') return room
  const headersRoom = frame.headers ? FRAME_HEADER_BYTES + frame.headers.bytes.length : 0
  return room + 3 * frame.name.length + headersRoom + (frame.ringKey ? ringKeyRoom(frame.ringKey) : 0)
}

const ringKeyRoom = ({ rules }: RingKey): number => FRAME_HEADER_BYTES + RING_KEY_BYTES + 4 * rules.excludedZones.length

const textRoom = (text: string): number => Math.min(3 * text.length, MAX_ERROR_TEXT_BYTES)

/** Encodes text as UTF-8, truncating it if it is too long. */
function shortText(text: string): Uint8Array {
  const bytes = encodeText(text.slice(0, MAX_ERROR_TEXT_BYTES))
  return bytes.length <= MAX_ERROR_TEXT_BYTES ? bytes : encodeText(text.slice(0, MAX_ERROR_TEXT_BYTES / 3))
}

/** The result of {@link readFrames}. */
export interface FramesRead {
  readonly frames: (ReceivedFrame | ChunkFrame)[]
  packets: PacketFrame[] | undefined
  /** The latest cumulative acknowledgement in the batch, if any. */
  taken: number | undefined
  sequence: number | undefined
  flow: FlowFrame | undefined
  notice: NoticeFrame | undefined
  clock: ClockFrame | undefined
  isClosing: boolean
  /** Frames of unknown kinds, which were skipped. */
  unknown: number
}

/**
 * Decodes the frames of a batch. Returns `undefined` if a frame is malformed or there are too many. Never throws.
 *
 * @param hasClocks Whether to decode clock frames.
 */
export function readFrames(bytes: Uint8Array, hasClocks = false): FramesRead | undefined {
  const frames: FramesRead['frames'] = []
  let buffer: ArrayBufferLike | undefined
  // Creates views directly, at less than half the cost of `subarray`, which looks up the constructor and the buffer
  // each time. An acknowledgement needs no view, and so no lookup.
  const view: View = (start, end) => {
    buffer ??= bytes.buffer
    return new Uint8Array(buffer, bytes.byteOffset + start, end - start)
  }
  const read: FramesRead = {
    frames,
    packets: undefined,
    taken: undefined,
    sequence: undefined,
    flow: undefined,
    notice: undefined,
    clock: undefined,
    isClosing: false,
    unknown: 0,
  }
  let count = 0
  /** The length of the current run of consecutive messages, and its start offset. */
  let messages = 0
  let messagesAt = 0
  let headers: RequestHeaders | undefined
  let ringKey: RingKey | undefined
  for (let at = 0; at < bytes.length;) {
    if (at + FRAME_HEADER_BYTES > bytes.length || ++count > MAX_FRAMES_PER_BATCH) return undefined
    const kind = bytes[at]!
    const start = at + FRAME_HEADER_BYTES
    const end = start + uint32(bytes, at + 1)
    if (end > bytes.length) return undefined
    if (headers || (ringKey && kind !== FrameKind.headers)) {
      const request = kind === FrameKind.request ? readFrame(kind, bytes, start, end, view) : undefined
      if (request?.kind !== 'request') return undefined
      const { id, name, format, body } = request
      frames.push({ kind: 'request', id, name, format, body, headers, ringKey })
      headers = undefined
      ringKey = undefined
    } else if (kind === FrameKind.message) {
      if (end === start) return undefined
      if (messages++ === 0) messagesAt = at
    } else {
      if (messages > 0) frames.push({ kind: 'messages', count: messages, body: bytes.subarray(messagesAt, at) })
      messages = 0
      if (kind === FrameKind.topic) frames.push({ kind: 'topic', body: view(start, end) })
      else if (kind === FrameKind.clock && hasClocks) {
        read.clock = readClock(bytes.subarray(start, end))
        if (read.clock === undefined) return undefined
      } else if (kind === FrameKind.ringKey) {
        ringKey = readRingKey(new DataView(bytes.buffer, bytes.byteOffset + start, end - start))
        if (ringKey === undefined || end === bytes.length) return undefined
      } else if (kind === 0 || kind === UNASSIGNED_KIND || kind > FrameKind.headers) read.unknown++
      else if (kind === FrameKind.headers) {
        headers = readRequestHeaders(bytes.subarray(start, end))
        if (headers === undefined || end === bytes.length) return undefined
      } else if (!readInto(read, kind, bytes, start, end, view)) return undefined
    }
    at = end
  }
  if (messages > 0) frames.push({ kind: 'messages', count: messages, body: bytes.subarray(messagesAt) })
  return read
}

/** Returns a part of a batch without copying it. */
type View = (start: number, end: number) => Uint8Array

/**
 * Decodes one frame into `read`, and returns false if it is malformed. Flow frames and notices may have trailing bytes,
 * so that later versions can add fields.
 */
function readInto(read: FramesRead, kind: number, bytes: Uint8Array, start: number, end: number, view: View): boolean {
  const size = end - start
  switch (kind) {
    case FrameKind.taken:
      read.taken = uint32(bytes, start)
      return size === 4
    case FrameKind.sequence:
      read.sequence = uint48(bytes, start)
      return size === 6
    case FrameKind.close:
      read.isClosing = true
      return true
    case FrameKind.gap:
      read.frames.push(size < 4 ? { kind: 'gap' } : { kind: 'gap', incarnation: uint32(bytes, start) })
      return true
    case FrameKind.packet:
      read.packets ??= []
      read.packets.push({
        kind: 'packet',
        wantsAck: (bytes[start]! & WANTS_ACK) !== 0,
        body: bytes.subarray(start + 1, end),
      })
      return size >= 1
    case FrameKind.chunk:
      read.frames.push({
        kind: 'chunk',
        lane: bytes[start]!,
        totalBytes: uint32(bytes, start + 1),
        offset: uint32(bytes, start + 5),
        body: bytes.subarray(start + 9, end),
      })
      return size >= 9
    case FrameKind.flow:
      read.flow = { kind: 'flow', flow: bytes[start] as Flow, isReplacement: (bytes[start + 1]! & 1) !== 0 }
      return size >= 2 && read.flow.flow <= Flow.stalled
    case FrameKind.notice:
      read.notice = {
        kind: 'notice',
        resetAt: bytes[start]! & IS_RESET ? uint48(bytes, start + 1) : undefined,
        deadIncarnation: bytes[start]! & WAS_DECLARED_DEAD ? uint32(bytes, start + 7) : undefined,
      }
      return size >= 11
    default: {
      const frame = readFrame(kind, bytes, start, end, view)
      if (frame) read.frames.push(frame)
      return frame !== undefined
    }
  }
}

function readFrame(kind: number, bytes: Uint8Array, start: number, end: number, view: View): ReceivedFrame | undefined {
  const size = end - start
  if (kind === FrameKind.store) return { kind: 'store', body: view(start, end) }
  if (size < 4) return undefined
  const id = uint32(bytes, start)
  if (kind === FrameKind.cancel) return { kind: 'cancel', id }
  if (kind === FrameKind.failure) {
    const texts = readTexts(bytes, start + 4, end)
    if (texts === undefined) return undefined
    const [code = '', cause = '', message = ''] = texts
    return { kind: 'failure', id, code, cause, message }
  }
  if (size < 5) return undefined
  const format = bytes[start + 4]!
  if (kind === FrameKind.answer) return { kind: 'answer', id, format, body: view(start + 5, end) }
  const nameEnd = size < 6 ? end + 1 : start + 6 + bytes[start + 5]!
  if (nameEnd > end) return undefined
  const name = readName(bytes, start + 6, nameEnd)
  return { kind: 'request', id, name, format, body: view(nameEnd, end) }
}

/** Decodes a ring key frame. Trailing bytes are ignored, so that later versions can add fields. */
function readRingKey(view: DataView): RingKey | undefined {
  if (view.byteLength < RING_KEY_BYTES) return undefined
  const heartbeatTimeoutMs = view.getFloat64(8)
  const count = view.getUint8(16)
  const end = RING_KEY_BYTES + 4 * count
  if (!(heartbeatTimeoutMs > 0) || count > MAX_EXCLUDED_ZONES || end > view.byteLength) return undefined
  const excludedZones: number[] = []
  for (let at = RING_KEY_BYTES; at < end; at += 4) excludedZones.push(view.getUint32(at))
  return { ring: view.getUint32(0), token: view.getUint32(4), rules: { heartbeatTimeoutMs, excludedZones } }
}

/** Decodes a clock frame. Trailing bytes are ignored, so that later versions can add fields. */
function readClock({ buffer, byteOffset, length }: Uint8Array): ClockFrame | undefined {
  if (length < CLOCK_BYTES) return undefined
  const view = new DataView(buffer, byteOffset, length)
  const [wallMs, sentAtMs, echoMs] = [view.getFloat64(1), view.getFloat64(9), view.getFloat64(17)]
  if (!Number.isSafeInteger(Math.trunc(wallMs))) return undefined
  const replies = Math.min(view.getUint8(0), MAX_CLOCK_REPLIES)
  return { kind: 'clock', replies, wallMs, sentAtMs, echoMs: Number.isFinite(echoMs) ? echoMs : undefined }
}

/** Reads three length-prefixed strings. */
function readTexts(bytes: Uint8Array, start: number, end: number): string[] | undefined {
  const texts: string[] = []
  let at = start
  while (texts.length < 3) {
    const textEnd = at + 4 > end ? end + 1 : at + 4 + uint32(bytes, at)
    if (textEnd > end || textEnd - at - 4 > MAX_ERROR_TEXT_BYTES) return undefined
    texts.push(decodeText(bytes.subarray(at + 4, textEnd)))
    at = textEnd
  }
  return texts
}

export const uint32 = (bytes: Uint8Array, at: number): number =>
  ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0

const uint48 = (bytes: Uint8Array, at: number): number =>
  ((bytes[at]! << 8) | bytes[at + 1]!) * 2 ** 32 + uint32(bytes, at + 2)
