/**
 * Key ranges: each instance's share of the ring, the keys that it replicates, and the keys that move between two
 * snapshots.
 */

import { invalidCall } from '../arguments.ts'
import { sameTokens } from '../instances/instance-desc.ts'
import { firstWhere, type OwnedTokens, ownedTokens, type TokenIndex } from '../instances/token-index.ts'
import type { InstanceView } from './instance-view.ts'
import { takesWork } from './operations.ts'
import type { Topology } from './topology.ts'
import type { ViewRules } from './view-options.ts'

export const RING_SIZE = 2 ** 32
const LAST_KEY = RING_SIZE - 1

/** The fraction of the key space that one instance owns. */
export interface OwnershipShare {
  /** The fraction of the whole ring, from 0 to 1. */
  readonly ring: number
  /** The fraction within the instance's zone, from 0 to 1, as on dskit's ring page. */
  readonly zone: number
}

/** Returns each instance's share of the key space, by name. A token owns the range from the preceding token. */
export function ownershipShares(topology: Topology): ReadonlyMap<string, OwnershipShare> {
  const { tokens, owners, names, zones, zoneOf } = topology
  const ring = new Float64Array(names.length)
  const zone = new Float64Array(names.length)
  // The first token's predecessor is the last token, both in the ring and within each zone.
  let previous = tokens.at(-1)
  const previousOfZone: (number | undefined)[] = zones.map((_name, position) =>
    tokens.findLast((_token, at) => zoneOf[owners[at]!] === position),
  )
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at]!
    const owner = owners[at]!
    const itsZone = zoneOf[owner]!
    ring[owner]! += distance(previous!, token)
    zone[owner]! += distance(previousOfZone[itsZone]!, token)
    previous = token
    previousOfZone[itsZone] = token
  }
  return new Map(names.map((name, index) => [name, { ring: ring[index]! / RING_SIZE, zone: zone[index]! / RING_SIZE }]))
}

/** Returns the clockwise distance between two tokens. The distance from a token to itself is the whole ring. */
export const distance = (from: number, to: number): number => (from < to ? to - from : RING_SIZE - from + to)

/**
 * Sorted, non-adjacent key ranges, stored as pairs of inclusive bounds. A range that wraps around the ring is split in
 * two.
 */
export type TokenRanges = Uint32Array

/**
 * Returns the key ranges owned by `held`, a subset of `tokens`. Each range starts at the preceding token. Both lists
 * are sorted.
 */
export const rangesOfTokens = (tokens: Uint32Array, index: TokenIndex, held: Uint32Array): TokenRanges =>
  rangesFrom({ tokens, index }, held, (at) => (at === 0 ? tokens.length : at) - 1)

export type PlacementRules = Pick<ViewRules, 'replicationFactor' | 'zoneAwareness'>

/**
 * Returns a function that maps instances to groups, each of which has at most one replica of a key. As in a lookup,
 * the unnamed zone is no such group, unless `limitsUnnamed` is set.
 */
export const replicaGroups =
  ({ zoneOf, zones }: Topology, { zoneAwareness }: PlacementRules, limitsUnnamed = false) =>
  (one: number): number =>
    zoneAwareness && (limitsUnnamed || zones[zoneOf[one]!] !== '') ? -1 - zoneOf[one]! : one

/**
 * Returns the key ranges that an instance replicates when all instances are healthy. If the replication factor equals
 * the number of zones, dskit limits the unnamed zone too, which is the default.
 */
export function replicaRanges(
  topology: Topology,
  instance: number,
  rules: PlacementRules,
  groupOf: (instance: number) => number = replicaGroups(
    topology,
    rules,
    topology.zones.length === rules.replicationFactor,
  ),
): TokenRanges {
  const { owners, held } = topology
  const { replicationFactor } = rules
  const own = groupOf(instance)
  return rangesFrom(topology, held[instance]!, (at) => {
    // Walks the ring backwards until it has passed `replicationFactor` other zones or instances, or reaches the
    // instance's own.
    const preferred = new Set<number>()
    let position = at
    for (let step = 0; step < owners.length; step++) {
      position = (position === 0 ? owners.length : position) - 1
      const group = groupOf(owners[position]!)
      if (group === own || preferred.add(group).size >= replicationFactor) break
    }
    return position
  })
}

/**
 * Builds the ranges that end at the `held` tokens. `begin` maps a token's position to the position where its range
 * starts.
 */
function rangesFrom(
  { tokens, index }: Pick<Topology, 'tokens' | 'index'>,
  held: Uint32Array,
  begin: (at: number) => number,
): TokenRanges {
  const bounds: number[] = []
  const add = (first: number, last: number): void => {
    if (bounds.length > 0 && bounds.at(-1) === first - 1) bounds[bounds.length - 1] = last
    else bounds.push(first, last)
  }
  let overTheTop: number | undefined
  for (const token of held) {
    const first = tokens[begin(token === 0 ? 0 : index.after(token - 1))]!
    if (first < token) add(first, token - 1)
    else {
      // Only an instance's lowest token can have a range that wraps around the ring.
      overTheTop = first
      if (token > 0) add(0, token - 1)
    }
  }
  if (overTheTop !== undefined) add(overTheTop, LAST_KEY)
  return Uint32Array.from(bounds)
}

