/**
 * The messages that stores exchange over a connection. The first byte is the kind. Unknown kinds are ignored, so that
 * later versions can add more. Integers are big-endian, and a digest has six bytes.
 */
import { ByteReader, ByteWriter, encodeText } from '@hearsay/encoding'
import { BUCKETS, type BucketSums, digestOf } from '../replica/digests.ts'
import type { NameRange } from './overlay.ts'

/** The kinds of messages. 10 is a fragment of a channel's message. */
const Kind = {
  pairs: 1,
  receipt: 2,
  totals: 3,
  buckets: 4,
  keys: 5,
  differences: 6,
  relayed: 7,
  'log-buckets': 8,
  'log-records': 9,
  'check-result': 11,
  'value-buckets': 12,
  'value-differences': 13,
} as const

/** Maximum size of a pair sent over a direct connection. Stores that hold a larger one also exchange full states. */
export const MAX_PAIR_BYTES = 16 * 1024 * 1024
/** Maximum size of a direct message that carries no values. */
export const MAX_QUESTION_BYTES = 1024 * 1024
/** Maximum length of a bound in a range of member names. A name has at most 255 bytes. */
export const MAX_RANGE_BOUND_BYTES = 512
/** Maximum number of value types in one comparison. */
export const MAX_COMPARED_TYPES = 256
/** Maximum number of buckets in which the entries of one large value are compared. */
export const MAX_VALUE_BUCKETS = 1024

/** The ids of a sync's requests start here. Lower ones belong to broadcasts. */
export const FIRST_SYNC_ID = 0x8000_0000

/**
 * Returns the offset of a process's first receipt id. It differs between processes, so that a late receipt matches no
 * request of a restarted member with the same name.
 */
export const receiptOffsetAt = (startedAt: number): number => digestOf(String(startedAt)) % (FIRST_SYNC_ID / 2)

/** A batch of changes or whole values. */
export interface PairsMessage {
  readonly kind: 'pairs'
  /** Whether the pairs are the sender's whole values, as opposed to deltas. */
  readonly isWhole: boolean
  /**
   * Whether a broadcast tree delivers these changes to every other member, so that the receiver need not gossip them.
   */
  readonly isRouted: boolean
  /** Set for routed changes that a new member may have missed. It passes those that it did miss to its successor. */
  readonly isCatchUp?: boolean | undefined
  /** The range of member names to which the receiver must relay the batch. */
  readonly range?: NameRange | undefined
  /** The id of the receipt to send once all pairs are merged, or 0 if no receipt is requested. */
  readonly receipt: number
  /** The pairs, encoded in the full-state layout. */
  readonly pairs: Uint8Array
}

/** Announces that the sender has begun to leave, so that its copy of the store no longer counts. */
export interface LeavingMessage {
  readonly kind: 'leaving'
  /** Whether the sender has saved everything that it had received before its first notice. */
  readonly isSaved: boolean
}

/** Confirms that the pairs of a message have been merged. */
export interface ReceiptMessage {
  /**
   * `relayed` also confirms that the batch was forwarded to its name range. A plain `receipt` means that it was not
   * relayed.
   */
  readonly kind: 'receipt' | 'relayed'
  readonly receipt: number
  /** Positions of the rejected pairs. */
  readonly refused: readonly number[]
}

/** Starts a comparison. Carries one digest of all values of each type, keyed by the digest of the codec id. */
export interface TotalsMessage {
  readonly kind: 'totals'
  readonly totals: ReadonlyMap<number, number>
}

/** The reply to `totals`: the bucket digests of the types whose totals differ. It is empty if the stores agree. */
export interface BucketsMessage {
  readonly kind: 'buckets'
  readonly types: ReadonlyMap<number, BucketSums>
}

/** The key digests of one differing bucket, indexed by key hash (`placeOf`). */
export interface BucketKeys {
  readonly codec: number
  readonly bucket: number
  readonly digests: ReadonlyMap<number, number>
}

/** The reply to `buckets`: the key digests of the buckets that differ. */
export interface KeysMessage {
  readonly kind: 'keys'
  /** Whether the sender has dropped changes that were meant for the receiver. */
  readonly isLossy: boolean
  readonly buckets: readonly BucketKeys[]
}

/** The reply to `keys`: the hashes of the keys that differ. Both sides then send their values of these keys. */
export interface DifferencesMessage {
  readonly kind: 'differences'
  readonly places: ReadonlySet<number>
}

/** The bucket digests of a deletion log. The receiver replies with its records in the buckets that differ. */
export interface LogBucketsMessage {
  readonly kind: 'log-buckets'
  /** Whether this message is a reply to `log-buckets`, and so must not be answered with another one. */
  readonly isAnswer: boolean
  readonly sums: BucketSums
}

/** A part of a deletion log. */
export interface LogRecordsMessage {
  readonly kind: 'log-records'
  readonly records: Uint8Array
}

