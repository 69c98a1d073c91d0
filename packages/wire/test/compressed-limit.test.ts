import { expect, it } from 'vitest'
import { dumpStream } from '../src/dump/stream.ts'
import { MAX_COMPRESSED_BYTES } from '../src/limits.ts'
import { acceptor } from './samples.ts'

it('the reader and the dump reject compressed data one byte above the limit', () => {
  // A compressed message whose only field has a 32-bit length.
  const header = [9, 0x81, 0xa3, ...Buffer.from('Buf'), 0xdb]
  const stream = new Uint8Array(header.length + 4 + MAX_COMPRESSED_BYTES + 1)
  stream.set(header)
  new DataView(stream.buffer).setUint32(header.length, MAX_COMPRESSED_BYTES + 1)
  const reader = acceptor()
  reader.push(stream)
  for (const result of [reader.next(), dumpStream(stream)]) {
    const text = JSON.stringify(result, (_, value) => (value instanceof Uint8Array ? undefined : value))
    expect(text).toContain(`compressed data above ${MAX_COMPRESSED_BYTES} bytes`)
  }
})
