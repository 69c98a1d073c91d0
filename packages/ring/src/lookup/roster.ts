/** The instances of a ring snapshot, by position. Snapshots that differ only by heartbeats share all other data. */
import type { UnixMs } from '@hearsay/kv/contract'
import { InstanceState } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { countExpiry, type Expiry, excusingMark, healthChangesAt, isRecent, noExpiry } from './health.ts'
import { edited, editsBetween, type InstanceEdit } from './instance-edits.ts'
import { InstanceView } from './instance-view.ts'
import type { SharedPlan } from './lookup-plan.ts'
import { type Topology, WholeTopology } from './topology.ts'
import type { ViewRules } from './view-options.ts'

/** The data that determines key placement. Ring snapshots that differ only by heartbeats share one object. */
interface Routing {
  readonly topology: WholeTopology
  /** The `InstanceState` value of each instance. */
  readonly states: readonly number[]
  /** Whether each instance's heartbeat is healthy. */
  readonly hasHeartbeat: readonly boolean[]
  /** Lookup plans for the whole ring and for its subrings. */
  readonly plans: WeakMap<Topology, SharedPlan[]>
  isAllActive?: boolean
}

/** Base-2 logarithm of the number of instance views per copy-on-write page. A heartbeat copies only one page. */
const PAGE_BITS = 6
const PAGE_SIZE = 1 << PAGE_BITS

/** Lazily created views of adjacent instances. Snapshots share a page only if they would create equal views. */
type Page = (InstanceView | undefined)[]

/** A snapshot of a whole ring. */
interface Moment {
  readonly ring: RingDesc
  readonly wallNow: UnixMs
  readonly rules: ViewRules
  readonly routing: Routing
  readonly pages: readonly Page[]
  readonly expiry: Readonly<Expiry>
  /** By id, the instances with a stale heartbeat that are healthy if the member with this mark is alive. */
  readonly excusable: ReadonlyMap<string, { readonly mark: number; readonly isHealthy: boolean }>
}

const blankMoment = (wallNow: UnixMs, rules: ViewRules): Moment => ({
  ring: RingDesc.empty,
  wallNow,
  rules,
  routing: { topology: WholeTopology.empty(), states: [], hasHeartbeat: [], plans: new WeakMap() },
  pages: [],
  expiry: noExpiry(),
  excusable: new Map(),
})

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
    const moment = momentAfter(previous ? previous.#moment : blankMoment(wallNow, rules), ring, wallNow, rules)
    return new Roster(moment, moment.routing.topology)
  }

  /** Returns the instance list of a subring. `topology` must be derived from this list's topology. */
  part(topology: Topology): Roster {
    return new Roster(this.#moment, topology, this)
  }

  /** The instance list that is not a subring, from which this one derives. */
  get root(): Roster {
    return this.whole?.root ?? this
  }

  /** The time until which no heartbeat times out, or `Infinity` if none ever will. */
  get validUntil(): number {
    return this.#moment.expiry.at
  }

  /** Whether every instance of the whole ring is ACTIVE. */
  get isAllActive(): boolean {
    const { routing } = this.#moment
    routing.isAllActive ??= routing.states.every((state) => state === InstanceState.ACTIVE)
    return routing.isAllActive
  }

  at(position: number): InstanceView {
    if (this.whole !== undefined) return this.whole.at(this.topology.places[position]!)
    return this.#pages[position >> PAGE_BITS]![position & (PAGE_SIZE - 1)] ?? this.#createView(position)
  }

  /** A new array of all instances. */
  all(): InstanceView[] {
    if (this.whole !== undefined) return this.topology.places.map((_, position) => this.at(position))
    const views = viewsIn(this.#pages)
    for (let at = views.indexOf(undefined); at >= 0; at = views.indexOf(undefined, at)) views[at] = this.#createView(at)
    return views as InstanceView[]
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
    return plans.getOrInsert(this.topology, [])
  }

  /**
   * Whether both snapshots are known to have the same instances, with the same addresses, tokens, states and health.
   */
  routesLike(other: Roster): boolean {
    return this.topology === other.topology && this.#moment.routing === other.#moment.routing
  }

  /** Returns the instances whose entry differs from that in `other`. */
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
    this.#pages[position >> PAGE_BITS]![position & (PAGE_SIZE - 1)] = view
    return view
  }
}

