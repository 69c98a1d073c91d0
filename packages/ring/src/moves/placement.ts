/**
 * Where a layout puts each key, before and after its move. The search is that of every other ring, which is dskit's.
 */
import { InstanceDesc } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { type KeyRange, RING_SIZE } from '../lookup/key-ranges.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import { RingView } from '../lookup/ring-view.ts'
import { beforeStep, type Layout, moversOf, type Seat, seatsOf, versionText } from './layout.ts'

/** The ids of a key's replicas. Without a move that changes them, both lists are the same array. */
export interface Replicas {
  readonly current: readonly string[]
  readonly future: readonly string[]
  /** The current replicas that are not future ones. */
  readonly outgoing: readonly string[]
}

/** All keys that have the same replicas. */
export interface Group extends Replicas {
  readonly ranges: readonly KeyRange[]
}

/** How long the instances of a layout's views stay healthy, which is not what decides placement. */
const HEARTBEAT_TIMEOUT_MS = Number.POSITIVE_INFINITY

const NONE: readonly string[] = []

/** Returns how many of a key's replicas a call needs. */
export const quorumOf = (replicas: { readonly length: number }): number => (replicas.length >> 1) + 1

/** Returns how many of a key's replicas together have every acknowledged write, whichever they are. */
export const blockingCountOf = (replicas: readonly string[]): number => replicas.length - quorumOf(replicas) + 1

export class Placement {
  static readonly #known = new WeakMap<Layout, Placement>()

  readonly layout: Layout
  /** See {@link versionText}. */
  readonly version: string
  readonly seats: ReadonlyMap<string, Seat>
  readonly #current: RingView
  readonly #future: RingView
  /** The first key of each run of keys between two tokens, in ascending order. */
  #sortedStarts: Uint32Array | undefined
  /** By the index in `#starts`. */
  readonly #replicasByRun = new Map<number, Replicas>()
  #groups: readonly Group[] | undefined
  readonly #rangesById = new Map<string, KeyRanges>()
  #movedGroups: readonly Group[] | undefined
  #previous: Layout | undefined

  static of(layout: Layout): Placement {
    return Placement.#known.get(layout) ?? Placement.#known.getOrInsert(layout, new Placement(layout))
  }

  private constructor(layout: Layout) {
    const { replicationFactor, zoneAwareness } = layout
    const [current, future] = [seatsOf(layout, 'current'), seatsOf(layout, 'future')]
    const viewOf = (seats: readonly Seat[]): RingView => {
      // An entry without a timestamp would count as missing.
      const ring = RingDesc.empty.with(
        seats.map(({ id, zone, tokens }) => [id, new InstanceDesc({ id, zone, tokens, timestamp: 1 })]),
      )
      return new RingView(ring, 0, { replicationFactor, zoneAwareness, heartbeatTimeoutMs: HEARTBEAT_TIMEOUT_MS })
    }
    this.layout = layout
    this.version = versionText(layout)
    this.seats = new Map(layout.seats.map((seat) => [seat.id, seat]))
    this.#current = viewOf(current)
    this.#future = future === current ? this.#current : viewOf(future)
  }

  replicasOf(token: number): Replicas {
    const starts = this.#starts
    let run = 0
    for (let high = starts.length - 1; run < high;) {
      const middle = (run + high + 1) >> 1
      if (starts[middle]! <= token) run = middle
      else high = middle - 1
    }
    return this.#replicasByRun.get(run) ?? this.#replicasByRun.getOrInsert(run, this.#findReplicas(token))
  }

  #findReplicas(token: number): Replicas {
    const idsIn = (view: RingView): string[] => view.preferred({ token }).map(({ id }) => id)
    const current = idsIn(this.#current)
    const future = this.#future === this.#current ? current : idsIn(this.#future)
    const outgoing = future === current ? NONE : current.filter((id) => !future.includes(id))
    return { current, future: outgoing.length === 0 && future.length === current.length ? current : future, outgoing }
  }

  /** The number of current replicas, which is the same for all keys. */
  get copyCount(): number {
    return this.replicasOf(0).current.length
  }

