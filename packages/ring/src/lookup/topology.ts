/** Token ownership and zones, from which replicas, shards and key ranges are computed. */
import { compareText } from '@hearsay/encoding/internal'
import { type InstanceDesc, InstanceState } from '../instances/instance-desc.ts'
import { insertionPoint, type RingDesc } from '../instances/ring-desc.ts'
import {
  chosenTokens,
  firstWhere,
  indexTokens,
  noTokens,
  type OwnedTokens,
  ownedTokens,
  reindexTokens,
  splice,
  type TokenChange,
  type TokenIndex,
  tokenCount,
} from '../instances/token-index.ts'
import { edited, type InstanceEdit } from './instance-edits.ts'
import { RecentMap, shardBytes, tokenTableBytes } from './shard-cache.ts'

/** An instance with its entry's name, which serves as its id because older writers leave the `id` field empty. */
export type NamedInstance = readonly [name: string, entry: InstanceDesc]

/** Cost of sorting a token, relative to scanning one. */
const SORTING_COST = 16

/** Maximum estimated memory for the sorted tokens of a ring's subrings. The least recently used are built again. */
export const MAX_SUBRING_TABLE_BYTES = 32 * 1024 * 1024

/** Sorted tokens, and their index once it is needed. */
interface TokenTable {
  readonly owned: OwnedTokens
  index?: TokenIndex
}

const subringTables = () =>
  new RecentMap<Topology, TokenTable>(
    MAX_SUBRING_TABLE_BYTES,
    (_, part) => shardBytes(part) + tokenTableBytes(part.holdingCount),
  )

/** The fields of an entry, other than its tokens, that affect placement. The entry itself would retain its bytes. */
type Traits = Pick<InstanceDesc, 'zone' | 'registeredTimestamp' | 'readOnly' | 'readOnlyUpdatedTimestamp'>

const traitsOf = ({ zone, registeredTimestamp, readOnly, readOnlyUpdatedTimestamp }: Traits): Traits => ({
  zone,
  registeredTimestamp,
  readOnly,
  readOnlyUpdatedTimestamp,
})

/** Per-instance data, indexed by position. */
type Instances = Pick<Topology, 'names' | 'traits' | 'held'>

/** The traits of all instances as typed arrays, which lookups and shards read. */
type Columns = Pick<Topology, 'zones' | 'zoneOf' | 'registeredAtS' | 'isReadOnly' | 'readOnlyChangedAtS'>

function columnsOfTraits(traits: readonly Traits[]): Columns {
  const zones = [...new Set(traits.map(({ zone }) => zone))].sort(compareText)
  const zoneNumbers = new Map(zones.map((zone, index) => [zone, index]))
  // `TypedArray.from` with a callback would be several times slower than `map`.
  return {
    zones,
    zoneOf: new Uint32Array(traits.map(({ zone }) => zoneNumbers.get(zone)!)),
    registeredAtS: new Float64Array(traits.map(({ registeredTimestamp }) => Number(registeredTimestamp))),
    isReadOnly: new Uint8Array(traits.map(({ readOnly }) => Number(readOnly))),
    readOnlyChangedAtS: new Float64Array(traits.map((each) => Number(each.readOnlyUpdatedTimestamp))),
  }
}

/** Instance counts of a ring. */
export interface InstanceCounts {
  readonly instances: number
  /** Instances with tokens. */
  readonly withTokens: number
  /** Instances with tokens that are not read-only. */
  readonly writable: number
}

/** The immutable part of a ring that heartbeats do not change. Instances and zones are identified by position. */
export class Topology implements OwnedTokens {
  /** The instance ids, in byte order. */
  readonly names: readonly string[]
  readonly traits: readonly Traits[]
  /** The tokens that each instance holds. Shared with its entry: do not modify them. */
  readonly held: readonly Uint32Array[]
  /** For a subring, the parent topology. `places` holds each instance's position in it. */
  readonly whole: Topology | undefined
  readonly places: readonly number[]
  readonly #own: () => OwnedTokens
  /** Only a whole ring has its own table. A subring's would outweigh the rest of a cached shard many times over. */
  #ownTable: TokenTable | undefined
  #knownColumns: Columns | undefined
  readonly #counts = new Map<string | undefined, InstanceCounts>()
  #holdingCount: number | undefined
  #changeTimes: Float64Array | undefined
  #derived: Map<unknown, unknown> | undefined

  /** `own` computes the tokens of all instances, and is called on first use. */
  constructor(instances: Instances, own: () => OwnedTokens, whole?: Topology, places: readonly number[] = []) {
    this.names = instances.names
    this.traits = instances.traits
    this.held = instances.held
    this.#own = own
    this.whole = whole
    this.places = places
  }

