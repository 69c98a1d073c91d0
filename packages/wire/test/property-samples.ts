/** Input generators and mutations for this package's property tests. */
import { decodeText, toHex } from '@hearsay/encoding'
import * as fc from 'fast-check'
import { type Encryption, Keyring } from '../src/encryption.ts'
import type { LabelMode } from '../src/label.ts'
import type { NodeState, PacketMessage, StreamMessage } from '../src/messages.ts'
import { Part } from '../src/packet.ts'
import { uint16, uint32, versions } from './samples.ts'

/** Concatenates byte arrays. */
export const join = (...pieces: readonly Uint8Array[]): Uint8Array => Uint8Array.from(Buffer.concat(pieces))

/**
 * A mutation: bit flips, truncation, a repeated section, inserted zeros, or a splice with the tail of another input.
 */
export type Damage = (bytes: Uint8Array, others: Uint8Array) => Uint8Array
const spot = (bytes: Uint8Array, at: number): number => at % (bytes.length + 1)
export const damage: fc.Arbitrary<Damage> = fc.oneof(
  fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 255 })), { minLength: 1, maxLength: 4 }).map(
    (flips): Damage =>
      (bytes) => {
        const damaged = bytes.slice()
        if (damaged.length > 0) for (const [at, mask] of flips) damaged[at % damaged.length]! ^= mask
        return damaged
      },
  ),
  fc.nat().map(
    (at): Damage =>
      (bytes) =>
        bytes.slice(0, spot(bytes, at)),
  ),
  fc.tuple(fc.nat(), fc.nat(20)).map(
    ([from, length]): Damage =>
      (bytes) =>
        join(bytes.subarray(0, spot(bytes, from) + length), bytes.subarray(spot(bytes, from))),
  ),
  fc.tuple(fc.nat(), fc.nat(6)).map(
    ([from, length]): Damage =>
      (bytes) =>
        join(bytes.subarray(0, spot(bytes, from)), new Uint8Array(length), bytes.subarray(spot(bytes, from))),
  ),
  fc.tuple(fc.nat(), fc.nat()).map(
    ([head, tail]): Damage =>
      (bytes, others) =>
        join(bytes.subarray(0, spot(bytes, head)), others.subarray(spot(others, tail))),
  ),
)

/** One fixed key of each valid length. */
export const keys = [16, 24, 32].map((length) => new Uint8Array(length).fill(length))

/** A cluster's wire settings: the label, the label mode, and encryption in either version or none. */
export interface WireSettings {
  readonly label: string
  readonly labelMode: LabelMode
  readonly encryption?: Encryption
}

/** Generates arbitrary wire settings. */
export const wireSettings: fc.Arbitrary<WireSettings> = fc
  .record({
    label: fc.constantFrom('', 'prod', 'é'.repeat(127)),
    ignore: fc.boolean(),
    encryption: fc.option(
      fc.record({
        keyring: fc.shuffledSubarray(keys, { minLength: 1 }).map((some) => new Keyring(some)),
        version: fc.constantFrom(0 as const, 1 as const),
      }),
      { nil: undefined },
    ),
  })
  .map(({ label, ignore, encryption }) => ({
    label,
    labelMode: ignore ? ('ignore' as const) : ('strict' as const),
    ...(encryption ? { encryption } : {}),
  }))

/** Returns the canonical encoding of a message in hex, which identifies it uniquely. */
export const canonical = (message: PacketMessage): string => toHex(new Part(message).bytes)

// Keep byte fields short, so that truncating at every offset is fast. Other tests cover the lengths at which headers
// change.
const bytes = fc.uint8Array({ maxLength: 40 })
const nullable = fc.option(bytes, { nil: null })
const name = fc.oneof(
  fc.string({ maxLength: 12 }),
  bytes.map((value) => decodeText(value)),
)
// An empty source address is omitted on the wire, and decodes as `null`.
const sourced = {
  sourceAddress: fc.option(fc.uint8Array({ minLength: 1, maxLength: 16 }), { nil: null }),
  sourcePort: uint16,
  sourceNode: name,
}
const claim = { incarnation: uint32, node: name, from: name }
const member = { address: nullable, port: uint16, meta: nullable, incarnation: uint32, versions }

/** Generates messages with or without a hello. An empty hello is omitted on the wire. */
const greeting = <Message>(
  messages: fc.Arbitrary<Message>,
): fc.Arbitrary<Message | (Message & { connection: Uint8Array })> =>
  fc
    .tuple(messages, fc.option(fc.uint8Array({ minLength: 1, maxLength: 64 })))
    .map(([message, connection]) => (connection === null ? message : { ...message, connection }))

/** Generators for each type of packet message. */
export const leaves = {
  ping: greeting(fc.record({ type: fc.constant('ping' as const), seqNo: uint32, node: name, ...sourced })),
  'indirect-ping': fc.record({
    type: fc.constant('indirect-ping' as const),
    seqNo: uint32,
    target: fc.constantFrom(4, 16).chain((length) => fc.uint8Array({ minLength: length, maxLength: length })),
    port: uint16,
    node: name,
    nack: fc.boolean(),
    ...sourced,
  }),
  ack: greeting(fc.record({ type: fc.constant('ack' as const), seqNo: uint32, payload: nullable })),
  nack: fc.record({ type: fc.constant('nack' as const), seqNo: uint32 }),
  suspect: fc.record({ type: fc.constant('suspect' as const), ...claim }),
  dead: fc.record({ type: fc.constant('dead' as const), ...claim }),
  alive: fc.record({ type: fc.constant('alive' as const), node: name, ...member }),
  user: fc.record({ type: fc.constant('user' as const), payload: bytes }),
} as const
export const packetMessages: fc.Arbitrary<PacketMessage> = fc.oneof(...Object.values(leaves))

/** One entry of a push/pull. */
export const nodeStates: fc.Arbitrary<NodeState> = fc.record({ name, state: fc.nat(300), ...member })
const pushPulls: fc.Arbitrary<StreamMessage> = fc.record({
  type: fc.constant('push-pull' as const),
  join: fc.boolean(),
  nodes: fc.array(nodeStates, { maxLength: 5 }),
  userState: bytes,
})

/** Generators for stream requests, which an acceptor reads, and for replies, which an initiator reads. */
export const requests: fc.Arbitrary<StreamMessage> = fc.oneof(leaves.ping, leaves.user, pushPulls)
export const replies: fc.Arbitrary<StreamMessage> = fc.oneof(
  leaves.ack,
  fc.record({ type: fc.constant('error' as const), error: name }),
  pushPulls,
)
