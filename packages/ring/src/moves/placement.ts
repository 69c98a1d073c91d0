/**
 * Where a layout puts each key, before and after its move. The search is that of every other ring, which is dskit's.
 */
import { InstanceDesc } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { type KeyRange, RING_SIZE } from '../lookup/key-ranges.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import { RingView } from '../lookup/ring-view.ts'
import { beforeStep, type Layout, type Seat, seatsOf, versionText } from './layout.ts'

/** The ids of a key's replicas. Without a move that changes them, both lists are the same array. */
export interface Replicas {
  readonly current: readonly string[]
  readonly future: readonly string[]
  /** The current replica that is not a future one. A move changes at most one. */
  readonly outgoing: string | undefined
}

/** All keys that have the same replicas. */
export interface Group extends Replicas {
  readonly ranges: readonly KeyRange[]
}

/** How long the instances of a layout's views stay healthy, which is not what decides placement. */
const HEARTBEAT_TIMEOUT_MS = Number.POSITIVE_INFINITY

export class Placement {
  static readonly #known = new WeakMap<Layout, Placement>()

  readonly layout: Layout
  /** See {@link versionText}. */
  readonly version: string
  /** The number of a key's replicas that a call needs, as in dskit. */
  readonly quorum: number
  readonly seats: ReadonlyMap<string, Seat>
  readonly #current: RingView
  readonly #future: RingView
  #groups: readonly Group[] | undefined
  #previous: Layout | undefined

  static of(layout: Layout): Placement {
    return Placement.#known.getOrInsertComputed(layout, () => new Placement(layout))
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
    this.quorum = Math.floor(replicationFactor / 2) + 1
    this.seats = new Map(layout.seats.map((seat) => [seat.id, seat]))
    this.#current = viewOf(current)
    this.#future = future === current ? this.#current : viewOf(future)
  }

  replicasOf(token: number): Replicas {
    const idsIn = (view: RingView): string[] => view.preferred({ token }).map(({ id }) => id)
    const current = idsIn(this.#current)
    const future = this.#future === this.#current ? current : idsIn(this.#future)
    const outgoing = future === current ? undefined : current.find((id) => !future.includes(id))
    return { current, future: outgoing === undefined && future.length === current.length ? current : future, outgoing }
  }

  get groups(): readonly Group[] {
    if (this.#groups) return this.#groups
    const groups = new Map<string, Group & { readonly ranges: KeyRange[] }>()
    const starts = Uint32Array.from(new Set([0, ...this.layout.seats.flatMap(({ tokens }) => tokens)])).sort()
    for (const [at, start] of starts.entries()) {
      const replicas = this.replicasOf(start)
      const name = JSON.stringify([replicas.current.toSorted(), replicas.future.toSorted()])
      groups
        .getOrInsertComputed(name, () => ({ ...replicas, ranges: [] }))
        .ranges.push({ start, end: (starts[at + 1] ?? RING_SIZE) - 1 })
    }
    this.#groups = [...groups.values()]
    return this.#groups
  }

  /** Returns the keys of which an instance is a current or a future replica. */
  rangesOf(id: string): KeyRanges {
    return rangesOfGroups(this.groups.filter(({ current, future }) => current.includes(id) || future.includes(id)))
  }

  /**
   * Whether an instance has had a key, or without a token each of its present keys, in every layout since an epoch.
   * Only then does its response from that epoch say what it has now. A future replica has a key only for writes.
   */
  hasHeldSince(id: string, epoch: number, token: number | undefined, isRead: boolean): boolean {
    if (epoch >= this.layout.epoch) return true
    if (epoch < (this.seats.get(id)?.since ?? 0)) return false // mutant: since-refill
    const isHeld = ({ current, future }: Replicas): boolean => current.includes(id) || (!isRead && future.includes(id))
    const heldIn = ({ groups }: Placement): KeyRanges => rangesOfGroups(groups.filter(isHeld))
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

  /** Returns how many of a key's replicas together have every acknowledged write, whichever they are. */
  blockingCount(replicas: readonly string[]): number {
    return replicas.length - Math.min(this.quorum, replicas.length) + 1
  }
}

export const rangesOfGroups = (groups: readonly Group[]): KeyRanges =>
  new KeyRanges(groups.flatMap(({ ranges }) => ranges))
