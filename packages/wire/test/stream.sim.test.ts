// Tests streams with megabytes of data or thousands of chunks.
import { ByteReader } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import type { StreamMessage } from '../src/messages.ts'
import { encodeStreamMessage } from '../src/stream.ts'
import { acceptor, pushPullMessage, readSlowly } from './samples.ts'

const plain = { compression: 'none' } as const
const user = (payload: Uint8Array): StreamMessage => ({ type: 'user', payload })

describe('a stream', () => {
  it('above 2 MiB is compressed with LZW only on demand', () => {
    const ratioOf = (sizeBytes: number, when: 'always' | 'if-smaller'): number =>
      encodeStreamMessage(user(new Uint8Array(sizeBytes)), { compression: 'lzw', when }).length / sizeBytes
    expect(ratioOf(2_000_000, 'if-smaller')).toBeLessThan(0.1)
    expect(ratioOf(2_100_000, 'if-smaller')).toBeGreaterThan(1)
    expect(ratioOf(2_100_000, 'always')).toBeLessThan(0.1)
  })

  it('below 2 MiB is compressed with LZW even if that saves little', () => {
    let state = 1
    // LZW shrinks random text with 32 symbols by less than a fifth.
    const text = new Uint8Array(200_000).map(() => {
      state = (Math.imul(state, 1103515245) + 12345) >>> 0
      return 64 + ((state >>> 24) % 32)
    })
    expect(encodeStreamMessage(user(text), { compression: 'lzw' }).length).toBeLessThan(text.length)
  })

  it('decodes a push/pull of 2,000 entries from small chunks', () => {
    const [node] = pushPullMessage.type === 'push-pull' ? pushPullMessage.nodes : []
    const message: StreamMessage = {
      type: 'push-pull',
      join: true,
      nodes: Array(2000).fill(node),
      userState: new Uint8Array(0),
    }
    expect(readSlowly(acceptor(), encodeStreamMessage(message, plain))).toEqual({ kind: 'message', message })
  })
})

describe('stream limits', () => {
  it('bound the decoding work for unknown fields, even with tiny chunks', () => {
    // The wrapper declares four billion fields, which arrive three bytes at a time.
    const fields = new Uint8Array(120_000).fill(0xa1)
    for (let at = 0; at < fields.length; at += 3) fields.set([0xa1, 0x61, 0x00], at)
    const stream = Uint8Array.from([9, 0xdf, 0xff, 0xff, 0xff, 0xff, ...fields])
    let reads = 0
    const original = ByteReader.prototype.u8
    ByteReader.prototype.u8 = function (this: ByteReader) {
      reads++
      return original.call(this)
    }
    try {
      const reader = acceptor()
      for (let at = 0; at < stream.length; at += 3) {
        reader.push(stream.subarray(at, at + 3))
        expect(reader.next().kind).toBe('need-more')
      }
    } finally {
      ByteReader.prototype.u8 = original
    }
    // Parsing from the start for each chunk would take 1.6 billion reads.
    expect(reads).toBeLessThan(20_000_000)
  })
})
