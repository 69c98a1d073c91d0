/**
 * A peer table for thousands of members: common records are stored once, and each member stores only its differences.
 */
import type { MemberStatus, PeerRecord, PeerTable } from '@hearsay/membership'
import { type Circle, grown, mixed, statuses } from '@hearsay/membership/internal'
import { formatAddress, type NodeState, type NodeStates, type Versions } from '@hearsay/wire'
import {
  type Card,
  type Cards,
  CHUNK_MASK,
  CHUNK_RECORDS,
  CHUNK_SHIFT,
  Chunk,
  emptyChunk,
  isAt,
  State,
  sameBytes,
} from './storage.ts'

const NOBODY = -1
const noneOwned = new Uint8Array(0)

/** The initial records of all members of a formed cluster. */
export interface Base {
  readonly chunks: Chunk[]
  /** Number of records in the chunks. All of them are alive. */
  readonly size: number
  readonly liveHash: number
}

/**
 * A peer table made of copy-on-write chunks of 64 records. The index of a record is the world-wide index of its name,
 * so it is the same in every table.
 */
export class OverlayTable implements PeerTable {
  readonly selfIndex: number
  size = 0
  liveCount = 0
  liveHash = 0
  capacity = 0
  readonly #cards: Cards
  /** Whether other tables share the chunk list, so that it must be copied before a change. */
  #isListShared: boolean
  #chunks: Chunk[]
  /** One flag per chunk: 1 if no other table shares it. */
  #owned = noneOwned
  /** Round-trip times, stored separately so that a measurement does not copy a chunk. */
  readonly #rtts = new Map<number, number>()

  /** Without a `base`, the table contains only `self`. Otherwise `self` must be in the base. */
  constructor(cards: Cards, self: PeerRecord, base?: Base) {
    this.#cards = cards
    this.#chunks = base ? base.chunks : []
    this.#isListShared = base !== undefined
    if (base) {
      this.size = this.liveCount = base.size
      this.capacity = base.size
      this.liveHash = base.liveHash
      this.selfIndex = cards.find(self.name)
    } else this.selfIndex = this.add(self)
  }

  has(index: number): boolean {
    return this.#state(index) !== State.hole
  }

  find(name: string): number {
    const index = this.#cards.find(name)
    return index >= 0 && this.has(index) ? index : NOBODY
  }

