/**
 * The deletion log: a fixed-size record of each deletion, which outlives the tombstone. A member that was offline for
 * longer than the tombstone retention still has the deleted data, and the log distinguishes that data from writes that
 * the others have not seen yet. Data is removed only if a record covers it, so a missing or truncated log can resurrect
 * data, but cannot lose any.
 *
 * The log is a CRDT: records with the same id merge by taking the maximum, and so does the horizon.
 *
 *     log:     <6> horizon, records
 *     record:  <8> id   <4> place of the key   <8> `upTo` as a float   <6> `atMs`
 */
import { hash } from 'node:crypto'
import { encodeText } from '@hearsay/encoding'
import { isPlausible, type UnixMs } from '../types/system.ts'
import type { Removal } from '../types/value-type.ts'
import { BUCKETS, type BucketSums, digestOf, placeOf } from './digests.ts'

/**
 * Maximum number of records in the deletion log, at 26 bytes each. On overflow, the oldest eighth is discarded.
 * @limit
 */
export const MAX_LOGGED_DELETIONS = 262_144

/** Maximum number of changed records that are tracked between two saves. Beyond it, the whole log is saved. */
export const MAX_UNSAVED_DELETIONS = 16_384

/** Number of records that are merged per step, which takes a few milliseconds. */
export const RECORDS_PER_STEP = 2048

const TIME_BYTES = 6
const PLACE_OFFSET = 8
const UP_TO_OFFSET = 12
const TIME_OFFSET = 20
const RECORD_BYTES = TIME_OFFSET + TIME_BYTES

/** Smallest size of the filter. It has at least a byte for each record, so at most an eighth of its bits are set. */
const MIN_FILTER_BYTES = 64

/** An encoded log without records or a horizon. */
export const EMPTY_LOG: Uint8Array = new Uint8Array(TIME_BYTES)

/** A removal as stored in the log, without the name of its part. */
export type LoggedRemoval = Omit<Removal, 'part'>

/**
 * A hash bucket: the records whose ids have the same first byte. They are sorted by id, so that the encoding is
 * canonical.
 */
interface Bucket {
  bytes: Buffer
  /** Bytes in use. */
  length: number
  digest: number | undefined
}

/**
 * Reads a record's time. An eviction does this twice per record, and the methods of `Buffer` are several times slower.
 */
function timeAt(bytes: Buffer, offset: number): number {
  const at = offset + TIME_OFFSET
  const high = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!
  return high * 2 ** 24 + ((bytes[at + 3]! << 16) | (bytes[at + 4]! << 8) | bytes[at + 5]!)
}
const upToAt = (bytes: Buffer, offset: number): number => bytes.readDoubleBE(offset + UP_TO_OFFSET)

/**
 * Returns a record id. The hash is cryptographic, because names may come from users and a collision would remove live
 * data.
 */
const idOf = (key: string, part: string): Buffer => hash('sha256', encodeText(`${key.length} ${key}${part}`), 'buffer')

export class DeletionLog {
  // Invariants: `size` counts the records, and exceeds neither `#maxSize` nor the filter's length. Each record is after
  // `horizonMs`, not after `latestMs`, and has its bit in `#filter`. No bucket is empty, and a cached digest is
  // current.
  readonly #buckets = new Map<number, Bucket>()
  readonly #maxSize: number
  /** A bitmap with a bit set for the place of each record. Its length is a power of two. */
  #filter = new Uint8Array(MIN_FILTER_BYTES)
  /** Ids of the records changed since the last {@link takeChanges}, or `undefined` if changes are not being tracked. */
  #changedIds: Set<bigint> | undefined
  /** Number of records. */
  size = 0
  /** Records up to this time have been evicted because the log was full. 0 if none have been evicted. */
  horizonMs = 0
  /** Upper bound of all timestamps in the log, including those of the deleted writes. */
  latestMs = 0
  /** A counter that increases with each change. */
  revision = 0

