import { ByteWriter, compressSnappy, DecodeError, FieldReader, FieldWriter, uncompressSnappy } from '@hearsay/encoding'
import type { ImplausibleEntry, Merged, Trimmed, UnixMs, ValueType } from '@hearsay/kv/contract'
import { MapField } from './encode.ts'
import type { Int64 } from './instance-desc.ts'
import { fail, int64ToJson, mapOf, object, text, timestamp } from './json.ts'
import { MAX_SKEW_MS } from './merge-and-tombstones.ts'
import { readMapEntry, recordCodec } from './protobuf-record.ts'

/**
 * Mimir's HA tracker elects the Prometheus replica whose samples are accepted. It stores one value with codec id
 * `replicaDesc` per tenant and Prometheus cluster, so there can be tens of thousands.
 */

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

/** Reports the latest of a value's timestamps if it is too far in the future. */
function implausibleTimes(
  name: string,
  times: Partial<Record<'receivedAt' | 'deletedAt' | 'electedAt' | 'publishedAt', Int64>>,
  wallNow: UnixMs,
): ImplausibleEntry[] {
  const { receivedAt = 0, deletedAt = 0, electedAt = 0, publishedAt = 0 } = times
  const timestampMs = Math.max(...[receivedAt, deletedAt, electedAt, publishedAt].map(Number))
  return timestampMs > wallNow + MAX_SKEW_MS ? [{ name, writer: name, timestampMs }] : []
}

