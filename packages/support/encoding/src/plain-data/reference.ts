/// <reference path="./msgpackr-no-eval.d.ts" />

/**
 * The reference codec, which validates a value and then calls msgpackr. It defines the encoding and the error messages,
 * handles the input that the fast paths decline, and serves as their test oracle.
 */

import { Packr, Unpackr } from 'msgpackr/index-no-eval'
import { Preparation } from './prepare.ts'
import { BOM, Scan, type TextSpan } from './scan.ts'
import type { InvalidData, PlainValue, SizeLimit } from './values.ts'

// Disable `useToJSON`, so that a property named `toJSON` is not called.
const packr = new Packr({ useRecords: false, variableMapSize: true, useToJSON: false })
const unpackr = new Unpackr({
  useRecords: false,
  mapsAsObjects: true,
  copyBuffers: true,
  int64AsType: 'auto' as 'number',
})

/**
 * Small values are copied here for decoding, since msgpackr creates a `DataView` for each new array, which costs more
 * than the copy.
 */
const scratch = new Uint8Array(1024)

/**
 * Encodes plain data as standard MessagePack. For any other value, the error gives the problem's location, starting
 * with `path`.
 */
export function referenceEncode(value: unknown, path: string, invalid: InvalidData, limit?: SizeLimit): Uint8Array {
  // Copy the result, since msgpackr returns a view of a large buffer that it reuses.
  return new Uint8Array(packr.pack(new Preparation(invalid, limit).prepare(value, path, 0)))
}

/**
 * Decodes one MessagePack value. The result does not reference `encoded`. Safe for untrusted input: throws unless the
 * input is exactly one plain value.
 */
export function referenceDecode(encoded: Uint8Array, invalid: InvalidData): PlainValue {
  const scan = new Scan(encoded, 0, invalid)
  scan.value(0)
  scan.end()
  const bytes = scan.textsWithBom ? withDoubledBoms(encoded, scan.textsWithBom) : encoded
  if (bytes.length <= scratch.length) {
    scratch.set(bytes)
    return unpackr.unpack(scratch, bytes.length) as PlainValue
  }
  // Pass a new plain view, since msgpackr adds a property to its input, and returns Buffers if the input is a Buffer.
  return unpackr.unpack(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)) as PlainValue
}

/**
 * Returns a copy in which each of the given strings starts with an extra byte order mark, which the decoder then
 * strips.
 */
function withDoubledBoms(bytes: Uint8Array, texts: readonly TextSpan[]): Uint8Array {
  const parts: Uint8Array[] = []
  let copiedTo = 0
  for (const { at, start, end } of texts) {
    const header = Buffer.of(0xdb, 0, 0, 0, 0)
    header.writeUInt32BE(BOM.length + end - start, 1)
    parts.push(bytes.subarray(copiedTo, at), header, BOM)
    copiedTo = start
  }
  parts.push(bytes.subarray(copiedTo))
  return Buffer.concat(parts)
}
