/**
 * Decodes a ring from snappy-compressed protobuf. Data that is unchanged from an earlier version is shared instead of
 * decoded again.
 */
import { BytePages, DecodeError, FieldReader, RepeatedUint32, TextCache, uncompressSnappy } from '@hearsay/encoding'
import { concatBytes, WireType } from '@hearsay/encoding/internal'
import { CONTINUATION_BITS, LONG, MapField } from './encode.ts'
import {
  Field,
  INSTANCES,
  InstanceDesc,
  type InstanceFields,
  instanceNames,
  type Places,
  ReceivedEntry,
  sameTokens,
} from './instance-desc.ts'
import { RingDesc } from './ring-desc.ts'

/** Maximum uncompressed size of a ring to decode. 20,000 instances with 512 tokens each take 50 MB. @limit */
export const MAX_RING_BYTES = 64 * 1024 * 1024

/** Size of the scratch buffer for heartbeats, enough for an instance with 3,000 tokens. */
const HEARTBEAT_BYTES = 16 * 1024

/**
 * Maximum instances decoded per step: about 0.2 ms at 512 tokens each. `BYTES_A_STEP` ends a step earlier for larger
 * entries.
 */
const INSTANCES_A_STEP = 32
const BYTES_A_STEP = 96 * 1024

// Scratch buffer for decompressing heartbeats, whose bytes are not retained. Allocating one per message would double
// the time.
const scratch = new Uint8Array(HEARTBEAT_BYTES)

/**
 * Decodes a ring written by {@link encodeRing} or by a Go peer. `known`, an earlier version, only saves time and
 * memory. The result does not reference `bytes`. Throws `DecodeError`.
 */
export function decodeRing(bytes: Uint8Array, known: RingDesc = RingDesc.empty): RingDesc {
  const message = uncompressSnappy(bytes, MAX_RING_BYTES, scratch)
  const heartbeat = readHeartbeat(message, known)
  if (heartbeat !== undefined) return heartbeat
  const reader = new RingReader(message.buffer === scratch.buffer ? message.slice() : message, known)
  while (reader.next());
  return reader.finish()
}

/** Like {@link decodeRing}, but yields after every few instances. */
export function* decodeRingInSteps(
  bytes: Uint8Array,
  known: RingDesc = RingDesc.empty,
): Generator<undefined, RingDesc, undefined> {
  const reader = new RingReader(uncompressSnappy(bytes, MAX_RING_BYTES), known)
  do yield
  while (readSome(reader))
  return reader.finish()
}

/** Decodes one step's worth of instances. Returns false at the end of the message. */
function readSome(reader: RingReader): boolean {
  const end = reader.offset + BYTES_A_STEP
  for (let count = 0; count < INSTANCES_A_STEP && reader.offset < end; count++) if (!reader.next()) return false
  return true
}

/** Maximum number of instances in a ring to decode. @limit */
export const MAX_RING_INSTANCES = 131_072

/** Average encoded bytes per token, used to estimate a ring's token count. Nearly all tokens take five bytes. */
const BYTES_A_TOKEN = 4.9

/** Decodes a ring from protobuf, one instance at a time. */
class RingReader {
  readonly #message: Uint8Array
  readonly #fields: FieldReader
  readonly #pair: FieldReader
  readonly #instances: InstanceReader
  readonly #known: RingDesc
  readonly #pages = new BytePages()
  /**
   * Whether entries may reference the message, which keeps all of it in memory. True only for the first version of a
   * ring.
   */
  readonly #sharesMessage: boolean
  readonly #names: string[] = []
  readonly #entries: InstanceDesc[] = []

