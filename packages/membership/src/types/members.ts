/** Types that describe members, and the interface of the table that holds one record per name. */
import { runsHearsay } from '@hearsay/runtime/internal'
import { type Alive, formatAddress, type NodeState, type NodeStates, type Versions } from '@hearsay/wire'
import { PackedStates } from '@hearsay/wire/internal'
import { mixed } from './integer-hash.ts'

/** A member's status. `left` means that it announced a graceful leave, and `dead` that it was detected as failed. */
export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left'

/** An immutable snapshot of one member. */
export interface Member {
  readonly name: string
  /** The member's advertised address, as `ip:port`. */
  readonly address: string
  readonly meta: Uint8Array
  readonly status: MemberStatus
  readonly incarnation: number
  readonly versions: Versions | null
  /** Monotonic time of the last `status` change, in milliseconds. */
  readonly statusSinceMs: number
  /** Round-trip time of the member's last direct ack, if any. */
  readonly rttMs: number | undefined
  /** Whether this is the local member. */
  readonly isSelf: boolean
}

/** Details of an unacknowledged probe by the local member. */
export interface FailedProbe {
  /** Time from the first ping to the end of the probe. */
  readonly durationMs: number
  /** Members that were asked to ping the target indirectly. */
  readonly relays: readonly string[]
  /** Number of relays that sent a nack in time. */
  readonly nackCount: number
  /** Whether a fallback ping over a stream was also tried. */
  readonly triedStream: boolean
}

/** The cause of a status change. */
export interface Evidence {
  /** The first member to raise the suspicion. Set for `suspect`, `fail` and the `alive` that ends a suspicion. */
  readonly accuser?: string
  /**
   * For `suspect` and `fail`: the address that the suspect or dead message came from, which may be a member that
   * forwarded it.
   */
  readonly receivedFrom?: string
  /** Only for `suspect`, and only when a probe by the local member caused it. */
  readonly probe?: FailedProbe
  /** Other members that confirmed the suspicion, in order of arrival. */
  readonly confirmedBy?: readonly string[]
  /**
   * What triggered the change: a probe, a gossip message, a push/pull, a suspicion timeout or the local member itself.
   */
  readonly source: 'probe' | 'gossip' | 'push-pull' | 'suspicion-timeout' | 'self'
  /** Duration of the suspicion. Set for `fail` and the `alive` that ends a suspicion. */
  readonly suspectedForMs?: number
}

/**
 * A membership change. Events for one member occur in this order: `join`, then any of `update`, `suspect` and `alive`,
 * then `leave` or `fail`, then possibly `join` again.
 */
export interface MemberEvent {
  readonly type: 'join' | 'update' | 'suspect' | 'alive' | 'leave' | 'fail' | 'reap' | 'conflict'
  readonly member: Member
  readonly evidence: Evidence
  /** Only for `conflict`: the address of the other process that uses this name. */
  readonly claimedBy?: string
}

/** Identifies a record for its lifetime. Indices of removed records are reused. */
export type PeerIndex = number

/** Sentinel index meaning "no record". */
export const NO_PEER: PeerIndex = -1

/** The wire encoding of a member's status in a push/pull. */
export const StateNumber = { alive: 0, suspect: 1, dead: 2, left: 3 } as const
/** Member statuses, indexed by {@link StateNumber}. */
export const statuses: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left']

/** A member record to add to a {@link PeerTable}. */
export interface PeerRecord {
  readonly name: string
  /** 4 or 16 bytes, exactly as received. They are relayed unchanged, since memberlist compares them byte by byte. */
  readonly address: Uint8Array
  readonly port: number
  readonly meta: Uint8Array
  readonly versions: Versions | null
  /** Highest accepted incarnation. */
  readonly incarnation: number
  /** Highest incarnation seen in any message about this member, including ignored ones. Never below `incarnation`. */
  readonly evidence: number
  readonly status: MemberStatus
  /** Monotonic time of the last `status` change, in milliseconds. */
  readonly statusSinceMs: number
}

/**
 * Member records, addressable by index, name and endpoint. Returned byte arrays are valid until the table changes.
 * Production uses `PeerColumns`; the simulator uses a table shared by thousands of members.
 */
