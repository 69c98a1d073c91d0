/** Storage shared by all members of a world: interned member descriptions, and chunks of records. */
import type { PeerTable } from '@hearsay/membership'
import { Circle, hashEndpoint, sameVersions } from '@hearsay/membership/internal'
import { canonicalIp, formatAddress, type NodeState, type Versions } from '@hearsay/wire'
import { type Port, Ports } from '../network.ts'

/** An immutable, interned member descriptor: name, address, metadata and protocol versions. */
export interface Card {
  readonly id: number
  readonly name: string
  /** The IP address, in the form in which it was received. */
  readonly address: Uint8Array
  readonly port: number
  readonly placeHash: number
  readonly place: Port
  readonly meta: Uint8Array
  readonly versions: Versions | null
  /** The descriptor's last push/pull entry, cached because most entries repeat. */
  lastState: NodeState | undefined
}

/** The interned member names and descriptors (`Card`) of a simulation. */
export class Cards {
  /** The member names, by name index. */
  readonly names: string[] = []
  /** The member descriptors, by ID. */
  readonly cards: Card[] = []
  readonly circles = new Circles()
  readonly #nameIndex = new Map<string, number>()
  /** The descriptors for each name, most recently used first. */
  readonly #ofName: Card[][] = []
  readonly #ports: Ports
  #latestVersions: Versions | null = null

  constructor(ports = new Ports()) {
    this.#ports = ports
  }

  /** Returns the index of a name, or -1 if it is unknown. */
  find(name: string): number {
    return this.#nameIndex.get(name) ?? -1
  }

  /** Returns the index of a name, registering the name if it is new. */
  nameIndex(name: string): number {
    const known = this.#nameIndex.get(name)
    if (known !== undefined) return known
    const index = this.names.length
    this.names.push(name)
    this.#nameIndex.set(name, index)
    this.#ofName.push([])
    return index
  }

  /** Returns the port for an endpoint in any notation. */
  portAt(endpoint: string): Port | undefined {
    return this.#ports.find(endpoint)
  }

  /** Returns a descriptor's endpoint, and primes the port cache because most callers send to it next. */
  endpoint({ place }: Card): string {
    this.#ports.expect(place)
    return place.endpoint
  }

  /** Returns the interned descriptor with these fields. Copies the bytes. */
  card(nameIndex: number, address: Uint8Array, port: number, meta: Uint8Array, versions: Versions | null): Card {
    const cards = this.#ofName[nameIndex]!
    for (let at = 0; at < cards.length; at++) {
      const card = cards[at]!
      if (card.port !== port || !sameBytes(card.address, address) || !sameBytes(card.meta, meta)) continue
      if (!sameVersions(card.versions, versions)) continue
      if (at > 0) {
        cards[at] = cards[0]!
        cards[0] = card
      }
      return card
    }
    const place = this.#ports.at(formatAddress(address, port))
    const card: Card = {
      id: this.cards.length,
      name: this.names[nameIndex]!,
      address: address.slice(),
      port,
      placeHash: hashEndpoint(address, port),
      place,
      meta: meta.slice(),
      versions: this.#own(versions),
      lastState: undefined,
    }
    this.cards.push(card)
    cards.unshift(card)
    if (place.name < 0) place.name = nameIndex
    else if (place.name !== nameIndex && !place.otherNames.includes(nameIndex)) place.otherNames.push(nameIndex)
    return card
  }

  /**
   * Returns an interned copy of the versions. Most members have the same ones, and a shared object is faster to read.
   */
  #own(versions: Versions | null): Versions | null {
    if (versions !== null && !sameVersions(versions, this.#latestVersions)) this.#latestVersions = { ...versions }
    return versions && this.#latestVersions
  }
}

/** Whether a member descriptor has this address and port. An IPv4-mapped IPv6 address equals the IPv4 address. */
export const isAt = (card: Card, address: Uint8Array, port: number): boolean =>
  card.port === port && (sameBytes(card.address, address) || sameBytes(canonicalIp(card.address), canonicalIp(address)))

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}

/* A chunk holds one member's records of 64 peers, 20 bytes each, in a single buffer. */

