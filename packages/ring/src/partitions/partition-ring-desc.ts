import { ByteWriter, compressSnappy, DecodeError, FieldReader, FieldWriter, uncompressSnappy } from '@hearsay/encoding'
import { brandValue, shown } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { assertEntrySize, MAX_RING_BYTES } from '../instances/decode.ts'
import { MapField } from '../instances/encode.ts'
import { type Int64, tokenList } from '../instances/instance-desc.ts'
import { boolean, fail, int32, int64ToJson, mapOf, object, show, text, timestamp, tokens } from '../instances/json.ts'
import { isPlausible, nextSecond } from '../instances/merge-and-tombstones.ts'
import { readMapEntry, recordCodec } from '../instances/protobuf-record.ts'
import { printAs } from '../printing.ts'
import { partitionTokens } from '../tokens/tokens.ts'

/** A partition ring as stored, and the edits that operators and lifecyclers apply to it. */

/** Partition states and their wire values. Deleted marks a tombstone. */
export const PartitionState = {
  Unknown: 0,
  Pending: 1,
  Active: 2,
  Inactive: 3,
  Deleted: 4,
} as const

/** Owner states and their wire values. Deleted marks a tombstone. */
export const OwnerState = {
  Unknown: 0,
  Active: 1,
  Deleted: 2,
} as const

/** Returns dskit's name for a partition state, such as `PartitionActive`, or the decimal number of an unknown state. */
export const partitionStateName = (state: number): string => nameOf('Partition', PartitionState, state)

/** Returns dskit's name for an owner state, such as `OwnerActive`. */
export const ownerStateName = (state: number): string => nameOf('Owner', OwnerState, state)

/**
 * Returns the wire value for a partition state name, with or without dskit's prefix, or `undefined` for an unknown
 * name.
 */
export const partitionStateNumber = (name: string): number | undefined => numberOf('Partition', PartitionState, name)

/**
 * Returns the wire value for an owner state name, with or without dskit's prefix, or `undefined` for an unknown name.
 */
export const ownerStateNumber = (name: string): number | undefined => numberOf('Owner', OwnerState, name)

type States = Readonly<Record<string, number>>

function nameOf(prefix: string, states: States, state: number): string {
  const name = Object.keys(states).find((each) => states[each] === state)
  return name === undefined ? String(state) : `${prefix}${name}`
}

function numberOf(prefix: string, states: States, name: string): number | undefined {
  const bare = name.startsWith(prefix) ? name.slice(prefix.length) : name
  return Object.hasOwn(states, bare) ? states[bare] : undefined
}

/** One partition. Immutable. Timestamps are Unix seconds. Its state, lock and tokens are merged independently. */
export interface PartitionDesc {
  readonly id: number
  /** The stored tokens, sorted ascending. Empty if `tokenScheme` is 1. Do not modify the array. */
  readonly tokens: Uint32Array
  /** Where readers get the tokens: from `tokens` (0), or by deriving them from the id (1). Others are preserved. */
  readonly tokenScheme: number
  /** When the partition was created, or its token scheme last changed. Older writers leave it 0. */
  readonly tokenSchemeTimestamp: Int64
  /** A `PartitionState` value. Unknown values are preserved. */
  readonly state: number
  /** When the state last changed. */
  readonly stateTimestamp: Int64
  /** Whether the state is locked against changes until an operator unlocks it. */
  readonly stateChangeLocked: boolean
  readonly stateChangeLockedTimestamp: Int64
  /** Encoded fields unknown to this version, preserved when the partition is written back. */
  readonly unknown: Uint8Array
}

/** The owner of a partition. Immutable. */
export interface OwnerDesc {
  readonly ownedPartition: number
  /** An `OwnerState` value. Unknown values are preserved. */
  readonly state: number
  /** Unix seconds. */
  readonly updatedTimestamp: Int64
  readonly unknown: Uint8Array
}

/** Creates a partition, with defaults for omitted fields. */
export const partition = (init: Partial<PartitionDesc> & { readonly id: number }): PartitionDesc => ({
  ...partitionRecord.empty,
  ...init,
})

/** Creates an owner, with defaults for omitted fields. */
export const owner = (init: Partial<OwnerDesc> = {}): OwnerDesc => ({ ...ownerRecord.empty, ...init })

