/**
 * The binary format of messages between servers. Values use Socket.IO's own encoding. A client packet is encoded once,
 * and every server forwards it to its clients unchanged. Each part is prefixed with a one-byte kind and a four-byte
 * length.
 */
import type { BroadcastFlags, BroadcastOptions } from 'socket.io-adapter'
import { Decoder, Encoder, type Packet, PacketType } from 'socket.io-parser'

/** Maximum number of binary attachments in one message between servers. Each fetched socket may contribute several. */
export const MAX_ATTACHMENTS = 1_048_576

/** An encoded packet: its text, followed by its binary attachments. */
export type EncodedPacket = readonly (string | Buffer)[]

/** The clients that get a packet. */
export interface Target {
  readonly nsp: string
  readonly options: BroadcastOptions
}

export type Message =
  | { readonly kind: 'values'; readonly values: readonly unknown[] }
  | { readonly kind: 'packet'; readonly target: Target; readonly packet: EncodedPacket }

/** The kinds of parts. A target applies to all packets that follow it. */
const PartKind = { values: 0, valueBytes: 1, target: 2, packet: 3, packetBytes: 4 } as const
const HEADER_BYTES = 5
const FIRST_BYTES = 1024

const encoder = new Encoder()

/** Encodes a Socket.IO packet. Errors from `JSON.stringify`, such as for a circular value, propagate to the caller. */
export const encodePacket = (packet: Packet): EncodedPacket =>
  encoder.encode(packet).map((part) => (typeof part === 'string' ? part : bytesOf(part)))

/** Encodes values as JSON with binary attachments. Errors from `JSON.stringify` propagate to the caller. */
export const encodeValues = (values: readonly unknown[]): EncodedPacket =>
  encodePacket({ type: PacketType.ACK, nsp: '/', data: values as unknown[] })

/** Returns the size of an encoded packet in bytes. */
export const sizeOf = (parts: EncodedPacket): number => parts.reduce((sum, part) => sum + Buffer.byteLength(part), 0)

/** Copies the binary parts, which may be views of a network buffer or of memory that the application reuses. */
export const copyOf = (parts: EncodedPacket): EncodedPacket =>
  parts.map((part) => (typeof part === 'string' ? part : Buffer.from(new Uint8Array(part).buffer)))

export function decodePacket(parts: EncodedPacket): Packet {
  const packets: Packet[] = []
  const decoder = new Decoder({ maxAttachments: MAX_ATTACHMENTS })
  decoder.on('decoded', (packet) => packets.push(packet))
  for (const part of parts) decoder.add(part)
  if (packets.length !== 1) throw new RangeError('a packet is missing binary attachments')
  return packets[0]!
}

/** Batches messages into one body. */
export class BodyWriter {
  #bytes = Buffer.allocUnsafe(FIRST_BYTES)
  #length = 0
  #target = ''

  get length(): number {
    return this.#length
  }

  addValues(values: readonly unknown[]): this {
    return this.addEncodedValues(encodeValues(values))
  }

  addEncodedValues([text, ...attachments]: EncodedPacket): this {
    this.#add(PartKind.values, text!)
    for (const part of attachments) this.#add(PartKind.valueBytes, part)
    return this
  }

  addPacket({ nsp, options: { rooms, except, flags } }: Target, [text, ...attachments]: EncodedPacket): this {
    const target = JSON.stringify([nsp, [...rooms], [...(except ?? [])], flags])
    if (target !== this.#target) this.#add(PartKind.target, target)
    this.#target = target
    this.#add(PartKind.packet, text!)
    for (const part of attachments) this.#add(PartKind.packetBytes, part)
    return this
  }

  /** Returns the body. The writer must not be used afterwards. */
  finish(): Buffer {
    return this.#bytes.subarray(0, this.#length)
  }

  #add(kind: number, part: string | Buffer): void {
    const start = this.#length + HEADER_BYTES
    // A character has at most three bytes in UTF-8.
    const room = start + (typeof part === 'string' ? 3 : 1) * part.length
    if (room > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(room, 2 * this.#bytes.length))
      larger.set(this.#bytes.subarray(0, this.#length))
      this.#bytes = larger
    }
    const length = typeof part === 'string' ? this.#bytes.write(part, start) : part.length
    if (typeof part !== 'string') this.#bytes.set(part, start)
    this.#bytes[this.#length] = kind
    this.#bytes.writeUInt32BE(length, this.#length + 1)
    this.#length = start + length
  }
}

export const encode = (values: readonly unknown[]): Buffer => new BodyWriter().addValues(values).finish()

/** Decodes all messages of a body. Binary values are views of the body. Throws for malformed input. */
export function decode(body: Uint8Array): readonly Message[] {
  const messages: { readonly target: Target | undefined; readonly parts: (string | Buffer)[] }[] = []
  const bytes = bytesOf(body)
  let target: Target | undefined
  for (let offset = 0; offset < bytes.length;) {
    const kind = bytes[offset]!
    const start = offset + HEADER_BYTES
    offset = start + bytes.readUInt32BE(offset + 1)
    if (offset > bytes.length) throw new RangeError('a message is truncated')
    if (kind === PartKind.target) target = decodeTarget(bytes.toString('utf8', start, offset))
    else if (kind === PartKind.values || kind === PartKind.packet)
      messages.push({
        target: kind === PartKind.packet ? requirePrecedingPart(target) : undefined,
        parts: [bytes.toString('utf8', start, offset)],
      })
    else if (kind <= PartKind.packetBytes)
      requirePrecedingPart(messages.at(-1)).parts.push(bytes.subarray(start, offset))
    else throw new RangeError('a message part has an unknown type')
  }
  return messages.map(({ target, parts }) =>
    target ? { kind: 'packet', target, packet: parts } : { kind: 'values', values: decodeValues(parts) },
  )
}

function decodeTarget(text: string): Target {
  const [nsp, rooms, except, flags] = JSON.parse(text) as [string, string[], string[], BroadcastFlags?]
  return { nsp, options: { rooms: new Set(rooms), except: new Set(except), flags: { ...flags } } }
}

export function decodeValues(parts: EncodedPacket): readonly unknown[] {
  const { type, data } = decodePacket(parts)
  if (type !== PacketType.ACK) throw new TypeError('the message is not from a Socket.IO server')
  return data
}

function requirePrecedingPart<T>(before: T | undefined): T {
  if (before === undefined) throw new RangeError('the preceding message part is missing')
  return before
}

/** Returns a `Buffer` view of binary data. Throws for other values, such as a `Blob`. */
const bytesOf = (part: ArrayBuffer | ArrayBufferView): Buffer =>
  ArrayBuffer.isView(part) ? Buffer.from(part.buffer, part.byteOffset, part.byteLength) : Buffer.from(part)