  /** The topology that is not a subring, from which this one derives. */
  get root(): Topology {
    return this.whole?.root ?? this
  }

  /** For a subring, each instance's position in {@link root}. */
  get rootPlaces(): readonly number[] {
    if (this.whole?.whole === undefined) return this.places
    const { rootPlaces } = this.whole
    return this.places.map((place) => rootPlaces[place]!)
  }

  /** The zones of all instances in byte order, including the unnamed zone. */
  get zones(): readonly string[] {
    return this.#columns.zones
  }

  /** The position of each instance's zone in `zones`. */
  get zoneOf(): Uint32Array {
    return this.#columns.zoneOf
  }

  /** When each instance first registered, in Unix seconds, or 0 if unknown. */
  get registeredAtS(): Float64Array {
    return this.#columns.registeredAtS
  }

  /** Per instance, 1 if it is read-only. */
  get isReadOnly(): Uint8Array {
    return this.#columns.isReadOnly
  }

  /** When each instance's `isReadOnly` last changed, in Unix seconds, or 0 if it never has. */
  get readOnlyChangedAtS(): Float64Array {
    return this.#columns.readOnlyChangedAtS
  }

  /** All tokens, sorted and unique. */
  get tokens(): Uint32Array {
    return this.#table.owned.tokens
  }

  /** The position of each token's owner. */
  get owners(): Uint32Array {
    return this.#table.owned.owners
  }

  /** The number of tokens, computed without sorting them. */
  get holdingCount(): number {
    this.#holdingCount ??= this.held.reduce((sum, { length }) => sum + length, 0)
    return this.#holdingCount
  }

  get index(): TokenIndex {
    const table = this.#table
    table.index ??= indexTokens(table.owned.tokens)
    return table.index
  }

  /**
   * Returns the first token after a key, with its owner's position. There must be one. Unless `isApart`, a subring
   * searches the whole ring's tokens, and so needs no table.
   */
  tokenAfter(key: number, isApart: boolean): { readonly token: number; readonly position: number } {
    const { places } = this
    const whole = isApart ? undefined : this.whole
    const { tokens, owners, index } = whole ?? this
    for (let at = index.after(key); ; at = (at + 1) % tokens.length) {
      const owner = owners[at]!
      const position = whole ? firstWhere(places.length, (place) => places[place]! >= owner) : owner
      if (!whole || places[position] === owner) return { token: tokens[at]!, position }
    }
  }

  /** @internal Derives the token index from that of an earlier version, if it had built one. */
  protected succeed(former: Topology, change: TokenChange): void {
    const index = former.#ownTable?.index
    if (index !== undefined) this.#table.index = reindexTokens(this.tokens, index, change)
  }

  /** Returns `derive(this)`, computed once. The function is the key of the cache, so it must be a constant. */
  cached<Value>(derive: (topology: Topology) => Value): Value {
    this.#derived ??= new Map()
    return this.#derived.getOrInsertComputed(derive, () => derive(this)) as Value
  }

  /** Returns the position of an instance, or -1 if it is not in the ring. */
  positionOf(name: string): number {
    const at = insertionPoint(this.names, name)
    return this.names[at] === name ? at : -1
  }

  /** Counts the instances in one zone or in the whole ring. */
  counts(zone?: string): InstanceCounts {
    const known = this.#counts.get(zone) ?? this.#counted(zone)
    // Unknown zones are not cached, because callers may pass any number of them.
    if (zone === undefined || known.instances > 0) this.#counts.set(zone, known)
    return known
  }

