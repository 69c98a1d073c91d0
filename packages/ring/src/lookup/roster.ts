/** The instances of a ring snapshot, by position. Snapshots that differ only by heartbeats share all other data. */
import type { UnixMs } from '@hearsay/kv/contract'
import { type InstanceDesc, InstanceState } from '../instances/instance-desc.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { countExpiry, type Expiry, excusingMark, healthChangesAt, isRecent, noExpiry } from './health.ts'
import { InstanceView } from './instance-view.ts'
import type { SharedPlan } from './lookup-plan.ts'
import { formerPositions, type NamedInstance, type Topology, topologyOf } from './topology.ts'
import type { ViewRules } from './view-options.ts'

/** The data that determines key placement. Ring snapshots that differ only by heartbeats share one object. */
interface Routing {
  readonly topology: Topology
  /** The `InstanceState` value of each instance. */
  readonly states: readonly number[]
  /** Whether each instance's heartbeat is healthy. */
  readonly hasHeartbeat: readonly boolean[]
  /** Lookup plans for the whole ring and for its subrings. */
  readonly plans: WeakMap<Topology, SharedPlan[]>
}

/** Base-2 logarithm of the number of instance views per copy-on-write page. A heartbeat copies only one page. */
const PAGE_BITS = 6
const PAGE_SIZE = 1 << PAGE_BITS

/** Lazily created views of adjacent instances. Snapshots share a page only if they would create equal views. */
interface Page {
  readonly views: (InstanceView | undefined)[]
  isFull: boolean
}

/** A snapshot of a whole ring. */
interface Moment {
  readonly ring: RingDesc
  readonly wallNow: UnixMs
  readonly rules: ViewRules
  readonly routing: Routing
  readonly pages: readonly Page[]
  readonly expiry: Readonly<Expiry>
  /**
   * By instance position, the member identifiers (marks) of instances with a stale heartbeat, which are healthy if the
   * member is alive.
   */
  readonly excusable: ReadonlyMap<number, number>
}

/** The instances of a ring snapshot, or a subset of them. */
export class Roster {
  readonly topology: Topology
  readonly size: number
  /** For a subring, the instance list of the parent ring. */
  readonly whole: Roster | undefined
  readonly #moment: Moment
  readonly #pages: readonly Page[]

  private constructor(moment: Moment, topology: Topology, whole?: Roster) {
    this.topology = topology
    this.size = topology.names.length
    this.whole = whole
    this.#moment = moment
    this.#pages = moment.pages
  }

  /**
   * Creates the instance list of a whole ring. `previous`, an earlier version, only saves time, and is not retained.
   */
  static of(ring: RingDesc, wallNow: UnixMs, rules: ViewRules, previous?: Roster): Roster {
    const before = previous ? previous.#moment : undefined
    const moment =
      (before && afterHeartbeats(before, ring, wallNow, rules)) ??
      momentOf(ring, wallNow, rules, before?.routing.topology)
    if (before && moment.routing !== before.routing) inheritViews(before, moment)
    return new Roster(moment, moment.routing.topology)
  }

