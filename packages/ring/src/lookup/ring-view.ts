import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { UnixMs } from '@hearsay/kv/contract'
import { type Given, shown } from '@hearsay/runtime'
import { assertOptions, count, must } from '@hearsay/runtime/internal'
import { demandCompatible, invalidOptions, RingError } from '../errors.ts'
import { type InstanceDesc, stateName } from '../instances/instance-desc.ts'
import { isPlausible, MAX_SKEW_MS } from '../instances/merge-and-tombstones.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { type MemberMarks, markIn, withMark } from '../members/marks.ts'
import { type OwnershipShare, replicaRanges, type TokenRanges } from './key-ranges.ts'
import {
  type Operation,
  operations,
  quorumReplication,
  ReplicaLookup,
  type ReplicationSet,
  type ReplicationStrategy,
  rolesFor,
  servesIn,
  servingInstances,
  wholeRingSet,
} from './replicas.ts'
import { drawShard, ShardCache } from './shuffle-shards.ts'
import { type InstanceCounts, type NamedInstance, type Topology, topologyOf } from './topology.ts'

/** A ring at one moment, for reading: instances, owners, replicas, shards. */

/** Options of one lookup. */
export interface GetOptions {
  /** Replication factor for this lookup. Ignored if lower than the ring's. */
  readonly replicationFactor?: number | undefined
}

/** Options for reading a shuffle shard. */
export interface ShardOptions {
  /**
   * Also include instances that have been in the shard since this time, in order to read data written to them. Default:
   * only current instances.
   */
  readonly since?: UnixMs | undefined
}

/** The contents of a view. */
interface Contents {
  readonly topology: Topology
  readonly roster: Roster
}

/**
 * An immutable snapshot of a ring for lookups. It has no tombstones, each token has one owner, and heartbeats are
 * evaluated as of `wallNow`. String keys are hashed with 32-bit FNV-1a over UTF-8. A number is not hashed: it is a
 * position in the ring, so pass ids as strings. Indexes are built lazily.
 */
export class RingView {
  /** The time at which heartbeats were evaluated. */
  readonly wallNow: UnixMs
  readonly #rules: ViewRules
  /** With excluded zones: their claims of tokens count, too. */
  readonly #whole: Topology
  readonly #topology: Topology
  readonly #roster: Roster
  readonly #lookup: ReplicaLookup
  readonly #shards = new ShardCache<RingView>()
  #instances: readonly InstanceView[] | undefined
  #hash: string | undefined

