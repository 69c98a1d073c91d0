// Goal: headers arrive as they were given, invalid ones get a coded error, and no bytes make the decoder throw or
// exceed a limit.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  decodeHeaders,
  encodeHeaders,
  MAX_HEADER_NAME_BYTES,
  MAX_HEADERS,
  MAX_HEADERS_BYTES,
  type MessageHeaders,
} from '../src/wire/headers.ts'

const numbered = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`h${at}`, '']))
/** Encodes headers without validation, so that tests can build invalid input. */
const wire = (entries: readonly (readonly [string, string])[]) =>
  Buffer.concat([
    Uint8Array.of(entries.length),
    ...entries.flatMap(([name, value]) => {
      const bytes = Buffer.from(value)
      return [Uint8Array.of(name.length), Buffer.from(name), Uint8Array.of(bytes.length >> 8, bytes.length), bytes]
    }),
  ])
const anyHeaders = fc.dictionary(fc.stringMatching(/^[\w!#$%&'*+.^`|~-]{1,20}$/), fc.string({ unit: 'binary' }))

describe('the header codec', () => {
  it('writes the documented format', () => {
    expect([...encodeHeaders({ a: 'é', Bc: '' })]).toEqual([2, 1, 0x61, 0, 2, 0xc3, 0xa9, 2, 0x42, 0x63, 0, 0])
  })

  it('round-trips headers at any offset, and returns the end offset', async () => {
    await fc.assert(
      fc.property(anyHeaders, fc.uint8Array(), fc.uint8Array(), (headers, before, after) => {
        const bytes = encodeHeaders(headers)
        const decoded = decodeHeaders(Buffer.concat([before, bytes, after]), before.length)!
        expect(Object.entries(decoded.headers)).toEqual(Object.entries(headers))
        expect(decoded.end).toBe(before.length + bytes.length)
      }),
    )
  })

  it('treats Object.prototype property names as ordinary header names', () => {
    const { headers } = decodeHeaders(wire([['__proto__', 'x']]))!
    expect([Object.entries(headers), headers.constructor]).toEqual([[['__proto__', 'x']], undefined])
  })

  it.each([
    ['count', numbered(MAX_HEADERS), numbered(MAX_HEADERS + 1), 'TOO_LARGE'],
    [
      'size',
      { ab: 'é'.repeat(MAX_HEADERS_BYTES / 2 - 1) },
      { abc: 'é'.repeat(MAX_HEADERS_BYTES / 2 - 1) },
      'TOO_LARGE',
    ],
    [
      'name',
      { ['n'.repeat(MAX_HEADER_NAME_BYTES)]: '' },
      { ['n'.repeat(MAX_HEADER_NAME_BYTES + 1)]: '' },
      'INVALID_ARGUMENT',
    ],
  ])('enforces the same limit on the %s when encoding and decoding', (_limit, within, beyond, code) => {
    expect(decodeHeaders(encodeHeaders(within))?.headers).toEqual(within)
    expect(() => encodeHeaders(beyond)).toThrow(expect.objectContaining({ code }))
    expect(decodeHeaders(wire(Object.entries(beyond)))).toBeUndefined()
  })

  it.each([
    [null],
    ['a'],
    [[]],
    [new Map()],
    [new Headers()],
    [{ '': 'a' }],
    [{ 'a b': '' }],
    [{ 'a\n': '' }],
    [{ é: '' }],
    [{ a: 1 }],
    [{ a: '\ud800' }],
  ])('rejects %o', (headers) => {
    expect(() => encodeHeaders(headers as MessageHeaders)).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT' }),
    )
  })

  it('rejects truncated bytes', () => {
    const bytes = encodeHeaders({ one: 'first', two: 'second' })
    for (let length = 0; length < bytes.length; length++)
      expect(decodeHeaders(bytes.subarray(0, length))).toBeUndefined()
  })

  it('decodes corrupted bytes to valid headers or to undefined', async () => {
    await fc.assert(
      fc.property(anyHeaders, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }), (headers, changes) => {
        const bytes = encodeHeaders(headers)
        for (const [at, byte] of changes) bytes[at % bytes.length] = byte
        const decoded = decodeHeaders(bytes)
        if (decoded === undefined) return
        expect(decoded.end).toBeLessThanOrEqual(bytes.length)
        expect(() => encodeHeaders(decoded.headers)).not.toThrow()
      }),
      { numRuns: runs(2000) },
    )
  })
})
