/**
 * The connections of dskit's transport that carry one packet each:
 *
 * ```
 * 01 | addrLen (1) | addr (addrLen) | payload | MD5(payload) (16)      and FIN
 * ```
 *
 * `addr` is the `ip:port` that the sender advertises. The payload ends 16 bytes before the connection does.
 */

import { createHash } from 'node:crypto'
import type { Socket } from 'node:net'
import { type Address, assertBytes, formatAddress, parseAddress, type TransportDropReason } from '../transport.ts'

/** First byte of a connection that carries one packet. */
export const packetConnection = 1
/** First byte of a connection that carries a stream. */
export const streamConnection = 2

/** The content of a packet connection. */
export type PacketFrame =
  | { readonly ok: true; readonly from: Address; readonly payload: Uint8Array }
  | {
      readonly ok: false
      readonly reason: 'frame-malformed' | 'digest-mismatch'
      readonly detail: string
      readonly from: Address | undefined
      readonly payloadBytes: number
    }

/** Encodes the contents of a packet connection. Throws a `RangeError` if the address exceeds 255 bytes. */
export function encodePacketFrame(advertised: Address, payload: Uint8Array): Uint8Array {
  assertBytes(payload, 'A packet')
  if (advertised.length > 255)
    throw new RangeError(`an address of ${advertised.length} bytes does not fit into a frame`)
  const frame = new Uint8Array(2 + advertised.length + payload.length + md5Bytes)
  frame[0] = packetConnection
  frame[1] = advertised.length
  for (let i = 0; i < advertised.length; i++) frame[2 + i] = advertised.charCodeAt(i)
  frame.set(payload, 2 + advertised.length)
  frame.set(md5(payload), frame.length - md5Bytes)
  return frame
}

/** Decodes the contents of a packet connection. `payload` is a view of `frame`. Never throws. */
export function decodePacketFrame(frame: Uint8Array): PacketFrame {
  const addressEnd = 2 + (frame[1] ?? 0)
  if (frame[0] !== packetConnection || frame.length < addressEnd)
    return malformed('the address is missing or truncated')
  const from = decodeAddress(frame.subarray(2, addressEnd))
  const payloadEnd = frame.length - md5Bytes
  if (payloadEnd < addressEnd) return malformed('fewer than 16 bytes follow the address', from)
  const payload = frame.subarray(addressEnd, payloadEnd)
  if (from === undefined) return malformed('the address is not ip:port', undefined, payload.length)
  if (Buffer.compare(md5(payload), frame.subarray(payloadEnd)) !== 0)
    return malformed(`the digest of ${payload.length} bytes does not match`, from, payload.length, 'digest-mismatch')
  return { ok: true, from, payload }
}

const malformed = (
  detail: string,
  from?: Address,
  payloadBytes = 0,
  reason: 'frame-malformed' | 'digest-mismatch' = 'frame-malformed',
): PacketFrame => ({ ok: false, reason, detail, from, payloadBytes })

/** Decodes the sender's address in canonical form, since it identifies the peer and is used for replies. */
function decodeAddress(bytes: Uint8Array): Address | undefined {
  const parts = parseAddress(String.fromCharCode(...bytes))
  return parts === undefined ? undefined : formatAddress(parts.ip, parts.port)
}

/** Size limits and timeouts for inbound packets. */
export interface PacketReaderLimits {
  /** Maximum size of a packet, including its framing. */
  readonly maxPacketBytes: number
  /** Maximum memory for incomplete packets across all connections. Above it, the largest one is dropped. */
  readonly maxUnfinishedBytes: number
  readonly firstByteTimeoutMs: number
  readonly idleTimeoutMs: number
  readonly totalTimeoutMs: number
}

/** Callbacks of a {@link PacketReader}, invoked from socket events. */
export interface PacketReaderEvents {
  packetBegun(): void
  /** Called when a packet ends, even if it is invalid. */
  packetEnded(payloadBytes: number, valid: boolean): void
  packet(from: Address, payload: Uint8Array): void
  /** Called for a connection that carries a stream. The socket is paused, and its first byte has been consumed. */
  stream(socket: Socket): void
  /** Called for a connection whose first byte is neither the packet nor the stream marker. */
  unknown(): void
  dropped(reason: TransportDropReason, detail: string): void
  /** Called whenever data or the end of a connection is received. */
  active(): void
}

