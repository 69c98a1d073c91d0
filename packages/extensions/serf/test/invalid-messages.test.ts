// Goal: invalid and corrupted messages are rejected with a reason, at a bounded cost.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_VALUES } from '../src/limits.ts'
import { decodeMessage } from '../src/messages.ts'
import { matchesQuery } from '../src/queries.ts'
import { decodeTags } from '../src/tags.ts'
import { lines, recorded } from './recordings.ts'

const reasonOf = (...bytes: number[]): string | undefined => {
  const decoded = decodeMessage(Uint8Array.from(bytes))
  return decoded.ok ? undefined : decoded.drop.reason
}

describe('invalid Serf input', () => {
  it('is dropped with a reason', () => {
    expect(reasonOf()).toBe('malformed')
    expect(reasonOf(42)).toBe('malformed')
    expect(reasonOf(1)).toBe('truncated')
    expect(reasonOf(1, 0xa0)).toBe('malformed')
    // A Lamport time above the safe integer range, and a negative one.
    expect(reasonOf(1, 0x81, 0xa5, ...Buffer.from('LTime'), 0xcf, ...new Array(8).fill(0xff))).toBe('malformed')
    expect(reasonOf(1, 0x81, 0xa5, ...Buffer.from('LTime'), 0xd0, 0x80)).toBe('malformed')
  })

  it('is dropped when it exceeds the limits on nesting depth or value count', () => {
    expect(reasonOf(1, 0x81, 0xa1, 0x78, ...new Array(100).fill(0x91), 0)).toBe('too-deep')
    const many = [2, 0x81, 0xa6, ...Buffer.from('Events'), 0xdd, 0, 0xff, 0xff, 0xff]
    expect(MAX_VALUES).toBeLessThan(0xffffff)
    expect(reasonOf(...many)).toBe('too-large')
  })

  it('is dropped when a recorded message is truncated at any offset', () => {
    for (const { id } of lines.filter(({ id: name }) => !name.startsWith('meta')))
      for (let length = 0, { bytes } = recorded(id); length < bytes.length; length += 1 + (length >> 5))
        expect(decodeMessage(bytes.subarray(0, length)).ok).toBe(false)
  })

  it('never makes the decoder throw', async () => {
    const damaged = fc.tuple(fc.constantFrom(...lines), fc.nat(), fc.nat(255)).map(([{ id }, at, value]) => {
      const bytes = recorded(id).bytes.slice()
      bytes[at % bytes.length] = value
      return bytes
    })
    await fc.assert(
      fc.property(fc.oneof(damaged, fc.uint8Array({ maxLength: 64 })), (bytes) => {
        decodeMessage(bytes)
        decodeTags(bytes)
        matchesQuery({ filters: [bytes] }, { name: 'us', tags: {} })
      }),
      { numRuns: runs(2000) },
    )
  })

  it('a tag filter whose regular expression could backtrack catastrophically never matches', () => {
    const filter = (expression: string): Uint8Array =>
      Uint8Array.from([
        1,
        0x82,
        ...[0xa4, ...Buffer.from('Expr'), 0xa0 + expression.length, ...Buffer.from(expression)],
        ...[0xa3, ...Buffer.from('Tag'), 0xa1, 0x74],
      ])
    const passes = (expression: string, t: string) =>
      matchesQuery({ filters: [filter(expression)] }, { name: 'us', tags: { t } })
    expect(passes('(a+)+$', `${'a'.repeat(500)}!`)).toBe(false)
    expect(passes('a*a*a*b', 'a'.repeat(500))).toBe(false)
    for (const [expression, value] of [
      ['web', 'a web'],
      ['^web.*', 'web-1'],
      ['^.*-1$', 'web-1'],
      ['a|b', 'b'],
      ['.*', ''],
    ] as const)
      expect(passes(expression, value), expression).toBe(true)
    for (const [expression, value] of [
      ['^eb', 'web'],
      ['web$', 'web-1'],
      ['[', '['],
    ] as const)
      expect(passes(expression, value), expression).toBe(false)
  })

  it('metadata that is not a tag map becomes the role tag, as in Serf agents', () => {
    expect(decodeTags(new TextEncoder().encode('web'))).toEqual({ role: 'web' })
    expect(decodeTags(Uint8Array.of(0xff, 0x81))).toEqual({})
  })
})
