/**
 * Types and codecs of memberlist's messages. Fields are listed in the order in which Go writes them.
 *
 * Member names are strings, but Go allows arbitrary bytes in them. `decodeText` from `@hearsay/encoding` preserves
 * invalid UTF-8, so that a name can be forwarded unchanged. Byte fields are `null` where Go sends nil, which differs
 * from an empty field. Decoded byte fields are views of the packet, and must be copied if they are retained.
 */

import { ByteReader, ByteWriter } from '@hearsay/encoding'
import { bytesSize, textFieldSize, textSize, uintSize } from '@hearsay/encoding/internal'
import { assertBytes } from './byte-arguments.ts'
import { type BodyCodec, type Bytes, bodyCodec, VERSIONS_BYTES, type Versions } from './schema.ts'

/** Message type numbers. The type is the first byte of a message. */
export const MessageType = {
  ping: 0,
  indirectPing: 1,
  ack: 2,
  suspect: 3,
  alive: 4,
  dead: 5,
  pushPull: 6,
  compound: 7,
  user: 8,
  compress: 9,
  encrypt: 10,
  nack: 11,
  hasCrc: 12,
  error: 13,
  hasLabel: 244,
} as const

/** Requests an ack from a member. */
export interface Ping {
  readonly type: 'ping'
  readonly seqNo: number
  /** Name of the target, or empty for any member. A member with a different name ignores the ping. */
  readonly node: string
  /**
   * The address to send the ack to, 4 or 16 bytes. If it is `null` or the port is 0, the ack goes to the datagram's
   * source.
   */
  readonly sourceAddress: Bytes
  readonly sourcePort: number
  readonly sourceNode: string
  /** A hearsay extension that requests a persistent stream; see {@link MAX_HELLO_BYTES}. In a packet, a notice. */
  readonly connection?: Uint8Array
  /** Like `connection`, for a stream of the application. A member without such streams ignores it. */
  readonly stream?: Uint8Array
}

/**
 * The extension field is written after memberlist's own fields, because decoding is fastest when fields arrive in
 * schema order.
 */
const connectionField = { key: 'Connection', type: 'hello', property: 'connection', omitEmpty: true } as const

export const ping = bodyCodec(
  [
    { key: 'Node', type: 'text', property: 'node' },
    { key: 'SeqNo', type: 'uint32', property: 'seqNo' },
    { key: 'SourceAddr', type: 'bytes', property: 'sourceAddress', omitEmpty: true },
    { key: 'SourceNode', type: 'text', property: 'sourceNode', omitEmpty: true },
    { key: 'SourcePort', type: 'uint16', property: 'sourcePort', omitEmpty: true },
    connectionField,
    { key: 'Stream', type: 'hello', property: 'stream', omitEmpty: true },
  ],
  (node, seqNo, sourceAddress, sourceNode, sourcePort, connection, stream): Ping => {
    const plain = { type: 'ping', seqNo, node, sourceAddress, sourcePort, sourceNode } as const
    if (connection === null && stream === null) return plain
    return { ...plain, ...(connection && { connection }), ...(stream && { stream }) }
  },
)

/** Requests that a member ping another member on the sender's behalf. */
export interface IndirectPing {
  readonly type: 'indirect-ping'
  readonly seqNo: number
  readonly target: Bytes
  readonly port: number
  readonly node: string
  /** Whether to reply with a nack if the target does not respond. */
  readonly nack: boolean
  readonly sourceAddress: Bytes
  readonly sourcePort: number
  readonly sourceNode: string
}

export const indirectPing = bodyCodec(
  [
    { key: 'Nack', type: 'bool', property: 'nack' },
    { key: 'Node', type: 'text', property: 'node' },
    { key: 'Port', type: 'uint16', property: 'port' },
    { key: 'SeqNo', type: 'uint32', property: 'seqNo' },
    { key: 'SourceAddr', type: 'bytes', property: 'sourceAddress', omitEmpty: true },
    { key: 'SourceNode', type: 'text', property: 'sourceNode', omitEmpty: true },
    { key: 'SourcePort', type: 'uint16', property: 'sourcePort', omitEmpty: true },
    { key: 'Target', type: 'bytes', property: 'target' },
  ],
  (nack, node, port, seqNo, sourceAddress, sourceNode, sourcePort, target): IndirectPing => {
    return { type: 'indirect-ping', seqNo, target, port, node, nack, sourceAddress, sourcePort, sourceNode }
  },
)

