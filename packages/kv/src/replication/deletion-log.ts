/**
 * The deletion log: a fixed-size record of each deletion, which outlives the tombstone. A member that was away for longer than tombstones are
 * kept still has the deleted data, and the log tells that data from writes that the others have not seen yet. Only a record removes anything,
 * so a missing or truncated log can bring data back, but cannot lose any.
 *
 * The log is a CRDT: records of one id are joined by taking the maximum, and so is the horizon.
 *
 *     log:     <6> horizon, records
 *     record:  <8> id   <4> place of the key   <8> `upTo` as a float   <6> `atMs`
 */
import { hash } from 'node:crypto'
import { encodeText } from '@hearsay/encoding'
import type { Removal } from '../contract.ts'
import { isPlausible, type UnixMs } from '../system.ts'
import { BUCKETS, type BucketSums, digestOf, placeOf } from './digests.ts'

/** Maximum number of records in the deletion log, at 26 bytes each. On overflow, the oldest eighth is discarded. */
export const MAX_LOGGED_DELETIONS = 262_144

const TIME_BYTES = 6
const PLACE_OFFSET = 8
const UP_TO_OFFSET = 12
const TIME_OFFSET = 20
const RECORD_BYTES = TIME_OFFSET + TIME_BYTES

/** What the log has of a removal. */
export type LoggedRemoval = Omit<Removal, 'part'>

/** The records whose ids begin with one byte, sorted by id, so that equal sets have equal bytes. */
interface Bucket {
  bytes: Buffer
  /** Bytes in use. */
  length: number
  digest: number | undefined
}

const timeAt = (bytes: Buffer, offset: number): number => bytes.readUIntBE(offset + TIME_OFFSET, TIME_BYTES)
const upToAt = (bytes: Buffer, offset: number): number => bytes.readDoubleBE(offset + UP_TO_OFFSET)

/** A cryptographic hash, because names may come from users, and a collision would remove live data. */
const idOf = (key: string, part: string): Buffer => hash('sha256', encodeText(`${key.length} ${key}${part}`), 'buffer')

export class DeletionLog {
  readonly #buckets = new Map<number, Bucket>()
  readonly #maxSize: number
  /** Number of records. */
  size = 0
  /** Deletions up to this time were forgotten for lack of room; 0: none were. */
  horizonMs = 0
  /** Grows with each change. */
  revision = 0

  constructor(maxSize: number = MAX_LOGGED_DELETIONS) {
    this.#maxSize = maxSize
  }

  /** Whether there is nothing to send or to save. */
  get isEmpty(): boolean {
    return this.size === 0 && this.horizonMs === 0
  }

  find(key: string, part: string): LoggedRemoval | undefined {
    const id = idOf(key, part)
    const bucket = this.#buckets.get(id[0]!)
    const offset = bucket ? search(bucket, id, 0) : -1
    return bucket && offset >= 0
      ? { upTo: upToAt(bucket.bytes, offset), atMs: timeAt(bucket.bytes, offset) }
      : undefined
  }

  /** Returns whether the log has changed. */
  add(key: string, { part, upTo, atMs }: Removal, wallNow: UnixMs): boolean {
    if (!this.#accepts(upTo, atMs, wallNow)) return false
    const record = idOf(key, part)
    record.writeUInt32BE(placeOf(key), PLACE_OFFSET)
    record.writeDoubleBE(upTo, UP_TO_OFFSET)
    record.writeUIntBE(Math.floor(atMs), TIME_OFFSET, TIME_BYTES)
    const isNew = this.#join(record, 0)
    this.#evict()
    return isNew
  }

  /** Removes the record of a part. Another member that has it brings it back. */
  remove(key: string, part: string): void {
    const id = idOf(key, part)
    const bucket = this.#buckets.get(id[0]!)
    const offset = bucket ? search(bucket, id, 0) : -1
    if (bucket === undefined || offset < 0) return
    bucket.bytes.copyWithin(offset, offset + RECORD_BYTES, bucket.length)
    bucket.length -= RECORD_BYTES
    bucket.digest = undefined
    if (bucket.length === 0) this.#buckets.delete(id[0]!)
    this.size--
    this.revision++
  }

  /** Merges all or part of an encoded log. Returns the places of the keys that changed, or `undefined` if the bytes are malformed. */
  merge(encoded: Uint8Array, wallNow: UnixMs): ReadonlySet<number> | undefined {
    const count = (encoded.length - TIME_BYTES) / RECORD_BYTES
    if (!Number.isInteger(count) || count > MAX_LOGGED_DELETIONS) return undefined
    const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length)
    const horizonMs = bytes.readUIntBE(0, TIME_BYTES)
    // A horizon in the future would keep new deletions out of the log.
    if (horizonMs <= wallNow) this.#forget(horizonMs)
    const places = new Set<number>()
    for (let offset = TIME_BYTES, index = -1; offset < bytes.length; ) {
      // A member that joins again mostly has the same buckets, and comparing one is much faster than merging it.
      const known = bytes[offset] === index ? undefined : this.#buckets.get(bytes[offset]!)
      index = bytes[offset]!
      if (known?.bytes.subarray(0, known.length).equals(bytes.subarray(offset, offset + known.length))) {
        offset += known.length
        continue
      }
      if (this.#accepts(upToAt(bytes, offset), timeAt(bytes, offset), wallNow) && this.#join(bytes, offset))
        places.add(bytes.readUInt32BE(offset + PLACE_OFFSET))
      offset += RECORD_BYTES
    }
    this.#evict()
    return places
  }

  encode(): Uint8Array {
    return this.#withHorizon(this.#records(() => true))
  }

  /** The records of the buckets that differ from those of another log, as logs of at most `maxBytes` each. There is at least one. */
  *encodeUnlike(sums: BucketSums, maxBytes: number): Generator<Uint8Array, void> {
    const own = this.sums()
    const records = Buffer.concat(this.#records((index) => own[index] !== sums[index]))
    const step = RECORD_BYTES * Math.floor((maxBytes - TIME_BYTES) / RECORD_BYTES)
    for (let offset = 0; offset === 0 || offset < records.length; offset += step)
      yield this.#withHorizon([records.subarray(offset, offset + step)])
  }

  /** The digest of each bucket; 0 for an empty one. */
  sums(): BucketSums {
    const sums = new Float64Array(BUCKETS)
    for (const [index, bucket] of this.#buckets) {
      bucket.digest ??= digestOf(bucket.bytes.subarray(0, bucket.length))
      sums[index] = bucket.digest
    }
    return sums
  }

  #records(isWanted: (index: number) => boolean): Uint8Array[] {
    return [...this.#buckets].flatMap(([index, { bytes, length }]) =>
      isWanted(index) ? [bytes.subarray(0, length)] : [],
    )
  }

  #withHorizon(records: readonly Uint8Array[]): Uint8Array {
    const horizon = Buffer.alloc(TIME_BYTES)
    horizon.writeUIntBE(this.horizonMs, 0, TIME_BYTES)
    return Buffer.concat([horizon, ...records])
  }

