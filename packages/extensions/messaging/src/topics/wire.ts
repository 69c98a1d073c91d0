/**
 * The wire format of topics: message frames, and the updates in which a subscriber sends its subscriptions to a
 * publisher.
 */
import { decodeText } from '@hearsay/encoding'
import { FRAME_HEADER_BYTES, FrameKind, uint32, writeUint32 } from '../wire/frames.ts'
import { decodeHeaders, type MessageHeaders, noHeaders } from '../wire/headers.ts'

/** Maximum length of a topic name, in UTF-8 bytes. @limit */
export const MAX_TOPIC_NAME_BYTES = 255
/** Maximum size of a subscription update. A member with more topics sends several updates, one at a time. */
export const MAX_TOPIC_UPDATE_BYTES = 48 * 1024

/** The body format that marks a system request as an update of subscriptions. */
export const UPDATE_FORMAT = 20

/** Flag in the format byte of a message. */
const HAS_HEADERS = 0x80
/** The format, the length of the name, and the length of the content. */
const MESSAGE_OVERHEAD_BYTES = 6

/** Builds one frame of topic messages. */
export class TopicWriter {
  readonly #bytes: Buffer
  #length = FRAME_HEADER_BYTES
  #topic = ''

  constructor(capacityBytes: number) {
    this.#bytes = Buffer.allocUnsafeSlow(capacityBytes)
  }

  /** The capacity that a frame with one message needs at most. */
  static capacityFor(contentBytes: number): number {
    return FRAME_HEADER_BYTES + MESSAGE_OVERHEAD_BYTES + MAX_TOPIC_NAME_BYTES + contentBytes
  }

