/** Token ownership and zones, from which replicas, shards and key ranges are computed. */
import { compareText } from '@hearsay/encoding/internal'
import { type InstanceDesc, InstanceState } from '../instances/instance-desc.ts'
import { insertionPoint } from '../instances/ring-desc.ts'
import {
  chosenTokens,
  firstWhere,
  indexTokens,
  type OwnedTokens,
  ownedTokens,
  reindexTokens,
  splice,
  type TokenChange,
  type TokenIndex,
  tokenCount,
} from '../instances/token-index.ts'

/** An instance with its entry's name, which serves as its id because older writers leave the `id` field empty. */
export type NamedInstance = readonly [name: string, entry: InstanceDesc]

/** Cost of sorting a token, relative to scanning one. */
const SORTING_COST = 16

/** Per-instance data, indexed by position. */
type Columns = Pick<
  Topology,
  'names' | 'zones' | 'zoneOf' | 'held' | 'registeredAtS' | 'isReadOnly' | 'readOnlyChangedAtS'
>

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
  /** The zones of all instances in byte order, including the unnamed zone. */
  readonly zones: readonly string[]
  /** The position of each instance's zone in `zones`. */
  readonly zoneOf: Uint32Array
  /** The tokens that each instance holds. Shared with its entry: do not modify them. */
  readonly held: readonly Uint32Array[]
  /** When each instance first registered, in Unix seconds, or 0 if unknown. */
  readonly registeredAtS: Float64Array
  /** Per instance, 1 if it is read-only. */
  readonly isReadOnly: Uint8Array
  /** When each instance's `isReadOnly` last changed, in Unix seconds, or 0 if it never has. */
  readonly readOnlyChangedAtS: Float64Array
  /** For a subring, the parent topology. `places` holds each instance's position in it. */
  readonly whole: Topology | undefined
  readonly places: readonly number[]
  readonly #own: () => OwnedTokens
  #owned: OwnedTokens | undefined
  #index: TokenIndex | undefined
  readonly #counts = new Map<string | undefined, InstanceCounts>()
  #holdingCount: number | undefined
  #changeTimes: Float64Array | undefined
  #derived: Map<unknown, unknown> | undefined

  /** `own` computes the tokens of all instances, and is called on first use. */
  constructor(columns: Columns, own: () => OwnedTokens, whole?: Topology, places: readonly number[] = []) {
    this.names = columns.names
    this.zones = columns.zones
    this.zoneOf = columns.zoneOf
    this.held = columns.held
    this.registeredAtS = columns.registeredAtS
    this.isReadOnly = columns.isReadOnly
    this.readOnlyChangedAtS = columns.readOnlyChangedAtS
    this.#own = own
    this.whole = whole
    this.places = places
  }

  /** All tokens, sorted and unique. */
  get tokens(): Uint32Array {
    return this.#tokens.tokens
  }

  /** The position of each token's owner. */
  get owners(): Uint32Array {
    return this.#tokens.owners
  }

  /** The number of tokens, computed without sorting them. */
  get holdingCount(): number {
    this.#holdingCount ??= this.held.reduce((sum, { length }) => sum + length, 0)
    return this.#holdingCount
  }

  get index(): TokenIndex {
    this.#index ??= indexTokens(this.tokens)
    return this.#index
  }

  /** @internal Derives the token index from that of an earlier version, if it had built one. */
  protected succeed(former: Topology, change: TokenChange): void {
    if (former.#index !== undefined) this.#index = reindexTokens(this.tokens, former.#index, change)
  }

  /** Returns `derive(this)`, computed once. The function is the key of the cache, so it must be a constant. */
  cached<Value>(derive: (topology: Topology) => Value): Value {
    this.#derived ??= new Map()
    if (!this.#derived.has(derive)) this.#derived.set(derive, derive(this))
    return this.#derived.get(derive) as Value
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
    const zones = this.zones.filter((_, zone) => positions.some((position) => this.zoneOf[position] === zone))
    const zoneNumbers = this.zones.map((zone) => zones.indexOf(zone))
    const held = positions.map((position) => this.held[position]!)
    const columns: Columns = {
      names: positions.map((position) => this.names[position]!),
      zones,
      zoneOf: new Uint32Array(positions.map((position) => zoneNumbers[this.zoneOf[position]!]!)),
      held,
      registeredAtS: new Float64Array(positions.map((position) => this.registeredAtS[position]!)),
      isReadOnly: new Uint8Array(positions.map((position) => this.isReadOnly[position]!)),
      readOnlyChangedAtS: new Float64Array(positions.map((position) => this.readOnlyChangedAtS[position]!)),
    }
    return new Topology(columns, () => this.#tokensOf(positions, held), this, positions)
  }

  /** Builds a subring's tokens by sorting them if there are few, and otherwise by filtering the whole ring's. */
  #tokensOf(positions: readonly number[], held: readonly Uint32Array[]): OwnedTokens {
    const count = tokenCount(this.held, positions)
    if (count * SORTING_COST < this.tokens.length) return ownedTokens(held)
    const places = new Int32Array(this.names.length).fill(-1)
    for (let place = 0; place < positions.length; place++) places[positions[place]!] = place
    return chosenTokens(this.#tokens, places, count)
  }

  get #tokens(): OwnedTokens {
    this.#owned ??= this.#own()
    return this.#owned
  }
}

/** The topology of a whole ring. It records the entries' contents in order to check whether it is still valid. */
class WholeTopology extends Topology {
  readonly settled: TokenOwnership
  readonly isLeaving: Uint8Array

  constructor(live: readonly NamedInstance[], former?: WholeTopology) {
    const entries = live.map((instance) => instance[1])
    const names = live.map((instance) => instance[0])
    const ownership = resolveTokens(
      entries,
      former && { ownership: former.settled, positions: formerPositions(names, former.names) },
    )
    const zones = [...new Set(entries.map(({ zone }) => zone))].sort(compareText)
    const zoneNumbers = new Map(zones.map((zone, index) => [zone, index]))
    // `TypedArray.from` with a callback would be several times slower than `map`.
    super(
      {
        names,
        zones,
        zoneOf: new Uint32Array(entries.map(({ zone }) => zoneNumbers.get(zone)!)),
        held: ownership.held,
        registeredAtS: new Float64Array(entries.map(({ registeredTimestamp }) => Number(registeredTimestamp))),
        isReadOnly: new Uint8Array(entries.map(({ readOnly }) => Number(readOnly))),
        readOnlyChangedAtS: new Float64Array(entries.map((entry) => Number(entry.readOnlyUpdatedTimestamp))),
      },
      () => ownership,
    )
    this.settled = ownership
    this.isLeaving = new Uint8Array(entries.map(isLeaving))
    if (former && ownership.change) this.succeed(former, ownership.change)
  }

  isValidFor(live: readonly NamedInstance[]): boolean {
    if (live.length !== this.names.length) return false
    const { claimed, lost } = this.settled
    const isContested = lost.tokens.length > 0
    for (let at = 0; at < live.length; at++) {
      const [name, entry] = live[at]!
      if (
        name !== this.names[at] ||
        // Comparing by identity is enough, because merging reuses the array of an equal token list.
        entry.tokens !== claimed[at] ||
        entry.zone !== this.zones[this.zoneOf[at]!] ||
        Number(entry.registeredTimestamp) !== this.registeredAtS[at] ||
        Number(entry.readOnly) !== this.isReadOnly[at] ||
        Number(entry.readOnlyUpdatedTimestamp) !== this.readOnlyChangedAtS[at] ||
        (isContested && isLeaving(entry) !== this.isLeaving[at])
      )
        return false
    }
    return true
  }
}

/**
 * Returns the topology of a ring, reusing `previous` if only heartbeats, states and addresses differ. `live` holds the
 * instances without tombstones, in byte order of their names.
 */
export function topologyOf(live: readonly NamedInstance[], previous?: Topology): Topology {
  const former = previous instanceof WholeTopology ? previous : undefined
  return former?.isValidFor(live) ? former : new WholeTopology(live, former)
}

function changeTimesOf({ registeredAtS, readOnlyChangedAtS }: Columns): Float64Array {
  const times = new Float64Array(2 * registeredAtS.length)
  times.set(registeredAtS)
  times.set(readOnlyChangedAtS, registeredAtS.length)
  return times.sort()
}

const isLeaving = (entry: InstanceDesc): number => Number(entry.state === InstanceState.LEAVING)

/** Returns the former position of each name, or -1 for a new name. Both lists are in byte order. */
export function formerPositions(names: readonly string[], former: readonly string[]): Int32Array {
  const positions = new Int32Array(names.length).fill(-1)
  let before = 0
  for (let at = 0; at < names.length; at++) {
    while (before < former.length && names[at] !== former[before] && compareText(former[before]!, names[at]!) < 0)
      before++
    if (names[at] === former[before]) positions[at] = before++
  }
  return positions
}

/*
 * Several entries may claim one token. The entries are left unchanged, and every reader resolves the conflict in the
 * same way.
 */

/** The owner of every token in a ring, after conflict resolution. */
export interface TokenOwnership extends OwnedTokens {
  /** The tokens listed in each instance's entry, before conflict resolution. */
  readonly claimed: readonly Uint32Array[]
  /** The tokens that each instance holds. An instance that lost none shares its entry's array. */
  readonly held: readonly Uint32Array[]
  /** The tokens that an instance lists but lost in a conflict, each with the position of that instance. */
  readonly lost: OwnedTokens
  /** The difference from the former ownership, or `undefined` after a full rebuild or if any token is in conflict. */
  readonly change: TokenChange | undefined
}

/** The token ownership before some instances changed. */
export interface FormerOwnership {
  readonly ownership: TokenOwnership
  /** The former position of each current instance, or -1 for a new one. */
  readonly positions: Int32Array
}

/** Maximum fraction of changed tokens for an incremental index update. Beyond it, a full sort costs no more. */
const MAX_MOVED = 1 / 8

/**
 * Determines the holder of each token by {@link winsTokenConflict}. `instances` are the live entries, sorted by name.
 * If few of them changed since `former`, only their tokens are updated.
 */
export function resolveTokens(instances: readonly InstanceDesc[], former?: FormerOwnership): TokenOwnership {
  const claimed = instances.map(({ tokens }) => tokens)
  const since = former && changesSince(former, claimed)
  const { from, without, claims } = since ?? allClaims(claimed)
  const lost: [token: number, loser: number][] = []
  const settled = splice(from, without, claims, (token, holder, claimant) => {
    // Positions are in the order of the names.
    const order = isLeaving(instances[holder]!) - isLeaving(instances[claimant]!) || holder - claimant
    const winner = order < 0 ? holder : claimant
    lost.push([token, winner === holder ? claimant : holder])
    return winner
  })
  const change = since && lost.length === 0 ? { removed: without, added: claims.tokens } : undefined
  return { ...settled, claimed, held: withoutLost(claimed, lost), lost: columnsOf(lost), change }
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
function changesSince({ ownership, positions }: FormerOwnership, claimed: readonly Uint32Array[]) {
  const before = ownership.claimed
  const places = new Int32Array(before.length).fill(-1)
  const changed: number[] = []
  for (let index = 0; index < claimed.length; index++) {
    const position = positions[index]!
    if (position >= 0 && before[position] === claimed[index]) places[position] = index
    else changed.push(index)
  }
  const gone = Array.from(places.keys()).filter((position) => places[position]! < 0)
  const moved = tokenCount(ownership.held, gone) + tokenCount(claimed, changed) + ownership.lost.tokens.length
  if (moved > ownership.tokens.length * MAX_MOVED) return undefined
  const still: [number, number][] = []
  for (const [at, loser] of ownership.lost.owners.entries())
    if (places[loser]! >= 0) still.push([ownership.lost.tokens[at]!, places[loser]!])
  const without = ownedTokens(ownership.held, gone).tokens
  const claims = ownedTokens(claimed, changed, columnsOf(still))
  return { from: { tokens: ownership.tokens, owners: renamed(ownership.owners, places) }, without, claims }
}

/** Renumbers owners after instances joined or left. The tokens of removed instances get an arbitrary number. */
function renamed(owners: Uint32Array, places: Int32Array): Uint32Array {
  if (places.every((place, before) => place < 0 || place === before)) return owners
  const now = new Uint32Array(owners.length)
  for (let at = 0; at < owners.length; at++) now[at] = places[owners[at]!]!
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

const columnsOf = (pairs: readonly (readonly [number, number])[]): OwnedTokens => ({
  tokens: Uint32Array.from(pairs, ([token]) => token),
  owners: Uint32Array.from(pairs, ([, owner]) => owner),
})