  #accepts(upTo: number, atMs: number, wallNow: UnixMs): boolean {
    return Number.isSafeInteger(upTo) && upTo >= 0 && atMs > this.horizonMs && isPlausible(atMs, wallNow)
  }

  /** Joins the record at an offset of `source` with the log. Returns whether that changed anything. */
  #join(source: Buffer, start: number): boolean {
    const index = source[start]!
    const bucket = this.#buckets.get(index) ?? { bytes: Buffer.alloc(0), length: 0, digest: undefined }
    const offset = search(bucket, source, start)
    const [upTo, atMs] = [upToAt(source, start), timeAt(source, start)]
    if (offset < 0) {
      source.copy(makeRoom(bucket, ~offset), ~offset, start, start + RECORD_BYTES)
      this.#buckets.set(index, bucket)
      this.size++
    } else {
      const [knownUpTo, knownAtMs] = [upToAt(bucket.bytes, offset), timeAt(bucket.bytes, offset)]
      if (upTo <= knownUpTo && atMs <= knownAtMs) return false
      bucket.bytes.writeDoubleBE(Math.max(upTo, knownUpTo), offset + UP_TO_OFFSET)
      bucket.bytes.writeUIntBE(Math.max(atMs, knownAtMs), offset + TIME_OFFSET, TIME_BYTES)
    }
    bucket.digest = undefined
    this.revision++
    return true
  }

  /** Frees an eighth at a time, so that the cost of sorting is spread over many deletions. */
  #evict(): void {
    if (this.size <= this.#maxSize) return
    const times = new Float64Array(this.size)
    let count = 0
    for (const { bytes, length } of this.#buckets.values())
      for (let offset = 0; offset < length; offset += RECORD_BYTES) times[count++] = timeAt(bytes, offset)
    this.#forget(times.sort()[this.size - Math.floor((7 * this.#maxSize) / 8) - 1]!)
  }

  #forget(horizonMs: number): void {
    if (horizonMs <= this.horizonMs) return
    this.horizonMs = horizonMs
    this.revision++
    for (const [index, bucket] of this.#buckets) {
      const { bytes, length } = bucket
      let kept = 0
      for (let offset = 0; offset < length; offset += RECORD_BYTES) {
        if (timeAt(bytes, offset) <= horizonMs) continue
        bytes.copyWithin(kept, offset, offset + RECORD_BYTES)
        kept += RECORD_BYTES
      }
      this.size -= (length - kept) / RECORD_BYTES
      bucket.length = kept
      bucket.digest = undefined
      if (kept === 0) this.#buckets.delete(index)
    }
  }
}

/** The offset of the record with the id at `start` of `source`. If there is none, the bitwise complement of where it belongs. */
function search({ bytes, length }: Bucket, source: Buffer, start: number): number {
  const [high, low] = [source.readUInt32BE(start), source.readUInt32BE(start + 4)]
  let from = 0
  let to = length / RECORD_BYTES
  while (from < to) {
    const middle = (from + to) >>> 1
    const offset = middle * RECORD_BYTES
    const order = bytes.readUInt32BE(offset) - high || bytes.readUInt32BE(offset + 4) - low
    if (order === 0) return offset
    if (order < 0) from = middle + 1
    else to = middle
  }
  return ~(from * RECORD_BYTES)
}

/** Opens a gap for one record, and returns the bytes of the bucket. */
function makeRoom(bucket: Bucket, offset: number): Buffer {
  const { bytes, length } = bucket
  if (length === bytes.length) {
    bucket.bytes = Buffer.alloc(length + RECORD_BYTES * (4 + Math.floor(length / RECORD_BYTES / 8)))
    bucket.bytes.set(bytes)
  }
  bucket.length += RECORD_BYTES
  return bucket.bytes.copyWithin(offset + RECORD_BYTES, offset, length)
}
