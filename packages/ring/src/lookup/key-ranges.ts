/** Ranges of keys: how much each instance holds, the keys that it is a replica of, the keys that move between two moments of a ring. */

import { takesWork } from './replicas.ts'
import type { InstanceView, ViewRules } from './ring-view.ts'
import { firstWhere, type OwnedTokens, ownedTokens, type TokenIndex } from './token-index.ts'
import type { Topology } from './topology.ts'

export const RING_SIZE = 2 ** 32
const LAST_KEY = RING_SIZE - 1

/** The fraction of the key space that one instance owns. */
export interface OwnershipShare {
  /** The fraction of the whole ring, from 0 to 1. */
  readonly ring: number
  /** The fraction within the instance's zone, from 0 to 1, as on dskit's ring page. */
  readonly zone: number
}

/** How much of the key space each instance holds, by name: a token holds the distance from the token before it. */
export function ownershipShares(topology: Topology): ReadonlyMap<string, OwnershipShare> {
  const { tokens, owners, names, zones, zoneOf } = topology
  const ring = new Float64Array(names.length)
  const zone = new Float64Array(names.length)
  // The predecessor of the first token is the last one, of the ring and of each zone.
  let previous = tokens.at(-1)
  const previousOfZone: (number | undefined)[] = zones.map((_name, position) =>
    tokens.findLast((_token, at) => zoneOf[owners[at]!] === position),
  )
  for (const [at, token] of tokens.entries()) {
    const owner = owners[at]!
    const itsZone = zoneOf[owner]!
    ring[owner]! += distance(previous!, token)
    zone[owner]! += distance(previousOfZone[itsZone]!, token)
    previous = token
    previousOfZone[itsZone] = token
  }
  return new Map(names.map((name, index) => [name, { ring: ring[index]! / RING_SIZE, zone: zone[index]! / RING_SIZE }]))
}

/** From a token to the next one clockwise; a single token holds the whole ring. */
export const distance = (from: number, to: number): number => (from < to ? to - from : RING_SIZE - from + to)

/**
 * Sorted, non-adjacent key ranges, stored as pairs of inclusive bounds. A range that wraps around the ring is split in
 * two.
 */
export type TokenRanges = Uint32Array

/** The keys at some of a ring's tokens: each has the keys from the token before it on. `held` are some of `tokens`; both ascend. */
export const rangesOfTokens = (tokens: Uint32Array, index: TokenIndex, held: Uint32Array): TokenRanges =>
  rangesFrom({ tokens, index }, held, (at) => (at === 0 ? tokens.length : at) - 1)

/** The keys that an instance is a replica of while all instances are healthy. */
export function replicaRanges(topology: Topology, instance: number, rules: ViewRules): TokenRanges {
  const { owners, zoneOf, zones, held } = topology
  const { replicationFactor, zoneAwareness } = rules
  // Only the first instance of a zone is a replica, except in the unnamed zone, as in a lookup. But with as many replicas as zones dskit
  // counts that zone like the others.
  const hasLimit = (zone: number): boolean => zones[zone] !== '' || zones.length === replicationFactor
  const groupOf = (one: number): number => (zoneAwareness && hasLimit(zoneOf[one]!) ? -1 - zoneOf[one]! : one)
  const own = groupOf(instance)
  return rangesFrom(topology, held[instance]!, (at) => {
    // Back to the token at which as many others are preferred as there are replicas, or one of the same group is.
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

/** The ranges at `held` tokens. `begin` gives the position of the token at which the keys of another one begin. */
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
      // Only the lowest token of an instance has keys from behind the highest one of the ring.
      overTheTop = first
      if (token > 0) add(0, token - 1)
    }
  }
  if (overTheTop !== undefined) add(overTheTop, LAST_KEY)
  return Uint32Array.from(bounds)
}

/** Whether a key lies in one of the ranges. */
export function rangesInclude(ranges: TokenRanges, key: number): boolean {
  const count = ranges.length / 2
  const at = firstWhere(count, (range) => ranges[2 * range + 1]! >= key)
  return at < count && ranges[2 * at]! <= key
}

/** A range of key hashes from `start` to `end`, inclusive. */
export interface KeyRange {
  readonly start: number
  readonly end: number
}

/** A range of keys whose `Ring.owner` has changed. */
export interface MovedRange extends KeyRange {
  /** The previous owner, or `undefined` if there was none. */
  readonly from: string | undefined
  /** The new owner, or `undefined` if there is none. */
  readonly to: string | undefined
}

/** Every range of keys that moved between two moments, ascending. Neighbours with the same old and new owner are one range. */
export function movedRanges(before: readonly InstanceView[], after: readonly InstanceView[]): MovedRange[] {
  const [old, now] = [new WorkRing(before), new WorkRing(after)]
  const moved: MovedRange[] = []
  for (let start = 0; start < RING_SIZE; ) {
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

/** The ring of the instances that get work, read from key 0 upwards. */
class WorkRing {
  readonly #ids: readonly string[]
  readonly #owned: OwnedTokens
  #at = 0

  constructor(instances: readonly InstanceView[]) {
    const working = instances.filter((instance) => instance.serves(takesWork))
    this.#ids = working.map(({ id }) => id)
    this.#owned = ownedTokens(working.map(({ tokens }) => tokens))
    this.passTo(-1)
  }

  /** The last key before the next token. A key that equals a token belongs to the one after it. */
  get arcEnd(): number {
    return (this.#owned.tokens[this.#at] ?? RING_SIZE) - 1
  }

  /** The owner of the keys up to {@link arcEnd}; past the last token the ring wraps. */
  get owner(): string | undefined {
    const { owners } = this.#owned
    return owners.length === 0 ? undefined : this.#ids[owners[this.#at % owners.length]!]
  }

  /** Goes on to the keys after `end`. */
  passTo(end: number): void {
    const { tokens } = this.#owned
    while (this.#at < tokens.length && tokens[this.#at]! <= end + 1) this.#at++
  }
}