  constructor(maxSize: number = MAX_LOGGED_DELETIONS) {
    this.#maxSize = maxSize
  }

  /** Whether the log has no records and has never evicted any, so that it need not be sent or saved. */
  get isEmpty(): boolean {
    return this.size === 0 && this.horizonMs === 0
  }

  /** Length of {@link encode}. */
  get sizeBytes(): number {
    return TIME_BYTES + this.size * RECORD_BYTES
  }

  /** Returns false only if the key has no records. Most keys have none, and this check needs no SHA-256. */
  mayHave(key: string): boolean {
    if (this.size === 0) return false
    const place = placeOf(key)
    return (this.#filter[(place >>> 3) & (this.#filter.length - 1)]! & (1 << (place & 7))) !== 0
  }

  find(key: string, part: string): LoggedRemoval | undefined {
    if (!this.mayHave(key)) return undefined
    const id = idOf(key, part)
    const bucket = this.#buckets.get(id[0]!)
    const offset = bucket ? search(bucket, id, 0) : -1
    return bucket && offset >= 0
      ? { upTo: upToAt(bucket.bytes, offset), atMs: timeAt(bucket.bytes, offset) }
      : undefined
  }

  /** Adds a record. Returns whether the log has changed. */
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

  /** Removes the record of a part locally. Synchronizing with a member that still has the record restores it. */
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
    // Incremental saves cannot express a removal, so force a full save.
    this.#changedIds = undefined
  }

  /**
   * Merges all or part of an encoded log. Returns the hashes (`placeOf`) of the affected keys, or `undefined` if it is
   * malformed.
   */
  merge(encoded: Uint8Array, wallNow: UnixMs): ReadonlySet<number> | undefined {
    if (!isValidLog(encoded)) return undefined
    const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length)
    const horizonMs = bytes.readUIntBE(0, TIME_BYTES)
    // Ignore an eviction horizon in the future, which would make the log reject new deletions.
    if (horizonMs <= wallNow) this.#forget(horizonMs)
    const places = new Set<number>()
    for (let offset = TIME_BYTES; offset < bytes.length; offset += RECORD_BYTES)
      if (this.#accepts(upToAt(bytes, offset), timeAt(bytes, offset), wallNow) && this.#join(bytes, offset))
        places.add(bytes.readUInt32BE(offset + PLACE_OFFSET))
    this.#evict()
    return places
  }

  /**
   * Copies an encoded log, omitting the buckets that this log already has. For a rejoining member, that is most of
   * them.
   */
  withoutKnown(encoded: Uint8Array): Uint8Array {
    if (!isValidLog(encoded)) return new Uint8Array(encoded)
    const kept: Uint8Array[] = []
    let keptFrom = 0
    for (let offset = TIME_BYTES, index = -1; offset < encoded.length;) {
      const known = encoded[offset] === index ? undefined : this.#buckets.get(encoded[offset]!)
      index = encoded[offset]!
      if (known?.bytes.subarray(0, known.length).equals(encoded.subarray(offset, offset + known.length))) {
        kept.push(encoded.subarray(keptFrom, offset))
        offset += known.length
        keptFrom = offset
      } else offset += RECORD_BYTES
    }
    return Buffer.concat([...kept, encoded.subarray(keptFrom)])
  }

  encode(): Uint8Array {
    return Buffer.concat(this.chunks())
  }

