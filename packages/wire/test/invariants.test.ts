// Checks the invariants that the stateful classes state beside their fields, after each step of a random history.
// `PackedStates` and `ReceivedStates` are in `received-states-properties.test.ts`, and `MapProgress` is in
// `stream-properties.test.ts`.
import { toHex } from '@hearsay/encoding'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { BodyOpener, BodySealer } from '../src/body-sequence.ts'
import { DumpBuilder, MAX_DUMP_ENTRIES, MAX_DUMP_PROBLEMS } from '../src/dump/entries.ts'
import { Keyring, KeyringError, openBody, sealBody } from '../src/encryption.ts'
import { MAX_KEYS } from '../src/limits.ts'
import { decodePacket, Part } from '../src/packet.ts'
import { encodeStreamMessage, StreamReader, type StreamResult } from '../src/stream.ts'
import { join, keys, packetMessages, requests } from './property-samples.ts'
import { compound, compressWrapper, lzwLiterals, nackMessage } from './samples.ts'

const history = <Step>(step: fc.Arbitrary<Step>): fc.Arbitrary<Step[]> => fc.array(step, { maxLength: 30, size: 'max' })

it('Keyring holds a bounded list of distinct keys, never empties, and is unchanged by a call that throws', async () => {
  // Key 0 has an invalid length.
  const keyOf = (id: number): Uint8Array => new Uint8Array(id === 0 ? 15 : 16).fill(id)
  const calls = fc.tuple(fc.constantFrom('add', 'use', 'remove', 'replace'), fc.nat(5), fc.array(fc.nat(5)))
  await fc.assert(
    fc.property(fc.constantFrom(0, MAX_KEYS - 1, MAX_KEYS), history(calls), (initial, steps) => {
      let model = Array.from({ length: initial }, (_, index) => 100 + index)
      const keyring = new Keyring(model.map(keyOf))
      for (const [call, id, ids] of steps) {
        const others = model.filter((each) => each !== id)
        const wanted = { add: [...model, id], use: [id, ...others], remove: others, replace: ids }[call]
        const next = [...new Set(wanted)]
        const isRefused =
          next.includes(0) ||
          next.length > MAX_KEYS ||
          (next.length === 0 && model.length > 0) ||
          (call === 'use' && !model.includes(id)) ||
          (call === 'remove' && model[0] === id)
        const run = (): void => (call === 'replace' ? keyring.replace(ids.map(keyOf)) : keyring[call](keyOf(id)))
        if (isRefused) expect(run).toThrow(KeyringError)
        else {
          run()
          model = next
        }
        expect([keyring.size, ...keyring.keys().map((key) => key[0])].join()).toBe([model.length, ...model].join())
      }
    }),
    { numRuns: runs(400) },
  )
})

it('BodySealer counts its nonces, and BodyOpener agrees with openBody, whichever ciphers were prepared', async () => {
  const key = fc.constantFrom(...keys)
  const bodies = fc.record({
    key,
    sealerPrepares: fc.option(key),
    openerPrepares: fc.option(key),
    installed: fc.subarray(keys),
    fate: fc.constantFrom('intact', 'intact', 'intact', 'intact', 'lost', 'corrupt', 'other nonce'),
    text: fc.uint8Array(),
  })
  const aad = Uint8Array.of(7)
  await fc.assert(
    fc.property(history(bodies), (steps) => {
      const [sealer, opener] = [new BodySealer(), new BodyOpener()]
      let previous: bigint | undefined
      for (const { key, sealerPrepares, openerPrepares, installed, fate, text } of steps) {
        if (sealerPrepares) sealer.prepare(sealerPrepares)
        if (openerPrepares) opener.prepare(openerPrepares)
        const sealed = sealer.seal(text, key, aad, 0)
        const nonce = BigInt(`0x${toHex(sealed.subarray(1, 13))}`)
        if (previous !== undefined) expect(nonce).toBe(BigInt.asUintN(96, previous + 1n))
        previous = nonce
        expect(toHex(openBody(sealed, [key], aad)!)).toBe(toHex(text))
        if (fate === 'lost') continue
        const body = fate === 'other nonce' ? sealBody(text, key, aad, 1, new Uint8Array(12)) : sealed
        if (fate === 'corrupt') body[body.length - 1]! ^= 1
        expect(opener.open(body, installed, aad)).toEqual(openBody(body, installed, aad))
      }
    }),
    { numRuns: runs(300) },
  )
})