/**
 * Whether a partition is a tombstone. Tombstones are gossiped so that older entries cannot resurrect it; readers never
 * see them.
 */
export const isDeletedPartition = ({ state }: PartitionDesc): boolean => state === PartitionState.Deleted

/** Whether an owner is a tombstone. */
export const isDeletedOwner = ({ state }: OwnerDesc): boolean => state === OwnerState.Deleted

/**
 * Whether an owner entry is invalid because it would not supersede a missing entry, which counts as having timestamp 0.
 */
const isVoidOwner = (each: OwnerDesc): boolean =>
  each.updatedTimestamp < 0 || (each.updatedTimestamp === 0 && !isDeletedOwner(each))

/** An immutable partition ring as stored, including tombstones. It never contains an owner that stores reject. */
export class PartitionRingDesc {
  static {
    printAs(PartitionRingDesc, 'PartitionRingDesc', (ring) => partitionRingToJson(ring))
  }

  static {
    brandValue(PartitionRingDesc, 'PartitionRingDesc')
  }

  /** The empty ring. */
  static readonly empty = new PartitionRingDesc(new Map(), new Map())

  readonly partitions: ReadonlyMap<number, PartitionDesc>
  /** The owners by instance id, or by `<instance id>/<partition id>` if an instance owns several partitions. */
  readonly owners: ReadonlyMap<string, OwnerDesc>

  constructor(partitions: ReadonlyMap<number, PartitionDesc>, owners: ReadonlyMap<string, OwnerDesc>) {
    this.partitions = partitions
    this.owners = [...owners.values()].some(isVoidOwner)
      ? new Map([...owners].filter(([, each]) => !isVoidOwner(each)))
      : owners
  }

  get isEmpty(): boolean {
    return this.partitions.size === 0 && this.owners.size === 0
  }

  /** The ring with these partitions and owners added or replaced. */
  with(partitions: Iterable<PartitionDesc>, owners: Iterable<readonly [string, OwnerDesc]>): PartitionRingDesc {
    const next = new Map(this.partitions)
    for (const each of partitions) next.set(each.id, each)
    return new PartitionRingDesc(next, new Map([...this.owners, ...owners]))
  }
}

/**
 * The owner name of an instance that owns several partitions. An instance with a single partition uses its id alone.
 */
export const ownerName = (instanceId: string, partition: number): string => `${instanceId}/${partition}`

/**
 * Returns the instance id in an owner name: the part before the last slash (ids may contain slashes), or the whole
 * name.
 */
export function ownerInstanceId(name: string): string {
  const slash = name.lastIndexOf('/')
  return slash < 0 ? name : name.slice(0, slash)
}

/*
 * Edits are functions from ring to ring, for `RingStore.update`. Each returns the same ring if nothing changes. A
 * changed entry gets its timestamp from `nextSecond`, which explains `maxSkewMs`.
 */

/** The allowed partition state transitions. */
const allowedChanges: { readonly [from: number]: readonly number[] } = {
  [PartitionState.Pending]: [PartitionState.Active, PartitionState.Inactive],
  [PartitionState.Active]: [PartitionState.Inactive],
  [PartitionState.Inactive]: [PartitionState.Active],
}

/** Adds a Pending partition with the tokens derived from its id. An existing partition is left unchanged. */
export function addPartition(
  ring: PartitionRingDesc,
  id: number,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  const former = ring.partitions.get(id)
  if (former !== undefined && !isDeletedPartition(former)) return ring
  const stateTimestamp = nextSecond(former?.stateTimestamp ?? 0, wallNow, maxSkewMs)
  const tokenSchemeTimestamp = nextSecond(former?.tokenSchemeTimestamp ?? 0, wallNow, maxSkewMs)
  const tokens = partitionTokens(id)
  return ring.with([partition({ id, tokens, tokenSchemeTimestamp, state: PartitionState.Pending, stateTimestamp })], [])
}

/**
 * Sets a partition's state to a `PartitionState` value. Throws {@link RingError} PARTITION_UNKNOWN or PARTITION_LOCKED,
 * or PARTITION_STATE_REFUSED if the transition is not allowed.
 */