export interface PeerTable {
  /** Index of the local member, whose record is never removed. */
  readonly selfIndex: PeerIndex
  /** Returns a reader of frozen snapshots, which reuses a record's snapshot while the record is unchanged. */
  sharedSnapshots?(): (index: PeerIndex) => Member
  /**
   * Number of records, including the local member and dead or left members. Used in formulas that scale with cluster
   * size.
   */
  readonly size: number
  /** Number of alive or suspect members, including the local one. */
  readonly liveCount: number
  /**
   * 32-bit hash of the endpoints of members that are alive or suspect. Tables that agree on them have the same hash.
   */
  readonly liveHash: number
  /** Exclusive upper bound of all indices. */
  readonly capacity: number
  /** Whether there is a record at an index. Removed records leave gaps. */
  has(index: PeerIndex): boolean
  /** Finds a member by name. Returns {@link NO_PEER} if it is unknown. */
  find(name: string): PeerIndex
  /**
   * Finds the member at a canonical `ip:port` endpoint, preferring live members. Returns {@link NO_PEER} if there is
   * none other than `except`.
   */
  findEndpoint(endpoint: string, except?: PeerIndex): PeerIndex
  /** Like {@link findEndpoint}, but takes an address and a port. */
  findAt(address: Uint8Array, port: number): PeerIndex
  /** Whether the member has this endpoint. An IPv4 address mapped into IPv6 equals the IPv4 address. */
  isAt(index: PeerIndex, address: Uint8Array, port: number): boolean
  name(index: PeerIndex): string
  /** Returns the address bytes exactly as received. */
  address(index: PeerIndex): Uint8Array
  port(index: PeerIndex): number
  /** `ip:port` in canonical form. */
  endpoint(index: PeerIndex): string
  /** 32-bit hash of the member's endpoint, the same in all tables. */
  placeHash(index: PeerIndex): number
  meta(index: PeerIndex): Uint8Array
  hasMeta(index: PeerIndex, meta: Uint8Array): boolean
  versions(index: PeerIndex): Versions | null
  incarnation(index: PeerIndex): number
  evidence(index: PeerIndex): number
  status(index: PeerIndex): MemberStatus
  statusSinceMs(index: PeerIndex): number
  rttMs(index: PeerIndex): number | undefined
  /** Adds a record, copying its byte arrays. The name must not be in the table yet. */
  add(record: PeerRecord): PeerIndex
  setIncarnation(index: PeerIndex, incarnation: number): void
  setEvidence(index: PeerIndex, evidence: number): void
  /** Sets a member's status. Does nothing if the status is unchanged. */
  setStatus(index: PeerIndex, status: MemberStatus, now: number): void
  setEndpoint(index: PeerIndex, address: Uint8Array, port: number): void
  setMeta(index: PeerIndex, meta: Uint8Array): void
  setVersions(index: PeerIndex, versions: Versions | null): void
  setRtt(index: PeerIndex, rttMs: number): void
  /** Removes a record, unless it is the local member's. */
  remove(index: PeerIndex): void
  /**
   * Returns the alive and suspect members in a deterministic order that is the same in all tables. See `ProbeSchedule`.
   */
  circle(number: number): Circle
  /** Returns all records in push/pull format. The result stays valid when the table changes. */
  states(): NodeStates
  /** Filters a received state down to the entries that may change this table. */
  news(states: NodeStates): Iterable<NodeState>
}

/** Whether a member is alive or suspect. */
export const isLive = (table: PeerTable, index: PeerIndex): boolean => {
  const status = table.status(index)
  return status === 'alive' || status === 'suspect'
}

/** Returns whether a record is an alive or suspect member other than the local one. */
export const isLivePeer = (table: PeerTable, index: PeerIndex): boolean =>
  index !== table.selfIndex && isLive(table, index)

/** Returns whether a record is an alive member other than the local one. */
export const isAlivePeer = (table: PeerTable, index: PeerIndex): boolean =>
  index !== table.selfIndex && table.status(index) === 'alive'

