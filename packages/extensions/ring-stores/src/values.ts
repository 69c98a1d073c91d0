/**
 * Decodes stored rings. Unlike gossip, etcd and Consul hold no codec ID, so the kind of ring follows from the bytes.
 */
import { uncompressSnappy } from '@hearsay/encoding'
import type { AnyValueType } from '@hearsay/kv/contract'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { MAX_RING_BYTES } from '@hearsay/ring/internal'
import { messageOf } from '@hearsay/runtime/internal'
import { RingStoreError } from './errors.ts'
import { type HiddenEntries, hiddenEntries } from './hidden-entries.ts'

/**
 * A decoded value. A ring without entries has no `type`, since empty instance and partition rings have the same bytes.
 */
export interface RingValue {
  readonly type: AnyValueType | undefined
  readonly state: unknown
  readonly hidden?: HiddenEntries
}

export const emptyValue: RingValue = { type: undefined, state: undefined }

/** Protobuf tags: field 1 as a varint, and field 2 with a length. */
const VARINT_FIELD_1 = 0x08
const BYTES_FIELD_2 = 0x12

/** Scratch buffer for decompressing a value to inspect it, which saves an allocation for most rings. */
const scratch = new Uint8Array(64 * 1024)

/**
 * Detects the ring type. Both types start with a map in field 1, keyed by name or by partition id. Only a partition
 * ring has a field 2.
 */
function typeOf(message: Uint8Array): AnyValueType {
  if (message[0] === BYTES_FIELD_2) return partitionRingDesc
  let lengthEnd = 1
  while ((message[lengthEnd] ?? 0) >= 0x80) lengthEnd++
  return message[lengthEnd + 1] === VARINT_FIELD_1 ? partitionRingDesc : ringDesc
}

/** Decodes a stored value. `previous` lets the result share objects with the last version. */
export function decodeValue(key: string, bytes: Uint8Array, previous?: RingValue): RingValue | RingStoreError {
  try {
    const message = uncompressSnappy(bytes, MAX_RING_BYTES, scratch)
    if (message.length === 0) return emptyValue
    const type = typeOf(message)
    const state = type.decode(bytes, previous?.type === type ? previous?.state : undefined)
    const visible = type.names(type.dropTombstones(state, undefined).state)
    const hidden = hiddenEntries(message, type === ringDesc ? 1 : 2, visible)
    // Protobuf skips unknown fields, so the message of another program can pass as an empty ring.
    if (visible.length + hidden.size === 0) throw new Error('it has only unknown fields')
    return { type, state, hidden }
  } catch (cause) {
    const message = `the value of ${JSON.stringify(key)} is not a ring (${messageOf(cause)}). It may belong to another program: check the key and its prefix.`
    return new RingStoreError('VALUE_INVALID', message, { cause })
  }
}

/** Returns a value's state as `type`, or `undefined` if it has another type. */
export const stateAs = (value: RingValue, type: AnyValueType): unknown =>
  value.type === undefined ? type.empty() : value.type.codecId === type.codecId ? value.state : undefined

export const isRingType = ({ codecId }: AnyValueType): boolean =>
  codecId === ringDesc.codecId || codecId === partitionRingDesc.codecId

/**
 * Whether a key holds an instance ring. An empty value is classified by key: Mimir, Loki and Tempo put "partitions" in
 * those of partition rings.
 */
export const holdsInstances = (key: string, { type }: RingValue): boolean =>
  type ? type.codecId === ringDesc.codecId : !key.includes('partitions')
