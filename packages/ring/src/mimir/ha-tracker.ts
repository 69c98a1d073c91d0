/**
 * Mimir's HA tracker elects the Prometheus replica whose samples are accepted. It stores one value with codec id
 * `replicaDesc` per tenant and Prometheus cluster, so there can be tens of thousands.
 */
import { compressSnappy, uncompressSnappy } from '@hearsay/encoding'
import type { Merged, ValueType } from '@hearsay/kv/contract'
import type { Int64 } from '../instances/instance-desc.ts'
import { int64ToJson, object, text, timestamp } from '../instances/json.ts'
import { recordCodec } from '../instances/protobuf-record.ts'
import { implausibleTimes, isGreater } from './timestamps.ts'

/** Maximum uncompressed size of an HA tracker value to decode. It holds only a name and a few numbers. */
export const MAX_REPLICA_BYTES = 64 * 1024

const replicaRecord = recordCodec({
  replica: [1, 'text'],
  receivedAt: [2, 'int64'],
  deletedAt: [3, 'int64'],
  electedAt: [4, 'int64'],
  electedChanges: [5, 'int64'],
})

/** The Prometheus replica elected by Mimir's HA tracker. Immutable. Times are Unix milliseconds, or 0 if unset. */
export interface ReplicaDesc {
  /** The elected replica, or empty if there is none. */
  readonly replica: string
  /** When the replica's last samples arrived. */
  readonly receivedAt: Int64
  /** When the election was marked for deletion, which happens some time before the key is deleted. */
  readonly deletedAt: Int64
  /** When the replica was elected. */
  readonly electedAt: Int64
  /** How often the elected replica changed. */
  readonly electedChanges: Int64
  /** Encoded fields unknown to this version, preserved when the value is written back. */
  readonly unknown: Uint8Array
}

/** The JSON form of a {@link ReplicaDesc}. Integers beyond 2^53 are decimal strings. */
export interface ReplicaDescJson {
  readonly replica: string
  readonly received_at: number | string
  readonly deleted_at: number | string
  readonly elected_at: number | string
  readonly elected_changes: number | string
}

/**
 * Applies dskit's rule. For the same replica, later samples win, then the value flagged as deleted. For different
 * replicas, the later election wins, then later samples. Ties that dskit leaves open go to the larger value, so that
 * all members agree.
 */
const winsElection = (theirs: ReplicaDesc, ours: ReplicaDesc): boolean =>
  theirs.replica === ours.replica
    ? isGreater(theirs, ours, ['receivedAt', 'deletedAt', 'electedAt', 'electedChanges'])
    : isGreater(theirs, ours, ['electedAt', 'receivedAt', 'replica'])

const mergeReplicas = (state: ReplicaDesc, incoming: ReplicaDesc): Merged<ReplicaDesc> =>
  winsElection(incoming, state) ? { state: incoming, change: incoming } : { state, change: undefined }

/**
 * The value type for HA tracker elections. As in dskit, an edit must increase a timestamp, and omitted fields are not
 * removed. Deletion uses `deletedAt` rather than tombstones.
 */
export const replicaDesc: ValueType<ReplicaDesc, ReplicaDescJson> = {
  codecId: 'replicaDesc',
  empty: () => replicaRecord.empty,
  encode: (value) => compressSnappy(replicaRecord.encode(value)),
  decode: (bytes) => replicaRecord.decode(uncompressSnappy(bytes, MAX_REPLICA_BYTES)),
  merge: mergeReplicas,
  replace: mergeReplicas,
  // As in dskit, the broadcast name includes every field, so successive updates never invalidate each other in the
  // broadcast queue.
  names: (value) =>
    value.replica === ''
      ? []
      : [[value.replica, value.receivedAt, value.deletedAt, value.electedAt, value.electedChanges].join(' ')],
  dropTombstones: (state) => ({ state, removedCount: 0, remainingCount: 0 }),
  implausible: (state, wallNow) => implausibleTimes(state.replica, state, wallNow),
  withoutImplausible: (state, wallNow) =>
    implausibleTimes(state.replica, state, wallNow).length > 0 ? replicaRecord.empty : state,
  without: (state, isOmitted) => (replicaDesc.names(state).some(isOmitted) ? replicaRecord.empty : state),
  toJson: (value) => ({
    replica: value.replica,
    received_at: int64ToJson(value.receivedAt),
    deleted_at: int64ToJson(value.deletedAt),
    elected_at: int64ToJson(value.electedAt),
    elected_changes: int64ToJson(value.electedChanges),
  }),
  fromJson: (json) => {
    const fields = object(json, '$')
    return {
      ...replicaRecord.empty,
      replica: text(fields.replica, '$.replica'),
      receivedAt: timestamp(fields.received_at, '$.received_at'),
      deletedAt: timestamp(fields.deleted_at, '$.deleted_at'),
      electedAt: timestamp(fields.elected_at, '$.elected_at'),
      electedChanges: timestamp(fields.elected_changes, '$.elected_changes'),
    }
  },
}