export function changePartitionState(
  ring: PartitionRingDesc,
  id: number,
  state: number,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  const before = existing(ring, id)
  const from = partitionStateName(before.state)
  if (before.state === state) return ring
  if (!allowedChanges[before.state]?.includes(state))
    throw new RingError(
      'PARTITION_STATE_REFUSED',
      `partition ${id}: cannot change state from ${from} to ${state === undefined ? 'a state that is not Pending, Active or Inactive' : partitionStateName(state)}`,
    )
  if (before.stateChangeLocked)
    throw new RingError('PARTITION_LOCKED', `partition ${id}: its state is locked as ${from}`)
  return ring.with([{ ...before, state, stateTimestamp: nextSecond(before.stateTimestamp, wallNow, maxSkewMs) }], [])
}

/** Locks the state of a partition against changes, or unlocks it. Throws {@link RingError} PARTITION_UNKNOWN. */
export function lockPartition(
  ring: PartitionRingDesc,
  id: number,
  stateChangeLocked: boolean,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  const before = existing(ring, id)
  if (before.stateChangeLocked === stateChangeLocked) return ring
  const stateChangeLockedTimestamp = nextSecond(before.stateChangeLockedTimestamp, wallNow, maxSkewMs)
  return ring.with([{ ...before, stateChangeLocked, stateChangeLockedTimestamp }], [])
}

/** Removes a partition; its owners stay. */
export function removePartition(ring: PartitionRingDesc, id: number): PartitionRingDesc {
  if (!ring.partitions.has(id)) return ring
  return new PartitionRingDesc(new Map([...ring.partitions].filter(([each]) => each !== id)), ring.owners)
}

/** Adds an active owner to a partition. `name` is the instance id, or the result of {@link ownerName}. */
export function addOwner(
  ring: PartitionRingDesc,
  name: string,
  ownedPartition: number,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  const before = ring.owners.get(name)
  if (before?.state === OwnerState.Active && before.ownedPartition === ownedPartition) return ring
  const updatedTimestamp = nextSecond(before?.updatedTimestamp ?? 0, wallNow, maxSkewMs)
  return ring.with([], [[name, owner({ ...before, ownedPartition, state: OwnerState.Active, updatedTimestamp })]])
}

/**
 * Removes an owner. A tombstone is written even if the owner is unknown, because its entry may still be in flight, and
 * owners have no heartbeat that could time out.
 */
export function removeOwner(
  ring: PartitionRingDesc,
  name: string,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  const before = ring.owners.get(name)
  if (before !== undefined && isDeletedOwner(before)) return ring
  const updatedTimestamp = nextSecond(before?.updatedTimestamp ?? 0, wallNow, maxSkewMs)
  return ring.with([], [[name, owner({ ...before, state: OwnerState.Deleted, updatedTimestamp })]])
}

/** Whether a partition has a timestamp that is too far ahead for peers to accept. */
export const isMisdated = (each: PartitionDesc | undefined, wallNow: number, maxSkewMs?: number): boolean =>
  each !== undefined && PARTITION_DATES.some((field) => !isPlausible(each[field], wallNow, maxSkewMs))

const PARTITION_DATES = ['stateTimestamp', 'stateChangeLockedTimestamp', 'tokenSchemeTimestamp'] as const

/**
 * Moves the timestamps of an owner, and of the partition `id`, to the present, if they are too far ahead for peers to
 * accept. They have no heartbeats, so nothing else would after the clock was corrected.
 */
export function withPlausibleDates(
  ring: PartitionRingDesc,
  name: string,
  id: number | undefined,
  wallNow: number,
  maxSkewMs?: number,
): PartitionRingDesc {
  function redated<Entry extends object>(entry: Entry, ...fields: (keyof Entry)[]): Entry[] {
    const far = fields.filter((field) => !isPlausible(entry[field] as Int64, wallNow, maxSkewMs))
    const dates = Object.fromEntries(far.map((field) => [field, Math.floor(wallNow / 1000)]))
    return far.length === 0 ? [] : [{ ...entry, ...dates }]
  }
  const [ours, entry] = [id === undefined ? undefined : ring.partitions.get(id), ring.owners.get(name)]
  const partitions = ours ? redated(ours, ...PARTITION_DATES) : []
  const owners = (entry ? redated(entry, 'updatedTimestamp') : []).map((each) => [name, each] as const)
  return partitions.length + owners.length === 0 ? ring : ring.with(partitions, owners)
}

