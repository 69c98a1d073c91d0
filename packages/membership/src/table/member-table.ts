/** The member table, stored as one array per field instead of one object per member. */
import { type NodeState, type NodeStates, parseAddress, type Versions } from '@hearsay/wire'
import {
  Circle,
  type Member,
  type MemberStatus,
  NO_PEER,
  type PeerIndex,
  type PeerRecord,
  type PeerTable,
  packed,
  StateNumber,
  statuses,
} from '../contract/members.ts'
import { secretKeys } from '../io/system.ts'
import {
  AddressColumn,
  capacityFor,
  EndpointIndex,
  grown,
  hashEndpoint,
  mixed,
  NAME_KEYS,
  NameIndex,
} from './member-index.ts'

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
  readonly #byEndpoint = new EndpointIndex((index) => this.placeHash(index))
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
  #used = 0
  #liveCount = 0
  #liveHash = 0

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
    this.#incarnations[index] = incarnation
  }

  setEvidence(index: PeerIndex, evidence: number): void {
    this.#evidences[index] = evidence
  }

  setStatus(index: PeerIndex, status: MemberStatus, now: number): void {
    const before = this.#statuses[index]!
    const after = StateNumber[status]
    if (before === after) return
    this.#statuses[index] = after
    this.#since[index] = now
    this.#countLive(index, Number(after <= StateNumber.suspect) - Number(before <= StateNumber.suspect))
  }

  setEndpoint(index: PeerIndex, address: Uint8Array, port: number): void {
    const change = Number(this.#statuses[index]! <= StateNumber.suspect)
    this.#countLive(index, -change)
    this.#byEndpoint.remove(index)
    this.#addresses.set(index, address)
    this.#ports[index] = port
    this.#byEndpoint.add(index)
    this.#countLive(index, change)
  }

  setMeta(index: PeerIndex, meta: Uint8Array): void {
    this.#metas.set(index, meta)
  }

  setVersions(index: PeerIndex, versions: Versions | null): void {
    this.#pool.drop(this.#versions[index]!)
    this.#versions[index] = this.#pool.put(versions)
  }

  setRtt(index: PeerIndex, rttMs: number): void {
    this.#rtts[index] = rttMs
  }

  remove(index: PeerIndex): void {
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

const INITIAL_BYTES = 1024

/**
 * Stores the metadata of all records in one buffer, since an object per record would outweigh its content. At most
 * 65,535 bytes each.
 */
export class MetaColumn {
  #offsets: Uint32Array<ArrayBuffer> = new Uint32Array(0)
  #lengths: Uint16Array<ArrayBuffer> = new Uint16Array(0)
  #bytes: Uint8Array<ArrayBuffer> = new Uint8Array(INITIAL_BYTES)
  #end = 0
  #garbage = 0

  /** Grows the storage to hold indices below `capacity`. */
  resize(capacity: number): void {
    this.#offsets = grown(this.#offsets, new Uint32Array(capacity))
    this.#lengths = grown(this.#lengths, new Uint16Array(capacity))
  }

  /** Returns a view of the metadata, valid until the next `set`. */
  get(index: number): Uint8Array {
    const length = this.#lengths[index]!
    if (length === 0) return noBytes
    const offset = this.#offsets[index]!
    return this.#bytes.subarray(offset, offset + length)
  }

  has(index: number, value: Uint8Array): boolean {
    const length = this.#lengths[index]!
    if (length !== value.length) return false
    const offset = this.#offsets[index]!
    for (let at = 0; at < length; at++) if (this.#bytes[offset + at] !== value[at]) return false
    return true
  }

  set(index: number, value: Uint8Array): void {
    const length = this.#lengths[index]!
    if (value.length > length) {
      this.#garbage += length
      this.#lengths[index] = 0
      this.#reserve(value.length)
      this.#offsets[index] = this.#end
      this.#end += value.length
    } else this.#garbage += length - value.length
    this.#lengths[index] = value.length
    this.#bytes.set(value, this.#offsets[index]!)
  }

  #reserve(sizeBytes: number): void {
    if (this.#end + sizeBytes <= this.#bytes.length) return
    const target = new Uint8Array(capacityFor(this.#end - this.#garbage + sizeBytes))
    if (this.#garbage > 0) this.#compact(target)
    else target.set(this.#bytes.subarray(0, this.#end))
    this.#bytes = target
  }

  /** Copies the live metadata into `target`, dropping the garbage. */
  #compact(target: Uint8Array): void {
    let end = 0
    for (let index = 0; index < this.#lengths.length; index++) {
      const value = this.get(index)
      target.set(value, end)
      this.#offsets[index] = end
      end += value.length
    }
    this.#end = end
    this.#garbage = 0
  }
}

/** Distinct protocol version combinations stored. They are indexed by a 16-bit number. */
export const MAX_VERSION_KINDS = 65_535

/**
 * Interns protocol version combinations. A cluster has only a few, so each is stored once under a number and
 * reference-counted. Number 0 means that no versions were received.
 */
export class VersionPool {
  readonly #kinds: (Versions | null)[] = [null]
  /** Reference counts, by number. */
  readonly #counts: number[] = [0]
  readonly #free: number[] = []
  readonly #numbers = new Map<number, number>()
  #latest = 0

  /**
   * Adds a reference to these versions and returns their number. Returns 0 beyond {@link MAX_VERSION_KINDS} distinct
   * combinations.
   */
  put(versions: Versions | null): number {
    if (versions === null) return 0
    const latest = this.#kinds[this.#latest]
    if (!latest || !sameVersions(latest, versions)) {
      const key = keyOf(versions)
      const number = this.#numbers.get(key) ?? this.#make(key, versions)
      if (number === 0) return 0
      this.#latest = number
    }
    this.#counts[this.#latest]!++
    return this.#latest
  }

  /** Releases one reference, and frees the number after the last one. */
  drop(number: number): void {
    if (number === 0 || --this.#counts[number]! > 0) return
    this.#numbers.delete(keyOf(this.#kinds[number]!))
    this.#kinds[number] = null
    this.#free.push(number)
  }

  get(number: number): Versions | null {
    return this.#kinds[number]!
  }

  #make(key: number, versions: Versions): number {
    const number = this.#free.pop() ?? this.#kinds.length
    if (number > MAX_VERSION_KINDS) return 0
    this.#kinds[number] = { ...versions }
    this.#counts[number] = 0
    this.#numbers.set(key, number)
    return number
  }
}

/** Packs the six version bytes into one integer. */
const keyOf = (versions: Versions): number =>
  ((versions.protocolMin * 256 + versions.protocolMax) * 256 + versions.protocolCurrent) * 2 ** 24 +
  (versions.delegateMin * 256 + versions.delegateMax) * 256 +
  versions.delegateCurrent

export const sameVersions = (a: Versions | null, b: Versions | null): boolean =>
  a === b || (a !== null && b !== null && keyOf(a) === keyOf(b))
