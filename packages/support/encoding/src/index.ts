export {
  BytePages,
  ByteReader,
  ByteWriter,
  fromHex,
  readUvarint32,
  readUvarint53,
  readUvarint64,
  readVarint,
  readVarint53,
  readVarintLow32,
  toHex,
  writeUvarint,
  writeUvarint64,
  writeVarint,
} from './bytes.ts'
export * from './errors.ts'
export { compressLzw, compressLzwWithin, uncompressLzw } from './lzw.ts'
export { FieldReader, FieldWriter, RepeatedUint32 } from './protobuf.ts'
export { compressSnappy, uncompressSnappy } from './snappy.ts'
export { decodeText, encodeText, TextCache } from './text.ts'
