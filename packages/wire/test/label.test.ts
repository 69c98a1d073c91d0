import { fromHex, toHex } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { Keyring } from '../src/encryption.ts'
import { type LabelMode, labelHeader, labelOverheadBytes } from '../src/label.ts'
import { decodePacket, openPacket, sealPacket } from '../src/packet.ts'
import { encodeStreamMessage } from '../src/stream.ts'
import { acceptor, ackHex, ackMessage, pingHex, readAll } from './samples.ts'

const strict = { label: '', labelMode: 'strict' } as const

/** A packet that was recorded from dskit. */
const packet =
  'f40470726f640cc44285ef080a0f636f6c6c6563746f72732f72696e6712484750' +
  '0a450a0a696e6765737465722d3012370a0d31302e0102b4373a393039351080e2cfaa0632066480bcc1960b3a067a6f6e652d614098dacfaa064a0a696e6765737465722d30' +
  '1a0872696e6744657363'

describe('a label', () => {
  it('precedes a packet in the same format as in Go', () => {
    const packet = sealPacket(fromHex(ackHex), { label: 'prod' })
    expect(toHex(packet)).toBe(`f40470726f64${ackHex}`)
    const opened = openPacket(packet, { label: 'prod', labelMode: 'strict' })
    expect(opened.ok && decodePacket(opened.payload).messages).toEqual([ackMessage])
  })

  it('adds no header if it is empty', () => {
    expect(toHex(sealPacket(fromHex(ackHex), { label: '' }))).toBe(ackHex)
    expect(labelOverheadBytes('')).toBe(0)
  })

  it('has 1 to 255 bytes of UTF-8', () => {
    expect(labelHeader('l'.repeat(255)).length).toBe(257)
    expect(toHex(labelHeader('é'))).toBe('f402c3a9')
    expect(labelOverheadBytes('prod')).toBe(6)
    expect(() => labelHeader('l'.repeat(256))).toThrow(RangeError)
    expect(() => labelHeader('é'.repeat(128))).toThrow(RangeError)
    const longest = { label: 'é'.repeat(127), labelMode: 'strict' } as const
    expect(openPacket(sealPacket(fromHex(ackHex), longest), longest).ok).toBe(true)
  })

  // Columns: local label, label mode, received label, and whether the message is accepted.
  it.each<readonly [string, LabelMode, string, boolean]>([
    ['', 'strict', '', true],
    ['', 'strict', 'prod', false],
    ['prod', 'strict', 'prod', true],
    ['prod', 'strict', '', false],
    ['prod', 'strict', 'test', false],
    ['prod', 'strict', 'PROD', false],
    ['prod', 'stripped-by-proxy', '', true],
    ['prod', 'stripped-by-proxy', 'prod', false],
    ['prod', 'stripped-by-proxy', 'test', false],
    ['', 'stripped-by-proxy', '', true],
    ['', 'stripped-by-proxy', 'prod', false],
    ['prod', 'ignore', '', true],
    ['prod', 'ignore', 'prod', true],
    ['prod', 'ignore', 'test', true],
    ['', 'ignore', 'prod', true],
  ])(
    '%j in mode %s accepts the received label %j on packets and streams: %s',
    (label, labelMode, received, accepted) => {
      const opened = openPacket(sealPacket(fromHex(ackHex), { label: received }), { label, labelMode })
      if (opened.ok) expect(toHex(opened.payload)).toBe(ackHex)
      else expect(opened.drop.reason).toBe('label-mismatch')
      expect(opened.ok).toBe(accepted)

      const stream = Uint8Array.of(...labelHeader(received), ...fromHex(pingHex))
      const result = readAll(acceptor({ label, labelMode }), stream)
      if (accepted) expect(result.kind).toBe('message')
      else expect(result).toMatchObject({ kind: 'failed', drop: { reason: 'label-mismatch' }, reply: undefined })
    },
  )

  const encryption = { keyring: new Keyring([new Uint8Array(16).fill(7)]) }

  it.each([
    ['new', 'old'],
    ['new', ''],
    ['', 'old'],
  ])('%j in ignore mode accepts encrypted messages labelled %j, and replies with that label', (label, received) => {
    const sealed = sealPacket(fromHex(ackHex), { label: received, encryption })
    const opened = openPacket(sealed, { label, labelMode: 'ignore', encryption })
    expect(opened.ok && toHex(opened.payload)).toBe(ackHex)

    const request = encodeStreamMessage({ type: 'user', payload: fromHex('01') }, { label: received, encryption })
    const reader = acceptor({ label, labelMode: 'ignore', encryption })
    expect(readAll(reader, Uint8Array.of(...labelHeader(received), ...request)).kind).toBe('message')
    expect(reader.label).toBe(received)
  })

  it('cannot be altered in transit when the message is encrypted', () => {
    const sealed = sealPacket(fromHex(ackHex), { label: 'old', encryption })
    const forged = Uint8Array.of(...labelHeader('new'), ...sealed.subarray(labelOverheadBytes('old')))
    for (const labelMode of ['strict', 'ignore'] as const)
      expect(openPacket(forged, { label: 'new', labelMode, encryption })).toMatchObject({
        ok: false,
        drop: { reason: 'decrypt-failed' },
      })
  })

  it.each(['f4', 'f40561', 'f400', `f400${ackHex}`])(
    'with the malformed header %s is rejected in every mode',
    (hex) => {
      for (const labelMode of ['strict', 'stripped-by-proxy', 'ignore'] as const)
        expect(openPacket(fromHex(hex), { label: '', labelMode })).toMatchObject({
          ok: false,
          drop: { reason: 'label-malformed' },
        })
    },
  )

  it('without a payload is rejected as an empty message', () => {
    const opened = openPacket(fromHex('f40161'), { label: 'a', labelMode: 'strict' })
    expect(opened.ok && decodePacket(opened.payload)).toMatchObject({ messages: [], drops: [{ reason: 'empty' }] })
    expect(openPacket(new Uint8Array(0), strict)).toMatchObject({ ok: false, drop: { reason: 'empty' } })
  })

  it('is rejected if it follows another label', () => {
    const opened = openPacket(fromHex(`f40161f40161${ackHex}`), { label: 'a', labelMode: 'strict' })
    expect(opened.ok && decodePacket(opened.payload)).toMatchObject({
      messages: [],
      drops: [{ reason: 'unknown-type' }],
    })
  })

  it('is accepted on a packet recorded from dskit', () => {
    const opened = openPacket(fromHex(packet), { label: 'prod', labelMode: 'strict' })
    const { messages, drops } = decodePacket(opened.ok ? opened.payload : new Uint8Array(0))
    expect(drops).toEqual([])
    expect(messages).toMatchObject([{ type: 'user', payload: { length: 101 } }])
  })

  it('does not bypass checksum validation: a packet with a bad checksum is dropped, even if its digest is valid', () => {
    const spoiled = fromHex(packet)
    spoiled[7]! ^= 1
    const opened = openPacket(spoiled, { label: 'prod', labelMode: 'strict' })
    const { messages, drops } = decodePacket(opened.ok ? opened.payload : new Uint8Array(0))
    expect(messages).toEqual([])
    expect(drops).toMatchObject([{ reason: 'checksum-mismatch' }])
  })
})

it.each(['theirs', 'ours'])(
  'a stream that ignores labels reports the one that authenticated the request: %s',
  (label) => {
    const encryption = { keyring: new Keyring([new Uint8Array(16)]) }
    const reader = acceptor({ label: 'ours', labelMode: 'ignore', encryption })
    reader.push(labelHeader('theirs'))
    reader.push(encodeStreamMessage({ type: 'user', payload: Uint8Array.of(1) }, { label, encryption }))
    expect([reader.next().kind, reader.label]).toEqual(['message', label])
  },
)

it('label headers are cached, but not without a bound', () => {
  const first = labelHeader('first')
  expect(labelHeader('first')).toBe(first)
  for (let index = 0; index < 65; index++) labelHeader(`other-${index}`)
  expect(labelHeader('first')).not.toBe(first)
})