  /** Appends a message. Returns false without writing if it may not fit. `headers` must already be encoded. */
  write(topic: string, format: number, headers: Uint8Array | undefined, body: Uint8Array): boolean {
    const bytes = this.#bytes
    const contentBytes = (headers?.length ?? 0) + body.length
    let at = this.#length
    if (at + MESSAGE_OVERHEAD_BYTES + MAX_TOPIC_NAME_BYTES + contentBytes > bytes.length) return false
    const nameBytes = topic === this.#topic ? 0 : bytes.write(topic, at + 2)
    this.#topic = topic
    bytes[at] = headers ? format | HAS_HEADERS : format
    bytes[at + 1] = nameBytes
    writeUint32(bytes, at + 2 + nameBytes, contentBytes)
    at += MESSAGE_OVERHEAD_BYTES + nameBytes
    if (headers) bytes.set(headers, at)
    this.#length = at + contentBytes
    bytes.set(body, this.#length - body.length)
    return true
  }

  /** Returns a copy of the frame, with its header, and begins the next one. */
  take(): Uint8Array {
    this.#bytes[0] = FrameKind.topic
    writeUint32(this.#bytes, 1, this.#length - FRAME_HEADER_BYTES)
    const frame = Buffer.allocUnsafe(this.#length)
    this.#bytes.copy(frame, 0, 0, this.#length)
    this.#length = FRAME_HEADER_BYTES
    this.#topic = ''
    return new Uint8Array(frame.buffer, frame.byteOffset, frame.length)
  }
}

/**
 * A cursor over the messages of a frame. It allocates nothing for a message that repeats the topic and has no headers.
 */
export class TopicReader {
  readonly bytes: Uint8Array
  topic = ''
  format = 0
  headers: MessageHeaders = noHeaders
  /** Where the encoded headers begin. Equal to `start` if there are none. */
  headersStart = 0
  /** Where the body begins. */
  start = 0
  /** Where the body ends. */
  end = 0
  isMalformed = false

  /** @param bytes The content of a frame, without its header. */
  constructor(bytes: Uint8Array) {
    // Uses a plain Uint8Array, because Buffer's slice() does not copy.
    this.bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  /** Moves to the next message. Returns false at the end, and at a malformed message. Never throws. */
  next(): boolean {
    const { bytes, end: at } = this
    if (at === bytes.length) return false
    const nameBytes = bytes[at + 1] ?? 0
    const start = at + MESSAGE_OVERHEAD_BYTES + nameBytes
    const end = start > bytes.length ? start : start + uint32(bytes, start - 4)
    if (end > bytes.length || (nameBytes === 0 && at === 0)) return this.#fail()
    if (nameBytes > 0) this.topic = decodeText(bytes, at + 2, start - 4)
    this.format = bytes[at]! & ~HAS_HEADERS
    this.headers = noHeaders
    this.headersStart = start
    this.start = start
    if (bytes[at]! & HAS_HEADERS) {
      const decoded = decodeHeaders(bytes.subarray(0, end), start)
      if (decoded === undefined) return this.#fail()
      this.headers = Object.freeze(decoded.headers)
      this.start = decoded.end
    }
    this.end = end
    return true
  }

  #fail(): false {
    this.isMalformed = true
    return false
  }
}

/** Returns a new frame with only the messages whose topics pass `keeps`, or `undefined` if there are none. */
export function filterFrame(frame: Uint8Array, keeps: (topic: string) => boolean): Uint8Array | undefined {
  const reader = new TopicReader(frame.subarray(FRAME_HEADER_BYTES))
  let writer: TopicWriter | undefined
  while (reader.next()) {
    const { bytes, topic, format, headersStart, start, end } = reader
    if (!keeps(topic)) continue
    writer ??= new TopicWriter(TopicWriter.capacityFor(frame.length))
    const headers = start > headersStart ? bytes.subarray(headersStart, start) : undefined
    writer.write(topic, format, headers, bytes.subarray(start, end))
  }
  return writer?.take()
}

/** A member's subscription state for a topic. `paused` means subscribed, but applying backpressure. */
export const Interest = { none: 0, subscribed: 1, paused: 2 } as const
export type Interest = (typeof Interest)[keyof typeof Interest]

/** Flags in the first byte of an update. */
export const UpdateFlag = {
  /** Sent by a publisher, without other flags, to request a snapshot. */
  wantsSnapshot: 1,
  /** The first update of a snapshot. */
  first: 2,
  /** The last update of a snapshot, or of a round of changes. */
  last: 4,
  /** The subscriber has received the previous reply, which reported a loss. */
  sawLoss: 8,
  /** Sent by a publisher, without other flags, to request the subscriber's wait-for edges for deadlock detection. */
  wantsWaits: 16,
} as const

/** Flags in the reply to an update. */
export const ReplyFlag = {
  /** The member has never published. It requests a snapshot before its first publish. */
  notPublishing: 1,
  /** The update was not applied, because the member has no snapshot to apply it to. */
  needsSnapshot: 2,
  /** The publisher has filtered out messages using earlier updates, so topics added since then may have missed some. */
  hasFiltered: 4,
  /** Messages of any topic may have been lost before this snapshot. */
  hasLost: 8,
  /** Messages whose calls have already resolved are still on their way, so a full queue must not drop any yet. */
  owesMessages: 16,
} as const

/** Encodes a reply. One that reports a loss also says for how long the publisher has published nothing. */
export function encodeReply(flags: number, silenceMs: number): Uint8Array {
  if (!(flags & ReplyFlag.hasLost)) return Uint8Array.of(flags)
  const reply = Uint8Array.of(flags, 0, 0, 0, 0)
  new DataView(reply.buffer).setUint32(1, Math.min(silenceMs, 0xffff_ffff))
  return reply
}

/** Returns the time since the publisher's last message, or 0 if the reply omits it. */
export const silenceMsOf = (reply: Uint8Array | undefined): number =>
  reply && reply.length >= 5 ? new DataView(reply.buffer, reply.byteOffset).getUint32(1) : 0

export interface Update {
  readonly flags: number
  readonly changes: readonly (readonly [topic: string, interest: Interest])[]
}

/**
 * Encodes as many topics from `start` on as fit into one update. Sets the flag `last` if none remains. A topic with a
 * full queue is listed twice in a row.
 */
export function encodeUpdate(
  flags: number,
  topics: readonly string[],
  start: number,
  interestIn: (topic: string) => Interest,
  isFull: (topic: string) => boolean = () => false,
): { readonly bytes: Uint8Array; readonly next: number } {
  const changeBytes = 2 * (2 + MAX_TOPIC_NAME_BYTES)
  const bytes = Buffer.allocUnsafe(Math.min(MAX_TOPIC_UPDATE_BYTES, 1 + (topics.length - start) * changeBytes))
  let at = 1
  let next = start
  for (; next < topics.length && at + changeBytes <= bytes.length; next++) {
    const nameBytes = bytes.write(topics[next]!, at + 2)
    bytes[at] = interestIn(topics[next]!)
    bytes[at + 1] = nameBytes
    const end = at + 2 + nameBytes
    at = isFull(topics[next]!) ? end + bytes.copy(bytes, end, at, end) : end
  }
  bytes[0] = next === topics.length ? flags | UpdateFlag.last : flags
  return { bytes: bytes.subarray(0, at), next }
}

/** A wait-for edge: a listener of the paused topic `origin` is blocked in `publish` until `topic` is resumed. */
export type Wait = readonly [origin: string, topic: string]

/**
 * Encodes as many wait-for edges as fit into one reply, in the update format with alternating origin and topic names.
 */
export const encodeWaits = (waits: readonly Wait[]): Uint8Array =>
  encodeUpdate(0, waits.flat(), 0, () => Interest.paused).bytes

/**
 * Decodes wait-for edges. Never
 * throws.
 */
export function decodeWaits(bytes: Uint8Array): Wait[] {
  const names = decodeUpdate(bytes)?.changes ?? []
  return names.flatMap(([topic], index): Wait[] => (index % 2 === 1 ? [[names[index - 1]![0], topic]] : []))
}

/** Decodes a subscription update. Returns `undefined` if it is malformed or oversized. Never throws. */
export function decodeUpdate(bytes: Uint8Array): Update | undefined {
  if (bytes.length === 0 || bytes.length > MAX_TOPIC_UPDATE_BYTES) return undefined
  const changes: [string, Interest][] = []
  for (let at = 1; at < bytes.length;) {
    const interest = bytes[at]!
    const nameBytes = bytes[at + 1] ?? 0
    const end = at + 2 + nameBytes
    if (interest > Interest.paused || nameBytes === 0 || end > bytes.length) return undefined
    changes.push([decodeText(bytes, at + 2, end), interest as Interest])
    at = end
  }
  return { flags: bytes[0]!, changes }
}