/** Acknowledges the ping with the same sequence number. */
export interface Ack {
  readonly type: 'ack'
  readonly seqNo: number
  readonly payload: Bytes
  /** A hearsay extension that accepts the persistent stream requested by {@link Ping.connection}. */
  readonly connection?: Uint8Array
}

export const ack = bodyCodec(
  [
    { key: 'Payload', type: 'bytes', property: 'payload' },
    { key: 'SeqNo', type: 'uint32', property: 'seqNo' },
    connectionField,
  ],
  (payload, seqNo, connection): Ack =>
    connection === null ? { type: 'ack', seqNo, payload } : { type: 'ack', seqNo, payload, connection },
)

/** Reports that the target of an indirect ping did not respond. */
export interface Nack {
  readonly type: 'nack'
  readonly seqNo: number
}

export const nack = bodyCodec(
  [{ key: 'SeqNo', type: 'uint32', property: 'seqNo' }],
  (seqNo): Nack => ({ type: 'nack', seqNo }),
)

/** Announces that a member is suspected of having failed. */
export interface Suspect {
  readonly type: 'suspect'
  readonly incarnation: number
  readonly node: string
  readonly from: string
}

/** Announces that a member is dead, or that it has left if `from` equals `node`. */
export interface Dead {
  readonly type: 'dead'
  readonly incarnation: number
  readonly node: string
  readonly from: string
}

const accusation = [
  { key: 'From', type: 'text', property: 'from' },
  { key: 'Incarnation', type: 'uint32', property: 'incarnation' },
  { key: 'Node', type: 'text', property: 'node' },
] as const

export const suspect = bodyCodec(
  accusation,
  (from, incarnation, node): Suspect => ({ type: 'suspect', incarnation, node, from }),
)

export const dead = bodyCodec(
  accusation,
  (from, incarnation, node): Dead => ({ type: 'dead', incarnation, node, from }),
)

/** Announces that a member is alive. */
export interface Alive {
  readonly type: 'alive'
  readonly incarnation: number
  readonly node: string
  /**
   * The member's IP address, 4 or 16 bytes. It is forwarded exactly as received, since Go compares addresses bytewise.
   */
  readonly address: Bytes
  /** The member's port. 0 means the port that the receiver listens on. */
  readonly port: number
  readonly meta: Bytes
  /**
   * The member's protocol versions, or `null` if fewer than six version bytes were received. Six bytes are always sent.
   */
  readonly versions: Versions | null
}

export const alive = bodyCodec(
  [
    { key: 'Addr', type: 'bytes', property: 'address' },
    { key: 'Incarnation', type: 'uint32', property: 'incarnation' },
    { key: 'Meta', type: 'bytes', property: 'meta' },
    { key: 'Node', type: 'text', property: 'node' },
    { key: 'Port', type: 'uint16', property: 'port' },
    { key: 'Vsn', type: 'versions', property: 'versions' },
  ],
  (address, incarnation, meta, node, port, versions): Alive => {
    return { type: 'alive', incarnation, node, address, port, meta, versions }
  },
)

/** An opaque application message. */
export interface User {
  readonly type: 'user'
  readonly payload: Uint8Array
}

/** The header that precedes a user message on a stream. */
export const userHeader = bodyCodec(
  [{ key: 'UserMsgLen', type: 'int', property: 'payloadBytes' }],
  (payloadBytes): { readonly payloadBytes: number } => ({ payloadBytes }),
)

/** The full state of a member, sent over a stream. */
export interface PushPull {
  readonly type: 'push-pull'
  readonly join: boolean
  readonly nodes: NodeStates
  readonly userState: Uint8Array
  /**
   * In a request, says that the reply needs no user state. In a reply, says that the user state was omitted for that
   * reason. Other implementations ignore it.
   */
  readonly membersOnly?: boolean
  /** The sender's clock, in whole Unix seconds. Other implementations neither send nor read it. */
  readonly clock?: number
  /**
   * Identifies the sender's process, so that it recognizes a connection that leads back to itself. From 1 to 2³² − 1.
   * Other implementations ignore it.
   */
  readonly processId?: number
  /**
   * In a reply to an observer, the members that the sender cannot connect to directly. Other implementations ignore it.
   */
  readonly brokenLinks?: readonly string[]
  /** In a reply to an observer, the status of the moves in the sender's rings. Other implementations ignore it. */
  readonly moves?: string
  /** From 1 to 255 while the sender lacks its cluster's state, and says why. Other implementations ignore it. */
  readonly unjoined?: number
}

