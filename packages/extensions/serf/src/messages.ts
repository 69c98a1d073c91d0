/**
 * The messages of Serf, which are sent inside of memberlist's user messages and push/pulls. `time` is always the time
 * of a logical clock.
 */
import { ByteReader, ByteWriter, DecodeError } from '@hearsay/encoding'
import {
  concatBytes,
  putBool,
  putBytes,
  putContainerHeader,
  putText,
  putUint,
  readArrayHeader,
  readBool,
  readBytes,
  readInteger,
  readMapHeader,
  readText,
  SCALAR_ROOM_BYTES,
  skipValue,
  textFieldRoom,
} from '@hearsay/encoding/internal'
import type { Drop } from '@hearsay/wire'
import { MAX_DEPTH, MAX_VALUES } from './limits.ts'

/** Announces that a member has joined. */
export interface JoinIntent {
  readonly time: number
  readonly node: string
}

/** Announces that a member is leaving, or that an operator has removed it. */
export interface LeaveIntent {
  readonly time: number
  readonly node: string
  /** Whether to remove the member from the member list immediately. */
  readonly prune: boolean
}

/** An application message to all members. */
export interface UserEvent {
  readonly name: string
  readonly payload: Uint8Array
}

/** The wire form of a user event. */
export interface EventMessage extends UserEvent {
  readonly time: number
  /** Whether receivers may coalesce events with this name and report only the latest. */
  readonly coalesce: boolean
}

/** A request to all members, which respond directly to the sender. */
export interface Query {
  readonly time: number
  readonly id: number
  /** The name of the sender. */
  readonly source: string
  /** The sender's IP address, 4 or 16 bytes. */
  readonly address: Uint8Array
  readonly port: number
  /** Selects the members that must respond; see `matchesQuery`. */
  readonly filters: readonly Uint8Array[]
  /** A bitmask of {@link QUERY_FLAGS}. */
  readonly flags: number
  /** Number of other members that should relay each response. */
  readonly relayFactor: number
  readonly timeoutNs: number
  readonly name: string
  readonly payload: Uint8Array
}

/** A response to a query, or its acknowledgement. */
export interface QueryResponse {
  readonly time: number
  readonly id: number
  readonly from: string
  /** {@link QUERY_FLAGS}`.ack` for an acknowledgement. */
  readonly flags: number
  readonly payload: Uint8Array
}

/**
 * Query flags. `ack` requests an acknowledgement or marks a response as one. `isPrivate` prevents the query from being
 * rebroadcast.
 */
export const QUERY_FLAGS = { ack: 1, isPrivate: 2 } as const

/** A message to forward to another member. */
export interface Relay {
  readonly to: string
  readonly message: Uint8Array
}

/** The Serf state that a member sends in a push/pull. */
export interface SharedState {
  readonly time: number
  /** The Lamport time of the latest intent for each member, or 0. */
  readonly statusTimes: ReadonlyMap<string, number>
  readonly left: readonly string[]
  readonly eventTime: number
  /** Recent events, grouped by Lamport time. */
  readonly events: readonly { readonly time: number; readonly events: readonly UserEvent[] }[]
  readonly queryTime: number
}

export interface SerfMessages {
  readonly leave: LeaveIntent
  readonly join: JoinIntent
  readonly state: SharedState
  readonly event: EventMessage
  readonly query: Query
  readonly response: QueryResponse
  readonly relay: Relay
  /** Name conflict and key responses, which are not decoded. */
  readonly other: { readonly typeByte: number }
}

/** Any Serf message, such as `{ type: 'join', time, node }`. */
export type SerfMessage = {
  [Type in keyof SerfMessages]: { readonly type: Type } & SerfMessages[Type]
}[keyof SerfMessages]

/* MessagePack values in Serf's encoding. */

/** Counts the values in all maps and arrays of a message, which take memory even if they are empty. */
class SerfReader extends ByteReader {
  #values = 0