  /** Returns the instance list of a subring. `topology` must be derived from this list's topology. */
  part(topology: Topology): Roster {
    return new Roster(this.#moment, topology, this)
  }

  /** The time until which no heartbeat times out, or `Infinity` if none ever will. */
  get validUntil(): number {
    return this.#moment.expiry.at
  }

  at(position: number): InstanceView {
    if (this.whole !== undefined) return this.whole.at(this.topology.places[position]!)
    return this.#pages[position >> PAGE_BITS]!.views[position & (PAGE_SIZE - 1)] ?? this.#createView(position)
  }

  /** A new array of all instances. */
  all(): InstanceView[] {
    if (this.whole !== undefined) return this.topology.places.map((_, position) => this.at(position))
    const lists = this.#pages.map((page, index) => {
      if (!page.isFull)
        for (let slot = 0; slot < page.views.length; slot++)
          page.views[slot] ??= this.#createView(index * PAGE_SIZE + slot)
      page.isFull = true
      return page.views as InstanceView[]
    })
    return ([] as InstanceView[]).concat(...lists)
  }

  /** Returns the `InstanceState` value of the instance at a position. */
  state(position: number): number {
    return this.whole?.state(this.topology.places[position]!) ?? this.#moment.routing.states[position]!
  }

  /** Whether the last heartbeat is healthy and the process is not known to be dead. */
  isHealthy(position: number): boolean {
    if (this.whole !== undefined) return this.whole.isHealthy(this.topology.places[position]!)
    const { rules, routing } = this.#moment
    return rules.deaths ? this.at(position).isHeartbeatHealthy : routing.hasHeartbeat[position]!
  }

  /**
   * Returns the lookup plan cache that is shared by all snapshots for which {@link routesLike} is true. The caller adds
   * plans to it.
   */
  sharedPlans(): SharedPlan[] {
    const { plans } = this.#moment.routing
    if (!plans.has(this.topology)) plans.set(this.topology, [])
    return plans.get(this.topology)!
  }

  /**
   * Whether both snapshots are known to have the same instances, with the same addresses, tokens, states and health.
   */
  routesLike(other: Roster): boolean {
    return this.topology === other.topology && this.#moment.routing === other.#moment.routing
  }

  /** Returns the instances whose entry differs from that in `other`, for which {@link routesLike} must be true. */
  renewedSince(other: Roster): InstanceView[] {
    const renewed: InstanceView[] = []
    this.#moment.ring.forEachUnlike(other.#moment.ring, (name) => {
      const position = this.topology.positionOf(name)
      if (position >= 0) renewed.push(this.at(position))
    })
    return renewed
  }

  /**
   * Returns a token's owner in the whole ring for a reader with another heartbeat timeout. It walks the tokens instead
   * of building a view, so that options from the network cannot fill or churn a cache.
   */
  ownerFor(
    token: number,
    wallNow: UnixMs,
    timeoutOf: (instance: InstanceView) => number,
    isIgnored: (instance: InstanceView) => boolean,
  ): InstanceView | undefined {
    if (this.whole !== undefined) return this.whole.ownerFor(token, wallNow, timeoutOf, isIgnored)
    const { ring, rules } = this.#moment
    const { owners, index, names } = this.topology
    if (owners.length === 0) return undefined
    const start = index.after(token)
    let skipped: Set<number> | undefined
    for (let step = 0; step < owners.length && skipped?.size !== this.size; step++) {
      const position = owners[(start + step) % owners.length]!
      if (skipped?.has(position)) continue
      const entry = ring.get(names[position]!)!
      const instance = this.at(position)
      const heartbeatTimeoutMs = timeoutOf(instance)
      const isHealthy =
        isRecent(entry, wallNow, { heartbeatTimeoutMs }) || isExcused(excusingMark(entry, wallNow, rules), rules)
      if (isHealthy && entry.state === InstanceState.ACTIVE && !isIgnored(instance)) return instance
      skipped ??= new Set()
      skipped.add(position)
    }
    return undefined
  }

  #createView(position: number): InstanceView {
    const { ring, routing, rules } = this.#moment
    const name = this.topology.names[position]!
    const entry = ring.get(name)!
    const tokens = this.topology.held[position]!
    let view = new InstanceView(name, entry, tokens, routing.hasHeartbeat[position]!)
    if (rules.deaths?.isDead(view)) view = new InstanceView(name, entry, tokens, false, true)
    this.#pages[position >> PAGE_BITS]!.views[position & (PAGE_SIZE - 1)] = view
    return view
  }
}

/** Builds a snapshot by evaluating every instance. */
function momentOf(ring: RingDesc, wallNow: UnixMs, rules: ViewRules, previous: Topology | undefined): Moment {
  const size = instanceCount(ring)
  const live = new Array<NamedInstance>(size)
  const states = new Array<number>(size)
  const hasHeartbeat = new Array<boolean>(size)
  const expiry = noExpiry()
  let position = 0
  const excusable = new Map<number, number>()
  ring.forEach((name, entry) => {
    if (entry.isTombstone) return
    const isInTime = isRecent(entry, wallNow, rules)
    const mark = isInTime ? undefined : excusingMark(entry, wallNow, rules)
    if (mark !== undefined) excusable.set(position, mark)
    countExpiry(expiry, healthChangesAt(entry, wallNow, rules), 1)
    hasHeartbeat[position] = isInTime || isExcused(mark, rules)
    states[position] = entry.state
    live[position++] = [name, entry]
  })
  const pages: Page[] = []
  for (let start = 0; start < size; start += PAGE_SIZE)
    pages.push({ views: new Array(Math.min(PAGE_SIZE, size - start)), isFull: false })
  const routing = { topology: topologyOf(live, previous), states, hasHeartbeat, plans: new WeakMap() }
  return { ring, wallNow, rules, routing, pages, expiry, excusable }
}

