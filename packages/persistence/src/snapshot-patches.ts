/**
 * Turns a snapshot into the next one without encoding it again. A changed key's pair is appended, and its earlier pair
 * loses its key, which makes every release skip it.
 */
import { crc32 } from 'node:zlib'
import type { UnixMs } from '@hearsay/kv'
import { type EncodedPair, encodeFullState, LENGTH_BYTES, snapshotHeader } from '@hearsay/kv/internal'
import type { Patch } from './patched-file.ts'

/** The protobuf tags of a pair's key, and of a field that no reader knows. */
const KEY_TAG = 0x0a
const UNKNOWN_TAG = 0x72

export class SnapshotLayout {
  /** The position of each key's pair. */
  readonly #positions = new Map<string, number>()
  /** The header and the first pair, which commits the deletion log. */
  #head: Uint8Array
  /** The position of the checksum. */
  #end: number
  #checksum = 0
  #initialBytes = 0
  #hasUnusualPair = false

  constructor(logPair: Uint8Array, takenAt: UnixMs) {
    this.#head = headOf(logPair, takenAt, 0)
    this.#end = this.#head.length
  }

  /** Records the next pair of the snapshot. A pair without `key` is never replaced. */
  add(pair: EncodedPair, key: string | undefined): void {
    if (key !== undefined) this.#positions.set(key, this.#end + LENGTH_BYTES)
    // A pair is stored as it was received, and protobuf allows any order of fields.
    this.#hasUnusualPair ||= (typeof pair === 'string' ? pair.charCodeAt(0) : pair[0]) !== KEY_TAG
    this.#end += LENGTH_BYTES + pair.length
  }

  /** Completes the layout with the snapshot of the recorded pairs. */
  finish(snapshot: Uint8Array): void {
    this.#head = snapshot.slice(0, this.#head.length)
    this.#checksum = new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(this.#end)
    this.#initialBytes = this.#end
  }

  /** Whether a patch can hold `logPair`, and the snapshot has grown by less than half. */
  accepts(logPair: Uint8Array): boolean {
    const fits = headOf(logPair, 0 as UnixMs, 0).length === this.#head.length
    return fits && !this.#hasUnusualPair && this.#end < 1.5 * this.#initialBytes
  }

  /** Returns the writes that replace the pairs of the given keys. A key without a pair is removed. */
  patch(changes: ReadonlyMap<string, EncodedPair | undefined>, logPair: Uint8Array, takenAt: UnixMs): Patch[] {
    const patches: Patch[] = []
    const oldEnd = this.#end
    const overwrite = (position: number, before: Uint8Array, bytes: Uint8Array): void => {
      patches.push({ position, bytes })
      // A CRC is linear, so the effect of a change depends only on the number of bytes that follow it.
      this.#checksum ^= followedByZeros(crc32(before) ^ crc32(bytes), oldEnd - position - bytes.length)
    }
    const pairs: EncodedPair[] = []
    for (const [key, pair] of changes) {
      const position = this.#positions.get(key)
      if (position !== undefined) overwrite(position, Uint8Array.of(KEY_TAG), Uint8Array.of(UNKNOWN_TAG))
      this.#positions.delete(key)
      if (pair === undefined) continue
      this.add(pair, key)
      pairs.push(pair)
    }
    const head = headOf(logPair, takenAt, this.#end - this.#head.length)
    overwrite(0, this.#head, head)
    this.#head = head
    const appended = encodeFullState(pairs)
    // An empty array may reach zlib as a null pointer, for which it returns 0.
    if (appended.length > 0) this.#checksum = crc32(appended, this.#checksum >>> 0)
    const checksum = Buffer.alloc(4)
    checksum.writeUInt32BE(this.#checksum >>> 0)
    return [...patches, { position: oldEnd, bytes: Buffer.concat([appended, checksum]) }]
  }
}

function headOf(logPair: Uint8Array, takenAt: UnixMs, followingBytes: number): Uint8Array {
  const first = encodeFullState([logPair])
  return Buffer.concat([snapshotHeader(takenAt, first.length + followingBytes), first])
}

/** The generator polynomial of CRC-32, and the polynomial x⁸. The highest bit is the constant term. */
const GENERATOR = 0xedb88320
const ONE_BYTE = 0x00800000

/** Multiplies a CRC remainder by x to the power of `8 * byteCount`, by repeated squaring. */
function followedByZeros(remainder: number, byteCount: number): number {
  let result = remainder
  for (let power = ONE_BYTE, rest = byteCount; rest > 0; rest >>>= 1, power = multiply(power, power))
    if (rest & 1) result = multiply(result, power)
  return result
}

/** Multiplies two polynomials modulo the generator. */
function multiply(a: number, b: number): number {
  let product = 0
  for (let terms = a, shifted = b; terms !== 0; terms <<= 1) {
    if (terms & 0x80000000) product ^= shifted
    shifted = (shifted >>> 1) ^ (shifted & 1 ? GENERATOR : 0)
  }
  return product
}
