/** The member table, stored as one array per field instead of one object per member. */

import { invariant, sumOf } from '@hearsay/runtime/internal'
import { type NodeState, type NodeStates, parseAddress, type Versions } from '@hearsay/wire'
import { mixed } from '../types/integer-hash.ts'
import {
  Circle,
  indices,
  isLive,
  type Member,
  type MemberStatus,
  NO_PEER,
  type PeerIndex,
  type PeerRecord,
  type PeerTable,
  packed,
  StateNumber,
  statuses,
} from '../types/members.ts'
import { capacityFor, grown } from './column-growth.ts'
import { AddressColumn, EndpointIndex, hashEndpoint } from './endpoint-index.ts'
import { MetaColumn } from './meta-column.ts'
import { NAME_KEYS, NameIndex } from './name-index.ts'
import { secretKeys } from './system.ts'
import { VersionPool } from './version-pool.ts'

const MAX_PARSED_ENDPOINTS = 1024
const HOLE = 255
const noBytes = new Uint8Array(0)

/** An immutable snapshot of one member. */
export function snapshot(table: PeerTable, index: PeerIndex): Member {
  const meta = table.meta(index)
  return {
    name: table.name(index),
    address: table.endpoint(index),
    meta: meta.length === 0 ? noBytes : meta.slice(),
    status: table.status(index),
    incarnation: table.incarnation(index),
    versions: table.versions(index),
    statusSinceMs: table.statusSinceMs(index),
    rttMs: table.rttMs(index),
    isSelf: index === table.selfIndex,
  }
}

/** A column-oriented member table. It uses about 180 bytes per member with a 24-byte name and 64 bytes of metadata. */
export class PeerColumns implements PeerTable {
  readonly selfIndex: PeerIndex
  readonly #names: NameIndex
  readonly #addresses = new AddressColumn()
  // Invariant: both indexes have exactly one entry for each record.
  readonly #byEndpoint = new EndpointIndex((index) => this.placeHash(index))
  // Invariant: the pool counts one use for each record that has versions.
  readonly #pool = new VersionPool()
  readonly #free: PeerIndex[] = []
  readonly #metas = new MetaColumn()
  #ports: Uint16Array = new Uint16Array(0)
  #versions: Uint16Array = new Uint16Array(0)
  #incarnations: Uint32Array = new Uint32Array(0)
  #evidences: Uint32Array = new Uint32Array(0)
  #statuses: Uint8Array = new Uint8Array(0)
  #since: Float64Array = new Float64Array(0)
  #rtts: Float32Array = new Float32Array(0)
  readonly #parsed = new Map<string, NonNullable<ReturnType<typeof parseAddress>>>()
  // Invariant: `#used` is the number of records plus `#free`, and no free index has a record.
  #used = 0
  // Invariant: `#liveCount` is the number of alive and suspect records.
  #liveCount = 0
  #liveHash = 0
  /**
   * The snapshots of unchanged records. They take more memory than the table itself, so the garbage collector may drop
   * them.
   */
  #snapshots: WeakRef<Map<PeerIndex, Member>> | undefined

  /** `nameKeys` are the secret keys of the name hash. */
  constructor(self: PeerRecord, nameKeys: Int32Array = secretKeys(NAME_KEYS)) {
    this.#names = new NameIndex(nameKeys)
    this.selfIndex = this.add(self)
  }

  get size(): number {
    return this.#names.size
  }

  get liveCount(): number {
    return this.#liveCount
  }

  get liveHash(): number {
    return this.#liveHash
  }

  get capacity(): number {
    return this.#used
  }

  has(index: PeerIndex): boolean {
    return index >= 0 && index < this.#used && this.#statuses[index] !== HOLE
  }

  find(name: string): PeerIndex {
    return this.#names.find(name)
  }

  findEndpoint(endpoint: string, except = NO_PEER): PeerIndex {
    // Cache recently parsed endpoints, because parsing costs more than the lookup.
    let parsed = this.#parsed.get(endpoint)
    if (!parsed) {
      parsed = parseAddress(endpoint)
      if (!parsed) return NO_PEER
      if (this.#parsed.size >= MAX_PARSED_ENDPOINTS) this.#parsed.clear()
      this.#parsed.set(endpoint, parsed)
    }
    return this.findAt(parsed.ip, parsed.port, except)
  }

  findAt(address: Uint8Array, port: number, except = NO_PEER): PeerIndex {
    const hash = hashEndpoint(address, port)
    let gone = NO_PEER
    const live = this.#byEndpoint.find(hash, (index) => {
      if (index === except || !this.isAt(index, address, port)) return false
      if (this.#statuses[index]! <= StateNumber.suspect) return true
      gone = index
      return false
    })
    return live === NO_PEER ? gone : live
  }

  isAt(index: PeerIndex, address: Uint8Array, port: number): boolean {
    return this.#ports[index] === port && this.#addresses.has(index, address)
  }

  name(index: PeerIndex): string {
    return this.#names.get(index)
  }

  address(index: PeerIndex): Uint8Array {
    return this.#addresses.get(index)
  }

  port(index: PeerIndex): number {
    return this.#ports[index]!
  }

  endpoint(index: PeerIndex): string {
    return this.#addresses.endpoint(index, this.#ports[index]!)
  }

  placeHash(index: PeerIndex): number {
    return this.#addresses.hash(index, this.#ports[index]!)
  }

  meta(index: PeerIndex): Uint8Array {
    return this.#metas.get(index)
  }

  hasMeta(index: PeerIndex, meta: Uint8Array): boolean {
    return this.#metas.has(index, meta)
  }

  versions(index: PeerIndex): Versions | null {
    return this.#pool.get(this.#versions[index]!)
  }