  get quorum(): number {
    return quorumOf({ length: this.copyCount })
  }

  get groups(): readonly Group[] {
    this.#groups ??= this.groupsIn(KeyRanges.all)
    return this.#groups
  }

  /** The groups of the keys that the layout's move is about. */
  get movedGroups(): readonly Group[] {
    const move = this.layout.move!
    this.#movedGroups ??= move.kind === 'spread' ? this.groups : this.groupsIn(this.rangesOf(...moversOf(move)))
    return this.#movedGroups
  }

  /** Divides some keys by their replicas. */
  groupsIn(keys: KeyRanges): Group[] {
    const groups = new Map<string, Group & { readonly ranges: KeyRange[] }>()
    const starts = this.#starts
    let next = 0
    for (const range of keys)
      for (let { start } = range; start <= range.end;) {
        while (next < starts.length && starts[next]! <= start) next++
        const end = Math.min(range.end, (starts[next] ?? RING_SIZE) - 1)
        const replicas = this.replicasOf(start)
        const name = JSON.stringify([replicas.current.toSorted(), replicas.future.toSorted()])
        groups.getOrInsertComputed(name, () => ({ ...replicas, ranges: [] })).ranges.push({ start, end })
        start = end + 1
      }
    return [...groups.values()]
  }

  /** Returns the keys of which any of these instances is a current or a future replica. */
  rangesOf(...ids: readonly string[]): KeyRanges {
    const each = ids.map((id) => this.#rangesById.getOrInsertComputed(id, () => this.#findRanges(id)))
    return each.length === 1 ? each[0]! : new KeyRanges(each.flatMap((ranges) => [...ranges]))
  }

  /** An instance has the keys that lie before each of its tokens, back to the first one that it does not have. */
  #findRanges(id: string): KeyRanges {
    const tokens = new Set(this.seats.get(id)?.tokens)
    const starts = this.#starts
    const found = new Map<number, KeyRange>()
    const before = (at: number): number => (at === 0 ? starts.length : at) - 1
    for (let own = 0; own < starts.length; own++) {
      if (!tokens.has(starts[own]!)) continue
      for (let at = before(own); !found.has(at); at = before(at)) {
        const { current, future } = this.replicasOf(starts[at]!)
        if (!current.includes(id) && !future.includes(id)) break
        found.set(at, { start: starts[at]!, end: (starts[at + 1] ?? RING_SIZE) - 1 })
      }
    }
    return new KeyRanges(found.values())
  }

  get #starts(): Uint32Array {
    this.#sortedStarts ??= new Uint32Array([[0], ...this.layout.seats.map(({ tokens }) => tokens)].flat())
      .sort()
      .filter((token, at, all) => token !== all[at - 1])
    return this.#sortedStarts
  }

  /**
   * Whether an instance has had a key, or without a token each of its present keys, in every layout since an epoch.
   * Only then does its response from that epoch say what it has now. A future replica has a key only for writes.
   */
  hasHeldSince(id: string, epoch: number, token: number | undefined, isRead: boolean): boolean {
    if (epoch >= this.layout.epoch) return true
    if (epoch < (this.seats.get(id)?.since ?? 0)) return false // mutant: since-refill
    const isHeld = ({ current, future }: Replicas): boolean => current.includes(id) || (!isRead && future.includes(id))
    const heldIn = (each: Placement): KeyRanges => rangesOfGroups(each.groupsIn(each.rangesOf(id)).filter(isHeld))
    for (let placement: Placement = this; placement.layout.epoch > epoch;) {
      placement.#previous ??= beforeStep(placement.layout)
      if (placement.#previous === undefined) return false
      placement = Placement.of(placement.#previous)
      const hasAll =
        token === undefined ? heldIn(this).without(heldIn(placement)).isEmpty : isHeld(placement.replicasOf(token))
      if (!hasAll) return false // mutant: held-throughout
    }
    return true
  }
}

export const rangesOfGroups = (groups: readonly Group[]): KeyRanges =>
  new KeyRanges(groups.flatMap(({ ranges }) => ranges))
