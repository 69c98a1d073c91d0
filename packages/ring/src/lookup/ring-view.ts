/** A read-only snapshot of a ring: instances, owners, replicas and shards. */
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { UnixMs } from '@hearsay/kv/contract'
import { must, mustWithoutValue, required, shown } from '@hearsay/runtime/internal'
import { assertValues, invalidCall } from '../arguments.ts'
import { assertCompatible, emptyRing, RingError } from '../errors.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { printAs } from '../printing.ts'
import { type ImpliedRing, impliedRing } from './implied-ring.ts'
import type { InstanceView } from './instance-view.ts'
import { type OwnershipShare, ownershipShares, replicaRanges, type TokenRanges } from './key-ranges.ts'
import { type Operation, operations, servesIn } from './operations.ts'
import {
  ReplicaLookup,
  type ReplicationSet,
  rolesFor,
  searchesOwnTokens,
  servingInstances,
  wholeRingSet,
} from './replicas.ts'
import { Roster } from './roster.ts'
import { ShardCache, shardBytes } from './shard-cache.ts'
import { drawShard } from './shuffle-shards.ts'
import type { InstanceCounts, Topology } from './topology.ts'
import { type ViewOptions, type ViewRules, viewRules, ZONE_AWARENESS_REQUIRED } from './view-options.ts'

/**
 * The key of a lookup: a string, which is hashed with 32-bit FNV-1a over UTF-8, or a hash that the caller has computed,
 * as `{ token }`. Pass a numeric id as `String(id)`.
 */
export type RingKey = string | { readonly token: number }

/** Options of one lookup. */
export interface GetOptions {
  /** Replication factor for this lookup. Ignored if lower than the ring's. */
  readonly replicationFactor?: number | undefined
}

/** Options for reading a shuffle shard. */
export interface ShardOptions<UnixMilliseconds extends number = UnixMs> {
  /**
   * Also include instances that have been in the shard since this time, in order to read data written to them. Default:
   * only current instances.
   */
  readonly since?: UnixMilliseconds | undefined
}

/**
 * An immutable snapshot of a ring for lookups. It has no tombstones, each token has one owner, and heartbeats are
 * evaluated as of `wallNow`. Indexes are built lazily.
 */
export class RingView {
  static {
    printAs(RingView, 'RingView', ({ wallNow, instances }) => ({ wallNow, instances }))
  }

  /** The time at which heartbeats were evaluated. */
  readonly wallNow: UnixMs
  // Invariant: a view that reuses the `Roster` and `Topology` of a previous one equals a view built from scratch. Its
  // caches never change a result.
  readonly #rules: ViewRules
  /** All instances, including those in excluded zones, which still take part in token conflicts. */
  readonly #whole: Roster
  readonly #implied: ImpliedRing | undefined
  readonly #topology: Topology
  readonly #roster: Roster
  readonly #lookup: ReplicaLookup
  #shards: ShardCache<RingView> | undefined
  #instances: readonly InstanceView[] | undefined
  #hash: string | undefined

