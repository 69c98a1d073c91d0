import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { UnixMs } from '@hearsay/kv/contract'
import type { Given } from '@hearsay/runtime'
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

/** What one lookup may ask for. */
export interface GetOptions {
  /** Replicas for this lookup; ignored when below the ring's own factor. */
  readonly replicationFactor?: number | undefined
}

/** How to read a shuffle shard. */
export interface ShardOptions {
  /** Also the instances that were in the shard since this moment, to read what was written to them. Default: only those of now. */
  readonly since?: UnixMs | undefined
}

/** The contents of a view. */
interface Contents {
  readonly topology: Topology
  readonly roster: Roster
}

/**
 * A ring at one moment, for reading: without tombstones, each token with one holder, heartbeats judged as of `wallNow`. Immutable. Keys
 * are 32-bit numbers, or strings, which are hashed with 32-bit FNV-1a over UTF-8. Indexes are built when they are first needed.
 */
export class RingView {
  /** The moment at which the health of heartbeats was judged. */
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

  /** `previous`, an earlier view of the same ring with the same options, saves work when little has changed. */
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

  /** Until this moment no heartbeat times out; `Infinity` when none ever will. */
  get validUntil(): number {
    return this.#roster.validUntil
  }

  /** In byte order of their ids. */
  get instances(): readonly InstanceView[] {
    this.#instances ??= Array.from({ length: this.#roster.size }, (_, position) => this.#roster.at(position))
    return this.#instances
  }

  /** The instance with this id. */
  instance(id: string): InstanceView | undefined {
    const position = typeof id === 'string' ? this.#topology.positionOf(id) : -1
    return position < 0 ? undefined : this.#roster.at(position)
  }

  /** The zones of all instances, in byte order, with the unnamed one. */
  get zones(): readonly string[] {
    return this.#topology.zones
  }

  /** Number of distinct tokens. */
  get tokenCount(): number {
    return this.#topology.tokens.length
  }

  /** How many instances there are, in one zone or in all. */
  counts(zone?: string): InstanceCounts {
    return this.#topology.counts(zone)
  }