  incarnation(index: PeerIndex): number {
    return this.#incarnations[index]!
  }

  evidence(index: PeerIndex): number {
    return this.#evidences[index]!
  }

  status(index: PeerIndex): MemberStatus {
    return statuses[this.#statuses[index]!]!
  }

  statusSinceMs(index: PeerIndex): number {
    return this.#since[index]!
  }

  rttMs(index: PeerIndex): number | undefined {
    const rttMs = this.#rtts[index]!
    return Number.isNaN(rttMs) ? undefined : rttMs
  }

  sharedSnapshots(): (index: PeerIndex) => Member {
    const known = this.#snapshots?.deref()
    const snapshots = known ?? new Map<PeerIndex, Member>()
    if (known === undefined) this.#snapshots = new WeakRef(snapshots)
    return (index) => {
      const last = snapshots.get(index)
      // Bytes cannot be frozen, so a reader may have changed them.
      if (last && (last.meta.length === 0 || this.hasMeta(index, last.meta))) return last
      const member = Object.freeze(snapshot(this, index))
      snapshots.set(index, member)
      return member
    }
  }

  add(record: PeerRecord): PeerIndex {
    const index = this.#free.pop() ?? this.#used++
    if (index >= this.#statuses.length) this.#resize(capacityFor(index))
    this.#names.add(index, record.name)
    this.#addresses.set(index, record.address)
    this.#ports[index] = record.port
    this.#byEndpoint.add(index)
    this.#metas.set(index, record.meta)
    this.setVersions(index, record.versions)
    this.#incarnations[index] = record.incarnation
    this.#evidences[index] = record.evidence
    this.#statuses[index] = StateNumber[record.status]
    this.#since[index] = record.statusSinceMs
    this.#rtts[index] = Number.NaN
    if (this.#statuses[index]! <= StateNumber.suspect) this.#countLive(index, 1)
    return index
  }

  setIncarnation(index: PeerIndex, incarnation: number): void {
    this.#changed(index)
    this.#incarnations[index] = incarnation
  }

  setEvidence(index: PeerIndex, evidence: number): void {
    this.#evidences[index] = evidence
  }

  setStatus(index: PeerIndex, status: MemberStatus, now: number): void {
    this.#changed(index)
    const before = this.#statuses[index]!
    const after = StateNumber[status]
    if (before === after) return
    this.#statuses[index] = after
    this.#since[index] = now
    this.#countLive(index, Number(after <= StateNumber.suspect) - Number(before <= StateNumber.suspect))
  }

  setEndpoint(index: PeerIndex, address: Uint8Array, port: number): void {
    this.#changed(index)
    const change = Number(this.#statuses[index]! <= StateNumber.suspect)
    this.#countLive(index, -change)
    this.#byEndpoint.remove(index)
    this.#addresses.set(index, address)
    this.#ports[index] = port
    this.#byEndpoint.add(index)
    this.#countLive(index, change)
  }

  setMeta(index: PeerIndex, meta: Uint8Array): void {
    this.#changed(index)
    this.#metas.set(index, meta)
  }

  setVersions(index: PeerIndex, versions: Versions | null): void {
    this.#changed(index)
    this.#pool.drop(this.#versions[index]!)
    this.#versions[index] = this.#pool.put(versions)
  }

  setRtt(index: PeerIndex, rttMs: number): void {
    this.#changed(index)
    this.#rtts[index] = rttMs
  }

  remove(index: PeerIndex): void {
    this.#changed(index)
    if (index === this.selfIndex || !this.has(index)) return
    if (this.#statuses[index]! <= StateNumber.suspect) this.#countLive(index, -1)
    this.#byEndpoint.remove(index)
    this.#names.remove(index)
    this.#metas.set(index, noBytes)
    this.setVersions(index, null)
    this.#statuses[index] = HOLE
    this.#free.push(index)
  }

  circle(number: number): Circle {
    return new Circle(this, number)
  }

  states(): NodeStates {
    return packed(this)
  }

  news(states: NodeStates): Iterable<NodeState> {
    return states
  }

  /** @internal */
  assertInvariants(): void {
    const peers = [...indices(this)]
    invariant(this.size === peers.length, 'the name index has one entry for each record')
    invariant(this.#used === peers.length + this.#free.length, 'each index has a record or is free')
    invariant(this.#liveCount === sumOf(peers, (peer) => Number(isLive(this, peer))), '#liveCount matches the records')
    this.#byEndpoint.assertInvariants(peers.length)
    this.#pool.assertInvariants(sumOf(peers, (peer) => Number(this.versions(peer) !== null)))
    this.#metas.assertInvariants()
  }

  #changed(index: PeerIndex): void {
    this.#snapshots?.deref()?.delete(index)
  }

  #countLive(index: PeerIndex, change: number): void {
    this.#liveCount += change
    if (change !== 0) this.#liveHash ^= mixed(this.placeHash(index))
  }

  #resize(capacity: number): void {
    this.#metas.resize(capacity)
    this.#names.resize(capacity)
    this.#addresses.resize(capacity)
    this.#ports = grown(this.#ports, new Uint16Array(capacity))
    this.#versions = grown(this.#versions, new Uint16Array(capacity))
    this.#incarnations = grown(this.#incarnations, new Uint32Array(capacity))
    this.#evidences = grown(this.#evidences, new Uint32Array(capacity))
    this.#statuses = grown(this.#statuses, new Uint8Array(capacity).fill(HOLE))
    this.#since = grown(this.#since, new Float64Array(capacity))
    this.#rtts = grown(this.#rtts, new Float32Array(capacity))
  }
}