  /**
   * `wallNow` is in Unix milliseconds, as `Date.now()` returns it. Pass an earlier view of the same ring with the same
   * options as `previous` to reuse its indexes. After heartbeats alone, the cost then depends on their number, not on
   * the size of the ring.
   */
  constructor(ring: RingDesc | Roster, wallNow: number, options: ViewOptions = {}, previous?: RingView) {
    this.wallNow = wallNow as UnixMs
    this.#rules = viewRules(options)
    const isDesc = ring instanceof RingDesc
    if (!isDesc) assertCompatible(ring, RingDesc.empty)
    // A view from another copy of this package has inaccessible private fields, so it cannot be reused.
    const earlier = previous !== undefined && #whole in previous ? previous : undefined
    if (isDesc) {
      this.#implied = impliedRing(ring, wallNow, options.silences, earlier ? earlier.#implied : undefined)
      this.#whole = Roster.of(this.#implied.ring, this.wallNow, this.#rules, earlier ? earlier.#whole : undefined)
    } else this.#whole = ring
    this.#roster = isDesc && this.#rules.excludedZones.length > 0 ? this.#withoutExcluded(earlier) : this.#whole
    this.#topology = this.#roster.topology
    this.#lookup = new ReplicaLookup(this.#roster, this.#rules)
    if (earlier !== undefined && this.#roster.routesLike(earlier.#roster)) this.#hash = earlier.#hash
  }

  /** The time until which no heartbeat times out, or `Infinity` if none ever will. */
  get validUntil(): number {
    return this.#roster.validUntil
  }

  /** The instances, in byte order of their ids. */
  get instances(): readonly InstanceView[] {
    this.#instances ??= this.#roster.all()
    return this.#instances
  }

  /** The instance with this id. */
  instance(id: string): InstanceView | undefined {
    const position = typeof id === 'string' ? this.#topology.positionOf(id) : -1
    return position < 0 ? undefined : this.#roster.at(position)
  }

  /** The zones of all instances in byte order, including the unnamed zone. */
  get zones(): readonly string[] {
    return this.#topology.zones
  }

  /** Number of distinct tokens. */
  get tokenCount(): number {
    const { whole, holdingCount } = this.#topology
    return whole ? holdingCount : this.#topology.tokens.length
  }

  /** Counts the instances in one zone or in the whole ring. */
  counts(zone?: string): InstanceCounts {
    return this.#topology.counts(zone)
  }

  /**
   * Returns the first token after the key and the instance that holds it, regardless of health, or `undefined` if there
   * are no tokens.
   */
  owner(key: RingKey): { readonly token: number; readonly instance: InstanceView } | undefined {
    if (this.tokenCount === 0) return undefined
    const { token, position } = this.#topology.tokenAfter(tokenOf(key), searchesOwnTokens(this.#topology))
    return { token, instance: this.#roster.at(position) }
  }

  /**
   * Returns a key's replicas for an operation. Throws {@link RingError} EMPTY_RING or NOT_ENOUGH_REPLICAS, or
   * REPLICATION_FACTOR_UNSUPPORTED if the strategy cannot provide the requested number of replicas.
   */
  get(key: RingKey, operation: Operation = operations.write, options?: GetOptions): ReplicationSet {
    const token = tokenOf(key)
    this.assertZoneAwarenessStated()
    return this.#lookup.replicas(token, operation, options?.replicationFactor ?? 0)
  }

  /** @internal Returns the instances among which {@link get} finds a key's replicas, however few are available. */
  candidates(key: RingKey, operation: Operation): readonly InstanceView[] {
    return this.#lookup.candidates(tokenOf(key), operation)
  }

  /**
   * Returns a key's preference list: ACTIVE instances with a recent heartbeat, in ring order from the key, and in
   * distinct zones if the ring is zone-aware. Matches {@link get} when all instances are healthy. The list may be
   * shorter than requested, or empty. Throws only {@link RingError} OPTION_INVALID.
   */
  preferred(key: RingKey, replicationFactor: number = this.#rules.replicationFactor): readonly InstanceView[] {
    if (!(Number.isInteger(replicationFactor) && replicationFactor > 0))
      throw new RingError('OPTION_INVALID', `replicationFactor: must be a positive integer, not ${replicationFactor}`)
    return this.#lookup.preferred(tokenOf(key), replicationFactor)
  }

  /**
   * Every instance that serves an operation, in byte order of the ids. Throws {@link RingError} EMPTY_RING for a ring
   * without instances.
   */
  allHealthy(operation: Operation = operations.reporting): ReplicationSet {
    if (this.#roster.size === 0) throw emptyRing(this.key, 'no instances')
    return { instances: servingInstances(this.#roster, rolesFor(this.#roster, operation)), maxErrors: 0 }
  }

  /**
   * Returns the instances to call for a query over all keys, and how many instances (or zones, if the ring is
   * zone-aware) may fail. Throws {@link RingError} EMPTY_RING, or NOT_ENOUGH_REPLICAS if some key might lack a quorum.
   */
  replicationSet(operation: Operation): ReplicationSet {
    this.assertZoneAwarenessStated()
    return wholeRingSet(this.#roster, rolesFor(this.#roster, operation), this.#rules)
  }

  /** Returns the subring of instances whose state can serve an operation, regardless of heartbeats. */
  subring(operation: Operation): RingView {
    const positions: number[] = []
    for (let position = 0; position < this.#roster.size; position++)
      if (servesIn(operation, this.#roster.state(position))) positions.push(position)
    return this.part(this.#topology.part(positions))
  }

  /** Returns the ring without these instances, or this view if it contains none of them. */
  without(ids: ReadonlySet<string>): RingView {
    const { names } = this.#topology
    const positions = Array.from(names.keys()).filter((position) => !ids.has(names[position]!))
    return positions.length === names.length ? this : this.part(this.#topology.part(positions))
  }

  /**
   * Returns a tenant's shuffle shard. Every reader gets the same `size` instances, spread evenly across zones if the
   * ring is zone-aware, and the shard changes little when an instance joins or leaves. A size of 0 selects all writable
   * instances. Recently used shards are cached until instances or tokens change.
   */
  shard(identifier: string, size: number, { since }: ShardOptions<number> = {}): RingView {
    return this.#shard(identifier, size, since, false)
  }

  /** @internal Returns a {@link shard} plus the read-only instances that would otherwise be in it. */
  shardWithReadOnly(identifier: string, size: number, { since }: ShardOptions<number>): RingView {
    const { writable, instances } = this.counts()
    return this.#shard(identifier, size, since, writable < instances)
  }

  #shard(identifier: string, size: number, since: number | undefined, hasReadOnly: boolean): RingView {
    const sinceS = since === undefined ? undefined : Math.floor(since / 1000)
    const changes = sinceS === undefined ? -1 : this.#topology.changesSince(sinceS)
    // Numbers below -1 keep the two kinds of shard apart in the caches.
    const window = hasReadOnly ? -3 - changes : changes
    this.#shards ??= new ShardCache((shard) => shardBytes(shard.#topology))
    return this.#shards.get(identifier, size, window, () => {
      assertShardArguments(identifier, size, since)
      const isZoneAware = this.#rules.zoneAwareness
      const shards = this.#topology.cached(isZoneAware ? zoneAwareShards : zonelessShards)
      const topology = shards.get(identifier, size, window, () => {
        const positions = drawShard(this.#topology, { identifier, size, isZoneAware, sinceS, hasReadOnly })
        return positions && this.#topology.part(positions)
      })
      return topology === undefined ? this : this.part(topology)
    })
  }

  /**
   * Returns the key ranges that an instance replicates when all instances are healthy. dskit supports this only if the
   * replication factor equals the number of zones. Throws {@link RingError} INSTANCE_UNKNOWN.
   */
  tokenRanges(id: string): TokenRanges {
    const position = this.#topology.positionOf(id)
    if (position < 0) throw new RingError('INSTANCE_UNKNOWN', `${id} is not in the ring`)
    this.assertZoneAwarenessStated()
    return replicaRanges(this.#topology, position, this.#rules)
  }

  /** Returns the fraction of the key space that each instance owns, by id. */
  ownership(): ReadonlyMap<string, OwnershipShare> {
    return this.#topology.cached(ownershipShares)
  }

  /** A fingerprint of ids, addresses, zones, states and tokens, the same in every process; see `ringHash`. */
  hash(): string {
    this.#hash ??= ringHash(this.#roster.all())
    return this.#hash
  }

  /** @internal Throws OPTION_INVALID if the replicas depend on a `zoneAwareness` that the program has not stated. */
  assertZoneAwarenessStated(): void {
    const { isZoneAwarenessMissing, replicationFactor, key } = this.#rules
    if (!isZoneAwarenessMissing || replicationFactor === 1) return
    const { zones } = this.#topology.whole ?? this.#topology
    if (zones.length - Number(zones[0] === '') > 1)
      throw new RingError('OPTION_INVALID', `zoneAwareness: ${ZONE_AWARENESS_REQUIRED} (ring ${key})`)
  }

  /** @internal The ring's key in the store, if it is known. */
  get key(): string | undefined {
    return this.#rules.key
  }

  /** @internal The instances, with their topology and health. */
  get roster(): Roster {
    return this.#roster
  }

  /** @internal Returns the view of a subring. `topology` must be derived from that of this view. */
  part(topology: Topology): RingView {
    return new RingView(this.#roster.part(topology), this.wallNow, this.#rules)
  }

  #withoutExcluded(previous: RingView | undefined): Roster {
    const { topology } = this.#whole
    if (previous !== undefined && previous.#topology.whole === topology && previous.#whole.topology === topology)
      return this.#whole.part(previous.#topology)
    const { zones, zoneOf } = topology
    const isWanted = (position: number): boolean => !this.#rules.excludedZones.includes(zones[zoneOf[position]!]!)
    return this.#whole.part(topology.part(Array.from(zoneOf.keys()).filter(isWanted)))
  }
}

// A topology has a shard cache for each kind of reader. A cached `undefined` means that the shard is the whole ring.
const zoneAwareShards = () => new ShardCache<Topology | undefined>(shardBytes)
const zonelessShards = () => new ShardCache<Topology | undefined>(shardBytes)

/** Returns a key's position in the ring. Throws OPTION_INVALID for anything but a {@link RingKey}. */
export function tokenOf(key: RingKey): number {
  if (typeof key === 'string') return fnv1a32(key)
  const token = key?.token
  if (typeof token !== 'number' || token >>> 0 !== token) throw invalidKey(key)
  return token
}

const shardChecks = {
  identifier: required(mustWithoutValue('a string, such as String(id)', (value) => typeof value === 'string')),
  size: required(must('a number', (value) => !Number.isNaN(Number(value)))),
  since: mustWithoutValue('a time in Unix milliseconds', (value) => !Number.isNaN(Number(value))),
}

/** Throws for arguments that select another shard than the caller means. */
export function assertShardArguments(identifier: string, size: number, since: number | undefined): void {
  if (typeof identifier !== 'string' || !Number.isInteger(size) || (since !== undefined && typeof since !== 'number'))
    assertValues('shard()', { identifier, size, since }, shardChecks)
}

function invalidKey(key: unknown): RingError {
  const isBigint = typeof key === 'bigint'
  const problem =
    key instanceof Object && 'token' in key
      ? `key.token: must be an unsigned 32-bit integer, not ${shown(key.token)}`
      : `key: must be a string or { token }, not ${isBigint ? `the bigint ${key}` : shown(key)}`
  const remedy = isBigint || typeof key === 'number' ? '. Pass an id as String(id), and a hash as { token: hash }.' : ''
  return new RingError('OPTION_INVALID', problem + remedy)
}

const OFFSET_BASIS = 0x811c9dc5
const PRIME = 0x01000193

/** Hashes a key with 32-bit FNV-1a over UTF-8, as Mimir does. A lone surrogate is hashed as U+FFFD. */
export function fnv1a32(text: string): number {
  if (text.length === undefined) throw invalidCall('fnv1a32()', 'takes a string: pass String(id)')
  let hash = OFFSET_BASIS
  for (let index = 0; index < text.length; index++) {
    const codeUnit = text.charCodeAt(index)
    // Nearly every key is ASCII, and a call of TextEncoder takes longer than hashing a short key.
    if (codeUnit >= 0x80) return fnv1a32Bytes(utf8.encode(text))
    hash = Math.imul(hash ^ codeUnit, PRIME)
  }
  return hash >>> 0
}

/** Hashes bytes with 32-bit FNV-1a. */
export function fnv1a32Bytes(bytes: Uint8Array): number {
  let hash = OFFSET_BASIS
  for (const byte of bytes) hash = Math.imul(hash ^ byte, PRIME)
  return hash >>> 0
}

const utf8 = new TextEncoder()

/**
 * A fingerprint of a ring, the same in every process and release: 32 hexadecimal digits, the first half of a SHA-256.
 * For each instance in byte order of the ids it covers id, address and zone (each as UTF-8 after its length), the
 * state's number, the number of tokens and the tokens. Numbers have four bytes, most significant first.
 */
export function ringHash(instances: readonly InstanceView[]): string {
  const hash = createHash('sha256')
  for (const { id, address, zone, stateNumber, tokens } of instances) {
    for (const text of [id, address, zone]) {
      const bytes = Buffer.from(text, 'utf8')
      hash.update(bigEndian([bytes.length])).update(bytes)
    }
    hash.update(bigEndian([stateNumber, tokens.length])).update(bigEndian(tokens))
  }
  return hash.digest('hex').slice(0, 32)
}

function bigEndian(numbers: Uint32Array | readonly number[]): Uint8Array {
  const bytes = new Uint8Array(numbers.length * 4)
  const view = new DataView(bytes.buffer)
  for (let index = 0; index < numbers.length; index++) view.setUint32(index * 4, numbers[index]!)
  return bytes
}