  /** The reader retains `message`. */
  constructor(message: Uint8Array, known: RingDesc) {
    this.#message = message
    this.#fields = new FieldReader(message)
    this.#pair = new FieldReader(message)
    this.#known = known
    this.#sharesMessage = known.size === 0
    this.#instances = new InstanceReader(
      message,
      this.#sharesMessage ? undefined : this.#pages,
      this.#sharesMessage ? Math.ceil(message.length / BYTES_A_TOKEN) : 0,
    )
  }

  /** Number of bytes read so far. */
  get offset(): number {
    return this.#fields.offset
  }

  /** Decodes the next instance. Returns false at the end of the message. Throws `DecodeError`. */
  next(): boolean {
    const fields = this.#fields
    while (fields.next()) {
      if (fields.number !== INSTANCES) {
        fields.skip()
        continue
      }
      if (this.#entries.length === MAX_RING_INSTANCES)
        throw new DecodeError('too-large', 0, `the ring has more than ${MAX_RING_INSTANCES} instances`)
      this.#readPair(fields.content(), fields.offset)
      return true
    }
    return false
  }

  /** Returns the decoded ring. Call it after {@link next} has returned false. */
  finish(): RingDesc {
    const ring = RingDesc.ofColumns(this.#names, this.#entries, this.#known)
    // `RingDesc.empty` is shared, so `isAbridged` must not be set on it.
    if (ring.size > 0 && ring.size < this.#entries.length) ring.isAbridged = true
    if (this.#sharesMessage) this.#release(ring)
    return ring
  }

  /**
   * If the ring uses at most half of the message, copies those parts so that the message and the large token buffer can
   * be freed.
   */
  #release(ring: RingDesc): void {
    let kept = 0
    ring.forEach((_, { received }) => {
      kept += received?.size ?? 0
    })
    if (2 * kept > this.#message.length) return
    ring.forEach((_, entry) => {
      entry.received = entry.received?.in(this.#pages)
      entry.tokens = entry.tokens.slice()
    })
  }

  #readPair(start: number, end: number): void {
    const fields = this.#pair
    let name = ''
    let entryStart = -1
    let entryEnd = -1
    fields.moveTo(start, end)
    while (fields.next()) {
      if (fields.number === MapField.key) name = fields.text(instanceNames)
      else if (fields.number === MapField.value) {
        entryStart = fields.content()
        entryEnd = fields.offset
      } else fields.skip()
    }
    this.#names.push(name)
    this.#entries.push(
      entryStart < 0 ? new InstanceDesc() : this.#instances.read(entryStart, entryEnd, this.#known.get(name)),
    )
  }
}

/**
 * Allocates a buffer shared by many token lists, because one allocation per list costs as much as decoding it. `free`
 * is the first unused index.
 */
const pageOf = (count: number) => ({ tokens: new Uint32Array(count), free: 0 })
const PAGE_TOKENS = 8192
let commonPage = pageOf(0)

const MAX_LAST_BYTE = 0x0f

/**
 * Decodes packed token lists in ascending order, the usual case. Tokens are spread over 32 bits, so 15 in 16 take five
 * bytes, as do all tokens after the first such one. Five-byte tokens are decoded four at a time.
 */
export class SpreadTokenReader {
  readonly #view: DataView
  #page = commonPage

  /**
   * `count` is the estimated number of tokens. A large count gets one buffer up front: allocating a buffer can trigger
   * a V8 garbage collection, which is cheapest before any entries exist.
   */
  constructor(bytes: Uint8Array, count = 0) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    if (count > PAGE_TOKENS) this.#page = pageOf(count)
  }

  /**
   * Decodes the tokens from `start` to `end`. Returns `undefined` for an unusual list, valid or not, which needs the
   * general decoder.
   */
  read(start: number, end: number): Uint32Array | undefined {
    const most = (end - start) >>> 2
    if (most > PAGE_TOKENS / 4) return undefined
    if (most > this.#page.tokens.length - this.#page.free) {
      commonPage = pageOf(PAGE_TOKENS)
      this.#page = commonPage
    }
    const page = this.#page
    const count = readInto(page.tokens, page.free, this.#view, start, end)
    if (count < 0) return undefined
    const list = page.tokens.subarray(page.free, page.free + count)
    page.free += count
    return list
  }
}

/** Decodes tokens into `tokens` starting at index `first`. Returns their count, or -1 for an unusual list. */
function readInto(tokens: Uint32Array, first: number, view: DataView, start: number, end: number): number {
  let index = first
  let at = start
  let before = -1
  while (at < end && before < LONG) {
    let token = 0
    let byte = 0x80
    for (let shift = 0; byte >= 0x80; shift += 7) {
      if (at === end || shift > 28) return -1
      byte = view.getUint8(at++)
      if (shift === 28 && byte > MAX_LAST_BYTE) return -1
      token |= (byte & 0x7f) << shift
    }
    token >>>= 0
    if (token <= before || index === tokens.length) return -1
    tokens[index++] = token
    before = token
  }
  const rest = (end - at) / 5
  if (!Number.isInteger(rest) || rest > tokens.length - index) return -1
  for (; at <= end - 20; at += 20) {
    const a = view.getInt32(at, true)
    const b = view.getInt32(at + 5, true)
    const c = view.getInt32(at + 10, true)
    const d = view.getInt32(at + 15, true)
    const lastOfA = view.getUint8(at + 4)
    const lastOfB = view.getUint8(at + 9)
    const lastOfC = view.getUint8(at + 14)
    const lastOfD = view.getUint8(at + 19)
    if (
      (a & b & c & d & CONTINUATION_BITS) !== CONTINUATION_BITS ||
      (lastOfA | lastOfB | lastOfC | lastOfD) > MAX_LAST_BYTE
    )
      return -1
    const first = joined(a, lastOfA)
    const second = joined(b, lastOfB)
    const third = joined(c, lastOfC)
    const fourth = joined(d, lastOfD)
    if (first <= before || second <= first || third <= second || fourth <= third) return -1
    tokens[index] = first
    tokens[index + 1] = second
    tokens[index + 2] = third
    tokens[index + 3] = fourth
    index += 4
    before = fourth
  }
  for (; at < end; at += 5) {
    const word = view.getInt32(at, true)
    const last = view.getUint8(at + 4)
    const token = joined(word, last)
    if ((word & CONTINUATION_BITS) !== CONTINUATION_BITS || last > MAX_LAST_BYTE || token <= before) return -1
    tokens[index++] = token
    before = token
  }
  return index - first
}

/**
 * Decodes a five-byte varint whose first four bytes are `word`: combines their 7-bit groups into 14 bits, then into 28.
 */
function joined(word: number, last: number): number {
  const pairs = (word & 0x007f_007f) | ((word >>> 1) & 0x3f80_3f80)
  return ((pairs & 0x3fff) | ((pairs >>> 2) & 0x0fff_c000) | (last << 28)) >>> 0
}

/**
 * Maximum size of one instance or partition entry to decode, enough for 65,536 tokens. A compressed ring can expand to
 * many times its size, and sorting millions of tokens takes seconds.
 */
export const MAX_ENTRY_BYTES: number = 512 * 1024

/** Throws `DecodeError` ('too-large') for an entry above {@link MAX_ENTRY_BYTES}. */
export function assertEntrySize(size: number): void {
  if (size > MAX_ENTRY_BYTES)
    throw new DecodeError(
      'too-large',
      0,
      `the entry is too large: ${size} bytes, and the limit is ${MAX_ENTRY_BYTES} (MAX_ENTRY_BYTES)`,
    )
}

// Interns addresses and zones, which repeat across entries and messages.
const texts = new TextCache()

const empty = new InstanceDesc()
const nowhere: Places = { tokensStart: 0, tokensEnd: 0, dateStart: 0, dateEnd: 0 }

type Writable<T> = { -readonly [K in keyof T]: T[K] }

/**
 * Decodes the entries of a ring from one buffer. A ring has thousands of entries, so temporary allocations are avoided.
 */
export class InstanceReader {
  readonly #bytes: Uint8Array
  readonly #fields: FieldReader
  readonly #spreadTokens: SpreadTokenReader
  readonly #pages: BytePages | undefined
  /** Fields of the entry being decoded. */
  #draft: Writable<InstanceFields> = empty.fields()
  #places: Writable<Places> = { ...nowhere }
  /** Offset of the packed tokens if they are all in one field, otherwise -1. */
  #packedTokens = -1

  /**
   * Entries copy their bytes into `pages` if it is given, and otherwise reference `bytes`. `tokenCount` estimates the
   * total.
   */
  constructor(bytes: Uint8Array, pages: BytePages | undefined, tokenCount: number) {
    this.#bytes = bytes
    this.#fields = new FieldReader(bytes)
    this.#spreadTokens = new SpreadTokenReader(bytes, tokenCount)
    this.#pages = pages
  }

  /**
   * Decodes the entry from `start` to `end`. `known`, the instance's earlier entry, only saves time and memory. Throws
   * `DecodeError`.
   */
  read(start: number, end: number, known?: InstanceDesc): InstanceDesc {
    const timestamp = known?.received?.dateIn(this.#bytes, start, end)
    if (known !== undefined && timestamp !== undefined) return known.withDate(timestamp)
    assertEntrySize(end - start)
    const isInFieldOrder = this.#readFields(start, end)
    const ascending = this.#usualTokens(start, known)
    const tokens = ascending ?? asKnown(this.#anyTokens(start, end), known)
    this.#draft.tokens = tokens
    const entry = new InstanceDesc(this.#draft, ascending)
    // The canonical-form check is deferred until needed, because a newer entry usually arrives first.
    if (isInFieldOrder && (entry.tokens === tokens || tokens.length === 0))
      entry.received = this.#receivedBytes(start, end)
    return entry
  }

  /** Decodes every field except the tokens. Returns whether each field appeared once, in ascending order. */
  #readFields(start: number, end: number): boolean {
    const fields = this.#fields
    const draft: Writable<InstanceFields> = empty.fields()
    const places = { ...nowhere }
    this.#draft = draft
    this.#places = places
    this.#packedTokens = -1
    let versions: Map<bigint, bigint> | undefined
    let unknown: Uint8Array[] | undefined
    let last = 0
    let isInFieldOrder = true
    fields.moveTo(start, end)
    while (fields.next()) {
      const { number } = fields
      if (number < last || (number === last && number < Field.versions)) isInFieldOrder = false
      last = number
      switch (number) {
        case Field.addr:
          draft.addr = fields.text(texts)
          break
        case Field.timestamp:
          draft.timestamp = fields.integer()
          // The timestamp's position is recorded only after a one-byte tag, which is the canonical form.
          places.dateStart = (this.#bytes[fields.start]! < 0x80 ? fields.start + 1 : fields.offset) - start
          places.dateEnd = fields.offset - start
          break
        case Field.state:
          draft.state = fields.int32()
          break
        case Field.tokens:
          this.#passTokens(start)
          break
        case Field.zone:
          draft.zone = fields.text(texts)
          break
        case Field.registeredTimestamp:
          draft.registeredTimestamp = fields.integer()
          break
        case Field.id:
          draft.id = fields.text(instanceNames)
          break
        case Field.readOnlyUpdatedTimestamp:
          draft.readOnlyUpdatedTimestamp = fields.integer()
          break
        case Field.readOnly:
          draft.readOnly = fields.bool()
          break
        case Field.versions:
          versions ??= new Map()
          readVersion(fields.message(), versions)
          break
        default:
          fields.skip()
          if (number > Field.versions) {
            unknown ??= []
            unknown.push(fields.raw())
          }
      }
    }
    if (versions !== undefined) draft.versions = versions
    if (unknown !== undefined) draft.unknown = concatBytes(unknown)
    return isInFieldOrder
  }

  #passTokens(start: number): void {
    const fields = this.#fields
    const places = this.#places
    const isFirst = places.tokensEnd === 0
    const content = fields.wireType === WireType.bytes ? fields.content() : fields.scalars().offset
    this.#packedTokens = isFirst && fields.wireType === WireType.bytes ? content : -1
    if (isFirst) places.tokensStart = fields.start - start
    places.tokensEnd = fields.offset - start
  }

  /**
   * Fast path for packed tokens. Reuses the array of `known` if the tokens are equal, so that later comparisons are
   * fast. Returns `undefined` if {@link #anyTokens} is needed.
   */
  #usualTokens(start: number, known: InstanceDesc | undefined): Uint32Array | undefined {
    if (this.#packedTokens < 0) return undefined
    const fieldStart = start + this.#places.tokensStart
    const fieldEnd = start + this.#places.tokensEnd
    if (known?.received?.hasTokensIn(this.#bytes, fieldStart, fieldEnd)) return known.tokens
    const list = this.#spreadTokens.read(this.#packedTokens, fieldEnd)
    return list && asKnown(list, known)
  }

  /** Slow path: decodes tokens in any order, from one field or several. */
  #anyTokens(start: number, end: number): Uint32Array {
    if (this.#places.tokensEnd === 0) return empty.tokens
    const tokens = new RepeatedUint32()
    this.#fields.moveTo(start, end)
    while (this.#fields.next())
      if (this.#fields.number === Field.tokens) tokens.read(this.#fields)
      else this.#fields.skip()
    return tokens.finish()
  }

  #receivedBytes(start: number, end: number): ReceivedEntry {
    if (this.#pages === undefined || 2 * (end - start) > this.#bytes.length)
      return new ReceivedEntry(this.#bytes, start, end, this.#places)
    return new ReceivedEntry(this.#pages.copy(this.#bytes.subarray(start, end)), 0, end - start, this.#places)
  }
}

const asKnown = (tokens: Uint32Array, known: InstanceDesc | undefined): Uint32Array =>
  known !== undefined && sameTokens(tokens, known.tokens) ? known.tokens : tokens

function readVersion(fields: FieldReader, versions: Map<bigint, bigint>): void {
  let key = 0n
  let value = 0n
  while (fields.next()) {
    if (fields.number === MapField.key) key = fields.uint64()
    else if (fields.number === MapField.value) value = fields.uint64()
    else fields.skip()
  }
  versions.set(key, value)
}

/*
 * Most ring gossip is a heartbeat: one instance's unchanged entry with a new timestamp. Such a message is compared, not
 * decoded:
 *
 *     0a <length>              map entry, to the end of the message
 *        0a <length> <name>
 *        12 <length> <entry>   also to the end of the message
 */

/** Lengths below this value are encoded in one byte. */
const SHORT = 0x80

/** Decodes a message that is a heartbeat of an instance in `known`. Returns `undefined` for any other message. */
function readHeartbeat(message: Uint8Array, known: RingDesc): RingDesc | undefined {
  const pair = lastField(message, 0, INSTANCES)
  if (pair < 0 || message[pair] !== tagOf(MapField.key)) return undefined
  const nameAt = pair + 2
  const nameSize = message[pair + 1]!
  const entryAt = nameSize < SHORT ? lastField(message, nameAt + nameSize, MapField.value) : -1
  if (entryAt < 0) return undefined
  const name = instanceNames.decode(message, nameAt, nameAt + nameSize)
  const before = known.get(name)
  const timestamp = before?.received?.dateIn(message, entryAt)
  if (before === undefined || timestamp === undefined) return undefined
  return RingDesc.single(name, before.withDate(timestamp))
}

/** Returns the content offset of the field at `at` if the field extends to the end of the message, otherwise -1. */
function lastField(message: Uint8Array, at: number, field: number): number {
  if (message[at] !== tagOf(field)) return -1
  let start = at + 1
  let size = 0
  let scale = 1
  let byte = SHORT
  while (byte >= SHORT && start < message.length) {
    byte = message[start++]!
    size += (byte & 0x7f) * scale
    scale *= 0x80
  }
  return byte < SHORT && start + size === message.length ? start : -1
}

const tagOf = (field: number): number => field * 8 + WireType.bytes
