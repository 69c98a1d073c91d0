/**
 * A read-only snapshot of a partition ring: key lookups, tenant shards, and the instances that serve each partition.
 */
import { compareText } from '@hearsay/encoding/internal'
import type { UnixMs } from '@hearsay/kv/contract'
import { assertCompatible, RingError } from '../errors.ts'
import { firstWhere, indexTokens, type OwnedTokens, ownedTokens, type TokenIndex } from '../instances/token-index.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { rangesOfTokens, type TokenRanges } from '../lookup/key-ranges.ts'
import type { Operation } from '../lookup/operations.ts'
import type { ReplicationSet } from '../lookup/replicas.ts'
import { assertShardArguments, type RingKey, type RingView, tokenOf } from '../lookup/ring-view.ts'
import { MAX_SHARD_CACHE_BYTES, RecentMap, tokenTableBytes } from '../lookup/shard-cache.ts'
import { GoRandom, shardSeed } from '../lookup/shuffle-shards.ts'
import { serializeAs } from '../printing.ts'
import type { BatchRing } from '../requests/batch.ts'
import type { Replicas } from '../requests/quorum.ts'
import {
  isDeletedOwner,
  isDeletedPartition,
  ownerInstanceId,
  type PartitionDesc,
  PartitionRingDesc,
  PartitionState,
  partitionStateName,
} from './partition-ring-desc.ts'
import { tokensOfPartition, whyTokensUnknown } from './token-schemes.ts'

/** Estimates the memory for a cached shard. One with Inactive partitions has a second table for the Active ones. */
const partitionShardBytes = ({ partitions, activeCount }: PartitionRingView): number =>
  tokenTableBytes(partitions.reduce((count, { tokens }) => count + tokens.length, 0)) *
  (activeCount === partitions.length ? 1 : 2)

/** The keys of a batch that belong to one partition. */
export interface PartitionKeys {
  readonly partition: number
  /** The keys' indexes in the batch, ascending. */
  readonly indexes: Uint32Array
}

/** Options for reading a shuffle shard of partitions. */
export interface PartitionShardOptions<UnixMilliseconds extends number = UnixMs> {
  /**
   * Also include partitions that have been in the shard since this time, in order to read data written to them. Some
   * may now be Inactive. Default: only current partitions.
   */
  readonly since?: UnixMilliseconds | undefined
}

/**
 * An immutable snapshot of a partition ring for lookups, without tombstones. Indexes are built lazily. Lookups throw
 * {@link RingError} PARTITION_TOKENS_UNKNOWN if the tokens of any partition cannot be determined.
 */
export class PartitionRingView {
  /** The partitions, sorted by id. */
  readonly partitions: readonly PartitionView[]
  /** Number of Active partitions. */
  readonly activeCount: number
  /**
   * Owner names by partition id, including owners of missing partitions. `undefined` in a shard, which has no such
   * owners.
   */
  readonly #owners: ReadonlyMap<number, readonly string[]> | undefined
  /** Why lookups are refused, if they are. */
  readonly #tokenProblem: string | undefined
  #tokens: PartitionTokens | undefined
  #activeTokens: PartitionTokens | undefined
  /** The partitions' state change times, sorted. */
  #changeTimes: Float64Array | undefined
  #shards: RecentMap<string, PartitionRingView> | undefined