/** The digests of the buckets of one value's entries. An empty bucket has the digest 0. */
export interface ValueBucketsMessage {
  readonly kind: 'value-buckets'
  readonly id: number
  readonly key: string
  readonly digests: readonly number[]
}

/** The reply to a channel's check or to `value-buckets`: the positions of the digests that differ. */
export interface PositionsMessage {
  readonly kind: 'check-result' | 'value-differences'
  readonly id: number
  readonly positions: readonly number[]
}

export type SyncRequestOrReply = ValueBucketsMessage | PositionsMessage | ReceiptMessage

/** Any message between two stores. */
export type StoreMessage =
  | PairsMessage
  | LeavingMessage
  | ReceiptMessage
  | TotalsMessage
  | BucketsMessage
  | KeysMessage
  | DifferencesMessage
  | LogBucketsMessage
  | LogRecordsMessage
  | ValueBucketsMessage
  | PositionsMessage

/** The flags of a {@link PairsMessage}. */
const WHOLE = 1
const ROUTED = 2
/** The batch has two names, each prefixed with NUL: the bounds of a name range. */
const RANGE = 4
/** The batch is empty, and stands for a {@link LeavingMessage}. */
const LEAVING = 8
const CATCH_UP = 16

/** Encodes a {@link PairsMessage}. `pairs` has the layout of a full state. */
export function encodeBatch(
  pairs: Uint8Array,
  { isWhole, isRouted, isCatchUp, receipt, range }: Omit<PairsMessage, 'kind' | 'pairs'>,
): Uint8Array {
  const flags = (isWhole ? WHOLE : 0) | (isRouted ? ROUTED : 0) | (range ? RANGE : 0) | (isCatchUp ? CATCH_UP : 0)
  return writeBatch(flags, receipt, range ? [range.from, range.to] : [], pairs)
}

function writeBatch(flags: number, receipt: number, names: readonly string[], pairs: Uint8Array): Uint8Array {
  const bounds = names.map((name) => encodeText(`\0${name}`))
  const out = new ByteWriter(bounds.reduce((bytes, bound) => bytes + 2 + bound.length, 8 + pairs.length))
  out.u8(Kind.pairs)
  out.u8(flags)
  out.u32(receipt)
  out.u16(bounds.length)
  for (const bound of bounds) {
    out.u16(bound.length)
    out.bytes(bound)
  }
  out.bytes(pairs)
  return out.finish()
}

/**
 * The handshake message of a connection: an empty batch for an empty name range. A member that can relay replies with
 * `relayed`.
 */
export const GREETING: Uint8Array = encodeBatch(new Uint8Array(0), {
  isWhole: false,
  isRouted: true,
  receipt: 0xffff_ffff,
  range: { from: '', to: '' },
})

/** A message without an effect, whose acknowledgement shows that earlier ones have arrived. */
export const EMPTY_BATCH: Uint8Array = writeBatch(ROUTED, 0, [], new Uint8Array(0))

export const LEAVE_NOTICE: Uint8Array = writeBatch(LEAVING, 0, [], new Uint8Array(0))
export const SAVED_NOTICE: Uint8Array = writeBatch(LEAVING, 1, [], new Uint8Array(0))

/** Encodes any message that is not a batch. */
export function encodeStoreMessage(message: Exclude<StoreMessage, PairsMessage | LeavingMessage>): Uint8Array {
  const out = new ByteWriter()
  out.u8(Kind[message.kind])
  switch (message.kind) {
    case 'receipt':
    case 'relayed':
      out.u32(message.receipt)
      for (const position of message.refused) out.u32(position)
      break
    case 'totals':
      for (const [codec, total] of message.totals) {
        writeDigest(out, codec)
        writeDigest(out, total)
      }
      break
    case 'buckets':
      for (const [codec, sums] of message.types) {
        writeDigest(out, codec)
        for (const sum of sums) writeDigest(out, sum)
      }
      break
    case 'keys':
      out.u8(message.isLossy ? 1 : 0)
      for (const { codec, bucket, digests } of message.buckets) {
        writeDigest(out, codec)
        out.u8(bucket)
        out.u32(digests.size)
        for (const [place, digest] of digests) {
          out.u32(place)
          writeDigest(out, digest)
        }
      }
      break
    case 'differences':
      for (const place of message.places) out.u32(place)
      break
    case 'log-buckets':
      out.u8(message.isAnswer ? 1 : 0)
      for (const sum of message.sums) writeDigest(out, sum)
      break
    case 'log-records':
      out.bytes(message.records)
      break
    case 'value-buckets':
      out.u32(message.id)
      out.u16(message.digests.length)
      for (const digest of message.digests) writeDigest(out, digest)
      out.bytes(encodeText(message.key))
      break
    case 'check-result':
    case 'value-differences':
      out.u32(message.id)
      for (const position of message.positions) out.u16(position)
      break
  }
  return out.finish()
}