  findEndpoint(endpoint: string, except = NOBODY): number {
    let gone = NOBODY
    const port = this.#cards.portAt(endpoint)
    if (port === undefined) return NOBODY
    for (let at = -1, index = port.name; index >= 0; index = port.otherNames[++at] ?? NOBODY) {
      const state = this.#state(index)
      // The member may have moved to another endpoint.
      if (index === except || state === State.hole || this.#card(index).place !== port) continue
      if (state <= State.suspect) return index
      gone = index
    }
    return gone
  }

  findAt(address: Uint8Array, port: number): number {
    return this.findEndpoint(formatAddress(address, port))
  }

  isAt(index: number, address: Uint8Array, port: number): boolean {
    return isAt(this.#card(index), address, port)
  }

  name(index: number): string {
    return this.#cards.names[index]!
  }

  address(index: number): Uint8Array {
    return this.#card(index).address
  }

  port(index: number): number {
    return this.#card(index).port
  }

  endpoint(index: number): string {
    return this.#cards.endpoint(this.#card(index))
  }

  placeHash(index: number): number {
    return this.#card(index).placeHash
  }

  meta(index: number): Uint8Array {
    return this.#card(index).meta
  }

  hasMeta(index: number, meta: Uint8Array): boolean {
    return sameBytes(this.#card(index).meta, meta)
  }

  versions(index: number): Versions | null {
    return this.#card(index).versions
  }

  incarnation(index: number): number {
    return this.#chunks[index >> CHUNK_SHIFT]!.incarnation(index & CHUNK_MASK)
  }

  evidence(index: number): number {
    return this.#chunks[index >> CHUNK_SHIFT]!.evidence(index & CHUNK_MASK)
  }

  status(index: number): MemberStatus {
    return statuses[this.#state(index) - State.alive]!
  }

  statusSinceMs(index: number): number {
    return this.#chunks[index >> CHUNK_SHIFT]!.since(index & CHUNK_MASK)
  }

  rttMs(index: number): number | undefined {
    return this.#rtts.get(index)
  }

  add(record: PeerRecord): number {
    const index = this.#cards.nameIndex(record.name)
    const card = this.#cards.card(index, record.address, record.port, record.meta, record.versions)
    const state = State[record.status]
    const { incarnation, evidence, statusSinceMs } = record
    this.#own(index).set(index & CHUNK_MASK, card.id, state, incarnation, evidence, statusSinceMs)
    this.size++
    if (state <= State.suspect) this.#countLive(index, 1)
    if (index >= this.capacity) this.capacity = index + 1
    return index
  }

  setIncarnation(index: number, incarnation: number): void {
    if (this.incarnation(index) !== incarnation) this.#own(index).setIncarnation(index & CHUNK_MASK, incarnation)
  }

  setEvidence(index: number, evidence: number): void {
    if (this.evidence(index) !== evidence) this.#own(index).setEvidence(index & CHUNK_MASK, evidence)
  }

  setStatus(index: number, status: MemberStatus, now: number): void {
    const before = this.#state(index)
    const after = State[status]
    if (before === after) return
    this.#own(index).setState(index & CHUNK_MASK, after, now)
    this.#countLive(index, Number(after <= State.suspect) - Number(before <= State.suspect))
  }

  setEndpoint(index: number, address: Uint8Array, port: number): void {
    const { meta, versions } = this.#card(index)
    const change = Number(this.#state(index) <= State.suspect)
    this.#countLive(index, -change)
    this.#setCard(index, this.#cards.card(index, address, port, meta, versions))
    this.#countLive(index, change)
  }

  setMeta(index: number, meta: Uint8Array): void {
    const { address, port, versions } = this.#card(index)
    this.#setCard(index, this.#cards.card(index, address, port, meta, versions))
  }

  setVersions(index: number, versions: Versions | null): void {
    const { address, port, meta } = this.#card(index)
    this.#setCard(index, this.#cards.card(index, address, port, meta, versions))
  }

  setRtt(index: number, rttMs: number): void {
    this.#rtts.set(index, rttMs)
  }

  remove(index: number): void {
    const state = this.#state(index)
    if (index === this.selfIndex || state === State.hole) return
    if (state <= State.suspect) this.#countLive(index, -1)
    this.#own(index).set(index & CHUNK_MASK, 0, State.hole, 0, 0, 0)
    this.#rtts.delete(index)
    this.size--
  }

  circle(number: number): Circle {
    return this.#cards.circles.get(this, number)
  }

  states(): NodeStates {
    this.#owned.fill(0)
    this.#isListShared = true
    return new OverlayStates(this.#cards, this.#chunks, this.size)
  }

  news(states: NodeStates): Iterable<NodeState> {
    return states instanceof OverlayStates && states.cards === this.#cards ? states.newsFor(this.#chunks) : states
  }

  #countLive(index: number, change: number): void {
    this.liveCount += change
    if (change !== 0) this.liveHash ^= mixed(this.placeHash(index))
  }

  #state(index: number): number {
    const chunk = this.#chunks[index >> CHUNK_SHIFT]
    return chunk === undefined ? State.hole : chunk.state(index & CHUNK_MASK)
  }

  #card(index: number): Card {
    return this.#cards.cards[this.#chunks[index >> CHUNK_SHIFT]!.cardId(index & CHUNK_MASK)]!
  }

  #setCard(index: number, card: Card): void {
    if (this.#card(index) !== card) this.#own(index).setCard(index & CHUNK_MASK, card.id)
  }

  /** Returns a writable chunk for a record, copying it first if it is shared (copy-on-write). */
  #own(index: number): Chunk {
    const number = index >> CHUNK_SHIFT
    if (this.#owned[number] === 1) return this.#chunks[number]!
    if (this.#isListShared) this.#chunks = this.#chunks.slice()
    this.#isListShared = false
    while (this.#chunks.length <= number) this.#chunks.push(emptyChunk)
    if (this.#owned.length < this.#chunks.length)
      this.#owned = grown(this.#owned, new Uint8Array(this.#chunks.length + (this.#chunks.length >> 1)))
    const own = new Chunk(this.#chunks[number])
    this.#chunks[number] = own
    this.#owned[number] = 1
    return own
  }
}

/* The push/pull state of a whole table: shared chunks, from which entries are created on demand. */

/** A snapshot of a table. The table copies these chunks before it modifies them. */
export class OverlayStates implements NodeStates {
  readonly length: number
  readonly cards: Cards
  readonly chunks: readonly Chunk[]

  constructor(cards: Cards, chunks: readonly Chunk[], length: number) {
    this.cards = cards
    this.chunks = chunks
    this.length = length
  }

  *[Symbol.iterator](): Generator<NodeState, void> {
    for (const chunk of this.chunks)
      for (let at = 0; at < CHUNK_RECORDS; at++) if (chunk.state(at) !== State.hole) yield this.#entry(chunk, at)
  }

  /**
   * Returns the entries that could change a table with the given chunks. Identical records are skipped, except suspect
   * ones, which may confirm a suspicion.
   */
  newsFor(chunks: readonly Chunk[]): NodeState[] {
    const news: NodeState[] = []
    for (let number = 0; number < this.chunks.length; number++) {
      const theirs = this.chunks[number]!
      const ours = chunks[number]
      if (theirs === ours && theirs.suspectCount === 0) continue
      for (let at = 0; at < CHUNK_RECORDS; at++) {
        const state = theirs.state(at)
        if (state === State.hole || (state !== State.suspect && ours?.agrees(theirs, at))) continue
        news.push(this.#entry(theirs, at))
      }
    }
    return news
  }

  entryOf(name: string): NodeState | undefined {
    const index = this.cards.find(name)
    if (index < 0) return undefined
    const chunk = this.chunks[index >> CHUNK_SHIFT]
    const at = index & CHUNK_MASK
    return chunk === undefined || chunk.state(at) === State.hole ? undefined : this.#entry(chunk, at)
  }

  #entry(chunk: Chunk, at: number): NodeState {
    const card = this.cards.cards[chunk.cardId(at)]!
    const incarnation = chunk.incarnation(at)
    const state = chunk.state(at) - State.alive
    const last = card.lastState
    if (last !== undefined && last.incarnation === incarnation && last.state === state) return last
    const { name, address, port, meta, versions } = card
    card.lastState = { name, address, port, meta: meta.length === 0 ? null : meta, incarnation, state, versions }
    return card.lastState
  }
}
