// Property tests of packet decoding with valid, truncated and corrupt input.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { DropReason } from '../src/drop.ts'
import { checkLabel, labelHeader, readLabel } from '../src/label.ts'
import { MAX_LABEL_BYTES } from '../src/limits.ts'
import type { PacketMessage } from '../src/messages.ts'
import { type DecodedPacket, decodePacket, encodePacket, openPacket, Part, sealPacket } from '../src/packet.ts'
import { canonical, damage, join, packetMessages, type WireSettings, wireSettings } from './property-samples.ts'

const compression = fc.constantFrom('none', 'lzw', 'snappy')
const options = fc.record({ compression, checksum: fc.boolean() })
const lists = fc.array(packetMessages, { minLength: 1, maxLength: 12 })
const packets = fc.tuple(lists, options, wireSettings)
const partsOf = (messages: readonly PacketMessage[]): Part[] => messages.map((message) => new Part(message))
const build = ([messages, how, around]: readonly [
  PacketMessage[],
  typeof options extends fc.Arbitrary<infer T> ? T : never,
  WireSettings,
]) => sealPacket(encodePacket(partsOf(messages), how), around)

/** Opens and decodes a datagram as a receiver would. */
function receive(datagram: Uint8Array, around: WireSettings): DecodedPacket {
  const opened = openPacket(datagram, around)
  return opened.ok ? decodePacket(opened.payload) : { messages: [], drops: [opened.drop] }
}
const hex = ({ messages }: DecodedPacket): string[] => messages.map(canonical)

describe('a packet', () => {
  it('delivers all messages in order with any combination of wrappers', async () => {
    await fc.assert(
      fc.property(packets, (packet) => {
        const received = receive(build(packet), packet[2])
        expect(received.drops).toEqual([])
        expect(hex(received)).toEqual(packet[0].map(canonical))
      }),
      { numRuns: runs(200) },
    )
  })

  it('truncated at any offset yields a prefix of its messages and a drop reason', async () => {
    await fc.assert(
      fc.property(packets, (packet) => {
        const [messages, { compression, checksum }, around] = packet
        const sent = messages.map(canonical)
        const whole = build(packet)
        const isBareUser = sent.length === 1 && messages[0]!.type === 'user'
        const isOpaque = checksum || around.encryption !== undefined
        for (let length = 0; length < whole.length; length += whole.length > 300 ? 7 : 1) {
          const cut = receive(whole.subarray(0, length), around)
          const received = hex(cut)
          // A user message extends to the end of its packet, so an unwrapped one may arrive shortened. All other
          // messages arrive intact.
          if (isBareUser && !isOpaque && received.length === 1) {
            expect(sent[0]!.startsWith(received[0]!)).toBe(true)
            continue
          }
          expect(received, `cut at ${length}`).toEqual(sent.slice(0, received.length))
          expect(cut.drops.length, `cut at ${length}`).toBe(1)
          if (isOpaque || (compression !== 'none' && sent.length === 1))
            expect(received.length).toBeLessThan(sent.length)
        }
      }),
      { numRuns: runs(40) },
    )
  })

  it('that is corrupt is dropped, or yields messages with a stable canonical encoding', async () => {
    const reasons = new Set<DropReason | 'none'>()
    await fc.assert(
      fc.property(packets, packets, damage, damage, (packet, other, harm, moreHarm) => {
        const around = packet[2]
        const outer = harm(build(packet), build(other))
        const inner = moreHarm(encodePacket(partsOf(packet[0]), packet[1]), encodePacket(partsOf(other[0]), other[1]))
        for (const datagram of [outer, sealPacket(inner, around)]) {
          const received = receive(datagram, around)
          for (const { reason } of received.drops) reasons.add(reason)
          if (received.drops.length === 0) reasons.add('none')
          if (received.messages.length === 0) continue
          const again = decodePacket(encodePacket(partsOf(received.messages), packet[1]))
          expect(again.drops).toEqual([])
          expect(hex(again)).toEqual(hex(received))
        }
      }),
      { numRuns: runs(800) },
    )
    // Check that the generator covers every relevant drop reason.
    for (const reason of [
      'none',
      'truncated',
      'malformed',
      'checksum-mismatch',
      'label-mismatch',
      'compression',
    ] as const)
      expect([...reasons]).toContain(reason)
    for (const reason of ['compound-truncated', 'decrypt-failed', 'unknown-type', 'label-malformed'] as const)
      expect([...reasons]).toContain(reason)
  })

  it('of nested compound messages yields a number of results bounded by its size', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(4), (body, depth) => {
        let payload: Uint8Array = body
        for (let level = 0; level < depth; level++)
          payload = join(Uint8Array.of(7, 2, payload.length >> 8, payload.length & 255, 0, 0), payload)
        const { messages, drops } = decodePacket(join(Uint8Array.of(7), payload))
        expect(messages.length + drops.length).toBeLessThanOrEqual(payload.length / 2 + 1)
      }),
      { numRuns: runs(500) },
    )
  })

  it('that is corrupted after encryption yields no messages', async () => {
    await fc.assert(
      fc.property(packets, fc.nat(), fc.integer({ min: 1, max: 255 }), (packet, spot, mask) => {
        const around = packet[2]
        if (!around.encryption) return
        const datagram = build(packet).slice()
        // Leave the version byte intact, since it is not authenticated: a padded body would decrypt as an unpadded one.
        const start = labelHeader(around.label).length + 1
        datagram[start + (spot % (datagram.length - start))]! ^= mask
        expect(receive(datagram, around).messages).toEqual([])
      }),
      { numRuns: runs(400) },
    )
  })
})

describe('a label header', () => {
  const labels = fc
    .string({ unit: 'binary', minLength: 1, maxLength: 200 })
    .filter((label) => Buffer.byteLength(label) <= MAX_LABEL_BYTES)

  it('is parsed ahead of any payload, and reports need-more when truncated', async () => {
    await fc.assert(
      fc.property(labels, fc.uint8Array({ maxLength: 20 }), (label, rest) => {
        const header = labelHeader(label)
        const read = readLabel(join(header, rest))
        expect(read).toMatchObject({ kind: 'label', sizeBytes: header.length })
        if (read.kind === 'label') expect(Buffer.from(read.label).toString()).toBe(Buffer.from(label).toString())
        for (let length = 0; length < header.length; length++)
          expect(readLabel(header.subarray(0, length))).toEqual({ kind: 'need-more' })
      }),
      { numRuns: runs(200) },
    )
  })

  it('is accepted by its own cluster and by one that ignores labels, but by no other', async () => {
    await fc.assert(
      fc.property(labels, labels, (label, other) => {
        const received = labelHeader(label).subarray(2)
        expect(checkLabel(received, label, 'strict')).toBeUndefined()
        expect(checkLabel(received, other, 'ignore')).toBeUndefined()
        expect(checkLabel(received, label, 'stripped-by-proxy')?.reason).toBe('label-mismatch')
        if (Buffer.from(label).toString() !== Buffer.from(other).toString())
          expect(checkLabel(received, other, 'strict')?.reason).toBe('label-mismatch')
      }),
      { numRuns: runs(200) },
    )
  })

  it('parsed from arbitrary bytes yields a label, need-more or malformed', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        for (const input of [bytes, join(Uint8Array.of(244), bytes)]) {
          const read = readLabel(input)
          if (read.kind === 'label') expect(read.sizeBytes).toBeLessThanOrEqual(input.length)
          if (input[0] !== 244 && input.length > 0) expect(read).toMatchObject({ kind: 'label', sizeBytes: 0 })
        }
      }),
      { numRuns: runs(200) },
    )
  })
})