  count(values: number): number {
    this.#values += values
    if (this.#values > MAX_VALUES) this.fail('too-large', `more than ${MAX_VALUES} values`)
    return values
  }
}

/** The MessagePack encoder and decoder of one type. */
export interface Kind<T> {
  /** The value of a missing field, as in Go. */
  readonly zero: T
  read(from: SerfReader): T
  write(out: ByteWriter, value: T): void
}

/** Reserves `room` bytes in the output, and calls `write` to fill them. */
function put(out: ByteWriter, room: number, write: (target: Uint8Array, at: number) => number): void {
  const target = out.claim(room)
  out.seek(write(target, out.size))
}

/** An integer from 0 to 2^53 - 1. */
export const uint: Kind<number> = {
  zero: 0,
  read: (from) => readInteger(from, 0, Number.MAX_SAFE_INTEGER),
  write: (out, value) => put(out, SCALAR_ROOM_BYTES, (target, at) => putUint(target, at, value)),
}

export const text: Kind<string> = {
  zero: '',
  read: readText,
  write: (out, value) => put(out, textFieldRoom(value), (target, at) => putText(target, at, value)),
}

export const bool: Kind<boolean> = {
  zero: false,
  read: readBool,
  write: (out, value) => put(out, SCALAR_ROOM_BYTES, (target, at) => putBool(target, at, value)),
}

/** A byte string. Decoded values are views of the input, and empty values are encoded as nil. */
export const bytes: Kind<Uint8Array> = {
  zero: new Uint8Array(0),
  read: (from) => readBytes(from) ?? bytes.zero,
  write: (out, value) =>
    put(out, SCALAR_ROOM_BYTES + value.length, (target, at) => putBytes(target, at, value.length === 0 ? null : value)),
}

/** A list type. `empty` selects how an empty list is encoded. */
export const list = <T>(of: Kind<T>, empty: 'nil' | 'list' = 'list'): Kind<readonly T[]> => ({
  zero: [],
  read: (from) => Array.from({ length: from.count(readArrayHeader(from)) }, () => of.read(from)),
  write(out, values) {
    if (values.length === 0 && empty === 'nil') return bytes.write(out, bytes.zero)
    writeHeader(out, 'array', values.length)
    for (const value of values) of.write(out, value)
  },
})

export const mapOf = <T>(of: Kind<T>): Kind<ReadonlyMap<string, T>> => ({
  zero: new Map(),
  read(from) {
    const values = new Map<string, T>()
    for (let left = from.count(readMapHeader(from)); left > 0; left--) values.set(readText(from), of.read(from))
    return values
  },
  write(out, values) {
    writeHeader(out, 'map', values.size)
    for (const [key, value] of values) {
      text.write(out, key)
      of.write(out, value)
    }
  },
})

const writeHeader = (out: ByteWriter, kind: 'map' | 'array', length: number): void =>
  put(out, SCALAR_ROOM_BYTES, (target, at) => putContainerHeader(target, at, kind, length))

/** Maps each property to its Go field name and type. */
export type Fields<T> = { readonly [Name in keyof T]: readonly [string, Kind<T[Name]>] }

/** The codec of a Go struct. Fields are written sorted by name, and read in any order. Unknown fields are skipped. */
export function record<T extends object>(fields: Fields<T>): Kind<T> {
  const all = Object.entries(fields as Record<string, readonly [string, Kind<unknown>]>)
    .map(([name, [key, kind]]) => ({ name: name as keyof T, key, kind }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
  const byKey = new Map(all.map((field) => [field.key, field]))
  const zero = Object.fromEntries(all.map(({ name, kind }) => [name, kind.zero])) as T
  return {
    zero,
    read(from) {
      const value = { ...zero }
      for (let left = readMapHeader(from); left > 0; left--) {
        const field = byKey.get(readText(from))
        if (field) value[field.name] = field.kind.read(from) as T[keyof T]
        else skipValue(from, [1], MAX_DEPTH)
      }
      return value
    },
    write(out, value) {
      writeHeader(out, 'map', all.length)
      for (const { name, key, kind } of all) {
        text.write(out, key)
        kind.write(out, value[name])
      }
    },
  }
}

/** Encodes a type byte followed by a value. */
export function encodeTyped<T>(typeByte: number, kind: Kind<T>, value: T): Uint8Array {
  const out = new ByteWriter()
  out.u8(typeByte)
  kind.write(out, value)
  return out.finish()
}

/** Decodes the value after the type byte. Returns `undefined` if it is malformed. */
export function decodeTyped<T>(kind: Kind<T>, from: Uint8Array): T | undefined {
  try {
    return kind.read(new SerfReader(from, 1))
  } catch (error) {
    if (error instanceof DecodeError) return undefined
    throw error
  }
}

const event = record<UserEvent>({ name: ['Name', text], payload: ['Payload', bytes] })

/** The message kinds, in the order of their type bytes. */
const kinds = {
  leave: record<LeaveIntent>({ time: ['LTime', uint], node: ['Node', text], prune: ['Prune', bool] }),
  join: record<JoinIntent>({ time: ['LTime', uint], node: ['Node', text] }),
  state: record<SharedState>({
    time: ['LTime', uint],
    statusTimes: ['StatusLTimes', mapOf(uint)],
    left: ['LeftMembers', list(text)],
    eventTime: ['EventLTime', uint],
    events: ['Events', list(record({ time: ['LTime', uint], events: ['Events', list(event)] }))],
    queryTime: ['QueryLTime', uint],
  }),
  event: record<EventMessage>({
    time: ['LTime', uint],
    name: ['Name', text],
    payload: ['Payload', bytes],
    coalesce: ['CC', bool],
  }),
  query: record<Query>({
    time: ['LTime', uint],
    id: ['ID', uint],
    source: ['SourceNode', text],
    address: ['Addr', bytes],
    port: ['Port', uint],
    filters: ['Filters', list(bytes, 'nil')],
    flags: ['Flags', uint],
    relayFactor: ['RelayFactor', uint],
    timeoutNs: ['Timeout', uint],
    name: ['Name', text],
    payload: ['Payload', bytes],
  }),
  response: record<QueryResponse>({
    time: ['LTime', uint],
    id: ['ID', uint],
    from: ['From', text],
    flags: ['Flags', uint],
    payload: ['Payload', bytes],
  }),
}
const types = Object.keys(kinds) as readonly (keyof typeof kinds)[]

/** The type bytes of name conflict responses, key requests and key responses. */
const otherTypes = [6, 7, 8]
const RELAY = 9
const relayHeader = record({ to: ['DestName', text] })

/** The messages that can be encoded. */
export type WrittenMessage = Extract<SerfMessage, { readonly type: keyof typeof kinds }>

export function encodeMessage(message: WrittenMessage): Uint8Array {
  return encodeTyped(types.indexOf(message.type), kinds[message.type] as Kind<WrittenMessage>, message)
}

const relayTo = record({
  address: ['DestAddr', record({ ip: ['IP', bytes], port: ['Port', uint], zone: ['Zone', text] })],
  to: ['DestName', text],
})

/** Wraps a query response in a relay message addressed to the query's sender. */
export function encodeRelay({ source, address, port }: Query, answer: Uint8Array): Uint8Array {
  const header = encodeTyped(RELAY, relayTo, { address: { ip: address, port, zone: '' }, to: source })
  return concatBytes([header, answer])
}

/** A decoded message, or the reason the bytes were rejected. */
export type Decoded = { readonly ok: true; readonly message: SerfMessage } | { readonly ok: false; readonly drop: Drop }

/** Decodes a user message, or the state of a push/pull. Never throws. Byte fields are views of `from`. */
export function decodeMessage(from: Uint8Array): Decoded {
  try {
    return { ok: true, message: read(from) }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    const { reason, offset, message: detail } = error
    return { ok: false, drop: { reason, offset, detail } }
  }
}

function read(from: Uint8Array): SerfMessage {
  const reader = new SerfReader(from, 1)
  const typeByte = from[0] ?? -1
  const type = types[typeByte]
  if (type !== undefined) return { type, ...kinds[type].read(reader) } as SerfMessage
  if (otherTypes.includes(typeByte)) return { type: 'other', typeByte }
  if (typeByte === RELAY) return { type: 'relay', ...relayHeader.read(reader), message: from.subarray(reader.offset) }
  throw new DecodeError('malformed', 0, from.length === 0 ? 'no bytes' : `${typeByte} is not a Serf message type`)
}