/** The header that precedes the entries of a push/pull. */
export interface PushPullHeader {
  readonly join: boolean
  readonly nodeCount: number
  readonly userStateBytes: number
  /** A hearsay extension that carries {@link PushPull.clock}, or 0 if it is not set. */
  readonly clock: number
  /** A hearsay extension that is 1 if {@link PushPull.membersOnly} is set, otherwise 0. */
  readonly withoutUserState: number
  /** A hearsay extension that carries {@link PushPull.brokenLinks} as newline-separated names. */
  readonly brokenLinks: string
  /** A hearsay extension that carries {@link PushPull.moves}. */
  readonly moves: string
  /** A hearsay extension that carries {@link PushPull.processId}, or 0 if it is not set. */
  readonly processId: number
  /** A hearsay extension that carries {@link PushPull.unjoined}, or 0 if it is not set. */
  readonly unjoined: number
}

export const pushPullHeader = bodyCodec(
  [
    { key: 'BrokenLinks', type: 'text', property: 'brokenLinks', omitEmpty: true },
    { key: 'Join', type: 'bool', property: 'join' },
    { key: 'Moves', type: 'text', property: 'moves', omitEmpty: true },
    { key: 'Nodes', type: 'int', property: 'nodeCount' },
    { key: 'ProcessID', type: 'uint32', property: 'processId', omitEmpty: true },
    { key: 'Unjoined', type: 'uint8', property: 'unjoined', omitEmpty: true },
    { key: 'UserStateLen', type: 'int', property: 'userStateBytes' },
    { key: 'WallClock', type: 'uint32', property: 'clock', omitEmpty: true },
    { key: 'WithoutUserState', type: 'uint8', property: 'withoutUserState', omitEmpty: true },
  ],
  (
    brokenLinks,
    join,
    moves,
    nodeCount,
    processId,
    unjoined,
    userStateBytes,
    clock,
    withoutUserState,
  ): PushPullHeader => ({
    brokenLinks,
    join,
    moves,
    nodeCount,
    processId,
    unjoined,
    userStateBytes,
    clock,
    withoutUserState,
  }),
)

/** One entry of a push/pull. */
export interface NodeState {
  readonly name: string
  readonly address: Bytes
  readonly port: number
  readonly meta: Bytes
  readonly incarnation: number
  /** The member's state: 0 alive, 1 suspect, 2 dead, 3 left. Entries with other numbers are ignored. */
  readonly state: number
  readonly versions: Versions | null
}

export const nodeState = bodyCodec(
  [
    { key: 'Addr', type: 'bytes', property: 'address' },
    { key: 'Incarnation', type: 'uint32', property: 'incarnation' },
    { key: 'Meta', type: 'bytes', property: 'meta' },
    { key: 'Name', type: 'text', property: 'name' },
    { key: 'Port', type: 'uint16', property: 'port' },
    { key: 'State', type: 'int', property: 'state' },
    { key: 'Vsn', type: 'versions', property: 'versions' },
  ],
  (address, incarnation, meta, name, port, state, versions): NodeState => {
    return { name, address, port, meta, incarnation, state, versions }
  },
)

/**
 * The entries of a push/pull, in order. An array satisfies this interface; other implementations decode each entry
 * lazily.
 */
export interface NodeStates extends Iterable<NodeState> {
  readonly length: number
  /** A subset of the entries that covers every combination of state and versions. Default: all entries. */
  readonly kinds?: Iterable<NodeState>
  /** Looks up a member's entry. Default: a linear search. */
  entryOf?(name: string): NodeState | undefined
  /**
   * Calls `visitor` with each entry in order, skips those for which `known.repeats` is true, and returns the number
   * skipped. Known name strings are reused while both lists are in the same order. Default: plain iteration.
   */
  visit?(known: KnownNames, visitor: (node: NodeState) => void): number
}

