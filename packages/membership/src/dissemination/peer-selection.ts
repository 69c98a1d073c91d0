/** Chooses random members as the targets of gossip, push/pulls and indirect pings. */
import { NO_PEER, type PeerIndex, type PeerTable } from '../types/members.ts'

/** Restricts the targets of one gossip or push/pull round. */
export interface RoundChoice {
  /** Returns whether a member is eligible for random selection. Its status is checked separately. */
  isCandidate(peer: PeerIndex): boolean
  /** A member to select first if its status allows, or `NO_PEER` for none. */
  readonly preferred: PeerIndex
}

/**
 * Restricts the targets of gossip and periodic push/pulls. Does not apply to probes, indirect pings, joins or
 * explicitly requested push/pulls.
 */
export interface Routing {
  /** @internal Set when the member has tried its seeds. */
  hasJoined?: boolean
  choose(table: PeerTable, random: () => number): RoundChoice
}

/** Selects the targets of a round like {@link pickPeers}, subject to the routing restrictions. */
export function pickForRound(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
  routing: Routing | undefined,
): PeerIndex[] {
  if (routing === undefined) return pickPeers(table, count, eligible, random)
  const choice = routing.choose(table, random)
  const { preferred } = choice
  const first = preferred !== NO_PEER && eligible(preferred) ? [preferred] : []
  const rest = (peer: PeerIndex): boolean => peer !== first[0] && eligible(peer) && choice.isCandidate(peer)
  return [...first, ...pickPeers(table, count - first.length, rest, random)]
}

/** Tables up to this size are always scanned in full instead of sampled. */
const SMALL_TABLE = 16
/** Random draws per requested member before falling back to a full scan. */
const DRAWS_EACH = 8

/**
 * Chooses `count` distinct members at random, or all if fewer are eligible. Each ordered choice is equally likely. When
 * eligible members are rare it reads the whole table, so that it never misses one.
 */
export function pickPeers(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
): PeerIndex[] {
  const chosen: PeerIndex[] = []
  const { capacity } = table
  // Rejection sampling is uniform over the remaining members, so a full scan can complete the selection without bias.
  if (capacity > SMALL_TABLE)
    for (let draws = count * DRAWS_EACH; draws > 0 && chosen.length < count; draws--) {
      const index = Math.floor(random() * capacity)
      if (table.has(index) && eligible(index) && !chosen.includes(index)) chosen.push(index)
    }
  if (chosen.length < count) pickFromAll(table, count, eligible, random, chosen)
  return chosen
}

/** Reservoir sampling, then a shuffle, since the reservoir keeps early members in early positions. */
function pickFromAll(
  table: PeerTable,
  count: number,
  eligible: (index: PeerIndex) => boolean,
  random: () => number,
  chosen: PeerIndex[],
): void {
  const first = chosen.length
  const before = chosen.slice()
  let seen = 0
  for (let index = 0; index < table.capacity; index++) {
    if (!table.has(index) || !eligible(index) || before.includes(index)) continue
    seen++
    if (chosen.length < count) chosen.push(index)
    else {
      const slot = first + Math.floor(random() * seen)
      if (slot < count) chosen[slot] = index
    }
  }
  for (let at = chosen.length - 1; at > first; at--) {
    const other = first + Math.floor(random() * (at - first + 1))
    const kept = chosen[at]!
    chosen[at] = chosen[other]!
    chosen[other] = kept
  }
}