function existing(ring: PartitionRingDesc, id: number): PartitionDesc {
  const found = ring.partitions.get(id)
  if (found === undefined || isDeletedPartition(found))
    throw new RingError(
      'PARTITION_UNKNOWN',
      `partition ${shown(id)} does not exist${typeof id === 'number' ? '' : ': an id is a number'}`,
    )
  return found
}

/** Encoding of partition rings as snappy-compressed protobuf and as JSON. */

/** Maximum number of partitions, and separately owners, in a partition ring to decode. @limit */
export const MAX_PARTITIONS = 131_072

const RingField = { partitions: 1, owners: 2 } as const

/** The protobuf codec of a partition. */
const partitionRecord = recordCodec({
  tokens: [1, 'tokens'],
  state: [2, 'int32'],
  stateTimestamp: [3, 'int64'],
  id: [4, 'int32'],
  stateChangeLocked: [5, 'bool'],
  stateChangeLockedTimestamp: [6, 'int64'],
  tokenScheme: [7, 'int32'],
  tokenSchemeTimestamp: [8, 'int64'],
})

/** The protobuf codec of an owner. */
export const ownerRecord = recordCodec({
  ownedPartition: [1, 'int32'],
  state: [2, 'int32'],
  updatedTimestamp: [3, 'int64'],
})

/** Encodes a partition ring for the store. The empty ring is the single byte 00. */
export function encodePartitionRing(ring: PartitionRingDesc): Uint8Array {
  const fields = new FieldWriter(new ByteWriter(256))
  for (const id of [...ring.partitions.keys()].sort((a, b) => a - b))
    fields.message(RingField.partitions, (pair) => {
      pair.int(MapField.key, id)
      pair.bytes(MapField.value, partitionRecord.encode(ring.partitions.get(id)!))
    })
  for (const name of [...ring.owners.keys()].sort())
    fields.message(RingField.owners, (pair) => {
      pair.text(MapField.key, name)
      pair.bytes(MapField.value, ownerRecord.encode(ring.owners.get(name)!))
    })
  return compressSnappy(fields.finish())
}

/** Decodes the output of {@link encodePartitionRing}. The result does not reference `bytes`. Throws `DecodeError`. */
export function decodePartitionRing(bytes: Uint8Array): PartitionRingDesc {
  const partitions = new Map<number, PartitionDesc>()
  const owners = new Map<string, OwnerDesc>()
  const fields = new FieldReader(uncompressSnappy(bytes, MAX_RING_BYTES))
  while (fields.next()) {
    if (fields.number === RingField.partitions) {
      const { key: id, value } = readMapEntry(fields.message(), (entry) => entry.int32(), 0)
      assertEntrySize(value.length)
      // The map key takes precedence over the id in the message.
      partitions.set(id, { ...partitionRecord.decode(value), id })
    } else if (fields.number === RingField.owners) {
      const { key, value } = readMapEntry(fields.message(), (entry) => entry.text(), '')
      owners.set(key, ownerRecord.decode(value))
    } else fields.skip()
    if (partitions.size > MAX_PARTITIONS || owners.size > MAX_PARTITIONS)
      throw new DecodeError('too-large', 0, `the ring has more than ${MAX_PARTITIONS} partitions or owners`)
  }
  return partitions.size + owners.size === 0 ? PartitionRingDesc.empty : new PartitionRingDesc(partitions, owners)
}

/**
 * dskit's JSON form of a partition. Integers beyond 2^53 are decimal strings. States are written as names, and read as
 * names or numbers.
 */
export interface PartitionJson {
  readonly tokens: readonly number[]
  readonly state: string | number
  readonly stateTimestamp: number | string
  readonly id?: number
  readonly stateChangeLocked?: boolean
  readonly stateChangeLockedTimestamp?: number | string
  readonly tokenScheme?: number
  readonly tokenSchemeTimestamp?: number | string
}

/** An owner as dskit writes it in JSON. */
export interface OwnerJson {
  readonly ownedPartition: number
  readonly state: string | number
  readonly updatedTimestamp: number | string
}

