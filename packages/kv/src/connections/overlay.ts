/**
 * Peer selection. Members form a circle in the order of their names. Each member keeps connections to its nearest
 * neighbours and to a few members at growing distances, so that both its connections and the hops of a broadcast grow
 * with the logarithm of the cluster size.
 */
import { countLeading } from '../replica/prefix-index.ts'

/**
 * Number of successors, and of predecessors, that are peers. A cluster of up to 33 members is therefore a full mesh.
 */
export const NEIGHBOURS = 16
/**
 * Distant peers are selected at 2, 3 and 4 times a base distance, which starts at {@link NEIGHBOURS} and grows by this
 * factor.
 */
const RADIX = 4

/** The names from `from` up to but excluding `to`. The range wraps around when `to` sorts before `from`. */
export interface NameRange {
  readonly from: string
  readonly to: string
}

/** A range of member names that excludes the local member, with its start and end index in {@link Overlay.members}. */
export interface Span extends NameRange {
  readonly start: number
  readonly end: number
}

/**
 * One member's immutable view of the overlay: all members in circular name order. Each membership change creates a new
 * view.
 */
export class Overlay {
  // Invariant: `members` and `peers` have no duplicates, and each peer is a valid position.
  /** The other members in circular name order, starting with the first name after the local member's. */
  readonly members: readonly string[]
  /** Positions in {@link members} of the selected peers, ascending. */
  readonly peers: readonly number[]
  /** The name range that contains all other members. */
  readonly everyone: Span
  readonly #self: string

  /**
   * Distant peers of the `previous` view are kept if they are near their ideal position, so that a join does not
   * replace many connections.
   */
  constructor(self: string, others: readonly string[], previous?: Overlay) {
    this.#self = self
    const added = new Set(others)
    added.delete(self)
    // The members of the previous view are in order already, so the sort takes linear time.
    const known = previous?.members.filter((name) => added.delete(name)) ?? []
    this.members = [...known, ...added].sort((a, b) => (this.#precedes(a, b) ? -1 : 1))
    this.everyone = { from: `${self}\0`, to: self, start: 0, end: this.members.length }
    const kept = previous?.peerNames().flatMap((name) => (this.has(name) ? [this.#position(name)] : []))
    this.peers = selectPeers(this.members.length, kept ?? [])
  }

  has(member: string): boolean {
    return this.members[this.#position(member)] === member
  }

  peerNames(): string[] {
    return this.peers.map((position) => this.members[position]!)
  }

  includesSelf({ from, to }: NameRange): boolean {
    return this.#precedes(to, from)
  }

  /**
   * Splits a name range into subranges that exclude the local member. The range shrinks with every hop, so a broadcast
   * cannot loop.
   */
  spans(range: NameRange): Span[] {
    const { from, to } = range
    const { everyone } = this
    const [start, end] = [this.#position(from), this.#position(to)]
    const spans = this.includesSelf(range)
      ? [
          { from: everyone.from, to, start: 0, end },
          { from, to: everyone.to, start, end: everyone.end },
        ]
      : [{ from, to, start, end }]
    return spans.filter((span) => span.start < span.end)
  }

  /** The position of the first member that does not precede `name`. */
  #position(name: string): number {
    return countLeading(this.members.length, (position) => this.#precedes(this.members[position]!, name))
  }

  /** Compares two names in circular order, in which the local member comes last. */
  #precedes(a: string, b: string): boolean {
    const isAfterSelf = a > this.#self
    return isAfterSelf === b > this.#self ? a < b : isAfterSelf
  }
}

/** Returns the number of hops that a relay needs to reach `size` members. */
export const hopsFor = (size: number): number => (size <= NEIGHBOURS ? 1 : 1 + hopsFor(size / RADIX))

function selectPeers(count: number, kept: readonly number[]): number[] {
  const firstPredecessor = Math.max(NEIGHBOURS, count - NEIGHBOURS)
  const peers: number[] = []
  for (let position = 0; position < Math.min(count, NEIGHBOURS); position++) peers.push(position)
  for (let step = NEIGHBOURS; 2 * step <= firstPredecessor; step *= RADIX)
    for (let ideal = 2 * step - 1; ideal < Math.min(RADIX * step, firstPredecessor); ideal += step) {
      const fits = (position: number): boolean => Math.abs(position - ideal) < step / 2 && position < firstPredecessor
      const position = kept.find((each) => fits(each) && each > peers.at(-1)!) ?? ideal
      peers.push(position)
    }
  for (let position = firstPredecessor; position < count; position++) peers.push(position)
  return peers
}