/** Approximate memory overhead of one buffered chunk. */
const PIECE_MEMORY_BYTES = 256

interface UnfinishedPacket {
  heldBytes: number
  fail(reason: TransportDropReason, detail: string): void
}

/** Reads the accepted connections of one transport. */
export class PacketReader {
  readonly #limits: PacketReaderLimits
  // Invariant: `#heldBytes` is the sum over `#unfinished`, and at most `maxUnfinishedBytes` between events. A packet is
  // in `#unfinished`, and has timers, from `packetBegun` until its only `packetEnded`.
  readonly #unfinished = new Set<UnfinishedPacket>()
  #heldBytes = 0

  constructor(limits: PacketReaderLimits) {
    this.#limits = limits
  }

  /** Reads a packet, or the first byte of a stream, from a paused socket. */
  accept(socket: Socket, events: PacketReaderEvents): void {
    const { firstByteTimeoutMs } = this.#limits
    const giveUp = () => {
      events.dropped('receive-timeout', `no first byte within ${firstByteTimeoutMs} ms`)
      socket.destroy()
    }
    const timer = setTimeout(giveUp, firstByteTimeoutMs)
    const stop = () => {
      clearTimeout(timer)
      socket.off('data', onFirst).off('end', onNothing).off('close', stop)
    }
    const onFirst = (chunk: Buffer) => {
      stop()
      socket.pause()
      events.active()
      this.#dispatch(socket, chunk, events)
    }
    // Health checks of load balancers close the connection without sending anything.
    const onNothing = () => {
      events.active()
      socket.destroy()
    }
    socket.on('data', onFirst).once('end', onNothing).once('close', stop)
    socket.resume()
  }

  #dispatch(socket: Socket, chunk: Buffer, events: PacketReaderEvents): void {
    switch (chunk[0]) {
      case packetConnection:
        events.packetBegun()
        this.#readPacket(socket, chunk, events)
        break
      case streamConnection:
        if (chunk.length > 1) socket.unshift(chunk.subarray(1))
        events.stream(socket)
        break
      default:
        events.unknown()
        events.dropped('frame-malformed', `first byte 0x${(chunk[0] ?? 0).toString(16).padStart(2, '0')}`)
        socket.destroy()
    }
  }

  #readPacket(socket: Socket, first: Buffer, events: PacketReaderEvents): void {
    const { idleTimeoutMs, totalTimeoutMs, maxPacketBytes } = this.#limits
    const chunks: Buffer[] = []
    let sizeBytes = 0
    const finish = () => {
      if (!this.#unfinished.delete(packet)) return false
      clearTimeout(idle)
      clearTimeout(total)
      this.#heldBytes -= packet.heldBytes
      return true
    }
    const fail = (reason: TransportDropReason, detail: string) => {
      if (!finish()) return
      events.packetEnded(0, false)
      events.dropped(reason, detail)
      socket.destroy()
    }
    const packet: UnfinishedPacket = { heldBytes: 0, fail }
    this.#unfinished.add(packet)
    const idle = setTimeout(() => fail('receive-timeout', `no data received for ${idleTimeoutMs} ms`), idleTimeoutMs)
    const total = setTimeout(() => fail('receive-timeout', `not complete after ${totalTimeoutMs} ms`), totalTimeoutMs)
    const onData = (chunk: Buffer) => {
      if (!this.#unfinished.has(packet)) return
      chunks.push(chunk)
      sizeBytes += chunk.length
      packet.heldBytes += chunk.length + PIECE_MEMORY_BYTES
      this.#heldBytes += chunk.length + PIECE_MEMORY_BYTES
      idle.refresh()
      events.active()
      if (sizeBytes > maxPacketBytes) fail('packet-too-large', `more than ${maxPacketBytes} bytes`)
      else this.#enforceMemoryLimit()
    }
    socket.on('data', onData)
    socket.once('end', () => {
      if (!finish()) return
      events.active()
      socket.end()
      const frame = decodePacketFrame(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, sizeBytes))
      events.packetEnded(frame.ok ? frame.payload.length : frame.payloadBytes, frame.ok)
      if (frame.ok) events.packet(frame.from, frame.payload)
      else events.dropped(frame.reason, frame.detail)
    })
    socket.once('close', () => {
      if (socket.errored) fail('frame-malformed', 'the connection was reset before the packet was complete')
      else fail('closed', 'the connection was closed locally before the packet was complete')
    })
    onData(first)
    if (this.#unfinished.has(packet)) socket.resume()
  }

  /**
   * Enforces the memory limit by dropping the largest incomplete packet, so that slow senders cannot block small probe
   * packets.
   */
  #enforceMemoryLimit(): void {
    const { maxUnfinishedBytes } = this.#limits
    if (this.#heldBytes <= maxUnfinishedBytes) return
    const [first, ...others] = this.#unfinished
    const largest = others.reduce((most, next) => (next.heldBytes > most.heldBytes ? next : most), first!)
    largest.fail(
      'queue-full',
      `incomplete packets exceed ${maxUnfinishedBytes} bytes in total, and this one is the largest`,
    )
  }
}

