/**
 * Benchmarks encoding and decoding each message type. `go/memberlist/operations_test.go` has the same messages and
 * names.
 */
import { isDeepStrictEqual } from 'node:util'
import { ByteReader, ByteWriter } from '@hearsay/encoding'
import { concatBytes, equalBytes } from '@hearsay/encoding/internal'
import { decodePacket, type ErrorReply, type NodeState, type PacketMessage, Part } from '@hearsay/wire'
import { defaultVersions } from '@hearsay/wire/internal'
import * as bodies from '@hearsay/wire/src/messages.ts'
import { MessageType } from '@hearsay/wire/src/messages.ts'
import type { BodyCodec } from '@hearsay/wire/src/schema.ts'
import { aliveParts } from './inputs.ts'
import type { Item } from './item.ts'
import { lazily } from './membership/member.ts'

const name = 'member-27-bytes-long-name-1'
const other = 'member-27-bytes-long-name-2'
const address = Uint8Array.of(10, 0, 0, 1)
const sender = { sourceAddress: address, sourcePort: 7946, sourceNode: other }
const meta = (sizeBytes: number) => (sizeBytes === 0 ? null : new Uint8Array(sizeBytes).fill(0x6d))
const member = (metaBytes: number) => ({
  incarnation: 217_000_000,
  address,
  port: 7946,
  meta: meta(metaBytes),
  versions: { ...defaultVersions, protocolCurrent: 2 },
})
const alive = (metaBytes: number): PacketMessage => ({ type: 'alive', node: name, ...member(metaBytes) })
const state = (metaBytes: number): NodeState => ({ name, state: 1, ...member(metaBytes) })

const refusal: ErrorReply = { type: 'error', error: 'Remote node state is larger than limit (20971520)' }

const ofPackets: Readonly<Record<string, PacketMessage>> = {
  ping: { type: 'ping', seqNo: 70_000, node: name, ...sender },
  'indirect-ping': {
    type: 'indirect-ping',
    seqNo: 70_000,
    target: address,
    port: 7946,
    node: name,
    nack: true,
    ...sender,
  },
  ack: { type: 'ack', seqNo: 70_000, payload: null },
  nack: { type: 'nack', seqNo: 70_000 },
  suspect: { type: 'suspect', incarnation: 217_000_000, node: name, from: other },
  dead: { type: 'dead', incarnation: 217_000_000, node: name, from: other },
  'alive-0': alive(0),
  'alive-64': alive(64),
  'alive-512': alive(512),
}

/** Returns an encoding item and a decoding item for one message. */
function pair(
  subject: string,
  expected: object,
  encode: () => Uint8Array,
  decode: (bytes: Uint8Array) => object,
): Item[] {
  // Copies the bytes, because the next encoding may overwrite them.
  const encoded = encode().slice()
  const shared = { target: 0.3, library: 'memberlist', subject, golden: { operation: 'encode', subject } } as const
  return [
    {
      ...shared,
      group: 'encoding',
      name: `encode ${subject}`,
      operation: 'encode',
      agrees: (golden) => equalBytes(encode(), golden),
      work: () => encode().length,
    },
    {
      ...shared,
      group: 'decoding',
      name: `decode ${subject}`,
      operation: 'decode',
      agrees: (golden) => isDeepStrictEqual(decode(golden), expected),
      work: () => textUnits(decode(encoded)),
    },
  ]
}

/** Returns the items for a packet message. Like a member, they encode a part and decode a whole packet. */
function packetPair(subject: string, message: PacketMessage): Item[] {
  return pair(
    subject,
    message,
    () => new Part(message).bytes,
    (bytes) => decodePacket(bytes).messages[0]!,
  )
}

// A shared buffer, because the entries of a push/pull are written consecutively into one.
const buffer = new ByteWriter(4096)

/**
 * Returns the items for a stream message. They write the type byte and the body to a buffer, and read the body from
 * one.
 */
function streamPair<Body extends object>(subject: string, type: number, codec: BodyCodec<Body>, body: Body): Item[] {
  return pair(
    subject,
    body,
    () => {
      buffer.seek(0)
      buffer.u8(type)
      codec.write(buffer, body)
      return buffer.since(0)
    },
    (bytes) => codec.read(new ByteReader(bytes, 1)),
  )
}

// Reads a character of each string, to make V8 flatten lazily concatenated strings. Go's decoded strings are already
// flat.
function textUnits(body: object): number {
  const { node, from, sourceNode, name, error } = body as Readonly<Record<string, string | undefined>>
  return last(node) + last(from) + last(sourceNode) + last(name) + last(error)
}

const last = (text: string | undefined): number => (text === undefined ? 1 : text.charCodeAt(text.length - 1))

/** Decodes messages from more members than the name cache holds, so that every lookup misses. */
function manyMembers(): Item {
  const packets = lazily(() => aliveParts(10_000).map(({ bytes }) => bytes))
  let turn = 0
  return {
    group: 'decoding',
    name: 'decode alive-0, of 10,000 members in turn',
    target: 0.3,
    library: 'memberlist',
    operation: 'decode-in-turn',
    subject: 'members',
    golden: { operation: 'encode-all', subject: 'members' },
    agrees: (golden) => equalBytes(concatBytes(packets()), golden),
    work: () => {
      turn = (turn + 1) % packets().length
      return textUnits(decodePacket(packets()[turn]!).messages[0]!)
    },
  }
}

/** Encoding and decoding of all messages. */
export const messageItems = (): Item[] =>
  [
    ...Object.entries(ofPackets).map(([subject, message]) => packetPair(subject, message)),
    streamPair('push-pull-header', MessageType.pushPull, bodies.pushPullHeader, {
      join: true,
      nodeCount: 1000,
      userStateBytes: 70_000,
      clock: 0,
      unjoined: 0,
      withoutUserState: 0,
      processId: 0,
      brokenLinks: '',
      moves: '',
    }),
    ...[0, 64, 512].map((metaBytes) =>
      streamPair(`node-state-${metaBytes}`, MessageType.pushPull, bodies.nodeState, state(metaBytes)),
    ),
    streamPair('user-header', MessageType.user, bodies.userHeader, { payloadBytes: 70_000 }),
    streamPair('compress', MessageType.compress, bodies.compressed, { algorithm: 0, data: meta(1000) }),
    streamPair('error', MessageType.error, bodies.errorReply, refusal),
    manyMembers(),
  ].flat()
