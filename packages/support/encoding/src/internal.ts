/** Internal API for the other hearsay packages. It may change in any version. */

export { concatBytes, equalBytes, equalWindows, MAX_VARINT_BYTES } from './bytes.ts'
export { compressLzwInSteps, uncompressLzwInSteps } from './lzw.ts'
export {
  bytesSize,
  decodeName,
  intSize,
  MAX_ARRAY_FORM_BYTES,
  MAX_MSGPACK_DEPTH,
  putBool,
  putBytes,
  putContainerHeader,
  putInt,
  putRawHeader,
  putText,
  putUint,
  readArrayHeader,
  readBool,
  readBytes,
  readInt,
  readInteger,
  readKey,
  readMapHeader,
  readText,
  SCALAR_ROOM_BYTES,
  skipValue,
  textFieldRoom,
  textFieldSize,
  uintSize,
} from './msgpack.ts'
export { Scan, scanMsgpack } from './plain-data/scan.ts'
export {
  isSizeProblem,
  MAX_VALUE_DEPTH,
  MAX_VALUE_FIELDS,
  MAX_VALUE_ITEMS,
  MAX_VALUE_OBJECTS,
  wellFormed,
} from './plain-data/values.ts'
export { delimitedSize, packedUint32Size, tagSize, WireType } from './protobuf.ts'
export { compressSnappyInSteps, SnappyPieces, uncompressSnappyInSteps } from './snappy.ts'
export { asReceived, compareBytes, compareText, textSize } from './text.ts'