  /** The bytes of {@link encode}, as views that are valid until the next change. */
  chunks(): readonly Uint8Array[] {
    return [this.#withHorizon([]), ...this.#records(() => true)]
  }

  /**
   * Returns the horizon and the records changed since the last call, as an encoded log. Returns `undefined` if the
   * whole log must be saved: on the first call, after too many changes, and after a record was removed other than by
   * eviction.
   */
  takeChanges(): Uint8Array | undefined {
    const ids = this.#changedIds
    this.#changedIds = new Set()
    if (ids === undefined) return undefined
    const records = Buffer.alloc(ids.size * RECORD_BYTES)
    let length = 0
    for (const id of ids) {
      records.writeBigUInt64BE(id, length)
      const bucket = this.#buckets.get(records[length]!)
      const offset = bucket ? search(bucket, records, length) : -1
      if (bucket && offset >= 0) length += bucket.bytes.copy(records, length, offset, offset + RECORD_BYTES)
    }
    return this.#withHorizon([records.subarray(0, length)])
  }

  /**
   * Yields the records in the buckets that differ from `sums`, as one or more encoded logs of at most `maxBytes` each.
   */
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

  /** Merges the record at offset `start` of `source` into the log. Returns whether the log has changed. */
  #join(source: Buffer, start: number): boolean {
    const index = source[start]!
    const bucket = this.#buckets.get(index) ?? { bytes: Buffer.alloc(0), length: 0, digest: undefined }
    const offset = search(bucket, source, start)
    const [upTo, atMs] = [upToAt(source, start), timeAt(source, start)]
    if (offset < 0) {
      source.copy(makeRoom(bucket, ~offset), ~offset, start, start + RECORD_BYTES)
      this.#buckets.set(index, bucket)
      if (++this.size > this.#filter.length) this.#rebuildFilter()
      else this.#addToFilter(source, start)
    } else {
      const [knownUpTo, knownAtMs] = [upToAt(bucket.bytes, offset), timeAt(bucket.bytes, offset)]
      if (upTo <= knownUpTo && atMs <= knownAtMs) return false
      bucket.bytes.writeDoubleBE(Math.max(upTo, knownUpTo), offset + UP_TO_OFFSET)
      bucket.bytes.writeUIntBE(Math.max(atMs, knownAtMs), offset + TIME_OFFSET, TIME_BYTES)
    }
    bucket.digest = undefined
    if (this.#changedIds && this.#changedIds.add(source.readBigUInt64BE(start)).size > MAX_UNSAVED_DELETIONS)
      this.#changedIds = undefined
    // An `upTo` beyond 48 bits is not a timestamp.
    this.latestMs = Math.max(this.latestMs, atMs, upTo < 2 ** (8 * TIME_BYTES) ? upTo : 0)
    this.revision++
    return true
  }

  #addToFilter(records: Buffer, offset: number): void {
    const place = records.readUInt32BE(offset + PLACE_OFFSET)
    this.#filter[(place >>> 3) & (this.#filter.length - 1)]! |= 1 << (place & 7)
  }

  /** Sizes the filter for the current records, and clears the bits of those that are gone. */
  #rebuildFilter(): void {
    let sizeBytes = MIN_FILTER_BYTES
    while (sizeBytes < this.size) sizeBytes *= 2
    this.#filter = new Uint8Array(sizeBytes)
    for (const { bytes, length } of this.#buckets.values())
      for (let offset = 0; offset < length; offset += RECORD_BYTES) this.#addToFilter(bytes, offset)
  }

  /**
   * Evicts the oldest eighth of a full log, so that the cost of scanning all records is amortized over many deletions.
   */
  #evict(): void {
    if (this.size <= this.#maxSize) return
    const times = new Float64Array(this.size)
    let count = 0
    for (const { bytes, length } of this.#buckets.values())
      for (let offset = 0; offset < length; offset += RECORD_BYTES) times[count++] = timeAt(bytes, offset)
    this.#forget(timeOfRank(times, this.size - Math.floor((7 * this.#maxSize) / 8) - 1))
  }

  #forget(horizonMs: number): void {
    if (horizonMs <= this.horizonMs) return
    this.horizonMs = horizonMs
    this.revision++
    for (const [index, bucket] of this.#buckets) {
      const kept = keepAfter(bucket, horizonMs)
      this.size -= (bucket.length - kept) / RECORD_BYTES
      bucket.length = kept
      bucket.digest = undefined
      if (kept === 0) this.#buckets.delete(index)
    }
    this.#rebuildFilter()
  }
}

/** Whether bytes have the length of an encoded log. */
export function isValidLog({ length }: Uint8Array): boolean {
  const count = (length - TIME_BYTES) / RECORD_BYTES
  return Number.isInteger(count) && count <= MAX_LOGGED_DELETIONS
}

/** Whether an encoded log records no deletions but those of `keys`. A record names its key only by a hash. */
export function coversOnly(encoded: Uint8Array, keys: readonly string[]): boolean {
  const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length)
  if (!isValidLog(bytes) || bytes.readUIntBE(0, TIME_BYTES) > 0) return false
  const places = new Set(keys.map(placeOf))
  for (let offset = TIME_BYTES; offset < bytes.length; offset += RECORD_BYTES)
    if (!places.has(bytes.readUInt32BE(offset + PLACE_OFFSET))) return false
  return true
}

