// Tests streams with megabytes of data or thousands of chunks.
import { randomBytes } from 'node:crypto'
import { ByteReader } from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { compressMessage } from '../src/compression.ts'
import type { StreamMessage, User } from '../src/messages.ts'
import { encodeStreamMessage, encodeStreamMessageInSteps, type StreamOptions, StreamReader } from '../src/stream.ts'
import { acceptor, pushPullMessage, readSlowly } from './samples.ts'

const plain = { compression: 'none' } as const
const user = (payload: Uint8Array): StreamMessage => ({ type: 'user', payload })
const records = (sizeBytes: number): Uint8Array =>
  Buffer.from(
    Array.from({ length: sizeBytes / 40 }, (_, id) => `{"id":${id},"name":"user ${id}","role":"reader"}`).join(),
  ).subarray(0, sizeBytes)

describe('a stream', () => {
  it.each([1_000_000, 8_000_000])('of %i bytes is compressed, even if it begins with random bytes', (sizeBytes) => {
    const payload = records(sizeBytes)
    payload.set(randomBytes(100_000))
    for (const compression of ['lzw', 'snappy'] as const)
      expect(encodeStreamMessage(user(payload), { compression }).length).toBeLessThan(sizeBytes / 2)
  })

  it('of random bytes is not compressed beyond a sample', () => {
    const steps = encodeStreamMessageInSteps(user(randomBytes(8_000_000)), { compression: 'lzw' })
    expect([...steps]).toHaveLength(1)
  })

  it('uses snappy for a peer that reads it, unless only LZW shrinks the message', () => {
    const encode = (payload: Uint8Array, options: StreamOptions) => encodeStreamMessage(user(payload), options).length
    const either = { compression: 'lzw', peerReadsSnappy: true } as const
    const [text, digits] = [
      Buffer.alloc(1_000_000, randomBytes(300).toString('hex')),
      Buffer.from(randomBytes(500_000).toString('hex')),
    ]
    expect(encode(text, either)).toBe(encode(text, { compression: 'snappy' }))
    expect(encode(digits, either)).toBe(encode(digits, { compression: 'lzw' }))
  })

  it.each(['lzw', 'snappy'] as const)('with %s is encoded and read in steps, beside other streams', (compression) => {
    const payloads = [records(4_000_000), records(4_000_000).reverse()]
    const encoders = payloads.map((payload) => encodeStreamMessageInSteps(user(payload), { compression }))
    const encoded: Uint8Array[] = []
    let stepCount = 0
    for (; !encoded[0] || !encoded[1]; stepCount++)
      for (const [index, encoder] of encoders.entries()) encoded[index] ??= encoder.next().value!
    expect(stepCount).toBeGreaterThan(12)
    const readers = payloads.map((payload, index) => {
      const whole = compressMessage(encodeStreamMessage(user(payload), plain), compression)
      expect(Buffer.compare(encoded[index]!, whole)).toBe(0)
      const reader = acceptor()
      reader.push(whole)
      reader.end()
      expect(reader.step().kind).toBe('need-more')
      expect(reader.heldBytes).toBeGreaterThan(whole.length + 250_000)
      return reader
    })
    for (stepCount = 0; readers.some(({ isExpanding }) => isExpanding); stepCount++)
      for (const reader of readers) reader.step()
    expect(stepCount).toBeGreaterThan(8)
    for (const [index, reader] of readers.entries()) {
      const { message } = reader.step() as { message: User }
      expect(Buffer.compare(message.payload, payloads[index]!)).toBe(0)
    }
  })

  it.each(['lzw', 'snappy'] as const)('with %s fails at the limit of the expanded size', (compression) => {
    const reader = new StreamReader({ role: 'acceptor', limits: { maxDecompressedBytes: 1_000_000 } })
    reader.push(encodeStreamMessage(user(records(2_000_000)), { compression }))
    expect(reader.next()).toMatchObject({ kind: 'failed', drop: { reason: 'too-large' } })
  })

  it('is compressed with LZW even if that saves little', () => {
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
