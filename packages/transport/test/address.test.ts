import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { canonicalIp, formatAddress, parseAddress } from '../src/transport.ts'

describe('addresses', () => {
  it('round-trip through parsing and formatting', async () => {
    expect(parseAddress('10.0.0.1:7946')).toEqual({ ip: '10.0.0.1', port: 7946, family: 4 })
    expect(parseAddress('[2001:db8::1]:7946')).toEqual({ ip: '2001:db8::1', port: 7946, family: 6 })
    await fc.assert(
      fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), fc.integer({ min: 0, max: 65535 }), (ip, port) => {
        const canonical = canonicalIp(ip)!
        const text = formatAddress(canonical, port)
        expect(parseAddress(text)).toMatchObject({ ip: canonical, port })
        expect(canonicalIp(canonical)).toBe(canonical)
      }),
    )
  })

  it('are canonicalized per RFC 5952, including IPv4-mapped addresses', () => {
    expect(canonicalIp('2001:DB8:0:0:0:0:0:1')).toBe('2001:db8::1')
    expect(canonicalIp('::ffff:10.0.0.7')).toBe('10.0.0.7')
    expect(canonicalIp('::FFFF:a00:7')).toBe('10.0.0.7')
    expect(canonicalIp('fe80::1%eth0')).toBe('fe80::1%eth0')
    expect(parseAddress('[::ffff:10.0.0.7]:1')).toEqual({ ip: '10.0.0.7', port: 1, family: 4 })
  })

  it('are rejected if they are malformed', async () => {
    for (const text of [
      '',
      ':1',
      '10.0.0.1',
      '10.0.0.1:',
      '10.0.0.1:65536',
      '10.0.0.1:-1',
      '10.0.0.1:1x',
      '010.0.0.1:1',
    ])
      expect(parseAddress(text)).toBeUndefined()
    for (const text of ['2001:db8::1:7946', '[2001:db8::1]', '[10.0.0.1]:1', 'localhost:1', `[${'1:'.repeat(100)}1]:1`])
      expect(parseAddress(text)).toBeUndefined()
    await fc.assert(
      fc.property(fc.string(), (text) => {
        expect(() => parseAddress(text)).not.toThrow()
      }),
    )
  })
})