  /**
   * Pass an earlier view of the same ring as `previous` to reuse its indexes if the partitions are unchanged.
   */
  constructor(ring: PartitionRingDesc | readonly PartitionView[], previous?: PartitionRingView) {
    const isDesc = ring instanceof PartitionRingDesc
    if (!isDesc) assertCompatible(ring, PartitionRingDesc.empty)
    this.#owners = isDesc ? ownersByPartition(ring) : undefined
    this.partitions = isDesc ? livePartitions(ring, this.#owners!) : ring
    this.#tokenProblem = isDesc ? tokenProblemOf(ring) : undefined
    this.activeCount = this.partitions.reduce((count, { isActive }) => count + Number(isActive), 0)
    // A view from another copy of this package has inaccessible private fields, so it cannot be reused.
    if (previous !== undefined && #tokens in previous && haveSameTokens(this.partitions, previous.partitions))
      this.#tokens = previous.#tokens
  }

  /** The partition with this id. */
  partition(id: number): PartitionView | undefined {
    const { partitions } = this
    const found = partitions[firstWhere(partitions.length, (at) => partitions[at]!.id >= id)]
    return found?.id === id ? found : undefined
  }

  /** The names of a partition's owners, in byte order; owners may outlive their partition. */
  ownersOf(id: number): readonly string[] {
    return this.#owners?.get(id) ?? this.partition(id)?.owners ?? []
  }

  /** @internal The ids of the partitions that have owners but do not exist, in ascending order. */
  missingIds(): number[] {
    return [...(this.#owners?.keys() ?? [])].filter((id) => !this.partition(id)).sort((a, b) => a - b)
  }

  /** @internal The share of the keys that each Active partition receives, by id. Empty if lookups fail. */
  ownership(): ReadonlyMap<number, number> {
    const shares = new Map<number, number>()
    if (this.#tokenProblem !== undefined || !this.partitions.some((each) => each.isActive && each.tokens.length > 0))
      return shares
    const { tokens, owners } = this.#active
    const sizes = new Float64Array(this.partitions.length)
    for (let at = 0; at < tokens.length; at++)
      sizes[owners[at]!]! += tokens[at]! - (at === 0 ? tokens.at(-1)! - 2 ** 32 : tokens[at - 1]!)
    for (const [at, size] of sizes.entries()) if (size > 0) shares.set(this.partitions[at]!.id, size / 2 ** 32)
    return shares
  }

  /** Returns the id of the Active partition for a key. Throws {@link RingError} NO_ACTIVE_PARTITION. */
  activePartition(key: RingKey): number {
    const { owners, index } = this.#active
    return this.partitions[owners[index.after(tokenOf(key))]!]!.id
  }

  /**
   * Groups a batch of keys by Active partition, sorted by partition id. Throws {@link RingError} NO_ACTIVE_PARTITION if
   * no partition is Active, even for an empty batch.
   */
  groupByActivePartition(keys: Uint32Array | readonly RingKey[]): PartitionKeys[] {
    const { owners, index } = this.#active
    const tokens = keys instanceof Uint32Array ? keys : Uint32Array.from(keys, (key) => tokenOf(key))
    const partitionOf = new Uint32Array(keys.length)
    const ends = new Uint32Array(this.partitions.length + 1)
    for (let at = 0; at < keys.length; at++) {
      const position = owners[index.after(tokens[at]!)]!
      partitionOf[at] = position
      ends[position + 1]!++
    }
    for (let position = 0; position < this.partitions.length; position++) ends[position + 1]! += ends[position]!
    const starts = ends.slice()
    const sorted = new Uint32Array(keys.length)
    for (let at = 0; at < keys.length; at++) sorted[starts[partitionOf[at]!]!++] = at
    const groups: PartitionKeys[] = []
    for (const [position, { id }] of this.partitions.entries())
      if (ends[position]! < ends[position + 1]!)
        groups.push({ partition: id, indexes: sorted.subarray(ends[position], ends[position + 1]) })
    return groups
  }

  /** Returns the actual size of a shard: the number of Active partitions if `size` is 0 or exceeds that number. */
  shardSize(size: number): number {
    return size <= 0 ? this.activeCount : Math.min(size, this.activeCount)
  }

  /**
   * Returns a tenant's shuffle shard. Every reader gets the same `size` Active partitions, and the shard changes little
   * when a partition is added or removed. A size of 0, or one that covers the ring, selects all Active partitions.
   * Shards are cached in this view.
   */
  shard(identifier: string, size: number, { since }: PartitionShardOptions<number> = {}): PartitionRingView {
    const wanted = size <= 0 ? this.partitions.length : Math.min(size, this.partitions.length)
    const changedSinceMs = since === undefined ? Number.POSITIVE_INFINITY : Math.floor(since / 1000) * 1000
    // The cache key uses the number of partitions changed since then, because the shard does not depend on the exact
    // time.
    const changed = since === undefined ? 0 : this.#changedSince(changedSinceMs)
    this.#shards ??= new RecentMap(MAX_SHARD_CACHE_BYTES, partitionShardBytes)
    return this.#shards.get(`${wanted} ${changed} ${identifier}`, () => {
      assertShardArguments(identifier, size, since)
      const taken = drawShard(this.partitions, this.#allTokens, { identifier, size: wanted, changedSinceMs })
      return new PartitionRingView(
        taken.map((position) => this.partitions[position]!),
        undefined,
      )
    })
  }

  /**
   * Returns the key ranges of a partition's tokens, ignoring all partition states. To consider only Active partitions,
   * call it on a {@link shard} of size 0. Throws {@link RingError} PARTITION_UNKNOWN.
   */
  tokenRanges(id: number): TokenRanges {
    const partition = this.partition(id)
    if (partition === undefined) throw new RingError('PARTITION_UNKNOWN', `partition ${id} does not exist`)
    const { tokens, index } = this.#allTokens
    return rangesOfTokens(tokens, index, partition.tokens)
  }

  get #allTokens(): PartitionTokens {
    if (this.#tokenProblem !== undefined) throw new RingError('PARTITION_TOKENS_UNKNOWN', this.#tokenProblem)
    if (this.#tokens === undefined) {
      const all = ownedTokens(this.partitions.map(({ tokens }) => tokens))
      // Tokens are derived from ids, so duplicates are not expected. A duplicate goes to the first partition; dskit
      // leaves it undefined.
      this.#tokens = tokensWhere(all, (at) => at === 0 || all.tokens[at] !== all.tokens[at - 1])
    }
    return this.#tokens
  }

  get #active(): PartitionTokens {
    if (this.#activeTokens === undefined) {
      const all = this.#allTokens
      const isAllActive = this.activeCount === this.partitions.length
      this.#activeTokens = isAllActive ? all : tokensWhere(all, (at) => this.partitions[all.owners[at]!]!.isActive)
    }
    if (this.#activeTokens.tokens.length === 0)
      throw new RingError(
        'NO_ACTIVE_PARTITION',
        `none of ${this.partitions.length} partitions is Active and has tokens`,
      )
    return this.#activeTokens
  }

  #changedSince(momentMs: number): number {
    this.#changeTimes ??= Float64Array.from(this.partitions, ({ stateChangedAtMs }) => stateChangedAtMs).sort()
    const times = this.#changeTimes
    return times.length - firstWhere(times.length, (at) => times[at]! >= momentMs)
  }
}

const livePartitions = (ring: PartitionRingDesc, owners: ReadonlyMap<number, readonly string[]>): PartitionView[] =>
  [...ring.partitions.values()]
    .filter((each) => !isDeletedPartition(each))
    .sort((a, b) => a.id - b.id)
    .map((each) => new PartitionView(each, owners.get(each.id) ?? []))

const tokenProblemOf = (ring: PartitionRingDesc): string | undefined =>
  [...ring.partitions.values()].flatMap((each) => (isDeletedPartition(each) ? [] : (whyTokensUnknown(each) ?? [])))[0]

function ownersByPartition(ring: PartitionRingDesc): Map<number, string[]> {
  const owners = new Map<number, string[]>()
  for (const [name, each] of ring.owners) {
    if (isDeletedOwner(each)) continue
    owners.getOrInsert(each.ownedPartition, []).push(name)
  }
  for (const names of owners.values()) names.sort(compareText)
  return owners
}

/**
 * Whether two partition lists have the same tokens. Comparing by identity is enough, because merging reuses equal token
 * arrays.
 */
const haveSameTokens = (some: readonly PartitionView[], others: readonly PartitionView[]): boolean =>
  some.length === others.length &&
  some.every(({ id, tokens }, at) => id === others[at]!.id && tokens === others[at]!.tokens)

/** A snapshot of one partition. */
export class PartitionView {
  static {
    serializeAs(PartitionView, (partition) => ({ ...partition, tokens: Array.from(partition.tokens) }))
  }

  readonly id: number
  /** `Pending`, `Active` or `Inactive`, or the decimal number of a state unknown to this version. */
  readonly state: string
  /** The `PartitionState` value. */
  readonly stateNumber: number
  /** When the state last changed in Unix milliseconds, with one-second resolution. */
  readonly stateChangedAtMs: number
  readonly isStateLocked: boolean
  /** The stored or derived tokens, sorted ascending. Shared: do not modify it. */
  readonly tokens: Uint32Array
  /** Whether the ring stores the tokens (0), or each reader derives them from the id (1). */
  readonly tokenScheme: number
  /**
   * Owner names in byte order: instance ids, or `<instance id>/<partition>` for instances that own several partitions
   * (see `ownerInstanceId`).
   */
  readonly owners: readonly string[]

  constructor(entry: PartitionDesc, owners: readonly string[]) {
    this.id = entry.id
    this.state = partitionStateName(entry.state).replace('Partition', '')
    this.stateNumber = entry.state
    this.stateChangedAtMs = Number(entry.stateTimestamp) * 1000
    this.isStateLocked = entry.stateChangeLocked
    this.tokens = tokensOfPartition(entry)
    this.tokenScheme = entry.tokenScheme
    this.owners = owners
  }

  /** Whether the partition serves both reads and writes. */
  get isActive(): boolean {
    return this.stateNumber === PartitionState.Active
  }
}

/** The sorted, unique tokens of partitions. Owners are positions in the list of partitions. */
interface PartitionTokens extends OwnedTokens {
  readonly index: TokenIndex
}

function tokensWhere({ tokens, owners }: OwnedTokens, isWanted: (at: number) => boolean): PartitionTokens {
  const wanted = tokens.slice()
  const ownersOfWanted = owners.slice()
  let count = 0
  for (let at = 0; at < tokens.length; at++) {
    if (!isWanted(at)) continue
    wanted[count] = tokens[at]!
    ownersOfWanted[count++] = owners[at]!
  }
  const kept = wanted.slice(0, count)
  return { tokens: kept, owners: ownersOfWanted.slice(0, count), index: indexTokens(kept) }
}

interface ShardRequest {
  readonly identifier: string
  /** Number of partitions in the shard, at least 0. */
  readonly size: number
  /**
   * Start of the lookback window in Unix milliseconds, or `Infinity` for none. Partitions that changed state since then
   * are included.
   */
  readonly changedSinceMs: number
}

/**
 * Returns the sorted positions of the partitions in a tenant's shard. Repeatedly starts at a random token and selects
 * the next Active partition not yet in the shard. Partitions on the way that changed since `changedSinceMs` are
 * included without counting toward `size`.
 */
function drawShard(
  partitions: readonly PartitionView[],
  { tokens, owners, index }: PartitionTokens,
  { identifier, size, changedSinceMs }: ShardRequest,
): number[] {
  const random = new GoRandom(shardSeed(identifier))
  const isSeen = new Uint8Array(partitions.length)
  const taken: number[] = []
  let unseen = partitions.filter((each) => each.tokens.length > 0).length
  /** Visits a partition, and returns whether it was selected and counts toward the shard size. */
  const take = (position: number): boolean => {
    isSeen[position] = 1
    unseen--
    const { stateNumber, stateChangedAtMs, isActive } = partitions[position]!
    if (stateNumber === PartitionState.Pending) return false
    const isRecent = stateChangedAtMs >= changedSinceMs
    if (isRecent || isActive) taken.push(position)
    return !isRecent && isActive
  }
  for (let drawn = 0; drawn < size && unseen > 0; drawn++) {
    let at = index.after(random.uint32())
    let isDone = false
    for (let step = 0; step < tokens.length && unseen > 0 && !isDone; step++) {
      if (isSeen[owners[at]!] === 0) isDone = take(owners[at]!)
      at = at + 1 === tokens.length ? 0 : at + 1
    }
    // The whole ring has been searched.
    if (!isDone) break
  }
  return taken.sort((a, b) => a - b)
}

/**
 * The instances that serve one partition. A response from any one zone is enough, because every owner has all the data.
 */
export interface PartitionReplicationSet extends ReplicationSet {
  readonly partition: number
}

/**
 * Returns the owners that can serve an operation for each partition, regardless of its state. Assumes that each
 * instance owns one partition, under its own id. Throws {@link RingError} EMPTY_RING if there are no partitions, or
 * NOT_ENOUGH_REPLICAS if a partition has no available owner.
 */
export function partitionReplicationSets(
  partitions: PartitionRingView,
  instances: RingView,
  operation: Operation,
): PartitionReplicationSet[] {
  if (partitions.partitions.length === 0) throw new RingError('EMPTY_RING', 'there are no partitions')
  const byId = instancesById(instances)
  return partitions.partitions.map(({ id, owners }) => {
    const serving: InstanceView[] = []
    for (const name of owners) {
      const instance = byId.get(name)
      if (instance?.serves(operation)) serving.push(instance)
    }
    return replicationSet(id, serving)
  })
}

/**
 * Returns the replication set of one partition when instances own several. Picks one instance per zone, preferring one
 * that is not read-only, then the highest numeric id suffix. Throws {@link RingError} EMPTY_RING if the partition has
 * no owner, or NOT_ENOUGH_REPLICAS if no owner is available.
 */
export function multiPartitionReplicationSet(
  partitions: PartitionRingView,
  instances: RingView,
  partition: number,
  operation: Operation,
): PartitionReplicationSet {
  const owners = partitions.ownersOf(partition)
  if (owners.length === 0) throw new RingError('EMPTY_RING', `partition ${partition} has no owner`)
  const bestOfZone = new Map<string, InstanceView>()
  for (const name of owners) {
    const instance = instances.instance(ownerInstanceId(name))
    if (!instance?.serves(operation)) continue
    const best = bestOfZone.get(instance.zone)
    if (best === undefined || isPreferred(instance, best)) bestOfZone.set(instance.zone, instance)
  }
  return replicationSet(partition, [...bestOfZone.values()])
}

function replicationSet(partition: number, instances: readonly InstanceView[]): PartitionReplicationSet {
  if (instances.length === 0)
    throw new RingError('NOT_ENOUGH_REPLICAS', `partition ${partition}: none of its owners is available`)
  return { partition, instances, maxErrors: 0, maxUnavailableZones: zoneCount(instances) - 1 }
}

/** Counts distinct zones. For so few instances, pairwise comparison is faster than a `Set`. */
function zoneCount(instances: readonly InstanceView[]): number {
  let count = 0
  for (let at = 0; at < instances.length; at++) {
    let before = 0
    while (instances[before]!.zone !== instances[at]!.zone) before++
    if (before === at) count++
  }
  return count
}

/** Caches each view's instances by id, for readers that repeatedly look up all partitions. */
const indexes = new WeakMap<RingView, ReadonlyMap<string, InstanceView>>()

function instancesById(ring: RingView): ReadonlyMap<string, InstanceView> {
  return indexes.getOrInsertComputed(ring, () => new Map(ring.instances.map((instance) => [instance.id, instance])))
}

/**
 * Whether `later` is preferred: writable instances first, then the highest numeric id suffix. A tie goes to `later`.
 */
function isPreferred(later: InstanceView, best: InstanceView): boolean {
  if (later.isReadOnly !== best.isReadOnly) return best.isReadOnly
  return trailingNumber(later.id) >= trailingNumber(best.id)
}

/** Returns the numeric suffix of an id. An id without one gets `Infinity`, so that it ranks highest. */
const trailingNumber = (id: string): number => Number(/\d+$/.exec(id)?.[0] ?? Number.POSITIVE_INFINITY)

/** A partition presented as an instance. Its id and address are the partition id in decimal. */
export interface PartitionTarget {
  readonly id: string
  readonly address: string
  readonly partition: number
}

/** Adapts the Active partitions for `doBatch`. Each key goes to exactly one partition, whose call must succeed. */
export function activePartitionBatchRing(view: PartitionRingView): BatchRing<PartitionTarget> {
  const targets = view.partitions
    .filter(({ isActive }) => isActive)
    .map(({ id }): PartitionTarget => ({ id: String(id), address: String(id), partition: id }))
  // An array is enough, because partition ids are small and dense.
  const sets: Replicas<PartitionTarget>[] = []
  for (const target of targets) sets[target.partition] = { instances: [target], maxErrors: 0 }
  return { instances: targets, get: (key) => sets[view.activePartition(key)]! }
}