it('Part reports the length of its bytes, and encodes them once, whichever getter is read first', async () => {
  await fc.assert(
    fc.property(packetMessages, (message) => {
      const [measured, encoded] = [new Part(message), new Part(message)]
      const { bytes } = encoded
      expect([measured.sizeBytes, measured.bytes.length, encoded.sizeBytes]).toEqual(Array(3).fill(bytes.length))
      expect(encoded.bytes).toBe(bytes)
    }),
  )
})

it('decodePacket stays within its limits of results and decompressed bytes, for any nesting of wrappers', async () => {
  const { packet } = fc.letrec<{ packet: Uint8Array; compound: Uint8Array }>((tie) => ({
    packet: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(new Part(nackMessage).bytes, Uint8Array.of(200), compressWrapper(0, Uint8Array.of(255, 255))),
      tie('compound'),
      tie('compound').map((bytes) => bytes.subarray(0, -1)),
      tie('packet').map((bytes) => compressWrapper(0, lzwLiterals(bytes.subarray(0, 200)))),
    ),
    compound: fc.array(tie('packet'), { minLength: 1, maxLength: 4 }).map((parts) => compound(...parts)),
  }))
  await fc.assert(
    fc.property(packet, fc.integer({ min: 1, max: 8 }), fc.nat(200), (bytes, maxMessages, maxDecompressedBytes) => {
      const { messages, drops, expandedBytes } = decodePacket(bytes, { maxMessages, maxDecompressedBytes })
      expect(messages.length + drops.length).toBeLessThanOrEqual(maxMessages)
      expect(drops.slice(0, -1).map(({ reason }) => reason)).not.toContain('too-many-messages')
      expect(expandedBytes).toBeGreaterThanOrEqual(0)
      expect(expandedBytes).toBeLessThanOrEqual(maxDecompressedBytes)
    }),
    { numRuns: runs(2000) },
  )
})

it('StreamReader accounts for its input and its entries, limits the entries, and keeps its first result', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1 })
  await fc.assert(
    fc.property(requests, fc.uint8Array(), sizes, fc.nat(8), (message, tail, pieces, maxNodeStates) => {
      const encoded = encodeStreamMessage(message, { compression: 'none' })
      const bytes = join(encoded, tail)
      const entries = message.type === 'push-pull' ? message.nodes.length : 0
      const reader = new StreamReader({ role: 'acceptor', limits: { maxNodeStates } })
      let result: StreamResult = reader.next()
      let pushed = 0
      for (let index = 0; result.kind === 'need-more' && pushed < bytes.length; index++) {
        const chunk = bytes.subarray(pushed, pushed + pieces[index % pieces.length]!)
        reader.push(chunk)
        pushed += chunk.length
        result = reader.next()
        const decoded = result.kind === 'message' ? entries : 0
        expect(reader.heldBytes).toBeGreaterThanOrEqual(pushed + 256 * decoded)
        expect(reader.heldBytes).toBeLessThanOrEqual(2 * pushed + 256 * Math.min(entries, maxNodeStates))
      }
      expect(result.kind).toBe(entries > maxNodeStates ? 'failed' : 'message')
      reader.push(bytes)
      reader.end()
      expect(reader.next()).toBe(result)
      if (result.kind === 'message') expect(toHex(reader.rest)).toBe(toHex(bytes.subarray(encoded.length, pushed)))
    }),
    { numRuns: runs(500) },
  )
})

it('DumpBuilder lists or counts every entry and problem, and never repeats a layer name', async () => {
  const around = (limit: number): fc.Arbitrary<number> => fc.integer({ min: limit - 2, max: limit + 2 })
  const layers = history(fc.constantFrom('expanded', 'decrypted'))
  await fc.assert(
    fc.property(around(MAX_DUMP_ENTRIES), around(MAX_DUMP_PROBLEMS), layers, (entries, problems, names) => {
      const builder = new DumpBuilder('packet', new Uint8Array(0))
      const { dump } = builder
      const entry = { offset: 0, sizeBytes: 0, depth: 0, name: 'type', value: '' }
      for (let count = 0; count < entries; count++) builder.add(entry)
      for (let count = 0; count < problems; count++) builder.fail({ reason: 'empty', offset: 0, detail: '' })
      expect(dump.entries.length).toBe(Math.min(entries, MAX_DUMP_ENTRIES))
      expect(dump.entries.length + dump.omittedEntries).toBe(entries)
      expect(dump.problems.length).toBe(Math.min(problems, MAX_DUMP_PROBLEMS))
      expect(dump.problems.length + dump.omittedProblems).toBe(problems)
      expect(new Set(names.map((name) => builder.layerName(name))).size).toBe(names.length)
    }),
    { numRuns: runs(20) },
  )
})