/**
 * Decodes a message, or returns `undefined` for an unknown kind. The pairs are a view of `payload`. Throws a
 * DecodeError if malformed.
 */
export function decodeStoreMessage(payload: Uint8Array): StoreMessage | undefined {
  const reader = new ByteReader(payload)
  const kind = reader.u8()
  if (kind !== Kind.pairs && payload.length > MAX_QUESTION_BYTES)
    reader.fail('malformed', `the message is too large: ${payload.length} bytes`)
  switch (kind) {
    case Kind.pairs:
      return readPairs(reader)
    case Kind.receipt:
    case Kind.relayed: {
      const receipt = reader.u32()
      const refused = readAll(reader, () => reader.u32())
      return { kind: kind === Kind.receipt ? 'receipt' : 'relayed', receipt, refused }
    }
    case Kind.totals:
      return { kind: 'totals', totals: readTypes(reader, () => readDigest(reader)) }
    case Kind.buckets: {
      const sums = (): BucketSums => Float64Array.from({ length: BUCKETS }, () => readDigest(reader))
      return { kind: 'buckets', types: readTypes(reader, sums) }
    }
    case Kind.keys: {
      const isLossy = reader.u8() !== 0
      return { kind: 'keys', isLossy, buckets: readAll(reader, () => readBucket(reader)) }
    }
    case Kind.differences:
      return { kind: 'differences', places: new Set(readAll(reader, () => reader.u32())) }
    case Kind['log-buckets']: {
      const isAnswer = reader.u8() !== 0
      return { kind: 'log-buckets', isAnswer, sums: Float64Array.from({ length: BUCKETS }, () => readDigest(reader)) }
    }
    case Kind['log-records']:
      return { kind: 'log-records', records: reader.rest() }
    case Kind['value-buckets']:
      return readValueBuckets(reader)
    case Kind['check-result']:
    case Kind['value-differences']: {
      const [id, positions] = [reader.u32(), readAll(reader, () => reader.u16())]
      return { kind: kind === Kind['check-result'] ? 'check-result' : 'value-differences', id, positions }
    }
    default:
      return undefined
  }
}

function readValueBuckets(reader: ByteReader): ValueBucketsMessage {
  const [id, length] = [reader.u32(), reader.u16()]
  if (length === 0 || length > MAX_VALUE_BUCKETS) reader.fail('malformed', `a value cannot have ${length} buckets`)
  const digests = Array.from({ length }, () => readDigest(reader))
  return { kind: 'value-buckets', id, digests, key: reader.text(reader.remaining) }
}

function readPairs(reader: ByteReader): PairsMessage | LeavingMessage {
  const flags = reader.u8()
  const receipt = reader.u32()
  const count = reader.u16()
  const hasRange = (flags & RANGE) !== 0
  if (count !== (hasRange ? 2 : 0)) reader.fail('malformed', `a batch cannot have ${count} names`)
  if (flags === LEAVING) return { kind: 'leaving', isSaved: receipt === 1 }
  const range = hasRange ? { from: readBound(reader), to: readBound(reader) } : undefined
  const [isWhole, isRouted] = [(flags & WHOLE) !== 0, (flags & ROUTED) !== 0]
  const isCatchUp = (flags & CATCH_UP) !== 0 || undefined
  return { kind: 'pairs', isWhole, isRouted, isCatchUp, receipt, range, pairs: reader.rest() }
}

function readBound(reader: ByteReader): string {
  const length = reader.u16() - 1
  if (length < 0 || length > MAX_RANGE_BOUND_BYTES || reader.u8() !== 0)
    reader.fail('malformed', `invalid range bound of ${length} bytes`)
  return reader.text(length)
}

function readAll<T>(reader: ByteReader, read: () => T): T[] {
  const all: T[] = []
  while (reader.remaining > 0) all.push(read())
  return all
}

function readTypes<T>(reader: ByteReader, read: () => T): Map<number, T> {
  const types = new Map<number, T>()
  while (reader.remaining > 0) {
    if (types.size >= MAX_COMPARED_TYPES) reader.fail('malformed', `more than ${MAX_COMPARED_TYPES} value types`)
    types.set(readDigest(reader), read())
  }
  return types
}

function readBucket(reader: ByteReader): BucketKeys {
  const codec = readDigest(reader)
  const bucket = reader.u8()
  const count = reader.u32()
  const digests = new Map<number, number>()
  for (let index = 0; index < count; index++) digests.set(reader.u32(), readDigest(reader))
  return { codec, bucket, digests }
}

const HIGH = 2 ** 32

export function writeDigest(out: ByteWriter, digest: number): void {
  out.u16(Math.floor(digest / HIGH))
  out.u32(digest % HIGH)
}

export const readDigest = (reader: ByteReader): number => reader.u16() * HIGH + reader.u32()
