/** What is known about members: the types, and the table that holds one record for each name. */
import { formatAddress, type NodeState, type NodeStates, PackedStates, type Versions } from '@hearsay/wire'
import { mixed } from './member-index.ts'

/** `left`: the member announced that it leaves. `dead`: it was found to have failed. */
export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left'

/** An immutable snapshot of one member. */
export interface Member {
  readonly name: string
  /** `ip:port`, as dialled. */
  readonly address: string
  readonly meta: Uint8Array
  readonly status: MemberStatus
  readonly incarnation: number
  readonly versions: Versions | null
  /** Monotonic milliseconds of the last change of `status`. */
  readonly statusSinceMs: number
  /** Round-trip time of its last direct answer, if it ever gave one. */
  readonly rttMs: number | undefined
  /** This is the local member. */
  readonly isSelf: boolean
}

/** A probe by the local member that got no answer, with everything that was tried. */
export interface FailedProbe {
  /** From the first ping to the end of the probe. */
  readonly durationMs: number
  /** Members that were asked to ping the target. */
  readonly relays: readonly string[]
  /** How many of them reported in time that they got no answer either. */
  readonly nackCount: number
  /** A ping on a stream was tried as well. */
  readonly triedStream: boolean
}

/** Where a change of status came from. */
export interface Evidence {
  /** The first accuser, for `suspect`, `fail` and for the `alive` that ends a suspicion. */
  readonly accuser?: string
  /** For `suspect` and `fail`: the address that the accusation arrived from. Gossip is forwarded, so it need not be the accuser's. */
  readonly receivedFrom?: string
  /** Only for `suspect`, and only when a probe by the local member caused it. */
  readonly probe?: FailedProbe
  /** Other members that confirmed the suspicion, in order of arrival. */
  readonly confirmedBy?: readonly string[]
  /** A probe, a gossiped message, a push/pull, the end of a suspicion, or the local member itself. */
  readonly source: 'probe' | 'gossip' | 'push-pull' | 'suspicion-timeout' | 'self'
  /** For `fail` and for the `alive` that ends a suspicion: how long it lasted. */
  readonly suspectedForMs?: number
}

/**
 * A change in the membership. For each name: `join`, then any of `update`, `suspect`, `alive`, then `leave` or `fail`, then
 * `join` again.
 */
export interface MemberEvent {
  readonly type: 'join' | 'update' | 'suspect' | 'alive' | 'leave' | 'fail' | 'reap' | 'conflict'
  readonly member: Member
  readonly evidence: Evidence
  /** Only for `conflict`: the address that claimed the name and was not accepted. */
  readonly claimedBy?: string
}

/** Identifies a record for as long as it exists. Indices of removed records are used again. */
export type PeerIndex = number

/** The index that stands for no record. */
export const NO_PEER: PeerIndex = -1

/** How a push/pull writes the status of a member. */
export const StateNumber = { alive: 0, suspect: 1, dead: 2, left: 3 } as const
/** By {@link StateNumber}. */
export const statuses: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left']

/** A record to be added. */
export interface PeerRecord {
  readonly name: string
  /** 4 or 16 bytes, exactly as received. They are relayed unchanged, since memberlist compares them byte by byte. */
  readonly address: Uint8Array
  readonly port: number
  readonly meta: Uint8Array
  readonly versions: Versions | null
  /** Highest accepted incarnation. */
  readonly incarnation: number
  /** Highest incarnation of any message about this member, also of those that changed nothing. Never below `incarnation`. */
  readonly evidence: number
  readonly status: MemberStatus
  /** Monotonic milliseconds of the last change of `status`. */
  readonly statusSinceMs: number
}

/**
 * Records by index, by name and by endpoint. Byte arrays that it returns are valid until the table changes. Production uses
 * `PeerColumns`; the simulator has a table that thousands of members share.
 */
export interface PeerTable {
  /** The local member. Its record is never removed. */
  readonly selfIndex: PeerIndex
  /** All records, also the local one and those of dead and left members. Formulas that scale with the cluster use it. */
  readonly size: number
  /** Records that are alive or suspect, the local one included. */
  readonly liveCount: number
  /** 32-bit hash of the endpoints of members that are alive or suspect. Tables that agree on them have the same hash. */
  readonly liveHash: number
  /** All indices are below it. */
  readonly capacity: number
  /** Whether there is a record at an index. Removed records leave gaps. */
  has(index: PeerIndex): boolean
  /** {@link NO_PEER} for an unknown name. */
  find(name: string): PeerIndex
  /** The member at an endpoint, `ip:port` in canonical form. Live members come first. {@link NO_PEER} when there is none. */
  findEndpoint(endpoint: string): PeerIndex
  /** As {@link findEndpoint}, by address and port. */
  findAt(address: Uint8Array, port: number): PeerIndex
  /** Whether the member has this endpoint. An IPv4 address mapped into IPv6 equals the IPv4 address. */
  isAt(index: PeerIndex, address: Uint8Array, port: number): boolean
  name(index: PeerIndex): string
  /** As received. */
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
  /** Copies the bytes. The name must be new. */
  add(record: PeerRecord): PeerIndex
  setIncarnation(index: PeerIndex, incarnation: number): void
  setEvidence(index: PeerIndex, evidence: number): void
  /** Does nothing when the status stays the same. */
  setStatus(index: PeerIndex, status: MemberStatus, now: number): void
  setEndpoint(index: PeerIndex, address: Uint8Array, port: number): void
  setMeta(index: PeerIndex, meta: Uint8Array): void
  setVersions(index: PeerIndex, versions: Versions | null): void
  setRtt(index: PeerIndex, rttMs: number): void
  /** Ignores the local member. */
  remove(index: PeerIndex): void
  /** Members that are alive or suspect, in an order that all tables share; see `ProbeSchedule`. */
  circle(number: number): Circle
  /** All records as a push/pull sends them. They stay valid when the table changes. */
  states(): NodeStates
  /** The entries of a received state that may change something here. */
  news(states: NodeStates): Iterable<NodeState>
}

/** Whether a member is alive or suspect. */
export const isLive = (table: PeerTable, index: PeerIndex): boolean => {
  const status = table.status(index)
  return status === 'alive' || status === 'suspect'
}

/** Whether it is another member, and alive or suspect. */
export const isLivePeer = (table: PeerTable, index: PeerIndex): boolean =>
  index !== table.selfIndex && isLive(table, index)

/** Whether it is another member, and alive. */
export const isAlivePeer = (table: PeerTable, index: PeerIndex): boolean =>
  index !== table.selfIndex && table.status(index) === 'alive'

/** What a member would be like after a received message, for the application to decide. */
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

/** The sorted numbers hold a 32-bit position, multiplied by this, plus an index. */
const INDICES = 2 ** 21

/**
 * Members that are alive or suspect, ordered in a circle by a hash of their endpoints. Tables with the same members give the
 * same circle; each number gives another one. It does not follow later changes of the table.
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

  /** The next `count` members after the local member of a table with the same members. There must be as many others. */
  after(table: PeerTable, count: number): PeerIndex[] {
    const positions = this.#positions
    const own = this.#positionOf(table, table.selfIndex)
    let low = 0
    for (let high = positions.length; low < high; ) {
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

/** All records, encoded: thousands of objects would have to be kept until they are written. */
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