/** An index of known member names. */
export interface KnownNames {
  /** Returns the index of a name, or a negative number if it is unknown. */
  find(name: string): number
  name(index: number): string | undefined
  /**
   * Returns whether this member is already known to be alive at this 4-byte address (a view) with this incarnation.
   * Called for entries with short metadata and the same versions as the previous entry. Default: false.
   */
  repeats?(index: number, address: Uint8Array, port: number, incarnation: number): boolean
}

/** Reports that the receiver of a stream could not decode the request. */
export interface ErrorReply {
  readonly type: 'error'
  readonly error: string
}

export const errorReply = bodyCodec(
  [{ key: 'Error', type: 'text', property: 'error' }],
  (error): ErrorReply => ({ type: 'error', error }),
)

/** A wrapper that contains one compressed message. */
export interface Compressed {
  readonly algorithm: number
  readonly data: Bytes
}

export const compressed = bodyCodec(
  [
    { key: 'Algo', type: 'uint8', property: 'algorithm' },
    { key: 'Buf', type: 'bytes', property: 'data' },
  ],
  (algorithm, data): Compressed => ({ algorithm, data }),
)

/** The messages that a packet can carry, excluding wrappers. */
export type PacketMessage = Ping | IndirectPing | Ack | Nack | Suspect | Dead | Alive | User

/** The messages that a stream can carry, excluding wrappers. */
export type StreamMessage = Ping | Ack | PushPull | User | ErrorReply

type Without<Message, Left extends keyof Message> = Omit<Message, Left> & Partial<Pick<Message, Left>>
type Source = 'sourceAddress' | 'sourcePort' | 'sourceNode'

/** A message in which the fields that are usually empty are optional. */
export type MessageDraft =
  | Without<Ping, Source>
  | Without<IndirectPing, Source | 'nack'>
  | Without<Ack, 'payload'>
  | Without<Alive, 'meta'>
  | Nack
  | Suspect
  | Dead
  | User

const noSource = { sourceAddress: null, sourcePort: 0, sourceNode: '' }

/** Fills in default values for the fields that a draft omits. */
export function completed(draft: MessageDraft): PacketMessage {
  switch (draft.type) {
    case 'ping':
      return { ...noSource, ...draft }
    case 'indirect-ping':
      return { ...noSource, nack: false, ...draft }
    case 'ack':
      return { payload: null, ...draft }
    case 'alive':
      return { meta: null, ...draft }
    default:
      return draft
  }
}

type WithBody = Exclude<PacketMessage, User>

const codecs: {
  readonly [Type in WithBody['type']]: readonly [number, BodyCodec<Extract<WithBody, { type: Type }>>]
} = {
  ping: [MessageType.ping, ping],
  'indirect-ping': [MessageType.indirectPing, indirectPing],
  ack: [MessageType.ack, ack],
  nack: [MessageType.nack, nack],
  suspect: [MessageType.suspect, suspect],
  dead: [MessageType.dead, dead],
  alive: [MessageType.alive, alive],
}

const byNumber: (BodyCodec<WithBody> | undefined)[] = []
for (const [number, codec] of Object.values(codecs)) byNumber[number] = codec as unknown as BodyCodec<WithBody>

/**
 * Returns the codec for a type byte, or `undefined` for user messages and for types that are not allowed in packets.
 */
export const packetCodec = (type: number): BodyCodec<WithBody> | undefined => byNumber[type]

/** Returns the encoded size of a map header and the given field names. */
const keysSize = (...keys: readonly string[]): number => keys.reduce((size, key) => size + 1 + key.length, 1)
const PING_KEYS_BYTES = keysSize('Node', 'SeqNo', 'SourceAddr', 'SourceNode', 'SourcePort')
const ACK_KEYS_BYTES = keysSize('Payload', 'SeqNo')
const ALIVE_KEYS_BYTES = keysSize('Addr', 'Incarnation', 'Meta', 'Node', 'Port', 'Vsn')
const ACCUSATION_KEYS_BYTES = keysSize('From', 'Incarnation', 'Node')