export const CHUNK_RECORDS = 64
/** Record `i` is in chunk `i >> CHUNK_SHIFT`, at place `i & CHUNK_MASK`. */
export const CHUNK_SHIFT = 6
export const CHUNK_MASK = CHUNK_RECORDS - 1
const WORDS_EACH = 3
const SINCE_BYTES = CHUNK_RECORDS * 8
const CHUNK_BYTES = SINCE_BYTES + CHUNK_RECORDS * WORDS_EACH * 4

/** The state of a record: the lowest bits of its first word. */
export const State = { hole: 0, alive: 1, suspect: 2, dead: 3, left: 4 } as const
const STATE_BITS = 3
const STATE_MASK = 7

/** A copy-on-write block of member records. It must not be modified while several tables share it. */
export class Chunk {
  readonly #bytes: ArrayBuffer
  readonly #since: Float64Array
  /** Three words per record: descriptor ID and state, incarnation, and highest accepted incarnation. */
  readonly #words: Uint32Array
  /** Number of suspect records. Merging cannot skip them, because a repeated suspicion may count as a confirmation. */
  suspectCount = 0

  constructor(from?: Chunk) {
    this.#bytes = from ? from.#bytes.slice(0) : new ArrayBuffer(CHUNK_BYTES)
    this.#since = new Float64Array(this.#bytes, 0, CHUNK_RECORDS)
    this.#words = new Uint32Array(this.#bytes, SINCE_BYTES)
    if (from) this.suspectCount = from.suspectCount
  }

  state(at: number): number {
    return this.#words[at * WORDS_EACH]! & STATE_MASK
  }

  cardId(at: number): number {
    return this.#words[at * WORDS_EACH]! >>> STATE_BITS
  }

  incarnation(at: number): number {
    return this.#words[at * WORDS_EACH + 1]!
  }

  evidence(at: number): number {
    return this.#words[at * WORDS_EACH + 2]!
  }

  since(at: number): number {
    return this.#since[at]!
  }

  set(at: number, cardId: number, state: number, incarnation: number, evidence: number, sinceMs: number): void {
    this.#count(this.state(at), state)
    this.#words[at * WORDS_EACH] = (cardId << STATE_BITS) | state
    this.#words[at * WORDS_EACH + 1] = incarnation
    this.#words[at * WORDS_EACH + 2] = evidence
    this.#since[at] = sinceMs
  }

  setCard(at: number, cardId: number): void {
    this.#words[at * WORDS_EACH] = (cardId << STATE_BITS) | this.state(at)
  }

  setState(at: number, state: number, sinceMs: number): void {
    this.#count(this.state(at), state)
    this.#words[at * WORDS_EACH] = (this.cardId(at) << STATE_BITS) | state
    this.#since[at] = sinceMs
  }

  setIncarnation(at: number, incarnation: number): void {
    this.#words[at * WORDS_EACH + 1] = incarnation
  }

  setEvidence(at: number, evidence: number): void {
    this.#words[at * WORDS_EACH + 2] = evidence
  }

  /** Whether both chunks yield the same push/pull entry for a record. */
  agrees(other: Chunk, at: number): boolean {
    const word = at * WORDS_EACH
    return this.#words[word] === other.#words[word] && this.#words[word + 1] === other.#words[word + 1]
  }

  #count(before: number, after: number): void {
    if (before === State.suspect) this.suspectCount--
    if (after === State.suspect) this.suspectCount++
  }
}

/** The empty chunk that tables start with. It is shared, so it must never be modified. */
export const emptyChunk = new Chunk()

/* Member orderings, shared by all tables that have the same live members. */

/** Number of recent orderings to cache. All members move from one ordering to the next within an interval. */
const KEPT = 8

interface Kept {
  readonly liveHash: number
  readonly number: number
  readonly circle: Circle
}

export class Circles {
  readonly #kept: Kept[] = []

  /** Returns an ordering, shared by all tables with the same live members. */
  get(table: PeerTable, number: number): Circle {
    const { liveHash } = table
    const known = this.#kept.find((each) => each.number === number && each.liveHash === liveHash)
    if (known) return known.circle
    const circle = new Circle(table, number)
    this.#kept.unshift({ liveHash, number, circle })
    this.#kept.length = Math.min(this.#kept.length, KEPT)
    return circle
  }
}