/** Gives a new snapshot the views of unchanged instances, if a reader has listed all those of the previous one. */
function inheritViews(before: Moment, { ring, rules, routing, pages }: Moment): void {
  if (rules.deaths || before.rules.deaths || !before.pages.every(({ isFull }) => isFull)) return
  const { topology, hasHeartbeat } = routing
  const positions = formerPositions(topology.names, before.routing.topology.names)
  ring.forEachUnlike(before.ring, (name, entry) => {
    if (!entry.isTombstone) positions[topology.positionOf(name)] = -1
  })
  positions.forEach((former, position) => {
    if (former < 0) return
    const view = before.pages[former >> PAGE_BITS]!.views[former & (PAGE_SIZE - 1)]!
    if (view.tokens === topology.held[position] && view.isHeartbeatHealthy === hasHeartbeat[position])
      pages[position >> PAGE_BITS]!.views[position & (PAGE_SIZE - 1)] = view
  })
}

/**
 * Builds a snapshot by evaluating only the changed entries. Returns `undefined` if the routing differs from that of
 * `before`.
 */
function afterHeartbeats(before: Moment, ring: RingDesc, wallNow: UnixMs, rules: ViewRules): Moment | undefined {
  if (wallNow < before.wallNow || wallNow >= before.expiry.at || !routeAlike(before.rules, rules)) return undefined
  const heartbeats = heartbeatsBetween(before.ring, ring)
  if (heartbeats === undefined) return undefined
  const { routing } = before
  const pages = before.pages.slice()
  const excusable = new Map(before.excusable)
  let expiry = { ...before.expiry }
  for (const { name, entry, former } of heartbeats) {
    const position = routing.topology.positionOf(name)
    const isInTime = isRecent(entry, wallNow, rules)
    const mark = isInTime ? undefined : excusingMark(entry, wallNow, rules)
    if (mark !== undefined) excusable.set(position, mark)
    else if (isInTime === routing.hasHeartbeat[position]) excusable.delete(position)
    else return undefined
    countExpiry(expiry, healthChangesAt(former, wallNow, rules), -1)
    countExpiry(expiry, healthChangesAt(entry, wallNow, rules), 1)
    const index = position >> PAGE_BITS
    if (pages[index] === before.pages[index]) pages[index] = { views: pages[index]!.views.slice(), isFull: false }
    pages[index]!.views[position & (PAGE_SIZE - 1)] = undefined
  }
  // Membership can change while the ring does not, so instances that depend on it are checked again.
  for (const [position, mark] of excusable)
    if (isExcused(mark, rules) !== routing.hasHeartbeat[position]) return undefined
  if (expiry.count === 0) expiry = expiryOf(ring, wallNow, rules)
  return { ring, wallNow, rules, routing, pages, expiry, excusable }
}

interface Heartbeat {
  readonly name: string
  readonly entry: InstanceDesc
  readonly former: InstanceDesc
}

/**
 * The entries that differ between two versions of a ring, or `undefined` if any difference is more than a heartbeat.
 */
function heartbeatsBetween(before: RingDesc, ring: RingDesc): Heartbeat[] | undefined {
  // With equally many instances, a removal implies an addition, which is found below.
  if (instanceCount(ring) !== instanceCount(before)) return undefined
  let heartbeats: Heartbeat[] | undefined = []
  ring.forEachUnlike(before, (name, entry, former) => {
    if (heartbeats === undefined || entry.isTombstone) return
    if (former !== undefined && isHeartbeat(entry, former)) heartbeats.push({ name, entry, former })
    else heartbeats = undefined
  })
  return heartbeats
}

const instanceCount = (ring: RingDesc): number => ring.size - ring.tombstoneCount

const isHeartbeat = (entry: InstanceDesc, former: InstanceDesc): boolean =>
  entry.state === former.state &&
  // Comparing by identity is enough, because merging reuses the array of an equal token list.
  entry.tokens === former.tokens &&
  entry.addr === former.addr &&
  entry.zone === former.zone &&
  entry.registeredTimestamp === former.registeredTimestamp &&
  entry.readOnly === former.readOnly &&
  entry.readOnlyUpdatedTimestamp === former.readOnlyUpdatedTimestamp

/**
 * Whether views with these options can share health and lookup plans. Never with `deaths`, whose results can change at
 * any time.
 */
const routeAlike = (a: ViewRules, b: ViewRules): boolean =>
  a.heartbeatTimeoutMs === b.heartbeatTimeoutMs &&
  a.replicationFactor === b.replicationFactor &&
  a.zoneAwareness === b.zoneAwareness &&
  a.marks === b.marks &&
  a.deaths === undefined &&
  b.deaths === undefined

const isExcused = (mark: number | undefined, { marks }: ViewRules): boolean =>
  mark !== undefined && marks?.isAlive(mark) === true

function expiryOf(ring: RingDesc, wallNow: UnixMs, rules: ViewRules): Expiry {
  const expiry = noExpiry()
  ring.forEach((_, entry) => {
    if (!entry.isTombstone) countExpiry(expiry, healthChangesAt(entry, wallNow, rules), 1)
  })
  return expiry
}
