/** The messages of a channel, which travel in fragments. Integers are big-endian. */
import { ByteReader, ByteWriter } from '@hearsay/encoding'
import { concatBytes } from '@hearsay/encoding/internal'
import { readDigest, writeDigest } from '../connections/messages.ts'
import { decodeFullState, encodeFullState, encodePair } from '../replica/codec.ts'
import { BUCKETS } from '../replica/digests.ts'
import { NEVER } from '../rules/type-rules.ts'

/** The kind of the store message that carries a fragment. */
export const FRAGMENT = 10

/** Maximum size of the pairs that are merged on arrival, and of a fragment. */
export const MAX_FRAGMENT_BYTES = 32 * 1024
/** Maximum size of a reassembled message: a value that fills the largest store, and its header. */
export const MAX_WRITES_MESSAGE_BYTES = 65 * 1024 * 1024
/** Maximum number of keys in one check. */
export const MAX_CHECKED_KEYS = 4096

const FIRST = 1
const LAST = 2
const Type = { immediate: 1, queued: 2, keys: 3, buckets: 4 } as const

/** A request to merge everything received so far, and then to report the positions of the digests that differ. */
export type Check =
  | { readonly type: 'keys'; readonly keys: readonly string[]; readonly digests: readonly number[] }
  | { readonly type: 'buckets'; readonly digests: readonly number[] }

/** `immediate` pairs are merged before the next frame is read, and `queued` ones before the next check is answered. */
export type SyncMessage =
  { readonly type: 'immediate' | 'queued'; readonly pairs: Uint8Array } | (Check & { readonly id: number })

/** Encodes a message as one or more store messages. */
export function* fragmentsOf(message: SyncMessage): Generator<Uint8Array, void> {
  const bytes = concatBytes([
    Uint8Array.of(Type[message.type]),
    'pairs' in message ? message.pairs : checkBytes(message),
  ])
  for (let start = 0; start < bytes.length; start += MAX_FRAGMENT_BYTES) {
    const end = start + MAX_FRAGMENT_BYTES
    const flags = (start === 0 ? FIRST : 0) | (end >= bytes.length ? LAST : 0)
    yield concatBytes([Uint8Array.of(FRAGMENT, flags), bytes.subarray(start, end)])
  }
}

function checkBytes(check: Check & { readonly id: number }): Uint8Array {
  const out = new ByteWriter()
  out.u32(check.id)
  out.u16(check.digests.length)
  for (const digest of check.digests) writeDigest(out, digest)
  const empty = { value: new Uint8Array(0), codecId: '', deleted: false, updateTimeMs: NEVER }
  if (check.type === 'keys') out.bytes(encodeFullState(check.keys.map((key) => encodePair({ ...empty, key }))))
  return out.finish()
}

/** Reassembles the messages of one process. */
export class Fragments {
  // Invariant: while there are `#parts`, `#sizeBytes` counts MAX_FRAGMENT_BYTES for each, which none exceeds, and is at
  // most MAX_WRITES_MESSAGE_BYTES.
  #parts: Uint8Array[] | undefined
  #sizeBytes = 0

  /** Adds a borrowed fragment, and returns the message that it completes. Throws a DecodeError if malformed. */
  add(fragment: Uint8Array): SyncMessage | undefined {
    const reader = new ByteReader(fragment.subarray(1))
    const flags = reader.u8()
    if (flags & FIRST) [this.#parts, this.#sizeBytes] = [[], 0]
    const parts = this.#parts
    if (parts === undefined) return undefined
    this.#sizeBytes += MAX_FRAGMENT_BYTES
    if (flags & LAST) this.discard()
    if (this.#sizeBytes > MAX_WRITES_MESSAGE_BYTES || reader.remaining > MAX_FRAGMENT_BYTES) {
      this.discard()
      reader.fail('malformed', 'the message is too large')
    }
    parts.push(new Uint8Array(reader.rest()))
    return flags & LAST ? decodeMessage(parts.length === 1 ? parts[0]! : concatBytes(parts)) : undefined
  }

  discard(): void {
    this.#parts = undefined
  }
}

function decodeMessage(bytes: Uint8Array): SyncMessage | undefined {
  const reader = new ByteReader(bytes)
  const type = reader.u8()
  if (type === Type.immediate && reader.remaining <= MAX_FRAGMENT_BYTES)
    return { type: 'immediate', pairs: reader.rest() }
  if (type === Type.queued) return { type: 'queued', pairs: reader.rest() }
  if (type !== Type.keys && type !== Type.buckets) reader.fail('malformed', `invalid message of type ${type}`)
  const id = reader.u32()
  const length = reader.u16()
  if (type === Type.keys ? length > MAX_CHECKED_KEYS : length !== BUCKETS)
    reader.fail('malformed', `a check cannot have ${length} digests`)
  const digests = Array.from({ length }, () => readDigest(reader))
  if (type === Type.buckets) return { type: 'buckets', id, digests }
  return { type: 'keys', id, digests, keys: decodeFullState(reader.rest(), length).pairs.map(({ key }) => key) }
}
