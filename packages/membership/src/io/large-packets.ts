/**
 * Rate-limits packets that decompress to many bytes or messages. A 30 kB datagram can expand to 39 MB, and a 1.5 kB one
 * to 16,000 messages. A few of them would keep a member from answering probes.
 */

import type { System } from '@hearsay/runtime'
import { invariant } from '@hearsay/runtime/internal'
import type { Address } from '@hearsay/transport'
import { type Drop, type DropReason, decodePacket, type PacketMessage } from '@hearsay/wire'
import type { ReadingTurns } from './reading-turns.ts'

/**
 * Packets within these limits are decoded immediately. UDP members send at most 64 KiB, and no member sends over 255
 * messages.
 */
export const PROMPT_LIMITS = { maxDecompressedBytes: 64 * 1024, maxMessages: 512 } as const
/** Total decompressed size of large packets per second. dskit members send each other 15 packets of at most 10 MiB. */
export const MAX_EXPANDED_BYTES = 192 * 1024 * 1024
/** Large packets queued for decompression. */
export const MAX_WAITING_LARGE_PACKETS = 1024
/** Total size, as received, of the large packets queued for decompression. */
export const MAX_WAITING_LARGE_PACKET_BYTES = 64 * 1024 * 1024

/** Why a packet, or part of it, was rejected. */
export interface Refusal extends Omit<Drop, 'reason'> {
  readonly reason: DropReason | 'too-many-large-packets' | 'too-many-expanded-bytes' | 'too-many-pings' | 'unrecognized'
}

/** The messages decoded from a packet, and the parts that were dropped. */
export interface ReadPacket {
  readonly messages: readonly PacketMessage[]
  readonly drops: readonly Refusal[]
}

/** Processing one message takes about as long as decompressing this many bytes. */
const MESSAGE_COST_BYTES = 256

/** Fraction of the remaining budget that one packet may use, so that many large packets cannot starve smaller ones. */
const SHARE = 0.5

/** Decodes large packets one at a time, within a per-second budget of decompressed bytes. */
export class LargePackets {
  readonly #system: Pick<System, 'now' | 'afterIo'>
  readonly #turns: ReadingTurns
  readonly #maxDecompressedBytes: number
  readonly #onRead: (from: Address, packet: ReadPacket) => void
  readonly #bytesPerSecond: number
  #expandableBytes: number
  #countedAt: number
  // Invariant: `#waiting` and `#waitingBytes` are 0 together, and `#expandableBytes` is from 0 to `#bytesPerSecond`.
  #waiting = 0
  #waitingBytes = 0

  constructor(
    system: Pick<System, 'now' | 'afterIo'>,
    turns: ReadingTurns,
    maxDecompressedBytes: number,
    onRead: (from: Address, packet: ReadPacket) => void,
  ) {
    this.#system = system
    this.#turns = turns
    this.#maxDecompressedBytes = maxDecompressedBytes
    this.#onRead = onRead
    // The budget must be large enough for one packet of the maximum decompressed size.
    this.#bytesPerSecond = Math.max(MAX_EXPANDED_BYTES, maxDecompressedBytes / SHARE)
    this.#expandableBytes = this.#bytesPerSecond
    this.#countedAt = system.now()
  }

  add(from: Address, payload: Uint8Array): void {
    const sizeBytes = payload.length
    if (this.#waiting >= MAX_WAITING_LARGE_PACKETS || this.#waitingBytes + sizeBytes > MAX_WAITING_LARGE_PACKET_BYTES) {
      const detail = `${this.#waiting} large packets are queued`
      return this.#onRead(from, { messages: [], drops: [{ reason: 'too-many-large-packets', offset: 0, detail }] })
    }
    this.#waiting++
    this.#waitingBytes += sizeBytes
    const read = (): void => {
      this.#waiting--
      this.#waitingBytes -= sizeBytes
      this.#onRead(from, this.#read(payload))
    }
    this.#turns.take({ sizeBytes, read })
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#waiting >= 0 && this.#waitingBytes >= 0, 'no packet is released twice')
    invariant(
      (this.#waiting === 0) === (this.#waitingBytes === 0),
      'the count and the size of the queue are 0 together',
    )
    invariant(
      this.#expandableBytes >= 0 && this.#expandableBytes <= this.#bytesPerSecond,
      'the budget is within its range',
    )
  }

  #read(payload: Uint8Array): ReadPacket {
    const now = this.#system.now()
    const regainedBytes = ((now - this.#countedAt) / 1000) * this.#bytesPerSecond
    this.#expandableBytes = Math.min(this.#bytesPerSecond, this.#expandableBytes + regainedBytes)
    this.#countedAt = now
    if (this.#expandableBytes < PROMPT_LIMITS.maxDecompressedBytes) {
      const detail = `large packets expanded to ${this.#bytesPerSecond} bytes within a second`
      return { messages: [], drops: [{ reason: 'too-many-expanded-bytes', offset: 0, detail }] }
    }
    const shareBytes = Math.floor(this.#expandableBytes * SHARE)
    const packet = decodePacket(payload, { maxDecompressedBytes: Math.min(this.#maxDecompressedBytes, shareBytes) })
    const { messages, drops, expandedBytes = 0 } = packet
    const costBytes = expandedBytes + MESSAGE_COST_BYTES * (messages.length + drops.length)
    this.#expandableBytes = Math.max(0, this.#expandableBytes - costBytes)
    if (shareBytes >= this.#maxDecompressedBytes) return packet
    const renamed = drops.map((drop) =>
      drop.reason === 'too-large' ? { ...drop, reason: 'too-many-expanded-bytes' as const } : drop,
    )
    return { messages, drops: renamed }
  }
}
