// The frame of dskit's packets, compared with one that was recorded from Go.
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodePacketFrame, encodePacketFrame, portableMd5 } from '../src/sockets/dskit-packets.ts'
import { v5 } from './recorded-packet.ts'

const payload = v5.subarray(15, 128)

describe('a dskit packet frame', () => {
  it('matches the Go recording byte for byte', () => {
    expect(hex(encodePacketFrame('10.0.0.7:7946', payload))).toBe(hex(v5))
  })

  it('decodes to its address and payload', () => {
    expect(decodePacketFrame(v5)).toEqual({ ok: true, from: '10.0.0.7:7946', payload: new Uint8Array(payload) })
  })

  it('round-trips any payload with IPv4 and IPv6 addresses', async () => {
    const address = fc.constantFrom('10.0.0.7:7946', '[2001:db8::1]:7946', '255.255.255.255:65535')
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), address, (bytes, advertised) => {
        const frame = decodePacketFrame(encodePacketFrame(advertised, bytes))
        expect(frame).toEqual({ ok: true, from: advertised, payload: bytes })
      }),
    )
  })

  it('fails the digest check if any payload or digest byte is changed', () => {
    for (let i = 15; i < v5.length; i++) {
      const broken = new Uint8Array(v5)
      broken[i]! ^= 1
      expect(decodePacketFrame(broken)).toMatchObject({ ok: false, reason: 'digest-mismatch', from: '10.0.0.7:7946' })
    }
  })

  it('is rejected if truncated, as malformed when it is too short to hold a digest', () => {
    for (let length = 0; length < v5.length; length++) {
      const frame = decodePacketFrame(v5.subarray(0, length))
      expect(frame).toMatchObject({ ok: false, reason: length < 15 + 16 ? 'frame-malformed' : 'digest-mismatch' })
    }
  })

  it('is rejected as malformed if its sender address is invalid', () => {
    for (const address of ['', 'localhost:7946', '10.0.0.7', '10.0.0.7:70000', 'a\nb:1'])
      expect(decodePacketFrame(encodePacketFrame(address, payload))).toMatchObject({
        ok: false,
        reason: 'frame-malformed',
      })
  })

  it('decodes its address to canonical form', () => {
    expect(decodePacketFrame(encodePacketFrame('[::ffff:10.0.0.7]:7946', payload))).toMatchObject({
      from: '10.0.0.7:7946',
    })
  })

  it('is decoded without throwing for arbitrary input', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
        bytes[0] = 1
        expect(typeof decodePacketFrame(bytes).ok).toBe('boolean')
      }),
    )
  })
})

describe('the portable MD5 fallback', () => {
  it('matches the RFC 1321 test vectors', () => {
    const ascii = (text: string) => new TextEncoder().encode(text)
    expect(hex(portableMd5(ascii('')))).toBe('d41d8cd98f00b204e9800998ecf8427e')
    expect(hex(portableMd5(ascii('message digest')))).toBe('f96b697d7cb7938d525a2f31aaf161d0')
  })

  it('matches OpenSSL for arbitrary input around every block boundary', async () => {
    for (let length = 0; length < 200; length++) {
      const bytes = Uint8Array.from({ length }, (_, i) => i * 7 + length)
      expect(hex(portableMd5(bytes))).toBe(createHash('md5').update(bytes).digest('hex'))
    }
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 1000 }), (bytes) => {
        expect(hex(portableMd5(bytes))).toBe(createHash('md5').update(bytes).digest('hex'))
      }),
    )
  })
})

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')