/** Returns the exact length of the result of {@link encodeMessage}. */
export function encodedSize(message: PacketMessage): number {
  // This runs for every packet and queued broadcast, so frequent message types bypass the slower schema-based
  // calculation.
  switch (message.type) {
    case 'ping':
      return 1 + pingSize(message)
    case 'ack':
      if (message.connection) break
      return 1 + ACK_KEYS_BYTES + bytesSize(message.payload) + uintSize(message.seqNo)
    case 'alive':
      return 1 + aliveSize(message)
    case 'suspect':
    case 'dead':
      return 1 + accusationSize(message)
    case 'user':
      return 1 + message.payload.length
  }
  return 1 + (codecs[message.type][1] as BodyCodec<WithBody>).size(message)
}

function pingSize(message: Ping): number {
  const { node, seqNo, sourceAddress, sourceNode, sourcePort, connection, stream } = message
  if (!sourceAddress?.length || sourceNode === '' || sourcePort === 0 || connection || stream) return ping.size(message)
  const source = bytesSize(sourceAddress) + textFieldSize(sourceNode) + uintSize(sourcePort)
  return PING_KEYS_BYTES + textFieldSize(node) + uintSize(seqNo) + source
}

const aliveSize = ({ address, incarnation, meta, node, port }: Alive): number =>
  ALIVE_KEYS_BYTES +
  bytesSize(address) +
  uintSize(incarnation) +
  bytesSize(meta) +
  textFieldSize(node) +
  uintSize(port) +
  1 +
  VERSIONS_BYTES

/**
 * Caches the encoded size of the last `from` name, since consecutive suspect and dead messages often have the same
 * sender.
 */
let latest = { from: '', sizeBytes: textFieldSize('') }

function accusationSize({ from, incarnation, node }: Suspect | Dead): number {
  if (from !== latest.from) latest = { from, sizeBytes: textFieldSize(from) }
  return ACCUSATION_KEYS_BYTES + latest.sizeBytes + uintSize(incarnation) + textFieldSize(node)
}

const BLOCK_BYTES = 16_384
let block = new ByteWriter(BLOCK_BYTES)

/**
 * Returns a writer with at least `sizeBytes` of free space. Messages and packets are appended to shared blocks, since
 * allocating a buffer for each would dominate the encoding time. The caller's bytes start at the writer's current size.
 */
export function blockWith(sizeBytes: number): ByteWriter {
  if (block.room >= sizeBytes) return block
  const fresh = new ByteWriter(Math.max(BLOCK_BYTES, sizeBytes))
  // Keep the block with more free space for later messages.
  if (fresh.room - sizeBytes > block.room) block = fresh
  return fresh
}

/**
 * Free space reserved for encoding one message, which suffices for nearly all of them. The writer grows for a larger
 * one.
 */
const MESSAGE_RESERVE_BYTES = 1024

/** Encodes a message, starting with its type byte. Returns a read-only view of a shared block. */
export function encodeMessage(message: PacketMessage): Uint8Array {
  if (message.type === 'user') assertBytes(message.payload, 'payload')
  const writer = blockWith(message.type === 'user' ? 1 + message.payload.length : MESSAGE_RESERVE_BYTES)
  const start = writer.size
  if (message.type === 'user') {
    writer.u8(MessageType.user)
    writer.bytes(message.payload)
  } else {
    const [number, codec] = codecs[message.type]
    writer.u8(number)
    ;(codec as BodyCodec<WithBody>).write(writer, message)
  }
  return writer.since(start)
}

/**
 * Decodes the message from `start` to `end` and ignores trailing bytes. Returns `undefined` if the type is not allowed
 * in packets. Byte fields are views. Throws `DecodeError`.
 */
export function decodeMessage(bytes: Uint8Array, start = 0, end: number = bytes.length): PacketMessage | undefined {
  const type = bytes[start]!
  if (type === MessageType.user) return { type: 'user', payload: bytes.subarray(start + 1, end) }
  return byNumber[type]?.read(new ByteReader(bytes, start + 1, end))
}

/** Returns the encoded length of a name, in bytes. */
export const nameSize = (name: string): number => textSize(name)

/** Converts a Node.js `Buffer` to a plain `Uint8Array` that shares its memory. */
export const plainBytes = (bytes: Uint8Array): Uint8Array =>
  bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