/**
 * Splits an encoded log into one or more logs of at most {@link RECORDS_PER_STEP} records. A malformed log is not
 * split.
 */
export function* splitLog(encoded: Uint8Array): Generator<Uint8Array, void> {
  const stepBytes = RECORDS_PER_STEP * RECORD_BYTES
  if (encoded.length <= TIME_BYTES + stepBytes || !isValidLog(encoded)) return yield encoded
  for (let start = TIME_BYTES; start < encoded.length; start += stepBytes)
    yield Buffer.concat([encoded.subarray(0, TIME_BYTES), encoded.subarray(start, start + stepBytes)])
}

/** Concatenates two encoded logs, keeping the horizon of the later one. An id may occur twice in the result. */
export const concatLogs = (earlier: Uint8Array, later: Uint8Array): Uint8Array =>
  Buffer.concat([later, earlier.subarray(TIME_BYTES)])

/**
 * Returns the time at index `rank` in sorted order, by radix selection with 16 bits per pass, which is several times
 * faster than sorting.
 */
function timeOfRank(times: Float64Array, rank: number): number {
  let from = 0
  let left = rank
  for (const width of [2 ** 32, 2 ** 16, 1]) {
    const counts = countDigits(times, from, width)
    let digit = 0
    while (left >= counts[digit]!) left -= counts[digit++]!
    from += digit * width
  }
  return from
}

function countDigits(times: Float64Array, from: number, width: number): Uint32Array {
  const counts = new Uint32Array(2 ** 16)
  for (let index = 0; index < times.length; index++) {
    const digit = Math.floor((times[index]! - from) / width)
    if (digit >= 0 && digit < counts.length) counts[digit]!++
  }
  return counts
}

/** Compacts a bucket to the records later than `horizonMs`, copying them in runs. Returns their length in bytes. */
function keepAfter({ bytes, length }: Bucket, horizonMs: number): number {
  let kept = 0
  let runStart = 0
  for (let offset = 0; offset <= length; offset += RECORD_BYTES) {
    if (offset < length && timeAt(bytes, offset) > horizonMs) continue
    if (kept < runStart) bytes.copyWithin(kept, runStart, offset)
    kept += offset - runStart
    runStart = offset + RECORD_BYTES
  }
  return kept
}

/**
 * Returns the offset of the record whose id is at `start` of `source`, or the bitwise complement of its insertion
 * point.
 */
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

/** Shifts a bucket's records to free space for one record at `offset`. Returns the bucket's buffer. */
function makeRoom(bucket: Bucket, offset: number): Buffer {
  const { bytes, length } = bucket
  if (length === bytes.length) {
    bucket.bytes = Buffer.alloc(length + RECORD_BYTES * (4 + Math.floor(length / RECORD_BYTES / 8)))
    bucket.bytes.set(bytes)
  }
  bucket.length += RECORD_BYTES
  return bucket.bytes.copyWithin(offset + RECORD_BYTES, offset, length)
}