  #counted(zone: string | undefined): InstanceCounts {
    const wanted = zone === undefined ? undefined : this.zones.indexOf(zone)
    const counts = { instances: 0, withTokens: 0, writable: 0 }
    for (let position = 0; position < this.names.length; position++) {
      if (wanted !== undefined && this.zoneOf[position] !== wanted) continue
      counts.instances++
      if (this.held[position]!.length === 0) continue
      counts.withTokens++
      if (this.isReadOnly[position] === 0) counts.writable++
    }
    return counts
  }

  /**
   * Counts the registrations and read-only changes since `momentS`. Lookback times with the same count give the same
   * shards.
   */
  changesSince(momentS: number): number {
    this.#changeTimes ??= changeTimesOf(this)
    const times = this.#changeTimes
    return times.length - firstWhere(times.length, (at) => times[at]! >= momentS)
  }

  /** Returns the subring of the instances at `positions`, which must be sorted. */
  part(positions: readonly number[]): Topology {
    const names = positions.map((position) => this.names[position]!)
    const traits = positions.map((position) => this.traits[position]!)
    const held = positions.map((position) => this.held[position]!)
    return new Topology({ names, traits, held }, () => this.#tokensOf(positions, held), this, positions)
  }

  /** Builds a subring's tokens by sorting them if there are few, and otherwise by filtering the whole ring's. */
  #tokensOf(positions: readonly number[], held: readonly Uint32Array[]): OwnedTokens {
    const count = tokenCount(this.held, positions)
    if (count * SORTING_COST < this.tokens.length) return ownedTokens(held)
    const places = new Int32Array(this.names.length).fill(-1)
    for (let place = 0; place < positions.length; place++) places[positions[place]!] = place
    return chosenTokens(this.#table.owned, places, count)
  }

  get #columns(): Columns {
    this.#knownColumns ??= columnsOfTraits(this.traits)
    return this.#knownColumns
  }

  get #table(): TokenTable {
    if (this.whole) return this.root.cached(subringTables).get(this, () => ({ owned: this.#own() }))
    this.#ownTable ??= { owned: this.#own() }
    return this.#ownTable
  }
}

/** The topology of a whole ring. Every one is derived from an earlier one, and the first from the empty one. */
export class WholeTopology extends Topology {
  readonly #ownership: TokenOwnership

  private constructor(names: readonly string[], traits: readonly Traits[], ownership: TokenOwnership) {
    super({ names, traits, held: ownership.held }, () => ownership)
    this.#ownership = ownership
  }

  static empty(): WholeTopology {
    return new WholeTopology([], [], { ...noTokens, claimed: [], held: [], lost: noTokens, change: undefined })
  }

  /** Whether several instances claim the same token. */
  get isContested(): boolean {
    return this.#ownership.lost.tokens.length > 0
  }

  /** Returns the topology of `ring`, to which `edits` lead. It is this one if they affect no placement. */
  after(edits: readonly InstanceEdit[], ring: RingDesc): WholeTopology {
    const moves = edits.filter((edit) => !this.#keepsPlacement(edit))
    if (moves.length === 0) return this
    const names = edited(this.names, moves, (_, index) => moves[index]!.name)
    const ownership = resolveTokens(this.#ownership, moves, (position) => ring.get(names[position]!)!)
    const next = new WholeTopology(names, edited(this.traits, moves, traitsOf), ownership)
    if (ownership.change) next.succeed(this, ownership.change)
    return next
  }

  #keepsPlacement({ entry, former }: InstanceEdit): boolean {
    return (
      entry !== undefined &&
      former !== undefined &&
      // Comparing by identity is enough, because merging reuses the array of an equal token list.
      entry.tokens === former.tokens &&
      entry.zone === former.zone &&
      entry.registeredTimestamp === former.registeredTimestamp &&
      entry.readOnly === former.readOnly &&
      entry.readOnlyUpdatedTimestamp === former.readOnlyUpdatedTimestamp &&
      (!this.isContested || isLeaving(entry) === isLeaving(former))
    )
  }
}

function changeTimesOf({ registeredAtS, readOnlyChangedAtS }: Columns): Float64Array {
  const times = new Float64Array(2 * registeredAtS.length)
  times.set(registeredAtS)
  times.set(readOnlyChangedAtS, registeredAtS.length)
  return times.sort()
}

const isLeaving = (entry: InstanceDesc): number => Number(entry.state === InstanceState.LEAVING)

/*
 * Several entries may claim one token. The entries are left unchanged, and every reader resolves the conflict in the
 * same way.
 */

/** The owner of every token in a ring, after conflict resolution. */
interface TokenOwnership extends OwnedTokens {
  /** The tokens listed in each instance's entry, before conflict resolution. */
  readonly claimed: readonly Uint32Array[]
  /** The tokens that each instance holds. An instance that lost none shares its entry's array. */
  readonly held: readonly Uint32Array[]
  /** The tokens that an instance lists but lost in a conflict, each with the position of that instance. */
  readonly lost: OwnedTokens
  /** The difference from the former ownership, or `undefined` after a full rebuild or if any token is in conflict. */
  readonly change: TokenChange | undefined
}

/** Maximum fraction of changed tokens for an incremental index update. Beyond it, a full sort costs no more. */
const MAX_MOVED = 1 / 8

/**
 * Determines the holder of each token by {@link winsTokenConflict}. If the edits move few tokens, only those are
 * updated. `entryAt` returns the entry at a position after the edits.
 */
function resolveTokens(
  former: TokenOwnership,
  edits: readonly InstanceEdit[],
  entryAt: (position: number) => InstanceDesc,
): TokenOwnership {
  const claimed = edited(former.claimed, edits, ({ tokens }) => tokens)
  const since = changesSince(former, edits, claimed)
  const { from, without, claims } = since ?? allClaims(claimed)
  const lost: [token: number, loser: number][] = []
  const { tokens, owners } = splice(from, without, claims, (token, holder, claimant) => {
    // Positions are in the order of the names.
    const order = isLeaving(entryAt(holder)) - isLeaving(entryAt(claimant)) || holder - claimant
    const winner = order < 0 ? holder : claimant
    lost.push([token, winner === holder ? claimant : holder])
    return winner
  })
  const change = since && lost.length === 0 ? { removed: without, added: claims.tokens } : undefined
  return { tokens, owners, claimed, held: withoutLost(claimed, lost), lost: columnsOf(lost), change }
}

/**
 * Input to conflict resolution: tokens with one owner each, the tokens to remove, and the tokens to add, which may
 * conflict.
 */
interface Claims {
  readonly from: OwnedTokens
  readonly without: Uint32Array
  readonly claims: OwnedTokens
}

/**
 * Collects the tokens of all instances. The first occurrence of each token goes into `from`, and duplicates go into
 * `claims`.
 */
function allClaims(claimed: readonly Uint32Array[]): Claims {
  const { tokens, owners } = ownedTokens(claimed)
  const repeated: [number, number][] = []
  let count = 0
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at]!
    if (count > 0 && token === tokens[count - 1]) repeated.push([token, owners[at]!])
    else if (count++ < at) {
      tokens[count - 1] = token
      owners[count - 1] = owners[at]!
    }
  }
  const from = { tokens: tokens.subarray(0, count), owners: owners.subarray(0, count) }
  return { from, without: new Uint32Array(0), claims: columnsOf(repeated) }
}