/** Whether `a` is greater than `b` in the first of `fields` in which they differ. */
function isGreater<Value>(a: Value, b: Value, fields: readonly (keyof Value)[]): boolean {
  const field = fields.find((each) => a[each] !== b[each])
  return field !== undefined && a[field] > b[field]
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

/**
 * Beacons that members of dskit clusters publish to measure propagation delay. They are stored as one value under one
 * key, with codec id `propagationDelayTracker`.
 */

/** The key of the beacons, without any prefix. */
export const DELAY_TRACKER_KEY = 'memberlist-propagation-delay-tracker'
/** Maximum uncompressed size of a propagation delay tracker value to decode. */
export const MAX_BEACONS_BYTES = 4 * 1024 * 1024

const beaconRecord = recordCodec({ publishedAt: [1, 'int64'], deletedAt: [2, 'int64'], publishedBy: [3, 'text'] })

/** One beacon. Times are Unix milliseconds. */
export interface Beacon {
  readonly publishedAt: Int64
  /** When the beacon was deleted, or 0 if it was not. */
  readonly deletedAt: Int64
  readonly publishedBy: string
  /** Encoded fields unknown to this version, preserved when the beacon is written back. */
  readonly unknown: Uint8Array
}

/** Beacons by their ids, unsigned 64-bit numbers in decimal. Immutable. */
export type Beacons = ReadonlyMap<string, Beacon>

/** The JSON form of {@link Beacons}. */
export interface BeaconsJson {
  readonly beacons: {
    readonly [id: string]: {
      readonly published_at: number | string
      readonly deleted_at?: number | string
      readonly published_by: string
    }
  }
}

const BEACONS = 1
const none: Beacons = new Map()

/** Creates a beacon. */
export const beacon = (publishedAt: UnixMs, publishedBy: string): Beacon => ({
  ...beaconRecord.empty,
  publishedAt: Math.floor(publishedAt),
  publishedBy,
})

/** The later beacon wins, then the one deleted later. The publisher's name breaks ties that dskit leaves open. */
const wins = (theirs: Beacon, ours: Beacon): boolean =>
  isGreater(theirs, ours, ['publishedAt', 'deletedAt', 'publishedBy'])

function winners(state: Beacons, incoming: Beacons): Map<string, Beacon> {
  const won = new Map<string, Beacon>()
  for (const [id, theirs] of incoming) {
    const ours = state.get(id)
    if (ours === undefined || (ours !== theirs && wins(theirs, ours))) won.set(id, theirs)
  }
  return won
}

const applied = (state: Beacons, changes: Beacons): Merged<Beacons> =>
  changes.size === 0 ? { state, change: undefined } : { state: new Map([...state, ...changes]), change: changes }

function replace(state: Beacons, next: Beacons, wallNow: UnixMs): Merged<Beacons> {
  const changes = winners(state, next)
  for (const [id, each] of state)
    if (each.deletedAt === 0 && !next.has(id)) changes.set(id, { ...each, deletedAt: Math.floor(wallNow) })
  return applied(state, changes)
}

function dropTombstones(state: Beacons, olderThan: UnixMs | undefined): Trimmed<Beacons> {
  const limit = olderThan ?? Number.POSITIVE_INFINITY
  const isGone = ({ deletedAt }: Beacon): boolean => deletedAt !== 0
  const kept = [...state].filter(([, each]) => !isGone(each) || Number(each.deletedAt) >= limit)
  const remainingCount = kept.filter(([, each]) => isGone(each)).length
  const removedCount = state.size - kept.length
  if (removedCount === 0) return { state, removedCount, remainingCount }
  return { state: kept.length === 0 ? none : new Map(kept), removedCount, remainingCount }
}

function encode(state: Beacons): Uint8Array {
  const fields = new FieldWriter(new ByteWriter(64 * (state.size + 1)))
  const ids = [...state.keys()].map(BigInt).sort((a, b) => (a < b ? -1 : 1))
  for (const id of ids)
    fields.message(BEACONS, (pair) => {
      pair.int64(MapField.key, id)
      pair.bytes(MapField.value, beaconRecord.encode(state.get(String(id))!))
    })
  return compressSnappy(fields.finish())
}

function decode(bytes: Uint8Array): Beacons {
  const beacons = new Map<string, Beacon>()
  const fields = new FieldReader(uncompressSnappy(bytes, MAX_BEACONS_BYTES))
  while (fields.next()) {
    if (fields.number !== BEACONS) {
      fields.skip()
      continue
    }
    const { key, value } = readMapEntry(fields.message(), (entry) => entry.uint64(), 0n)
    const found = beaconRecord.decode(value)
    if (found.publishedAt < 0 || found.deletedAt < 0)
      throw new DecodeError('malformed', 0, 'the beacon has a timestamp before 1970')
    beacons.set(String(key), found)
  }
  return beacons.size === 0 ? none : beacons
}

const toJson = (state: Beacons): BeaconsJson => ({
  beacons: Object.fromEntries(
    Array.from(state, ([id, { publishedAt, deletedAt, publishedBy }]) => [
      id,
      {
        published_at: int64ToJson(publishedAt),
        ...(deletedAt === 0 ? {} : { deleted_at: int64ToJson(deletedAt) }),
        published_by: publishedBy,
      },
    ]),
  ),
})

function fromJson(json: unknown): Beacons {
  const beacons = mapOf(object(json, '$').beacons, '$.beacons', (id, value, path) => {
    if (!/^\d{1,20}$/.test(id) || BigInt(id) >= 2n ** 64n) fail(path, 'a beacon id must be an unsigned 64-bit integer')
    const fields = object(value, path)
    const found: Beacon = {
      ...beaconRecord.empty,
      publishedAt: timestamp(fields.published_at, `${path}.published_at`),
      deletedAt: timestamp(fields.deleted_at, `${path}.deleted_at`),
      publishedBy: text(fields.published_by, `${path}.published_by`),
    }
    return [String(BigInt(id)), found]
  })
  return beacons.size === 0 ? none : beacons
}

/** The value type for the beacons that dskit uses to measure propagation delay. */
export const propagationDelayTracker: ValueType<Beacons, BeaconsJson> = {
  codecId: 'propagationDelayTracker',
  empty: () => none,
  encode,
  decode,
  merge: (state, incoming) => applied(state, winners(state, incoming)),
  replace,
  names: (state) => [...state.keys()],
  implausible: (state, wallNow) => [...state].flatMap(([id, each]) => implausibleTimes(id, each, wallNow)),
  withoutImplausible: (state, wallNow) =>
    new Map([...state].filter(([id, each]) => implausibleTimes(id, each, wallNow).length === 0)),
  without: (state, isOmitted) =>
    [...state.keys()].some(isOmitted) ? new Map([...state].filter(([id]) => !isOmitted(id))) : state,
  dropTombstones,
  toJson,
  fromJson,
}

/** The codec ids that dskit-based programs support. They log an error for any other id. */
export const dskitCodecIds: readonly string[] = [
  'ringDesc',
  'partitionRingDesc',
  'replicaDesc',
  'propagationDelayTracker',
  'usagestats.jsonCodec',
]
