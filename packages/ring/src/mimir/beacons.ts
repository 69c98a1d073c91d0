/**
 * Beacons that members of dskit clusters publish to measure propagation delay. They are stored as one value under one
 * key, with codec id `propagationDelayTracker`.
 */
import { ByteWriter, compressSnappy, DecodeError, FieldReader, FieldWriter, uncompressSnappy } from '@hearsay/encoding'
import type { Merged, Trimmed, UnixMs, ValueType } from '@hearsay/kv/contract'
import { MapField } from '../instances/encode.ts'
import type { Int64 } from '../instances/instance-desc.ts'
import { fail, int64ToJson, mapOf, object, text, timestamp } from '../instances/json.ts'
import { readMapEntry, recordCodec } from '../instances/protobuf-record.ts'
import { implausibleTimes, isGreater } from './timestamps.ts'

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
