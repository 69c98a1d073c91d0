/**
 * Builds MessagePack values in every encoding, and memberlist messages from them. Independent of hearsay's encoder, so
 * that the test inputs do not come from either implementation under test.
 */

/** Hex, with spaces allowed, to bytes. */
export const hex = (digits: string): Uint8Array => Uint8Array.from(Buffer.from(digits.replaceAll(' ', ''), 'hex'))

/** Concatenates byte sequences. */
export function cat(...parts: readonly (Uint8Array | readonly number[])[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

/** ASCII or UTF-8 text. */
export const text = (value: string): Uint8Array => new TextEncoder().encode(value)
/** Encodes a big-endian 16-bit integer. */
export const u16 = (value: number): number[] => [(value >>> 8) & 0xff, value & 0xff]
/** Encodes a big-endian 32-bit integer. */
export const u32 = (value: number): number[] => [...u16(value >>> 16), ...u16(value)]

/** One encoded value. */
export type Encoded = Uint8Array

/** Go's nil. */
export const nil: Encoded = hex('c0')
/** MessagePack `true`. */
export const yes: Encoded = hex('c3')
/** MessagePack `false`. */
export const no: Encoded = hex('c2')

/** An unsigned integer as Go writes it: the smallest form. */
export function uint(value: number): Encoded {
  if (value < 0x80) return Uint8Array.of(value)
  if (value < 0x100) return Uint8Array.of(0xcc, value)
  return value < 0x10000 ? cat([0xcd], u16(value)) : cat([0xce], u32(value))
}

/** A Go `int` that is not negative, in codec 2's signed families. */
export function int(value: number): Encoded {
  if (value < 0x80) return Uint8Array.of(value)
  return value < 0x8000 ? cat([0xd1], u16(value)) : cat([0xd2], u32(value))
}

/** Raw bytes or text, with the smallest header. */
export function raw(value: Uint8Array | string): Encoded {
  const bytes = typeof value === 'string' ? text(value) : value
  if (bytes.length < 32) return cat([0xa0 | bytes.length], bytes)
  return bytes.length < 0x10000 ? cat([0xda], u16(bytes.length), bytes) : cat([0xdb], u32(bytes.length), bytes)
}

/** Encodes text as str8, which peers must accept but never write. */
export const str8 = (value: Uint8Array | string): Encoded => longRaw(0xd9, value)
/** Encodes bytes as bin8, which peers must accept but never write. */
export const bin8 = (value: Uint8Array | string): Encoded => longRaw(0xc4, value)

function longRaw(tag: number, value: Uint8Array | string): Encoded {
  const bytes = typeof value === 'string' ? text(value) : value
  return cat([tag, bytes.length], bytes)
}

/** An array of at most 15 values. */
export const array = (...values: readonly Encoded[]): Encoded => cat([0x90 | values.length], ...values)
/** Bytes as an array of small integers. */
export const byteArray = (bytes: Uint8Array): Encoded => array(...[...bytes].map(uint))

/** A map, in the order given. */
export const map = (entries: readonly (readonly [key: Encoded, value: Encoded])[]): Encoded =>
  cat([0x80 | entries.length], ...entries.flat())

/** Encoded fields by name, written in ascending order as Go does. An `undefined` field is omitted. */
export type Fields = Readonly<Record<string, Encoded | undefined>>

/** A message: its type, and a map of its fields. */
export function message(type: number, fields: Fields): Uint8Array {
  return cat([type], struct(fields))
}

/** A map of fields, without a type. */
export function struct(fields: Fields): Uint8Array {
  const present = Object.entries(fields).flatMap(([key, value]) => (value ? [[key, value] as const] : []))
  present.sort(([a], [b]) => (a < b ? -1 : 1))
  return map(present.map(([key, value]) => [raw(key), value]))
}

/** 127.0.0.1 */
export const loopback = Uint8Array.of(127, 0, 0, 1)
/** Returns the IPv4-mapped IPv6 form of an address. */
export const mapped = (ip: Uint8Array): Uint8Array => cat(new Uint8Array(10), [0xff, 0xff], ip)
/** PMin, PMax, PCur, DMin, DMax, DCur of every member by default. */
export const usualVersions = Uint8Array.of(1, 5, 2, 0, 0, 0)

/** A ping without a target name, which any receiver accepts. */
export const ping = (seqNo: number, fields: Fields = {}): Uint8Array =>
  message(0, { Node: raw(''), SeqNo: uint(seqNo), ...fields })

/** An indirect ping; the target is one of the fields. */
export const indirectPing = (seqNo: number, fields: Fields): Uint8Array =>
  message(1, { Nack: no, Node: raw(''), SeqNo: uint(seqNo), ...fields })

/** An ack message. */
export const ack = (seqNo: number, fields: Fields = {}): Uint8Array =>
  message(2, { Payload: nil, SeqNo: uint(seqNo), ...fields })

/** A nack: a relay's report that the target did not respond. */
export const nack = (seqNo: number): Uint8Array => message(11, { SeqNo: uint(seqNo) })

/** A suspect message. */
export const suspect = (node: string, incarnation: number, from = 'accuser', fields: Fields = {}): Uint8Array =>
  message(3, { From: raw(from), Incarnation: uint(incarnation), Node: raw(node), ...fields })

/** A dead message, or a leave message if `from` is the node itself. */
export const dead = (node: string, incarnation: number, from = 'accuser', fields: Fields = {}): Uint8Array =>
  message(5, { From: raw(from), Incarnation: uint(incarnation), Node: raw(node), ...fields })

/** An alive message for 127.0.0.1:9, where no process listens. */
export const alive = (node: string, incarnation: number, fields: Fields = {}): Uint8Array =>
  message(4, {
    Addr: raw(loopback),
    Incarnation: uint(incarnation),
    Meta: nil,
    Node: raw(node),
    Port: uint(9),
    Vsn: raw(usualVersions),
    ...fields,
  })

/** A user message in a packet. */
export const user = (payload: Uint8Array | string): Uint8Array =>
  cat([8], typeof payload === 'string' ? text(payload) : payload)

/** A user message on a stream. `length` overrides the declared length. */
export function streamUser(payload: Uint8Array | string, length?: Encoded): Uint8Array {
  const bytes = typeof payload === 'string' ? text(payload) : payload
  return cat(message(8, { UserMsgLen: length ?? int(bytes.length) }), bytes)
}

/** One entry of a push/pull. */
export const nodeState = (name: string, incarnation: number, state: number, fields: Fields = {}): Uint8Array =>
  struct({
    Addr: raw(loopback),
    Incarnation: uint(incarnation),
    Meta: nil,
    Name: raw(name),
    Port: uint(9),
    State: state < 0 ? Uint8Array.of(state & 0xff) : int(state),
    Vsn: raw(usualVersions),
    ...fields,
  })

/** A push/pull message, whose header fields can be overridden with invalid values. */
export function pushPull(
  nodes: readonly Uint8Array[],
  {
    join = false,
    state = new Uint8Array(0),
    header = {},
  }: { join?: boolean; state?: Uint8Array; header?: Fields } = {},
): Uint8Array {
  const fields = { Join: join ? yes : no, Nodes: int(nodes.length), UserStateLen: int(state.length), ...header }
  return cat(message(6, fields), ...nodes, state)
}
