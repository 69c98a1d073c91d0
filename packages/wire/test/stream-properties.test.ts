// Tests that the result of reading a stream does not depend on how it is split into chunks.
import { toHex } from '@hearsay/encoding'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { DropReason } from '../src/drop.ts'
import { labelHeader } from '../src/label.ts'
import type { StreamMessage } from '../src/messages.ts'
import { encodeStreamMessage, StreamReader, type StreamResult, type StreamRole } from '../src/stream.ts'
import { damage, join, replies, requests, type WireSettings, wireSettings } from './property-samples.ts'

const compression = fc.constantFrom('none', 'lzw', 'snappy')
interface Sample {
  readonly role: StreamRole
  readonly message: StreamMessage
  readonly around: WireSettings
  readonly bytes: Uint8Array
}
const samples: fc.Arbitrary<Sample> = fc
  .constantFrom<StreamRole>('acceptor', 'initiator')
  .chain((role) =>
    fc.record({
      role: fc.constant(role),
      message: role === 'acceptor' ? requests : replies,
      compression,
      around: wireSettings,
    }),
  )
  .map(({ role, message, compression, around }) => {
    const body = encodeStreamMessage(message, { compression, when: 'always', ...around })
    // Replies have no label header.
    return { role, message, around, bytes: role === 'acceptor' ? join(labelHeader(around.label), body) : body }
  })

const reader = ({ role, around }: Sample): StreamReader => new StreamReader({ role, ...around })

/** Pushes chunks whose sizes cycle through `sizes`, and polls the reader after each one, as a socket handler does. */
function readIn(sizes: readonly number[], sample: Sample, bytes: Uint8Array, end: boolean): StreamResult {
  const stream = reader(sample)
  for (let at = 0, index = 0; at < bytes.length; index++) {
    const size = sizes[index % sizes.length]!
    stream.push(bytes.subarray(at, at + size))
    at += size
    if (stream.next().kind !== 'need-more') break
  }
  if (end) stream.end()
  return stream.next()
}

/**
 * Reduces a result to the parts that must not depend on chunking: the message, or the drop reason and reply. Bytes
 * become hex.
 */
function comparable(result: StreamResult): unknown {
  if (result.kind === 'failed') return { kind: 'failed', reason: result.drop.reason, reply: result.reply }
  return result.kind === 'need-more' ? result : plain(result.message)
}
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return toHex(value)
  if (typeof value !== 'object' || value === null) return value
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, plain)
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]))
}

const sizes = fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1, maxLength: 8 })
const WHOLE = [Number.MAX_SAFE_INTEGER]

describe('a stream', () => {
  it('yields its message for any chunking and any trailing bytes', async () => {
    await fc.assert(
      fc.property(samples, sizes, fc.uint8Array({ maxLength: 30 }), (sample, pieces, tail) => {
        const sent = plain(sample.message)
        expect(comparable(readIn(WHOLE, sample, sample.bytes, true))).toEqual(sent)
        expect(comparable(readIn(pieces, sample, sample.bytes, false))).toEqual(sent)
        expect(comparable(readIn([1], sample, join(sample.bytes, tail), true))).toEqual(sent)
        expect(comparable(readIn(pieces, sample, join(sample.bytes, sample.bytes), true))).toEqual(sent)
      }),
      { numRuns: runs(150) },
    )
  })

  it('truncated at any offset waits for more data, and fails when it ends', async () => {
    await fc.assert(
      fc.property(samples, (sample) => {
        const { bytes } = sample
        for (let length = 0; length < bytes.length; length += bytes.length > 300 ? 7 : 1) {
          const stream = reader(sample)
          stream.push(bytes.subarray(0, length))
          expect(stream.next(), `cut at ${length}`).toEqual({ kind: 'need-more' })
          stream.end()
          const reasons: DropReason[] = length === 0 ? ['empty'] : ['truncated', 'label-malformed']
          const result = stream.next()
          expect(result.kind === 'failed' && reasons.includes(result.drop.reason), `cut at ${length}`).toBe(true)
        }
      }),
      { numRuns: 40 },
    )
  })

  it('that is corrupt yields the same result for any chunking, and any message has a stable canonical encoding', async () => {
    const kinds = new Map<string, number>()
    await fc.assert(
      fc.property(samples, samples, damage, sizes, fc.boolean(), (sample, other, harm, pieces, end) => {
        const bytes = harm(sample.bytes, other.bytes)
        const whole = readIn(WHOLE, sample, bytes, end)
        kinds.set(whole.kind, (kinds.get(whole.kind) ?? 0) + 1)
        expect(comparable(readIn(pieces, sample, bytes, end))).toEqual(comparable(whole))
        expect(comparable(readIn([1], sample, bytes, end))).toEqual(comparable(whole))
        if (whole.kind !== 'message') return
        const encode = (message: StreamMessage): Uint8Array => encodeStreamMessage(message, { compression: 'none' })
        const shortest = encode(whole.message)
        const bare = { ...sample, around: { label: '', labelMode: 'strict' } as const }
        const again = readIn(WHOLE, bare, shortest, true)
        expect(again.kind).toBe('message')
        if (again.kind === 'message') expect(Buffer.compare(encode(again.message), shortest)).toBe(0)
      }),
      { numRuns: 700 },
    )
    for (const kind of ['message', 'need-more', 'failed']) expect(kinds.get(kind) ?? 0, kind).toBeGreaterThan(20)
  })

  it('of arbitrary bytes after a valid prefix yields the same result for any chunking', async () => {
    const begin = fc.constantFrom([], [0], [6], [8], [9], [10], [10, 0, 0], [13], [244], [0, 0xdf], [9, 0x82])
    await fc.assert(
      fc.property(samples, begin, fc.uint8Array({ maxLength: 80 }), sizes, (sample, head, tail, pieces) => {
        const bytes = join(Uint8Array.from(head), tail)
        const whole = readIn(WHOLE, sample, bytes, true)
        expect(whole.kind).not.toBe('need-more')
        expect(comparable(readIn(pieces, sample, bytes, true))).toEqual(comparable(whole))
      }),
      { numRuns: runs(800) },
    )
  })
})
