// Tests that the cost of decoding one packet is bounded, using the most expensive packets that fuzzing found.
import { compressLzw } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { MAX_DECOMPRESSED_BYTES, MAX_PACKET_MESSAGES } from '../src/limits.ts'
import { decodePacket } from '../src/packet.ts'
import { compound, compressWrapper } from './samples.ts'

/** Wraps arbitrary bytes in an LZW `compress` message. */
const wrap = (data: Uint8Array): Uint8Array => compressWrapper(0, data)
const repeat = (count: number, part: Uint8Array): Uint8Array =>
  Buffer.concat([
    Uint8Array.of(7, count),
    ...Array.from({ length: count }, () => Uint8Array.of(part.length >>> 8, part.length & 0xff)),
    ...Array.from({ length: count }, () => part),
  ])

describe('a packet', () => {
  it('filled with the smallest messages up to the datagram size is fully delivered', () => {
    const { messages, drops } = decodePacket(repeat(85, repeat(255, Uint8Array.of(8))))
    expect([messages.length, drops]).toEqual([85 * 255, []])
  })

  it('that expands to millions of messages delivers them up to the limit, and reports the rest as one drop', () => {
    const bomb = repeat(40, wrap(compressLzw(repeat(100, repeat(255, Uint8Array.of(8))))))
    expect(bomb.length).toBeLessThan(65_536)
    const { messages, drops } = decodePacket(bomb)
    expect(messages).toHaveLength(MAX_PACKET_MESSAGES - 1)
    expect(drops.map(({ reason }) => reason)).toEqual(['too-many-messages'])
  })

  it('delivers fewer messages with a lower maxMessages', () => {
    const packet = repeat(2, repeat(100, Uint8Array.of(8)))
    expect(decodePacket(packet, { maxMessages: 202 }).messages).toHaveLength(200)
    const { messages, drops } = decodePacket(packet, { maxMessages: 100 })
    expect([messages.length, drops.map(({ reason }) => reason)]).toEqual([99, ['too-many-messages']])
  })

  it('of only invalid messages reports all drops beyond the limit as one', () => {
    const { messages, drops } = decodePacket(repeat(200, repeat(255, new Uint8Array(0))))
    expect(messages).toEqual([])
    expect(drops).toHaveLength(MAX_PACKET_MESSAGES)
    expect(drops.at(-1)?.reason).toBe('too-many-messages')
  })

  it('with many compressed parts that fail late charges them all to one decompression limit', () => {
    const whole = compressLzw(new Uint8Array(MAX_DECOMPRESSED_BYTES))
    const cut = wrap(whole.subarray(0, whole.length - 3))
    const [first, ...others] = decodePacket(repeat(4, cut)).drops
    // The first part expands until it hits its truncated end, which exhausts the decompression budget for the others.
    expect(first?.reason).toBe('compression')
    const refused = { reason: 'too-large', detail: expect.stringContaining('exceeds 0 bytes') }
    expect(others).toMatchObject([refused, refused, refused])
  })

  it('with one small corrupt compressed part still delivers the other parts', () => {
    const bad = wrap(Uint8Array.of(0, 0x83, 4))
    const good = wrap(compressLzw(Uint8Array.of(8, 1, 2, 3)))
    const { messages, drops } = decodePacket(compound(bad, good, bad, good))
    expect([messages.length, drops.length]).toEqual([2, 2])
  })
})

it('each packet has the whole decompression limit, and reports how much it used', () => {
  const packet = repeat(2, wrap(compressLzw(new Uint8Array(100).fill(8))))
  for (let round = 0; round < 2; round++)
    expect(decodePacket(packet, { maxDecompressedBytes: 250 })).toMatchObject({ expandedBytes: 200, drops: [] })
})