  /** Pass an earlier view of the same ring with the same options as `previous` to reuse its indexes. */
  constructor(ring: RingDesc | Contents, wallNow: UnixMs, options: ViewOptions = {}, previous?: RingView) {
    this.wallNow = wallNow
    this.#rules = viewRules(options)
    const isDesc = ring instanceof RingDesc
    if (!isDesc) demandCompatible(ring, RingDesc.empty)
    // A view from another copy of this package has other private members.
    const earlier = previous !== undefined && #whole in previous ? previous : undefined
    let contents = isDesc ? this.#contentsOf(ring, earlier) : ring
    this.#whole = contents.topology
    if (isDesc && this.#rules.excludedZones.length > 0) contents = this.#withoutExcluded(contents, earlier)
    this.#topology = contents.topology
    this.#roster = contents.roster
    this.#lookup = new ReplicaLookup(this.#topology, this.#roster, this.#rules)
  }

  /** The time until which no heartbeat times out, or `Infinity` if none ever will. */
  get validUntil(): number {
    return this.#roster.validUntil
  }

  /** The instances, in byte order of their ids. */
  get instances(): readonly InstanceView[] {
    this.#instances ??= Array.from({ length: this.#roster.size }, (_, position) => this.#roster.at(position))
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
    return this.#topology.tokens.length
  }

  /** Counts the instances in one zone or in the whole ring. */
  counts(zone?: string): InstanceCounts {
    return this.#topology.counts(zone)
  }

  /**
   * Returns the first token after the key and the instance that holds it, regardless of health, or `undefined` if there
   * are no tokens.
   */
  owner(key: number | string): { readonly token: number; readonly instance: InstanceView } | undefined {
    const { tokens, owners, index } = this.#topology
    if (tokens.length === 0) return undefined
    const at = index.after(tokenOf(key, this.#rules.onNumericKey))
    return { token: tokens[at]!, instance: this.#roster.at(owners[at]!) }
  }

  /**
   * Returns a key's replicas for an operation. Throws {@link RingError} EMPTY_RING or NOT_ENOUGH_REPLICAS, or
   * REPLICATION_FACTOR_UNSUPPORTED if the strategy cannot provide the requested number of replicas.
   */
  get(key: number | string, operation: Operation = operations.write, options?: GetOptions): ReplicationSet {
    const token = tokenOf(key, this.#rules.onNumericKey)
    return this.#lookup.replicas(token, operation, options?.replicationFactor ?? 0)
  }

  /**
   * Returns a key's preference list: ACTIVE instances with a recent heartbeat, in ring order from the key, and in
   * distinct zones if the ring is zone-aware. Matches {@link get} when all instances are healthy. The list may be
   * shorter than requested, or empty. Throws only {@link RingError} OPTION_INVALID.
   */
  preferred(key: number | string, replicationFactor: number = this.#rules.replicationFactor): readonly InstanceView[] {
    if (!(Number.isInteger(replicationFactor) && replicationFactor > 0))
      throw new RingError('OPTION_INVALID', `replicationFactor: must be a positive integer, not ${replicationFactor}`)
    return this.#lookup.preferred(tokenOf(key, this.#rules.onNumericKey), replicationFactor)
  }

  /** Every instance that serves an operation, in byte order of the ids. Throws {@link RingError} EMPTY_RING for a ring without instances. */
  allHealthy(operation: Operation = operations.reporting): ReplicationSet {
    if (this.#roster.size === 0) throw new RingError('EMPTY_RING', 'the ring has no instances')
    return { instances: servingInstances(this.#roster, rolesFor(this.#roster, operation)), maxErrors: 0 }
  }

  /**
   * Returns the instances to call for a query over all keys, and how many instances (or zones, if the ring is
   * zone-aware) may fail. Throws {@link RingError} EMPTY_RING, or NOT_ENOUGH_REPLICAS if some key might lack a quorum.
   */
  replicationSet(operation: Operation): ReplicationSet {
    return wholeRingSet(this.#topology, this.#roster, rolesFor(this.#roster, operation), this.#rules)
  }

  /** Returns the subring of instances whose state can serve an operation, regardless of heartbeats. */
  subring(operation: Operation): RingView {
    const positions: number[] = []
    for (let position = 0; position < this.#roster.size; position++)
      if (servesIn(operation, this.#roster.state(position))) positions.push(position)
    return this.#part(this.#topology.part(positions))
  }

  /** Returns the ring without these instances, or this view if it contains none of them. */
  without(ids: ReadonlySet<string>): RingView {
    const { names } = this.#topology
    const positions = Array.from(names.keys()).filter((position) => !ids.has(names[position]!))
    return positions.length === names.length ? this : this.#part(this.#topology.part(positions))
  }

  /**
   * Returns a tenant's shuffle shard. Every reader gets the same `size` instances, spread evenly across zones if the
   * ring is zone-aware, and the shard changes little when an instance joins or leaves. A size of 0 selects all writable
   * instances. Recently used shards are cached until instances or tokens change.
   */
  shard(identifier: string, size: number, { since }: ShardOptions = {}): RingView {
    const sinceS = since === undefined ? undefined : Math.floor(since / 1000)
    const window = sinceS === undefined ? -1 : this.#topology.changesSince(sinceS)
    return this.#shards.get(identifier, size, window, () => {
      const isZoneAware = this.#rules.zoneAwareness
      const topology = this.#topology.shards(isZoneAware).get(identifier, size, window, () => {
        const positions = drawShard(this.#topology, { identifier, size, isZoneAware, sinceS })
        return positions && this.#topology.part(positions)
      })
      return topology === undefined ? this : this.#part(topology)
    })
  }

  /**
   * Returns the key ranges that an instance replicates when all instances are healthy. dskit supports this only if the
   * replication factor equals the number of zones. Throws {@link RingError} INSTANCE_UNKNOWN.
   */
  tokenRanges(id: string): TokenRanges {
    const position = this.#topology.positionOf(id)
    if (position < 0) throw new RingError('INSTANCE_UNKNOWN', `${id} is not in the ring`)
    return replicaRanges(this.#topology, position, this.#rules)
  }

  /** Returns the fraction of the key space that each instance owns, by id. */
  ownership(): ReadonlyMap<string, OwnershipShare> {
    return this.#topology.ownership()
  }

  /** A fingerprint of ids, addresses, zones, states and tokens, the same in every process; see `ringHash`. */
  hash(): string {
    this.#hash ??= ringHash(this.instances)
    return this.#hash
  }

  #part(topology: Topology): RingView {
    return new RingView(partOf(this.#roster, topology), this.wallNow, this.#rules)
  }

  #contentsOf(ring: RingDesc, previous: RingView | undefined): Contents {
    const live: NamedInstance[] = []
    ring.forEach((name, entry) => {
      if (!entry.isTombstone) live.push([name, entry])
    })
    const topology = topologyOf(live, previous === undefined ? undefined : previous.#whole)
    return {
      topology,
      roster: new Roster({
        topology,
        live,
        wallNow: this.wallNow,
        timeoutMs: this.#rules.heartbeatTimeoutMs,
        deaths: this.#rules.deaths,
        marks: this.#rules.marks,
      }),
    }
  }

  #withoutExcluded({ topology, roster }: Contents, previous: RingView | undefined): Contents {
    if (previous !== undefined && previous.#whole === topology) return partOf(roster, previous.#topology)
    const { zones, zoneOf } = topology
    const isWanted = (position: number): boolean => !this.#rules.excludedZones.includes(zones[zoneOf[position]!]!)
    return partOf(roster, topology.part(Array.from(zoneOf.keys()).filter(isWanted)))
  }
}

/** The place of a key in the ring: numbers as they are, strings by their hash. Throws OPTION_INVALID for anything else. */
export function tokenOf(key: number | string, onNumericKey?: (key: number) => void): number {
  if (typeof key === 'string') return fnv1a32(key)
  if (typeof key !== 'number' || key >>> 0 !== key) throw invalidKey(key)
  onNumericKey?.(key)
  return key
}

function invalidKey(key: unknown): RingError {
  const given = typeof key === 'bigint' ? `the bigint ${key}` : shown(key)
  const remedy = typeof key === 'bigint' || typeof key === 'number' ? '. Pass an id as String(id).' : ''
  return new RingError('OPTION_INVALID', `key: must be a string or an unsigned 32-bit integer, not ${given}${remedy}`)
}

/** Some instances of a ring, by their places in the topology. */
const partOf = (roster: Roster, topology: Topology): Contents => ({
  topology,
  roster: roster.part(topology.places),
})

/**
 * Options for reading a ring. All readers must use the same `replicationFactor` and `zoneAwareness`, or they will place
 * keys differently.
 */
export interface RingViewOptions {
  /** Number of replicas per key, at least 1. Default 3. */
  readonly replicationFactor?: number | undefined
  /** Place a key's replicas in different zones. Default false. */
  readonly zoneAwareness?: boolean | undefined
  /** An instance whose last heartbeat is older than this is unhealthy. Default 60,000 milliseconds. */
  readonly heartbeatTimeoutMs?: number | undefined
  /** Zones whose instances are ignored. Default none. */
  readonly excludedZones?: readonly string[] | undefined
  /** Determines how many replicas must be healthy. Default {@link quorumReplication}. */
  readonly strategy?: ReplicationStrategy | undefined
}

export const DEFAULT_HEARTBEAT_TIMEOUT_MS = 60_000

/** Options for creating a {@link RingView}. */
export interface ViewOptions extends RingViewOptions {
  /**
   * Reports instances whose process is dead, which are treated as having no recent heartbeat. Default: only heartbeats
   * are used.
   */
  readonly deaths?: { isDead(instance: InstanceView): boolean } | undefined
  /**
   * Reports members that are alive, whose instances stay healthy despite clock skew. Default: only heartbeats are used.
   */
  readonly marks?: Pick<MemberMarks, 'isAlive'> | undefined
  /** Called with the key of each lookup by number. A `Ring` uses it to warn of ids that are not hashed. Default: none. */
  readonly onNumericKey?: ((key: number) => void) | undefined
}

/** The view options with defaults applied. */
export type ViewRules = Required<Given<RingViewOptions>> & Pick<ViewOptions, 'deaths' | 'marks' | 'onNumericKey'>

/** Fills in defaults. Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export function viewRules(options: ViewOptions): ViewRules {
  const { replicationFactor, heartbeatTimeoutMs } = options
  assertOptions({ replicationFactor, heartbeatTimeoutMs }, viewChecks, invalidOptions())
  return {
    replicationFactor: options.replicationFactor ?? 3,
    zoneAwareness: options.zoneAwareness ?? false,
    heartbeatTimeoutMs: options.heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS,
    excludedZones: options.excludedZones ?? [],
    strategy: options.strategy ?? quorumReplication,
    deaths: options.deaths,
    marks: options.marks,
    onNumericKey: options.onNumericKey,
  }
}

export const aboveZero = must('above 0', (value) => (value as number) > 0)
export const viewChecks = { replicationFactor: count(1), heartbeatTimeoutMs: aboveZero }

/** A snapshot of one instance in a ring. */
export class InstanceView {
  /** The name of the entry. */
  readonly id: string
  /** `host:port` that peers connect to. */
  readonly address: string
  /** The availability zone. May be empty. */
  readonly zone: string
  /** `ACTIVE`, `LEAVING`, `PENDING` or `JOINING`, or the decimal number of a state unknown to this version. */
  readonly state: string
  /** The `InstanceState` value. */
  readonly stateNumber: number
  /** Sorted ascending, excluding tokens won by another instance. Shared: do not modify it. */
  readonly tokens: Uint32Array
  /** Time of the last heartbeat in Unix milliseconds, with one-second resolution. */
  readonly heartbeatAtMs: number
  /** Time of the first registration in Unix milliseconds, or 0 if unknown. */
  readonly registeredAtMs: number
  /**
   * Whether the last heartbeat is recent and not far in the future, or fails that check only because of clock skew.
   * False if `isDead` is true.
   */
  readonly isHeartbeatHealthy: boolean
  /** Whether the instance's process is known to be dead. Always false in a view that does not follow membership. */
  readonly isDead: boolean
  /** Whether the instance accepts no new data. */
  readonly isReadOnly: boolean
  /** When the read-only flag last changed in Unix milliseconds, or 0 if it never has. */
  readonly readOnlyUpdatedAtMs: number
  /** Application component id to version. */
  readonly versions: ReadonlyMap<bigint, bigint>
  /** An opaque identifier of the hearsay member that runs the instance, if the entry has one. Not enumerable. */
  declare readonly memberMark?: number | undefined

  constructor(id: string, entry: InstanceDesc, tokens: Uint32Array, isHeartbeatHealthy: boolean, isDead = false) {
    this.id = id
    this.address = entry.addr
    this.zone = entry.zone
    this.state = stateName(entry.state)
    this.stateNumber = entry.state
    this.tokens = tokens
    this.heartbeatAtMs = Number(entry.timestamp) * 1000
    this.registeredAtMs = Number(entry.registeredTimestamp) * 1000
    this.isHeartbeatHealthy = isHeartbeatHealthy && !isDead
    this.isDead = isDead
    this.isReadOnly = entry.readOnly
    this.readOnlyUpdatedAtMs = Number(entry.readOnlyUpdatedTimestamp) * 1000
    const mark = markIn(entry.versions)
    this.versions = mark === undefined ? entry.versions : withMark(entry.versions, undefined)
    // Not a private field, which would make a copy such as `{ ...instance, serves }` unassignable to this class.
    if (mark !== undefined) Object.defineProperty(this, 'memberMark', { value: mark })
  }

  /** Whether the instance's state and heartbeat allow it to serve an operation. */
  serves(operation: Operation): boolean {
    return this.isHeartbeatHealthy && servesIn(operation, this.stateNumber)
  }
}

/** The instances of a ring at one moment, or some of them, by position. Their views are made when they are first needed. */
export class Roster {
  readonly size: number
  /** The larger roster that this is a part of, and the positions there. */
  readonly whole: Roster | undefined
  readonly #positions: readonly number[]
  readonly #moment: Moment
  readonly #views: (InstanceView | undefined)[] = []
  #validUntil: number | undefined

  constructor(moment: Moment, whole?: Roster, positions: readonly number[] = []) {
    this.size = whole === undefined ? moment.live.length : positions.length
    this.whole = whole
    this.#positions = positions
    this.#moment = moment
  }

  part(positions: readonly number[]): Roster {
    return new Roster(this.#moment, this, positions)
  }

  /** Until this moment no heartbeat times out; `Infinity` when none ever will. */
  get validUntil(): number {
    this.#validUntil ??= this.whole?.validUntil ?? healthChangesAt(this.#moment)
    return this.#validUntil
  }

  at(position: number): InstanceView {
    if (this.whole !== undefined) return this.whole.at(this.#positions[position]!)
    const known = this.#views[position]
    if (known !== undefined) return known
    const { live, topology, deaths } = this.#moment
    const [name, entry] = live[position]!
    const tokens = topology.held[position]!
    let view = new InstanceView(name, entry, tokens, this.#hasHeartbeat(position))
    if (deaths?.isDead(view)) view = new InstanceView(name, entry, tokens, false, true)
    this.#views[position] = view
    return view
  }

  /** A number of `InstanceState`. */
  state(position: number): number {
    return this.#entry(position).state
  }

  /** Whether the last heartbeat counts, and the process is not known to be dead. */
  isHealthy(position: number): boolean {
    return this.#moment.deaths ? this.at(position).isHeartbeatHealthy : this.#hasHeartbeat(position)
  }

  /** Whether the last heartbeat is recent and not dated in the far future, or only a wrong clock says otherwise. */
  #hasHeartbeat(position: number): boolean {
    const { timestamp, versions } = this.#entry(position)
    const { wallNow, timeoutMs, marks } = this.#moment
    const ageMs = wallNow - Number(timestamp) * 1000
    if (ageMs <= timeoutMs && isPlausible(timestamp, wallNow)) return true
    const mark = markIn(versions)
    const isClockAtFault = Math.abs(ageMs) > SUSPECTED_WITHIN_MS
    return isClockAtFault && mark !== undefined && marks?.isAlive(mark) === true
  }

  #entry(position: number): InstanceDesc {
    return this.whole === undefined ? this.#moment.live[position]![1] : this.whole.#entry(this.#positions[position]!)
  }
}

/**
 * Membership suspects a silent process within this time, after a mass failure with the help of `LateHeartbeats`.
 * If a heartbeat looks older and its member is not suspect, a clock is wrong. Until
 * then a short heartbeat timeout decides, since it may be the first to notice a crash.
 */
const SUSPECTED_WITHIN_MS = 30_000

interface Moment {
  readonly topology: Topology
  readonly live: readonly NamedInstance[]
  readonly wallNow: UnixMs
  readonly timeoutMs: number
  readonly deaths: ViewRules['deaths']
  readonly marks: ViewRules['marks']
}

/** The next moment at which a heartbeat times out, at which one from the far future becomes plausible, or at which membership may excuse one. */
function healthChangesAt({ live, wallNow, timeoutMs, marks }: Moment): number {
  let earliest = Number.POSITIVE_INFINITY
  for (let position = 0; position < live.length; position++) {
    const heartbeatAtMs = Number(live[position]![1].timestamp) * 1000
    const plausibleAt = heartbeatAtMs - MAX_SKEW_MS
    const timesOutAfter = heartbeatAtMs + timeoutMs
    if (plausibleAt > wallNow) earliest = Math.min(earliest, plausibleAt)
    else if (timesOutAfter >= wallNow) earliest = Math.min(earliest, timesOutAfter)
    else if (marks && heartbeatAtMs + SUSPECTED_WITHIN_MS >= wallNow)
      earliest = Math.min(earliest, heartbeatAtMs + SUSPECTED_WITHIN_MS)
  }
  return earliest
}

const OFFSET_BASIS = 0x811c9dc5
const PRIME = 0x01000193

/** Hashes a key with 32-bit FNV-1a over UTF-8, as Mimir does. A lone surrogate is hashed as U+FFFD. */
export function fnv1a32(text: string): number {
  let hash = OFFSET_BASIS
  for (let index = 0; index < text.length; index++) {
    const codeUnit = text.charCodeAt(index)
    // Nearly every key is ASCII, and a call of TextEncoder takes longer than hashing a short key.
    if (codeUnit >= 0x80) return fnv1a32Bytes(utf8.encode(text))
    hash = Math.imul(hash ^ codeUnit, PRIME)
  }
  return hash >>> 0
}

/** The same of bytes. */
export function fnv1a32Bytes(bytes: Uint8Array): number {
  let hash = OFFSET_BASIS
  for (const byte of bytes) hash = Math.imul(hash ^ byte, PRIME)
  return hash >>> 0
}

const utf8 = new TextEncoder()

/**
 * A fingerprint of a ring, the same in every process and release: 32 hexadecimal digits, the first half of a SHA-256. For each instance in byte order of
 * the ids it covers id, address and zone (each as UTF-8 after its length), the state's number, the number of tokens and the tokens. Numbers have four
 * bytes, most significant first.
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