/** Builds the `Member` that a received message describes, for the application to accept or veto. */
export const memberOf = (
  { name, address, port, meta, incarnation, versions }: Omit<NodeState, 'state'>,
  status: MemberStatus,
): Member => ({
  name,
  address: formatAddress(address ?? new Uint8Array(0), port),
  meta: meta?.slice() ?? new Uint8Array(0),
  status,
  incarnation,
  versions,
  statusSinceMs: Number.NEGATIVE_INFINITY,
  rttMs: undefined,
  isSelf: false,
})

/** Name of the member at an endpoint, if it is known. */
export function nameAt(table: PeerTable, endpoint: string): string | undefined {
  const peer = table.findEndpoint(endpoint)
  return peer === NO_PEER ? undefined : table.name(peer)
}

/** The host of `ip:port`. An IPv6 address keeps its brackets. */
export const hostOf = (endpoint: string): string => endpoint.slice(0, endpoint.lastIndexOf(':'))

/** The indices of all records, in order. */
export function* indices(table: PeerTable): Generator<PeerIndex, void> {
  for (let index = 0; index < table.capacity; index++) if (table.has(index)) yield index
}

/** Whether `isIncluded` selects a Go member. Always false if the local member's incarnation is not clock-based. */
export function hasGoMember(table: PeerTable, isIncluded: typeof isLive): boolean {
  if (!runsHearsay(table.incarnation(table.selfIndex))) return false
  for (const peer of indices(table)) if (isIncluded(table, peer) && !runsHearsay(table.incarnation(peer))) return true
  return false
}

/** Encodes all records immediately, to avoid retaining thousands of objects until the state is written. */
export function packed(table: PeerTable): PackedStates {
  const states = new PackedStates(table.size)
  for (let peer = 0; peer < table.capacity; peer++) if (table.has(peer)) states.add(record(table, peer))
  return states
}

function record(table: PeerTable, peer: PeerIndex): NodeState {
  const meta = table.meta(peer)
  return {
    name: table.name(peer),
    address: table.address(peer),
    port: table.port(peer),
    // memberlist sends nil for a member without metadata.
    meta: meta.length === 0 ? null : meta,
    incarnation: table.incarnation(peer),
    state: StateNumber[table.status(peer)],
    versions: table.versions(peer),
  }
}

/**
 * Multiplier that packs a 32-bit circle position and a record index into one sortable number:
 * `position * INDICES + index`.
 */
const INDICES = 2 ** 21

/**
 * The alive and suspect members, in a circular order given by a hash of their endpoints. Tables with the same members
 * produce the same circle, and each circle number produces a different order. It does not reflect later changes to the
 * table.
 */
export class Circle {
  readonly #number: number
  readonly #positions: Float64Array

  constructor(table: PeerTable, number: number) {
    this.#number = mixed(number)
    this.#positions = new Float64Array(table.liveCount)
    let count = 0
    for (let index = 0; index < table.capacity; index++)
      // mutant: probe-the-living
      if (table.has(index) && isLive(table, index)) this.#positions[count++] = this.#positionOf(table, index)
    this.#positions.sort()
  }

  /**
   * Returns the `count` members that follow the local member of `table`, which must have the same members and at least
   * `count` peers.
   */
  after(table: PeerTable, count: number): PeerIndex[] {
    const positions = this.#positions
    const own = this.#positionOf(table, table.selfIndex)
    let low = 0
    for (let high = positions.length; low < high;) {
      const middle = (low + high) >>> 1
      if (positions[middle]! <= own) low = middle + 1
      else high = middle
    }
    return Array.from({ length: count }, (_, step) => positions[(low + step) % positions.length]! % INDICES)
  }

  #positionOf(table: PeerTable, index: PeerIndex): number {
    return mixed(table.placeHash(index) ^ this.#number) * INDICES + index
  }
}

export type Source = Evidence['source']

/** An alive message that has the address and versions required for a record. */
export type CompleteAlive = Alive & { readonly address: Uint8Array; readonly versions: Versions }

export const aliveOf = (table: PeerTable, peer: PeerIndex): Alive => ({
  type: 'alive',
  incarnation: table.incarnation(peer),
  node: table.name(peer),
  address: table.address(peer).slice(),
  port: table.port(peer),
  meta: table.meta(peer),
  versions: table.versions(peer),
})
