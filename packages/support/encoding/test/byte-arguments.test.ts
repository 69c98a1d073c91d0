// Tests that values of the wrong type are refused instead of being encoded as zeros.
import { expect, it } from 'vitest'
import * as encoding from '../src/index.ts'

const { BytePages, ByteReader, ByteWriter, FieldReader, FieldWriter } = encoding
const invalid = expect.objectContaining({ name: 'EncodingError', code: 'INVALID_ARGUMENT' })

it.each<[string, (value: never) => unknown]>([
  ['ByteWriter.bytes', (value) => new ByteWriter().bytes(value)],
  ['FieldWriter.bytes', (value) => new FieldWriter().bytes(1, value)],
  ['FieldWriter.raw', (value) => new FieldWriter().raw(value)],
  ['FieldWriter.packedUint32', (value) => new FieldWriter().packedUint32(1, value)],
  ['BytePages.copy', (value) => new BytePages().copy(value)],
  ['ByteReader', (value) => new ByteReader(value)],
  ['FieldReader', (value) => new FieldReader(value)],
  ['compressLzw', encoding.compressLzw],
  ['compressSnappy', encoding.compressSnappy],
  ['uncompressLzw', (value) => encoding.uncompressLzw(value, 100)],
  ['uncompressSnappy', (value) => encoding.uncompressSnappy(value, 100)],
  ['decodeText', encoding.decodeText],
  ['toHex', encoding.toHex],
])('%s refuses text and an ArrayBuffer', (_, call) => {
  for (const value of ['hello', '12', new ArrayBuffer(4)]) expect(() => call(value as never)).toThrow(invalid)
})

it('refuses a number where text is needed', () => {
  expect(() => encoding.encodeText(12 as never)).toThrow(invalid)
  expect(() => new FieldWriter().text(1, 12 as never)).toThrow(invalid)
})