/** Length of an MD5 digest. It protects against truncated packets, not against attackers. */
export const md5Bytes = 16

/** Returns the MD5 digest. Falls back to {@link portableMd5} if OpenSSL is in FIPS mode, which disables MD5. */
export function md5(bytes: Uint8Array): Uint8Array {
  try {
    return createHash('md5').update(bytes).digest()
  } catch {
    return portableMd5(bytes)
  }
}

/** Computes MD5 (RFC 1321) without OpenSSL. */
export function portableMd5(bytes: Uint8Array): Uint8Array {
  // Pad with a 1 bit, then zeros, then the message length in bits.
  const padded = new Uint8Array(64 * (1 + Math.floor((bytes.length + 8) / 64)))
  padded.set(bytes)
  padded[bytes.length] = 0x80
  const view = new DataView(padded.buffer)
  view.setUint32(padded.length - 8, (bytes.length << 3) >>> 0, true)
  view.setUint32(padded.length - 4, Math.floor(bytes.length / 2 ** 29), true)
  const state = new Int32Array([0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476])
  for (let offset = 0; offset < padded.length; offset += 64) mixBlock(state, view, offset)
  const digest = new DataView(new ArrayBuffer(md5Bytes))
  for (let word = 0; word < 4; word++) digest.setInt32(word * 4, state[word] ?? 0, true)
  return new Uint8Array(digest.buffer)
}

/** MD5 step constants: the integer part of 2^32 · |sin(i + 1)|. */
const sines = Int32Array.from({ length: 64 }, (_, i) => Math.floor(Math.abs(Math.sin(i + 1)) * 2 ** 32) | 0)

/** Left-rotation amounts of the four MD5 rounds. */
const shifts = [
  [7, 12, 17, 22],
  [5, 9, 14, 20],
  [4, 11, 16, 23],
  [6, 10, 15, 21],
] as const

function mixBlock(state: Int32Array, block: DataView, offset: number): void {
  let [a = 0, b = 0, c = 0, d = 0] = state
  for (let step = 0; step < 64; step++) {
    const round = step >> 4
    const [mixed, word] =
      round === 0
        ? [(b & c) | (~b & d), step]
        : round === 1
          ? [(b & d) | (c & ~d), (5 * step + 1) & 15]
          : round === 2
            ? [b ^ c ^ d, (3 * step + 5) & 15]
            : [c ^ (b | ~d), (7 * step) & 15]
    const sum = (a + mixed + (sines[step] ?? 0) + block.getInt32(offset + word * 4, true)) | 0
    const shift = shifts[round]?.[step & 3] ?? 0
    a = d
    d = c
    c = b
    b = (b + ((sum << shift) | (sum >>> (32 - shift)))) | 0
  }
  state[0] = (state[0] ?? 0) + a
  state[1] = (state[1] ?? 0) + b
  state[2] = (state[2] ?? 0) + c
  state[3] = (state[3] ?? 0) + d
}