/**
 * Derives a snapshot from an earlier one. Only the edited instances are evaluated, unless the time, the options or
 * membership may have changed the health of others.
 */
function momentAfter(before: Moment, ring: RingDesc, wallNow: UnixMs, rules: ViewRules): Moment {
  const edits = editsBetween(before.ring, before.routing.topology.names, ring)
  const topology = before.routing.topology.after(edits, ring)
  const isCurrent = healthHolds(before, wallNow, rules)
  const base = isCurrent ? before : blankMoment(wallNow, rules)
  const evaluated = isCurrent || before.ring.size === 0 ? edits : editsBetween(base.ring, [], ring)
  const { health, expiry, excusable } = evaluate(base, evaluated, ring, wallNow, rules)
  let { routing } = base
  const isHeartbeat = ({ entry, former, position }: InstanceEdit, index: number): boolean =>
    entry!.state === former!.state && entry!.addr === former!.addr && health[index] === routing.hasHeartbeat[position]
  if (topology === routing.topology && evaluated.every(isHeartbeat))
    return { ring, wallNow, rules, routing, pages: withoutViews(before.pages, edits), expiry, excusable }

  const states = edited(routing.states, evaluated, ({ state }) => state)
  const hasHeartbeat = edited(routing.hasHeartbeat, evaluated, (_, index) => health[index]!)
  routing = { topology, states, hasHeartbeat, plans: new WeakMap() }
  let views = edited(viewsIn(before.pages), edits, () => undefined)
  if (rules.deaths || before.rules.deaths) views.fill(undefined)
  // An instance without an edit may still have timed out, or have won or lost a token.
  else if (!isCurrent || topology.isContested || before.routing.topology.isContested)
    views = views.map((view, at) =>
      view?.tokens === topology.held[at] && view?.isHeartbeatHealthy === hasHeartbeat[at] ? view : undefined,
    )
  const pages: Page[] = []
  for (let start = 0; start < views.length; start += PAGE_SIZE) pages.push(views.slice(start, start + PAGE_SIZE))
  return { ring, wallNow, rules, routing, pages, expiry, excusable }
}

/** Whether the instances of a snapshot have the same health at another time and with other options. */
function healthHolds(before: Moment, wallNow: UnixMs, rules: ViewRules): boolean {
  if (wallNow < before.wallNow || wallNow >= before.expiry.at || !routeAlike(before.rules, rules)) return false
  for (const { mark, isHealthy } of before.excusable.values()) if (isExcused(mark, rules) !== isHealthy) return false
  return true
}

/** Returns whether each edit's entry has a healthy heartbeat, and what is known about the health of the whole ring. */
function evaluate(before: Moment, edits: readonly InstanceEdit[], ring: RingDesc, wallNow: UnixMs, rules: ViewRules) {
  const excusable = new Map(before.excusable)
  const expiry = { ...before.expiry }
  const health = edits.map(({ name, entry, former }) => {
    excusable.delete(name)
    if (former) countExpiry(expiry, healthChangesAt(former, wallNow, rules), -1)
    if (entry === undefined) return false
    countExpiry(expiry, healthChangesAt(entry, wallNow, rules), 1)
    if (isRecent(entry, wallNow, rules)) return true
    const mark = excusingMark(entry, wallNow, rules)
    const isHealthy = isExcused(mark, rules)
    if (mark !== undefined) excusable.set(name, { mark, isHealthy })
    return isHealthy
  })
  return { health, excusable, expiry: expiry.count === 0 ? expiryOf(ring, wallNow, rules) : expiry }
}

const viewsIn = (pages: readonly Page[]): Page => ([] as Page).concat(...pages)

/** Returns pages without the views of the edited instances, which must keep their positions. */
function withoutViews(before: readonly Page[], edits: readonly InstanceEdit[]): Page[] {
  const pages = before.slice()
  for (const { position } of edits) {
    const index = position >> PAGE_BITS
    if (pages[index] === before[index]) pages[index] = before[index]!.slice()
    pages[index]![position & (PAGE_SIZE - 1)] = undefined
  }
  return pages
}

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
