/** The key ranges whose replicas differ between two snapshots of a ring. Health plays no part in them. */
import { InstanceState, sameTokens } from '../instances/instance-desc.ts'
import { isNew } from '../instances/marks.ts'
import type { InstanceView } from './instance-view.ts'
import { type MovedRange, type PlacementRules, RING_SIZE, replicaGroups, replicaRanges } from './key-ranges.ts'
import type { RingView } from './ring-view.ts'
import type { Topology } from './topology.ts'

/** The instances of a snapshot that have keys. */
export class Holders {
  readonly #view: RingView
  readonly #rules: PlacementRules
  readonly #byId = new Map<string, InstanceView>()

  /** Starts without holders. {@link next} finds them. */
  constructor(view: RingView, rules: PlacementRules) {
    this.#view = view
    this.#rules = rules
  }

  /**
   * Returns the holders of a later snapshot. The earlier ones tell an instance that restarts from one that has never
   * been ACTIVE, which not every entry states.
   */
  next(view: RingView): Holders {
    const next = new Holders(view, this.#rules)
    for (const instance of view.instances) {
      const { id, stateNumber, versions } = instance
      const isStopped = stateNumber === InstanceState.LEAVING && !isNew(versions) && !this.#isWaiting(id)
      if (stateNumber === InstanceState.ACTIVE || isStopped || this.#has(instance)) next.#byId.set(id, instance)
    }
    return next
  }

  /**
   * Returns a range for each replica that a key has lost or gained since `before`, sorted by their starts. Only the
   * ranges of the instances that differ are examined.
   */
  movedSince(before: Holders): MovedRange[] {
    const [gone, come] = [before.#missingFrom(this), this.#missingFrom(before)]
    if (gone.length + come.length === 0) return []
    this.#view.assertZoneAwarenessStated()
    const [old, now] = [before.#topology(), this.#topology()]
    const rules = this.#rules
    const candidates = [...boundsOf(old, gone, rules), ...boundsOf(now, come, rules)].sort(([a], [b]) => a - b)
    const moved: Mutable<MovedRange>[] = []
    /** The ranges that end just before `start`. */
    let open: Mutable<MovedRange>[] = []
    let start = 0
    for (const [first, last] of candidates)
      for (start = Math.max(start, first); start <= last;) {
        const end = Math.min(arcEnd(old, start), arcEnd(now, start), last)
        open = replacements(replicasAt(old, start, rules), replicasAt(now, start, rules)).map(([from, to]) => {
          const same = open.find((range) => range.end === start - 1 && range.from === from && range.to === to)
          if (same) return Object.assign(same, { end })
          moved.push({ start, end, from, to })
          return moved.at(-1)!
        })
        start = end + 1
      }
    return moved
  }

  #isWaiting(id: string): boolean {
    return !this.#byId.has(id) && this.#view.instance(id) !== undefined
  }

  #has({ id, zone, tokens }: InstanceView): boolean {
    const known = this.#byId.get(id)
    return known !== undefined && known.zone === zone && sameTokens(known.tokens, tokens)
  }

  #missingFrom(other: Holders): string[] {
    return [...this.#byId.values()].filter((instance) => !other.#has(instance)).map(({ id }) => id)
  }

  #topology(): Topology {
    const others = this.#view.instances.flatMap(({ id }) => (this.#byId.has(id) ? [] : id))
    return this.#view.without(new Set(others)).roster.topology
  }
}

type Bounds = readonly [first: number, last: number]
type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }

function* boundsOf(topology: Topology, ids: readonly string[], rules: PlacementRules): Generator<Bounds> {
  for (const id of ids) {
    const ranges = replicaRanges(topology, topology.positionOf(id), rules, replicaGroups(topology, rules))
    for (let at = 0; at < ranges.length; at += 2) yield [ranges[at]!, ranges[at + 1]!]
  }
}

/** Returns the last key before the token that follows a key. */
function arcEnd({ tokens, index }: Topology, key: number): number {
  const next = tokens.length === 0 ? 0 : tokens[index.after(key)]!
  return (next > key ? next : RING_SIZE) - 1
}

function replicasAt(topology: Topology, key: number, rules: PlacementRules): string[] {
  const { owners, names, index } = topology
  if (owners.length === 0) return []
  const groupOf = replicaGroups(topology, rules)
  const found = new Map<number, string>()
  const first = index.after(key)
  const limit = Math.min(rules.replicationFactor, topology.cached(rules.zoneAwareness ? countZoneGroups : countOwners))
  for (let step = 0; step < owners.length && found.size < limit; step++) {
    const owner = owners[(first + step) % owners.length]!
    found.getOrInsertComputed(groupOf(owner), () => names[owner]!)
  }
  return [...found.values()]
}

// Upper bounds of a key's replicas, which keep a search for more from visiting every token.
const countOwners = ({ owners }: Topology): number => new Set(owners).size
const countZoneGroups = ({ owners, zones, zoneOf }: Topology): number =>
  new Set(Array.from(owners, (owner) => (zones[zoneOf[owner]!] === '' ? owner : -1 - zoneOf[owner]!))).size

/** Pairs the replicas that a key has lost with those that it has gained, in ring order. */
function replacements(old: readonly string[], now: readonly string[]): [string | undefined, string | undefined][] {
  const [from, to] = [old.filter((id) => !now.includes(id)), now.filter((id) => !old.includes(id))]
  return Array.from({ length: Math.max(from.length, to.length) }, (_, at) => [from[at], to[at]])
}