  /** The first token after the key, and the instance that holds it, healthy or not. `undefined` when there are no tokens. */
  owner(key: number | string): { readonly token: number; readonly instance: InstanceView } | undefined {
    const { tokens, owners, index } = this.#topology
    if (tokens.length === 0) return undefined
    const at = index.after(tokenOf(key))
    return { token: tokens[at]!, instance: this.#roster.at(owners[at]!) }
  }

  /**
   * The replicas of a key for an operation. Throws {@link RingError}: EMPTY_RING, NOT_ENOUGH_REPLICAS,
   * or REPLICATION_FACTOR_UNSUPPORTED when more replicas are asked for than the strategy can give.
   */
  get(key: number | string, operation: Operation = operations.write, options?: GetOptions): ReplicationSet {
    return this.#lookup.replicas(tokenOf(key), operation, options?.replicationFactor ?? 0)
  }

  /**
   * The instances for the work of a key, best first: ACTIVE ones with a recent heartbeat in ring order from the key, in different zones
   * if the ring is zone-aware. The same as {@link get} when all instances are healthy. May be fewer than asked for, or none. Throws
   * {@link RingError} OPTION_INVALID only.
   */
  preferred(key: number | string, replicationFactor: number = this.#rules.replicationFactor): readonly InstanceView[] {
    if (!(Number.isInteger(replicationFactor) && replicationFactor > 0))
      throw new RingError(
        'OPTION_INVALID',
        `replicationFactor: must be a whole number from 1 on, not ${replicationFactor}`,
      )
    return this.#lookup.preferred(tokenOf(key), replicationFactor)
  }

  /** Every instance that serves an operation, in byte order of the ids. Throws {@link RingError} EMPTY_RING for a ring without instances. */
  allHealthy(operation: Operation = operations.reporting): ReplicationSet {
    if (this.#roster.size === 0) throw new RingError('EMPTY_RING', 'the ring has no instances')
    return { instances: servingInstances(this.#roster, rolesFor(this.#roster, operation)), maxErrors: 0 }
  }

  /**
   * The instances to ask about all keys, such as for a query over all data, and how many of them, or of their zones if the ring is
   * zone-aware, may fail. Throws {@link RingError}: EMPTY_RING; NOT_ENOUGH_REPLICAS when some key might have no majority.
   */
  replicationSet(operation: Operation): ReplicationSet {
    return wholeRingSet(this.#topology, this.#roster, rolesFor(this.#roster, operation), this.#rules)
  }

  /** The ring of the instances whose state serves an operation; heartbeats do not matter. */
  subring(operation: Operation): RingView {
    const positions: number[] = []
    for (let position = 0; position < this.#roster.size; position++)
      if (servesIn(operation, this.#roster.state(position))) positions.push(position)
    return this.#part(this.#topology.part(positions))
  }

  /** The ring without these instances; the same view when it has none of them. */
  without(ids: ReadonlySet<string>): RingView {
    const { names } = this.#topology
    const positions = Array.from(names.keys()).filter((position) => !ids.has(names[position]!))
    return positions.length === names.length ? this : this.#part(this.#topology.part(positions))
  }

  /**
   * The shuffle shard of a tenant: the same `size` instances for every reader, equally many of each zone if the ring is zone-aware, and
   * nearly the same ones after an instance joined or left. With a size of 0, all that take new data. Recently used shards are cached
   * while instances and tokens stay the same.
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
   * The keys that an instance is a replica of while all instances are healthy. dskit has this only for rings with as many replicas as
   * zones. Throws {@link RingError} INSTANCE_UNKNOWN.
   */
  tokenRanges(id: string): TokenRanges {
    const position = this.#topology.positionOf(id)
    if (position < 0) throw new RingError('INSTANCE_UNKNOWN', `${id} is not in the ring`)
    return replicaRanges(this.#topology, position, this.#rules)
  }

  /** How much of the key space each instance holds, by id. */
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

/** The place of a key in the ring: numbers as they are, strings by their hash. Throws OPTION_INVALID for other numbers. */
export function tokenOf(key: number | string): number {
  if (typeof key === 'string') return fnv1a32(key)
  if (key >>> 0 !== key)
    throw new RingError('OPTION_INVALID', `key: must be a string or a whole number of 32 bits, not ${key}`)
  return key
}

/** Some instances of a ring, by their places in the topology. */
const partOf = (roster: Roster, topology: Topology): Contents => ({
  topology,
  roster: roster.part(topology.places),
})

/** How a ring is read. All readers must agree on the first two, or they place keys differently. */
export interface RingViewOptions {
  /** Replicas of each key, at least 1. Default 3. */
  readonly replicationFactor?: number | undefined
  /** Whether replicas are in different zones. Default false. */
  readonly zoneAwareness?: boolean | undefined
  /** An instance whose last heartbeat is longer ago serves nothing. Default 60,000 milliseconds. */
  readonly heartbeatTimeoutMs?: number | undefined
  /** Zones whose instances are ignored. Default none. */
  readonly excludedZones?: readonly string[] | undefined
  /** How many of the replicas have to be healthy. Default {@link quorumReplication}. */
  readonly strategy?: ReplicationStrategy | undefined
}

export const DEFAULT_HEARTBEAT_TIMEOUT_MS = 60_000

/** How a view is made. */
export interface ViewOptions extends RingViewOptions {
  /** Knows whose process is dead: such an instance counts as one without a recent heartbeat. Default: heartbeats alone decide. */
  readonly deaths?: { isDead(instance: InstanceView): boolean } | undefined
  /** Knows whose member is alive: a wrong clock does not make such an instance unhealthy. Default: heartbeats alone decide. */
  readonly marks?: Pick<MemberMarks, 'isAlive'> | undefined
}

/** The options, each with its value. */
export type ViewRules = Required<Given<RingViewOptions>> & Pick<ViewOptions, 'deaths' | 'marks'>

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
  }
}

export const aboveZero = must('above 0', (value) => (value as number) > 0)
export const viewChecks = { replicationFactor: count(1), heartbeatTimeoutMs: aboveZero }

/** One instance of a ring as readers see it, at one moment. */
export class InstanceView {
  /** The name of the entry. */
  readonly id: string
  /** `host:port` that peers connect to. */
  readonly address: string
  /** May be empty. */
  readonly zone: string
  /** `ACTIVE`, `LEAVING`, `PENDING` or `JOINING`; the decimal number of a state that this version does not know. */
  readonly state: string
  /** A number of `InstanceState`. */
  readonly stateNumber: number
  /** Ascending, without tokens that another instance holds. Shared: never write into it. */
  readonly tokens: Uint32Array
  /** Wall-clock milliseconds of the last heartbeat, which has a resolution of a second. */
  readonly heartbeatAtMs: number
  /** Wall-clock milliseconds of the first registration; 0 is unknown. */
  readonly registeredAtMs: number
  /** Whether the last heartbeat is recent and not dated in the far future, or only a wrong clock says otherwise. False if `isDead`. */
  readonly isHeartbeatHealthy: boolean
  /** Whether its process is known to be dead. Only a view that follows membership tells. */
  readonly isDead: boolean
  /** Takes no new data. */
  readonly isReadOnly: boolean
  /** Wall-clock milliseconds of the last change of the read-only flag; 0: never. */
  readonly readOnlyUpdatedAtMs: number
  /** Application component id to version. */
  readonly versions: ReadonlyMap<bigint, bigint>
  readonly #memberMark: number | undefined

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
    this.#memberMark = markIn(entry.versions)
    this.versions = this.#memberMark === undefined ? entry.versions : withMark(entry.versions, undefined)
  }

  /** An opaque number for the hearsay member that runs the instance; `undefined` if its entry does not say. */
  get memberMark(): number | undefined {
    return this.#memberMark
  }

  /** Whether it can serve an operation: by its state and its heartbeat. */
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
 * Membership suspects a silent process within this time. If a heartbeat looks older and its member is not suspect, a clock is wrong. Until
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

/** 32-bit FNV-1a over UTF-8, by which keys are placed, as in Mimir. A lone surrogate counts as U+FFFD. */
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
