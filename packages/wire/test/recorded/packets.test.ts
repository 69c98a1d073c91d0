// Whole packets recorded from members of five versions of memberlist, in both directions, for all combinations of
// settings. The loops over thousands of packets use `assert`, which is much faster than `expect`.
import assert from 'node:assert/strict'
import { fromHex, toHex } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { ENCRYPTION_OVERHEAD_BYTES } from '../../src/encryption.ts'
import { labelOverheadBytes } from '../../src/label.ts'
import type { PacketMessage } from '../../src/messages.ts'
import {
  COMPOUND_HEADER_BYTES,
  COMPOUND_PART_BYTES,
  decodePacket,
  encodePacket,
  openPacket,
  Part,
  sealPacket,
} from '../../src/packet.ts'
import { expectSameBytes } from '../same-bytes.ts'
import { messageOf } from './fields.ts'
import { compressionOf, encryptionOf, keysOf } from './setups.ts'
import { type Library, libraries, type Vector, vectorsOf, vectorsOfType } from './vectors.ts'

/** Scenarios in which a packet is addressed to a known member, rather than only to an address. */
const toMembers = new Set([
  'gossip with one broadcast',
  'gossip with many broadcasts',
  'probe of a suspect',
  'user message',
])

const of = (library: Library, type: string) => vectorsOfType(library, 'packets', type)

/** Returns the messages that the packets of a scenario contain. */
function contentOf(library: Library, { in: { scenario }, settings }: Vector): PacketMessage[] {
  const content = of(library, 'content').find(
    (each) => each.in.scenario === scenario && each.settings.recipientProtocolMax === settings.recipientProtocolMax,
  )!
  return content.out.map((fields: { type: PacketMessage['type'] }) => messageOf(fields.type, fields))
}

/** Extracts the nonce, which follows the label header and the version byte. */
const nonceOf = (packet: Uint8Array, label: string) => {
  const start = labelOverheadBytes(label) + 1
  return packet.slice(start, start + 12)
}

/** Returns the settings of a receiver that is configured like the recorded sender. */
function readingFrom({ settings }: Vector) {
  const encryption = encryptionOf(settings)
  // A sender that has keys but sends plaintext is accepted only by receivers with `verifyIncoming` off.
  const verifyIncoming = settings.verifyOutgoing !== false
  const opening = { label: settings.label as string, labelMode: 'strict' as const }
  return encryption ? { ...opening, encryption: { ...encryption, verifyIncoming } } : opening
}

function packetOf(parts: readonly Part[], { settings }: Vector, checksum: boolean, nonce: Uint8Array): Uint8Array {
  const encryption = encryptionOf(settings, [nonce])
  const packet = encodePacket(parts, { compression: compressionOf(settings), checksum })
  return sealPacket(packet, encryption ? { label: settings.label, encryption } : { label: settings.label })
}

// A heuristic distinguishes an undecryptable body from plaintext. Rarely, a nonce looks like plaintext, so either
// reason is valid.
const refused = /^(decrypt-failed|not-encrypted)$/
const outcomeOf = (opened: ReturnType<typeof openPacket>): string => (opened.ok ? 'opened' : opened.drop.reason)