/** The JSON form of a partition ring. */
export interface PartitionRingDescJson {
  readonly partitions: { readonly [id: string]: PartitionJson }
  readonly owners: { readonly [name: string]: OwnerJson }
}

/** Converts a partition ring to JSON, omitting fields unknown to this version. */
export const partitionRingToJson = ({ partitions, owners }: PartitionRingDesc): PartitionRingDescJson => ({
  partitions: Object.fromEntries(Array.from(partitions, ([id, each]) => [id, partitionToJson(each)])),
  owners: Object.fromEntries(
    Array.from(owners, ([name, { ownedPartition, state, updatedTimestamp }]) => [
      name,
      { ownedPartition, state: ownerStateName(state), updatedTimestamp: int64ToJson(updatedTimestamp) },
    ]),
  ),
})

/**
 * Parses a partition ring from JSON. Either map may be missing. Throws `RingError` JSON_INVALID with the path of the
 * first problem.
 */
export function partitionRingFromJson(json: unknown): PartitionRingDesc {
  const { partitions = {}, owners = {} } = object(json, '$')
  const read = mapOf(partitions, '$.partitions', (key, value, path) => {
    if (!/^-?\d{1,10}$/.test(key)) fail(path, 'a partition id must be a 32-bit integer')
    const id = int32(Number(key), path)
    return [id, partitionFromJson(value, id, path)]
  })
  const named = mapOf(owners, '$.owners', (name, value, path) => [text(name, path), ownerFromJson(value, path)])
  return read.size + named.size === 0 ? PartitionRingDesc.empty : new PartitionRingDesc(read, named)
}

function partitionToJson(each: PartitionDesc): PartitionJson {
  const { id, stateChangeLocked, stateChangeLockedTimestamp, tokenScheme, tokenSchemeTimestamp } = each
  return {
    tokens: Array.from(each.tokens),
    state: partitionStateName(each.state),
    stateTimestamp: int64ToJson(each.stateTimestamp),
    ...(id === 0 ? {} : { id }),
    ...(stateChangeLocked ? { stateChangeLocked } : {}),
    ...(stateChangeLockedTimestamp === 0
      ? {}
      : { stateChangeLockedTimestamp: int64ToJson(stateChangeLockedTimestamp) }),
    ...(tokenScheme === 0 ? {} : { tokenScheme }),
    ...(tokenSchemeTimestamp === 0 ? {} : { tokenSchemeTimestamp: int64ToJson(tokenSchemeTimestamp) }),
  }
}

function partitionFromJson(json: unknown, id: number, path: string): PartitionDesc {
  const fields = object(json, path)
  if (fields.id !== undefined && fields.id !== id)
    fail(`${path}.id`, `must equal the key ${id}, not ${show(fields.id)}`)
  return partition({
    id,
    tokens: tokenList(tokens(fields.tokens, `${path}.tokens`)),
    state: stateFromJson(fields.state, partitionStateNumber, `${path}.state`),
    stateTimestamp: timestamp(fields.stateTimestamp, `${path}.stateTimestamp`),
    stateChangeLocked: boolean(fields.stateChangeLocked, `${path}.stateChangeLocked`),
    stateChangeLockedTimestamp: timestamp(fields.stateChangeLockedTimestamp, `${path}.stateChangeLockedTimestamp`),
    tokenScheme: int32(fields.tokenScheme, `${path}.tokenScheme`),
    tokenSchemeTimestamp: timestamp(fields.tokenSchemeTimestamp, `${path}.tokenSchemeTimestamp`),
  })
}

function ownerFromJson(json: unknown, path: string): OwnerDesc {
  const fields = object(json, path)
  return owner({
    ownedPartition: int32(fields.ownedPartition, `${path}.ownedPartition`),
    state: stateFromJson(fields.state, ownerStateNumber, `${path}.state`),
    updatedTimestamp: timestamp(fields.updatedTimestamp, `${path}.updatedTimestamp`),
  })
}

function stateFromJson(json: unknown, numberOf: (name: string) => number | undefined, path: string): number {
  if (typeof json !== 'string') return int32(json, path)
  if (/^-?\d+$/.test(json)) return int32(Number(json), path)
  return numberOf(json) ?? fail(path, `not a state: ${show(json)}`)
}
