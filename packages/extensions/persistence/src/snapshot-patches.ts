/**
 * Updates a snapshot file in place. A changed key's pair is appended, and the key field of its earlier pair gets an
 * unknown tag, so that readers skip that pair. A backup that is taken during a patch can see only some of the
 * changed tags, and then fails the file's checksum. Each patch therefore ends with a "seal": a second checksum, over
 * the pairs with their original tags, which validates such a copy.
 */
import { crc32 } from 'node:zlib'
import type { UnixMs } from '@hearsay/kv'
import {
  decodePair,
  type EncodedPair,
  encodeFullState,
  type KvPair,
  LENGTH_BYTES,
  type Snapshot,
  snapshotHeader,
} from '@hearsay/kv/internal'
import { followedByZeros } from './crc-shift.ts'
import type { Patch } from './patched-file.ts'

/** The protobuf tags of a pair's key, and of fields that readers skip: 14, 13, and the 32-bit field 12. */
const KEY_TAG = 0x0a
const REPLACED_TAG = 0x72
const REMOVED_TAG = 0x6a
const SEAL_TAG = 0x65
const CHECKSUM_BYTES = 4
const TIME_OFFSET = 5
/** How much of a snapshot is copied in one turn of the event loop. */
const STEP_BYTES = 1024 * 1024
const HEADER_BYTES = snapshotHeader(0 as UnixMs, 0).length

export class SnapshotLayout {
  /** The position of each key's pair. */
  readonly #positions = new Map<string, number>()
  /** The header and the first pair, which commits the deletion log. */
  #head: Uint8Array
  /** The position of the checksum. */
  #end: number
  #checksum = 0
  /** The checksum of the pairs after the head, each with its key. */
  #seal = 0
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

  /** Completes the layout with the snapshot of the recorded pairs, in steps, and returns that snapshot with a seal. */
  *finish(snapshot: Uint8Array, logPair: Uint8Array, takenAt: UnixMs): Generator<void, Uint8Array> {
    const sealed = new Uint8Array(snapshot.length + sealOf(0).length)
    this.#head = snapshot.slice(0, this.#head.length)
    this.#checksum = new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(this.#end)
    this.#initialBytes = this.#end
    for (let at = this.#head.length; at < this.#end; at += STEP_BYTES) {
      yield
      const part = snapshot.subarray(at, Math.min(at + STEP_BYTES, this.#end))
      sealed.set(part, at)
      this.#seal = crc32(part, this.#seal)
    }
    const patches = this.patch(new Map(), logPair, takenAt)
    for (const { position, bytes } of patches) sealed.set(bytes, position)
    return sealed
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
      const tag = pair === undefined ? REMOVED_TAG : REPLACED_TAG
      if (position !== undefined) overwrite(position, Uint8Array.of(KEY_TAG), Uint8Array.of(tag))
      this.#positions.delete(key)
      if (pair === undefined) continue
      this.add(pair, key)
      pairs.push(pair)
    }
    const changed = encodeFullState(pairs)
    // An empty array may reach zlib as a null pointer, for which it returns 0.
    const seal = sealOf(changed.length > 0 ? crc32(changed, this.#seal) : this.#seal)
    const appended = Buffer.concat([changed, seal])
    this.#seal = crc32(appended, this.#seal)
    this.#end += seal.length
    const head = headOf(logPair, takenAt, this.#end - this.#head.length)
    overwrite(0, this.#head, head)
    this.#head = head
    this.#checksum = crc32(appended, this.#checksum >>> 0)
    return [...patches, { position: oldEnd, bytes: Buffer.concat([appended, uint32(this.#checksum)]) }]
  }
}

/** Decodes a copy that was made while the file was being patched. Returns `undefined` if its seal does not match. */
export function decodeSlowCopy(content: Uint8Array): Snapshot | undefined {
  const bytes = Buffer.from(content)
  const sealAt = bytes.length - CHECKSUM_BYTES - sealOf(0).length
  if (sealAt < HEADER_BYTES + LENGTH_BYTES) return undefined
  const endOf = (at: number): number => at + LENGTH_BYTES + bytes.readUInt32BE(at)
  const headEnd = endOf(HEADER_BYTES)
  const logPair = decodePair(bytes.subarray(HEADER_BYTES + LENGTH_BYTES, headEnd))
  const entries = new Map<string, KvPair>()
  const unmerged: KvPair[] = []
  for (let at = headEnd; at < sealAt; at = endOf(at)) {
    const tag = bytes[at + LENGTH_BYTES]
    if (tag === SEAL_TAG) continue
    if (tag === REPLACED_TAG || tag === REMOVED_TAG) bytes[at + LENGTH_BYTES] = KEY_TAG
    const pair = decodePair(bytes.subarray(at + LENGTH_BYTES, endOf(at)))
    if (pair === undefined) return undefined
    if (pair.savedAtMs) unmerged.push(pair)
    else if (tag === REMOVED_TAG) entries.delete(pair.key)
    else entries.set(pair.key, pair)
  }
  const takenAt = Number(bytes.readBigUInt64BE(TIME_OFFSET)) as UnixMs
  const isSealed = bytes.subarray(sealAt, -CHECKSUM_BYTES).equals(sealOf(crc32(bytes.subarray(headEnd, sealAt))))
  const isOfThisFormat = bytes.subarray(0, TIME_OFFSET).equals(snapshotHeader(takenAt, 0).subarray(0, TIME_OFFSET))
  return isSealed && isOfThisFormat && logPair?.deletionLog
    ? { takenAt, pairs: [logPair, ...entries.values(), ...unmerged] }
    : undefined
}

/** Encodes a seal as a pair without a key, with its length. */
const sealOf = (checksum: number): Uint8Array =>
  encodeFullState([Buffer.concat([Uint8Array.of(SEAL_TAG), uint32(checksum)])])

function uint32(value: number): Uint8Array {
  const bytes = Buffer.alloc(CHECKSUM_BYTES)
  bytes.writeUInt32BE(value)
  return bytes
}

function headOf(logPair: Uint8Array, takenAt: UnixMs, followingBytes: number): Uint8Array {
  const first = encodeFullState([logPair])
  return Buffer.concat([snapshotHeader(takenAt, first.length + followingBytes), first])
}