/**
 * Returns the tokens to remove and add in an incremental update, or `undefined` if too many changed. Tokens that lost
 * an earlier conflict are added again, because they may win now.
 */
function changesSince(ownership: TokenOwnership, edits: readonly InstanceEdit[], claimed: readonly Uint32Array[]) {
  const gone: number[] = []
  const changed: number[] = []
  // The change of each former instance's position.
  const shifts = new Int32Array(ownership.claimed.length)
  let shift = 0
  let filled = 0
  for (const { position, entry, former } of edits) {
    if (entry?.tokens === former?.tokens) continue
    shifts.fill(shift, filled, position)
    filled = position
    if (entry) changed.push(position + shift)
    if (former) gone.push(position)
    shift += Number(former === undefined) - Number(entry === undefined)
  }
  shifts.fill(shift, filled)
  const moved = tokenCount(ownership.held, gone) + tokenCount(claimed, changed) + ownership.lost.tokens.length
  if (moved > ownership.tokens.length * MAX_MOVED) return undefined
  const { lost, tokens, owners } = ownership
  const left = new Set(gone)
  const still: [number, number][] = []
  lost.owners.forEach((loser, at) => {
    if (!left.has(loser)) still.push([lost.tokens[at]!, loser + shifts[loser]!])
  })
  const without = ownedTokens(ownership.held, gone).tokens
  const claims = ownedTokens(claimed, changed, columnsOf(still))
  const keepsNames = edits.every(({ entry, former }) => entry && former)
  return { from: { tokens, owners: keepsNames ? owners : renamed(owners, shifts) }, without, claims }
}

/** Renumbers owners after instances joined or left. The tokens of removed instances get an arbitrary number. */
function renamed(owners: Uint32Array, shifts: Int32Array): Uint32Array {
  const now = new Uint32Array(owners.length)
  for (let at = 0; at < owners.length; at++) now[at] = owners[at]! + shifts[owners[at]!]!
  return now
}

/** Whether the first instance wins a token conflict: an instance that is not LEAVING wins, then the smaller name. */
export function winsTokenConflict([name, entry]: NamedInstance, [otherName, other]: NamedInstance): boolean {
  const order = isLeaving(entry) - isLeaving(other)
  return order === 0 ? compareText(name, otherName) < 0 : order < 0
}

function withoutLost(
  claimed: readonly Uint32Array[],
  lost: readonly (readonly [number, number])[],
): readonly Uint32Array[] {
  if (lost.length === 0) return claimed
  const held = claimed.slice()
  for (const loser of new Set(lost.map(([, owner]) => owner))) {
    const losses = new Set(lost.flatMap(([token, owner]) => (owner === loser ? [token] : [])))
    held[loser] = claimed[loser]!.filter((token) => !losses.has(token))
  }
  return held
}

const columnsOf = (pairs: readonly (readonly [number, number])[]): OwnedTokens =>
  pairs.length === 0
    ? noTokens
    : { tokens: Uint32Array.from(pairs, ([token]) => token), owners: Uint32Array.from(pairs, ([, owner]) => owner) }
