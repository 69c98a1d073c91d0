/** Joins and splits encoded MessagePack arrays, so that long ones can be encoded and decoded incrementally. */
import { concatBytes, putContainerHeader, Scan } from '@hearsay/encoding/internal'
import { invalidValue } from './msgpack.ts'

const SHORT = 0x90
const SHORT_LENGTH = 16
const LENGTH_IN_2 = 0xdc
const LENGTH_IN_4 = 0xdd

/** Concatenates encoded arrays into one. */
export function joinLists(lists: readonly Uint8Array[]): Uint8Array {
  if (lists.length === 1) return lists[0]!
  let count = 0
  const items = lists.map((list) => {
    const { length, start } = headerOf(list)
    count += length
    return list.subarray(start)
  })
  return withHeader(count, items)
}

/** Splits an encoded array into arrays of at most `count` items. Throws VALUE_INVALID if the bytes are not an array. */
export function* splitList(bytes: Uint8Array, count: number): Generator<Uint8Array, void> {
  const { length, start } = headerOf(bytes)
  const scan = new Scan(bytes, start, invalidValue)
  for (let left = length; left > 0;) {
    const begin = scan.offset
    const taken = Math.min(left, count)
    for (let index = 0; index < taken; index++) scan.value(1)
    left -= taken
    yield withHeader(taken, [bytes.subarray(begin, scan.offset)])
  }
  scan.end()
}

function headerOf(list: Uint8Array): { readonly length: number; readonly start: number } {
  const [token = 0] = list
  if (token >= SHORT && token < SHORT + SHORT_LENGTH) return { length: token - SHORT, start: 1 }
  const start = token === LENGTH_IN_2 ? 3 : 5
  if ((token !== LENGTH_IN_2 && token !== LENGTH_IN_4) || list.length < start)
    throw invalidValue('invalid MessagePack value: not an array (at byte 0)')
  const view = new DataView(list.buffer, list.byteOffset)
  return { length: token === LENGTH_IN_2 ? view.getUint16(1) : view.getUint32(1), start }
}

function withHeader(count: number, items: readonly Uint8Array[]): Uint8Array {
  const header = new Uint8Array(5)
  return concatBytes([header.subarray(0, putContainerHeader(header, 0, 'array', count)), ...items])
}
