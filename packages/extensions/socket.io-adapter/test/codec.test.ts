// Goal: values round-trip as in Socket.IO, and corrupted input fails safely. Method: comparison with JSON; truncated
// and mutated bytes.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { PacketType } from 'socket.io-parser'
import { expect, it } from 'vitest'
import { BodyWriter, decode, decodePacket, encode, encodePacket } from '../src/codec.ts'

const event = (...data: unknown[]) => encodePacket({ type: PacketType.EVENT, nsp: '/', data })
const target = (...rooms: string[]) => ({
  nsp: '/chat',
  options: { rooms: new Set(rooms), except: new Set(['é']), flags: { volatile: true } },
})

it('the codec round-trips the same values as JSON', async () => {
  await fc.assert(
    fc.property(fc.array(fc.jsonValue(), { maxLength: 4 }), (values) => {
      expect(decode(encode(values))).toEqual([{ kind: 'values', values: JSON.parse(JSON.stringify(values)) }])
    }),
  )
})

it('the codec preserves nested binary values, and decodes them as Buffers', () => {
  const bytes = new Uint8Array([9, 0, 255, 1, 9]).subarray(1, 4)
  const values = ['a', { at: [bytes, { empty: new Uint8Array() }], when: new Date(0) }, bytes.slice().buffer]
  const buffer = Buffer.from([0, 255, 1])
  const decoded = ['a', { at: [buffer, { empty: Buffer.alloc(0) }], when: '1970-01-01T00:00:00.000Z' }, buffer]
  expect(decode(encode(values))).toEqual([{ kind: 'values', values: decoded }])
  expect(decodePacket(event(...values)).data).toEqual(decoded)
})

it("the codec separates the messages of a body, and keeps each packet's target", () => {
  const packets = [event('news', 'é'.repeat(3000)), event('news', Buffer.from([1]), Buffer.from([2])), event('more')]
  const body = new BodyWriter()
    .addPacket(target('a'), packets[0]!)
    .addValues([1, Buffer.from([3])])
    .addPacket(target('a'), packets[1]!)
    .addPacket(target('a', 'b'), packets[2]!)
    .addValues([])
  expect(decode(body.finish())).toEqual([
    { kind: 'packet', target: target('a'), packet: packets[0] },
    { kind: 'values', values: [1, Buffer.from([3])] },
    { kind: 'packet', target: target('a'), packet: packets[1] },
    { kind: 'packet', target: target('a', 'b'), packet: packets[2] },
    { kind: 'values', values: [] },
  ])
})

const mixed = () =>
  new BodyWriter()
    .addValues([1, { packet: [Buffer.from('abc'), Buffer.from('d')], text: 'é' }])
    .addPacket(target('a'), event('news', Buffer.from('abc')))
    .finish()

it('the codec rejects every truncated message', () => {
  const bytes = encode([1, { packet: Buffer.from('abc'), text: 'é' }])
  for (let length = 1; length < bytes.length; length++) expect(() => decode(bytes.subarray(0, length))).toThrow(Error)
})

it('decoding arbitrary bytes returns an array or throws an error', async () => {
  const bytes = mixed()
  await fc.assert(
    fc.property(fc.nat(bytes.length - 1), fc.nat(255), (at, byte) => {
      const changed = Buffer.from(bytes)
      changed[at] = byte
      try {
        expect(decode(changed)).toBeInstanceOf(Array)
      } catch (error) {
        expect(error).toBeInstanceOf(Error)
      }
    }),
    { numRuns: runs(2000) },
  )
})