/** Whether a key's hash, from `fnv1a32`, lies in one of the ranges, such as those of `RingView.tokenRanges`. */
export function rangesInclude(ranges: TokenRanges, key: number): boolean {
  if (typeof key === 'string') throw invalidCall('rangesInclude()', 'does not hash a key: pass fnv1a32(key)')
  const count = ranges.length / 2
  const at = firstWhere(count, (range) => ranges[2 * range + 1]! >= key)
  return at < count && ranges[2 * at]! <= key
}

/** A range of key hashes from `start` to `end`, inclusive. */
export interface KeyRange {
  readonly start: number
  readonly end: number
}

/** A range of keys whose `Ring.owner` has changed, or one of whose replicas has. */
export interface MovedRange extends KeyRange {
  /** The previous owner or replica, or `undefined` if there was none. */
  readonly from: string | undefined
  /** The new owner or replica, or `undefined` if there is none. */
  readonly to: string | undefined
}

/** An instance that accepts work, with some or all of its tokens. */
type Worker = Pick<InstanceView, 'id' | 'tokens'>

const working = (instances: readonly InstanceView[]): Worker[] =>
  instances.filter((instance) => instance.serves(takesWork))

/**
 * Returns the key ranges whose owner differs between two snapshots, sorted. Adjacent ranges with the same owners are
 * merged.
 *
 * Keys can move only between the unchanged tokens on either side of a changed one. With `topology`, which is that of a
 * ring that includes `after`, all other tokens are left out.
 */
export function movedRanges(
  before: readonly InstanceView[],
  after: readonly InstanceView[],
  topology?: Topology,
): MovedRange[] {
  const [old, now] = [working(before), working(after)]
  const oldTokens = new Map(old.map(({ id, tokens }) => [id, tokens]))
  /** For each unchanged instance, its tokens that are next to changed ones. */
  const bounds = new Map<string, number[]>()
  for (const { id, tokens } of now) {
    const former = oldTokens.get(id)
    if (former && tokens.length > 0 && sameTokens(former, tokens)) bounds.set(id, [])
  }
  if (!topology || 2 * bounds.size <= Math.max(old.length, now.length)) return compare(old, now)
  const isChanged = ({ id }: Worker): boolean => !bounds.has(id)
  const [oldChanged, nowChanged] = [old.filter(isChanged), now.filter(isChanged)]
  const { tokens, owners, names, index } = topology
  /** Adds the first unchanged token from `start` on in one direction, and returns it. */
  const addBound = (start: number, step: number): number => {
    let at = start
    while (!bounds.has(names[owners[at]!]!)) at = (at + step + tokens.length) % tokens.length
    bounds.get(names[owners[at]!]!)!.push(tokens[at]!)
    return tokens[at]!
  }
  let boundedTo = -1
  for (const token of ownedTokens([...oldChanged, ...nowChanged].map((worker) => worker.tokens)).tokens) {
    if (token < boundedTo) continue
    const next = index.after(token)
    addBound((next + tokens.length - 1) % tokens.length, -1)
    const bound = addBound(next, 1)
    boundedTo = bound > token ? bound : RING_SIZE
  }
  const unchanged = [...bounds].flatMap(([id, own]) =>
    own.length > 0 ? { id, tokens: Uint32Array.from(new Set(own)).sort() } : [],
  )
  return compare([...oldChanged, ...unchanged], [...nowChanged, ...unchanged])
}

function compare(before: readonly Worker[], after: readonly Worker[]): MovedRange[] {
  const [old, now] = [new WorkRing(before), new WorkRing(after)]
  const moved: MovedRange[] = []
  for (let start = 0; start < RING_SIZE;) {
    const end = Math.min(old.arcEnd, now.arcEnd)
    const [from, to] = [old.owner, now.owner]
    const last = moved.at(-1)
    if (from !== to) {
      if (last?.end === start - 1 && last.from === from && last.to === to) moved[moved.length - 1] = { ...last, end }
      else moved.push({ start, end, from, to })
    }
    old.passTo(end)
    now.passTo(end)
    start = end + 1
  }
  return moved
}

/** A cursor over the tokens of the instances that accept work, moving upwards from key 0. */
class WorkRing {
  readonly #ids: readonly string[]
  readonly #owned: OwnedTokens
  #at = 0

  constructor(workers: readonly Worker[]) {
    this.#ids = workers.map(({ id }) => id)
    this.#owned = ownedTokens(workers.map(({ tokens }) => tokens))
    this.passTo(-1)
  }

  /** The last key before the next token. A key equal to a token belongs to the following token. */
  get arcEnd(): number {
    return (this.#owned.tokens[this.#at] ?? RING_SIZE) - 1
  }

  /** The owner of the keys up to {@link arcEnd}; past the last token the ring wraps. */
  get owner(): string | undefined {
    const { owners } = this.#owned
    return owners.length === 0 ? undefined : this.#ids[owners[this.#at % owners.length]!]
  }

  /** Advances to the keys after `end`. */
  passTo(end: number): void {
    const { tokens } = this.#owned
    while (this.#at < tokens.length && tokens[this.#at]! <= end + 1) this.#at++
  }
}