describe.each(libraries)('$vectors', (library) => {
  const scenarios = [...new Set(of(library, 'packet').map(({ in: { scenario } }) => scenario as string))]

  it('all combinations of settings are recorded for each scenario', () => {
    expect(scenarios).toHaveLength(11)
    for (const scenario of scenarios)
      expect(
        of(library, 'packet').filter(({ in: fields, settings }) => fields.scenario === scenario && !settings.algorithm),
      ).toHaveLength(3 * 2 * 3 * 2 * 2 * 2)
  })

  it.each(scenarios)('packets match the recording for the scenario: %s', (scenario) => {
    for (const line of of(library, 'packet').filter((each) => each.in.scenario === scenario)) {
      const { settings, out } = line
      const packet = fromHex(out)
      const content = contentOf(library, line)
      const where = JSON.stringify(settings)
      const opened = openPacket(packet, readingFrom(line))
      assert.ok(opened.ok, `${where}: ${outcomeOf(opened)}`)
      const { messages, drops } = decodePacket(opened.payload)
      assert.deepEqual({ where, drops }, { where, drops: [] })
      const parts = messages.map((message) => new Part(message))
      assert.deepEqual(
        [where, ...parts.map(({ bytes }) => toHex(bytes))],
        [where, ...content.map((each) => toHex(new Part(each).bytes))],
      )
      const checksum = settings.recipientProtocolMax >= 5 && toMembers.has(scenario)
      const again = packetOf(parts, line, checksum, nonceOf(packet, settings.label))
      expectSameBytes(again, out, { kind: 'packet', label: settings.label, keys: keysOf(settings) }, where)
    }
  })

  it('encrypted packets are rejected with a different label or key, and plaintext when encryption is required', () => {
    const encrypted = of(library, 'packet').filter(({ settings }) => settings.keyBytes > 0 && settings.verifyOutgoing)
    expect(encrypted.length).toBeGreaterThan(0)
    for (const line of encrypted) {
      const ours = readingFrom(line)
      const packet = fromHex(line.out)
      const others = { ...ours, encryption: encryptionOf({ ...line.settings, keyBytes: 24 })! }
      assert.match(outcomeOf(openPacket(packet, others)), refused)
      const stripped = packet.subarray(labelOverheadBytes(ours.label))
      assert.match(
        outcomeOf(openPacket(stripped, { ...ours, label: 'other', labelMode: 'stripped-by-proxy' })),
        refused,
      )
    }
    for (const line of of(library, 'packet').filter(({ settings }) => settings.verifyOutgoing === false)) {
      const insisting = { ...readingFrom(line), encryption: encryptionOf(line.settings)! }
      assert.equal(outcomeOf(openPacket(fromHex(line.out), insisting)), 'not-encrypted')
    }
  })

  it('40 broadcasts in 1400-byte packets have the same size as in hearsay with the same parts', () => {
    for (const line of of(library, 'filling')) {
      const { settings, in: fields, out } = line
      const checksum = settings.recipientProtocolMax >= 5
      for (const { parts, sizeBytes } of out.gossip as Packed[])
        expect(
          packetOf(parts.map(userPart), line, checksum, new Uint8Array(12)),
          JSON.stringify(settings),
        ).toHaveLength(sizeBytes)
      const sent = (out.gossip as Packed[]).flatMap(({ parts }) => parts)
      expect(sent.toSorted()).toEqual((fields.sizes as number[]).toSorted())
      const [beside] = out.piggyback as [Packed]
      const parts = [new Part({ type: 'ack', seqNo: 42, payload: null }), ...beside.parts.slice(1).map(userPart)]
      expect(packetOf(parts, line, false, new Uint8Array(12))).toHaveLength(beside.sizeBytes)
    }
  })

  it('40 broadcasts in 1400-byte packets are packed longest first, as the calculated overheads predict', () => {
    for (const { settings, in: fields, out } of of(library, 'filling')) {
      const overhead = ENCRYPTION_OVERHEAD_BYTES[settings.protocol === 1 ? 0 : 1]
      const around = COMPOUND_HEADER_BYTES + labelOverheadBytes(settings.label)
      // Gossip reserves space for the encryption overhead even if outgoing encryption is off.
      const gossip = 1400 - around - (settings.keyBytes ? overhead : 0)
      let left = fields.sizes as number[]
      for (const { parts } of out.gossip as Packed[]) {
        expect(parts, JSON.stringify(settings)).toEqual(longestThatFit(left, gossip))
        left = left.filter((size) => !parts.includes(size))
      }
      const ackBytes = new Part({ type: 'ack', seqNo: 42, payload: null }).sizeBytes
      const piggyback = 1400 - around - ackBytes - (settings.verifyOutgoing ? overhead : 0)
      const [beside] = out.piggyback as [Packed]
      expect(beside.parts).toEqual([ackBytes, ...longestThatFit(fields.sizes, piggyback)])
    }
  })

  it('every type of packet vector is covered by a test', () => {
    expect(new Set(vectorsOf(library, 'packets').map(({ in: { type } }) => type))).toEqual(
      new Set(['content', 'packet', 'filling']),
    )
  })
})

interface Packed {
  readonly sizeBytes: number
  readonly parts: readonly number[]
}

/** Creates a user message of `sizeBytes`, including the type byte. */
const userPart = (sizeBytes: number) => new Part({ type: 'user', payload: new Uint8Array(sizeBytes - 1).fill(8) })

/**
 * Models how memberlist fills a packet, longest broadcast first. The sizes are distinct, so they identify the
 * broadcasts.
 */
function longestThatFit(sizes: readonly number[], limitBytes: number): number[] {
  const taken: number[] = []
  let used = 0
  for (const size of sizes.toSorted((a, b) => b - a)) {
    if (size > limitBytes - used - COMPOUND_PART_BYTES) continue
    taken.push(size)
    used += size + COMPOUND_PART_BYTES
  }
  return taken
}
