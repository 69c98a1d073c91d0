/** Replica lookup for one key or all keys, and the walk through the tokens. */
import { emptyRing, RingError } from '../errors.ts'
import type { TokenIndex } from '../instances/token-index.ts'
import type { InstanceView } from './instance-view.ts'
import { type LookupPlan, Role, type SharedPlan } from './lookup-plan.ts'
import { extendsIn, type Operation, servesIn, takesWork } from './operations.ts'
import type { Roster } from './roster.ts'
import type { Topology } from './topology.ts'
import type { ViewRules } from './view-options.ts'

/** Returns the {@link Role} flags of each instance. */
export function rolesFor(roster: Roster, operation: Operation): Uint8Array {
  const roles = new Uint8Array(roster.size)
  for (let position = 0; position < roles.length; position++) {
    const state = roster.state(position)
    if (servesIn(operation, state) && roster.isHealthy(position)) roles[position] = Role.SERVES
    if (extendsIn(operation, state)) roles[position]! |= Role.EXTENDS
  }
  return roles
}

/** The instances that serve a key. */
export interface ReplicationSet {
  /** Healthy replicas in ring order from the key. */
  readonly instances: readonly InstanceView[]
  /** How many of the instances may fail. 0 if failures are counted by zone. */
  readonly maxErrors: number
  /** How many zones may have failures. `undefined` if failures are counted by instance. */
  readonly maxUnavailableZones?: number
}

/**
 * Returns the instances to call for a query over all keys: every serving instance, and how many may fail while each key
 * keeps a majority. In a zone-aware ring, returns the instances of fully available zones, and how many more zones may
 * fail. Throws {@link RingError} EMPTY_RING or NOT_ENOUGH_REPLICAS.
 */
export function wholeRingSet(
  roster: Roster,
  roles: Uint8Array,
  { key, replicationFactor, zoneAwareness }: ViewRules,
): ReplicationSet {
  const { zones, zoneOf, holdingCount } = roster.topology
  if (holdingCount === 0) throw emptyRing(key, 'no instance with tokens')
  if (!zoneAwareness) {
    const instances = servingInstances(roster, roles)
    const needed = Math.max(roster.size, replicationFactor) - Math.floor(replicationFactor / 2)
    if (instances.length < needed)
      throw tooManyUnhealthy(`${needed} of ${roster.size} instances must be available`, roster, roles)
    return { instances, maxErrors: instances.length - needed }
  }
  const failing = new Set<number>()
  for (let position = 0; position < roles.length; position++)
    if ((roles[position]! & Role.SERVES) === 0) failing.add(zoneOf[position]!)
  const allowed = Math.floor(Math.min(zones.length, replicationFactor) / 2)
  if (failing.size > allowed)
    throw tooManyUnhealthy(`at most ${allowed} of ${zones.length} zones may have unavailable instances`, roster, roles)
  return {
    instances: servingInstances(roster, roles, (position) => !failing.has(zoneOf[position]!)),
    maxErrors: 0,
    maxUnavailableZones: allowed - failing.size,
  }
}

/** The instances that serve, in byte order of the ids. */
export function servingInstances(
  roster: Roster,
  roles: Uint8Array,
  isWanted: (position: number) => boolean = () => true,
) {
  const instances = []
  for (let position = 0; position < roles.length; position++)
    if (roles[position]! & Role.SERVES && isWanted(position)) instances.push(roster.at(position))
  return instances
}

/** Maximum number of instances listed in an error message. */
const MAX_NAMED = 10

function tooManyUnhealthy(rule: string, roster: Roster, roles: Uint8Array): RingError {
  const missing = Array.from(roles.keys()).filter((position) => (roles[position]! & Role.SERVES) === 0)
  const names = missing.slice(0, MAX_NAMED).map((position) => roster.at(position).id)
  const more = missing.length > names.length ? ` and ${missing.length - names.length} more` : ''
  return new RingError('NOT_ENOUGH_REPLICAS', `${rule}, but these are unavailable: ${names.join(', ')}${more}`)
}

/** Maximum number of cached lookup plans. There is one per operation and replication factor. */
const MAX_PLANS = 32

/**
 * Maximum number of tokens for which lookup results are cached. The cache makes lookups eight times faster and costs
 * about 100 bytes per token.
 */
const MAX_CACHED_TOKENS = 2048

interface KnownPlan<Found> {
  readonly operation: Operation
  readonly replicationFactor: number
  readonly plan: LookupPlan
  /** Cached results by position of the first token, or `undefined` if the ring is too large to cache. */
  readonly found: (Found | undefined)[] | undefined
}

/** Maximum number of tokens for which a small subring builds its own token index. */
const MAX_OWN_TOKENS = 4096
const OWN_TOKENS_PART = 1 / 16
/**
 * Maximum number of tokens that all subrings of a ring index or cache results for, until its instances or tokens
 * change. Further subrings search the whole ring's tokens.
 */
const MAX_SUBRING_TOKENS = 2 * 1024 * 1024
/** Minimum share of a subring with its own index, which takes 16 KiB however few tokens it has. */
const MIN_RESERVED_TOKENS = 1024

const isSmall = ({ whole, places, holdingCount }: Topology): boolean =>
  holdingCount <= MAX_OWN_TOKENS && places.length < whole!.names.length * OWN_TOKENS_PART

const subringBudget = () => ({ tokensLeft: MAX_SUBRING_TOKENS })

/** Takes a subring's share of {@link MAX_SUBRING_TOKENS}. Returns whether enough was left. */
function reserveTokens(part: Topology): boolean {
  const budget = part.root.cached(subringBudget)
  budget.tokensLeft -= isSmall(part) ? Math.max(part.holdingCount, MIN_RESERVED_TOKENS) : MAX_CACHED_TOKENS
  return budget.tokensLeft >= 0
}

/** Whether a lookup searches a topology's own tokens, rather than those of the whole ring. */
export const searchesOwnTokens = (topology: Topology): boolean =>
  topology.whole === undefined || (isSmall(topology) && topology.cached(reserveTokens))

/**
 * Finds the replicas of keys in a ring snapshot. A subring searches the whole ring's tokens and skips instances outside
 * it, so the shards of thousands of tenants need no memory for tokens. Only small subrings build their own token index.
 */
export class ReplicaLookup {
  readonly #rules: ViewRules
  readonly #part: Roster
  readonly #isEmpty: boolean
  readonly #mayCache: boolean
  /**
   * The topology to search. `#places` maps a subring's positions into it, and is `undefined` if the subring has its own
   * index.
   */
  readonly #topology: Topology
  readonly #roster: Roster
  readonly #places: readonly number[] | undefined
  #search: ReplicaSearch | undefined
  /** Cached lookup plans for {@link replicas}. `#preferences` holds those for {@link preferred}. */
  readonly #plans: KnownPlan<ReplicationSet>[] = []
  readonly #preferences: KnownPlan<readonly InstanceView[]>[] = []

  constructor(roster: Roster, rules: ViewRules) {
    const { topology } = roster
    const { whole, holdingCount } = topology
    this.#mayCache = whole === undefined || topology.cached(reserveTokens)
    const isApart = searchesOwnTokens(topology)
    this.#rules = rules
    this.#part = roster
    this.#isEmpty = holdingCount === 0
    this.#topology = isApart ? topology : topology.root
    this.#roster = isApart ? roster : roster.root
    this.#places = isApart ? undefined : topology.rootPlaces
  }

  /** See `RingView.get`. */
  replicas(token: number, operation: Operation, requested: number): ReplicationSet {
    const search = this.#ringSearch()
    if (search === undefined) throw emptyRing(this.#rules.key, 'no instance with tokens')
    const { strategy, replicationFactor: configured } = this.#rules
    // NaN is treated as no override.
    const replicationFactor = Math.max(requested || 0, configured)
    if (replicationFactor > configured && !strategy.supportsExpansion)
      throw new RingError(
        'REPLICATION_FACTOR_UNSUPPORTED',
        `replication factor ${requested} exceeds the ring's factor of ${configured}, which its replication strategy does not support`,
      )
    const known =
      knownPlan(this.#plans, operation, replicationFactor) ?? this.#plan(search, operation, replicationFactor)
    const start = search.start(token)
    const before = known.found?.[start]
    if (before !== undefined) return before
    const { plan } = known
    const count = search.find(start, plan)
    const { found } = search
    let serving = 0
    for (let at = 0; at < count; at++) if (plan.roles[found[at]!]! & Role.SERVES) found[serving++] = found[at]!
    const needed = strategy.needed(replicationFactor, count + plan.certainCandidates)
    if (serving < needed) throw this.#tooFew(search, start, plan, needed, serving)
    const set = { instances: this.#viewsOf(found, serving), maxErrors: serving - needed }
    if (known.found !== undefined) known.found[start] = set
    return set
  }

  /** See `RingView.candidates`. */
  candidates(token: number, operation: Operation): InstanceView[] {
    const search = this.#ringSearch()
    if (search === undefined) return []
    const { replicationFactor } = this.#rules
    const { plan } =
      knownPlan(this.#plans, operation, replicationFactor) ?? this.#plan(search, operation, replicationFactor)
    return this.#viewsOf(search.found, search.find(search.start(token), plan))
  }

  /** See `RingView.preferred`. */
  preferred(token: number, replicationFactor: number): readonly InstanceView[] {
    const search = this.#ringSearch()
    if (search === undefined) return []
    const known =
      knownPlan(this.#preferences, takesWork, replicationFactor) ?? this.#preference(search, replicationFactor)
    const start = search.start(token)
    const before = known.found?.[start]
    if (before !== undefined) return before
    const views = this.#viewsOf(search.found, search.find(start, known.plan))
    if (known.found !== undefined) known.found[start] = views
    return views
  }

  /** Returns the lazily created {@link ReplicaSearch}, or `undefined` if there are no tokens. */
  #ringSearch(): ReplicaSearch | undefined {
    if (this.#search === undefined && !this.#isEmpty)
      this.#search = this.#topology.cached(this.#rules.zoneAwareness ? zoneAwareSearch : zonelessSearch)
    return this.#search
  }

  /**
   * Maps positions to views. The array is preallocated, because growing it would take several times as long as the
   * search.
   */
  #viewsOf(positions: Uint32Array, count: number): InstanceView[] {
    const views = new Array<InstanceView>(count)
    for (let at = 0; at < count; at++) views[at] = this.#roster.at(positions[at]!)
    return views
  }

  #plan(search: ReplicaSearch, operation: Operation, replicationFactor: number): KnownPlan<ReplicationSet> {
    const plan = this.#sharedPlan(operation, replicationFactor, () =>
      shortPlan(search, this.#wanted(rolesFor(this.#part, operation), replicationFactor)),
    )
    return remember(this.#plans, { operation, replicationFactor, plan, found: this.#memory() })
  }

  #preference(search: ReplicaSearch, replicationFactor: number): KnownPlan<readonly InstanceView[]> {
    const plan = this.#sharedPlan('preferred', replicationFactor, () => {
      const roles = rolesFor(this.#part, takesWork).map((role) => (role & Role.SERVES ? role : Role.ABSENT))
      return completePlan(search, this.#wanted(roles, replicationFactor))
    })
    return remember(this.#preferences, { operation: takesWork, replicationFactor, plan, found: this.#memory() })
  }

  /** Returns a lookup plan shared with other views. Results are not shared, because they contain heartbeat times. */
  #sharedPlan(purpose: SharedPlan['purpose'], wanted: number, create: () => LookupPlan): LookupPlan {
    const plans = this.#part.sharedPlans()
    const known = plans.find((one) => one.purpose === purpose && one.plan.wanted === wanted)
    return (known ?? remember(plans, { purpose, plan: create() })).plan
  }

  #memory(): undefined[] | undefined {
    const { length } = this.#topology.tokens
    return this.#mayCache && length <= MAX_CACHED_TOKENS ? new Array(length) : undefined
  }

  #wanted(roles: Uint8Array, wanted: number): Wanted {
    const { size } = this.#roster
    const all = this.#places === undefined ? roles : new Uint8Array(size).fill(Role.ABSENT)
    for (const [at, place] of (this.#places ?? []).entries()) all[place] = roles[at]!
    return { roles: all, wanted, perGroup: Math.max(1, Math.floor(wanted / this.#rules.replicationFactor)) }
  }

  #tooFew(search: ReplicaSearch, start: number, plan: LookupPlan, needed: number, found: number): RingError {
    const count = search.find(start, completePlan(search, plan))
    const unhealthy = Array.from(search.found.subarray(0, count))
      .filter((position) => (plan.roles[position]! & Role.SERVES) === 0)
      .map((position) => this.#roster.at(position).address)
    const across = this.#rules.zoneAwareness ? ' across different availability zones' : ''
    const who = unhealthy.length === 0 ? '' : ` - unhealthy instances: ${unhealthy.join(',')}`
    return new RingError(
      'NOT_ENOUGH_REPLICAS',
      `at least ${needed} live replicas required${across}, could only find ${found}${who}`,
    )
  }
}

const zoneAwareSearch = (topology: Topology) => new ReplicaSearch(topology, true)
const zonelessSearch = (topology: Topology) => new ReplicaSearch(topology, false)

function knownPlan<Found>(
  known: readonly KnownPlan<Found>[],
  operation: Operation,
  replicationFactor: number,
): KnownPlan<Found> | undefined {
  for (let at = 0; at < known.length; at++) {
    const one = known[at]!
    if (one.operation === operation && one.replicationFactor === replicationFactor) return one
  }
  return undefined
}

function remember<Plan>(known: Plan[], made: Plan): Plan {
  if (known.length === MAX_PLANS) known.shift()
  known.push(made)
  return made
}

/** The requirements from which a {@link LookupPlan} is built. */
type Wanted = Pick<LookupPlan, 'roles' | 'wanted' | 'perGroup'>

/** Builds a lookup plan that searches all zones, for callers that need every candidate replica. */
function completePlan(search: ReplicaSearch, { roles, wanted, perGroup }: Wanted): LookupPlan {
  const holders = new Uint32Array(search.groupCount)
  for (let instance = 0; instance < roles.length; instance++)
    if (search.isHolder(instance) && roles[instance] !== Role.ABSENT) holders[search.groupOf[instance]!]!++
  const isSimple =
    perGroup === 1 && search.unlimited < 0 && search.groupCount <= MAX_BITS && !roles.some(needsFullSearch)
  const firstOfEach = isSimple ? holders.reduce((bits, count, group) => bits | (Number(count > 0) << group), 0) : 0
  return { roles, wanted, perGroup, holders, openGroups: openAmong(holders), certainCandidates: 0, firstOfEach }
}

/** Maximum number of zones tracked in a bit mask. */
const MAX_BITS = 30

/** Whether an instance with this role extends the replica set or is skipped, which rules out the fast path. */
const needsFullSearch = (role: number): boolean => (role & ~Role.SERVES) !== 0

/**
 * Builds a lookup plan that skips zones in which every instance extends the replica set and none can serve, such as a
 * LEAVING zone for writes. If the other zones have too few instances, every instance of such a zone becomes a candidate
 * for every key. dskit walks them for each key; this plan counts them once.
 */
function shortPlan(search: ReplicaSearch, request: Wanted): LookupPlan {
  const plan = completePlan(search, request)
  const counting = new Uint32Array(search.groupCount)
  const hasOthers = new Uint8Array(search.groupCount)
  for (let instance = 0; instance < request.roles.length; instance++) {
    const role = request.roles[instance]!
    if (!search.isHolder(instance) || role === Role.ABSENT) continue
    const group = search.groupOf[instance]!
    if ((role & Role.EXTENDS) === 0) counting[group]!++
    if (role !== Role.EXTENDS) hasOthers[group] = 1
  }
  const reach = counting.reduce(
    (sum, count, group) => sum + (group === search.unlimited ? count : Math.min(count, request.perGroup)),
    0,
  )
  if (reach >= request.wanted) return plan
  const holders = plan.holders.map((count, group) => (hasOthers[group] === 1 ? count : 0))
  const certainCandidates = plan.holders.reduce((sum, count, group) => sum + count - holders[group]!, 0)
  return { ...plan, holders, openGroups: openAmong(holders), certainCandidates }
}

const openAmong = (holders: Uint32Array): number => holders.reduce((open, count) => open + Number(count > 0), 0)

/** The value that means "no limit" for a replica group. */
const UNLIMITED = 2 ** 32 - 1

/**
 * Finds a key's candidate replicas in ring order, healthy or not. An instance that extends the set is supplemented by
 * another from the same zone. Instances without a zone have no limit. A search allocates nothing: scratch arrays are
 * reused, and their entries are tagged with the search number.
 */
class ReplicaSearch {
  /** The group of each instance: its zone, or one group for all instances if the ring is not zone-aware. */
  readonly groupOf: Uint32Array
  readonly groupCount: number
  /** The replica group (zone) without a replica limit, or -1 if there is none. */
  readonly unlimited: number
  readonly #held: readonly Uint32Array[]
  /** The instance positions from the last {@link find}. The next search overwrites them. */
  readonly found: Uint32Array
  readonly #owners: Uint32Array
  readonly #index: TokenIndex
  /**
   * Per instance, the sequence number of the last search that selected it, so that the array need not be cleared
   * between searches.
   */
  readonly #instanceSearch: Uint32Array
  readonly #groupSearch: Uint32Array
  /** Per zone, the number of eligible instances not yet visited. `#lacking` is the number of replicas still needed. */
  readonly #unmet: Uint32Array
  readonly #lacking: Uint32Array
  #search = 0

  constructor(topology: Topology, isZoneAware: boolean) {
    const { zones, zoneOf, held } = topology
    this.groupOf = isZoneAware ? zoneOf : new Uint32Array(held.length)
    this.groupCount = isZoneAware ? zones.length : 1
    this.unlimited = isZoneAware ? zones.indexOf('') : 0
    this.#held = held
    this.#owners = topology.owners
    this.#index = topology.index
    this.found = new Uint32Array(topology.names.length)
    this.#instanceSearch = new Uint32Array(topology.names.length)
    this.#groupSearch = new Uint32Array(this.groupCount)
    this.#unmet = new Uint32Array(this.groupCount)
    this.#lacking = new Uint32Array(this.groupCount)
  }

  /** Whether an instance has tokens. */
  isHolder(instance: number): boolean {
    return this.#held[instance]!.length > 0
  }

  /** The position of the first token after a key. */
  start(key: number): number {
    return this.#index.after(key)
  }

  /**
   * Searches from `start`, stores the candidates in {@link found} and returns their count, excluding
   * `certainCandidates`.
   */
  find(start: number, plan: LookupPlan): number {
    return plan.firstOfEach === 0 ? this.#searchAll(start, plan) : this.#firstOfEach(start, plan)
  }

  /**
   * Fast path, twice as fast as {@link #searchAll}, for the common case of one instance per zone and no extended
   * replica set.
   */
  #firstOfEach(start: number, { firstOfEach, wanted }: LookupPlan): number {
    const { groupOf } = this
    const found = this.found
    const owners = this.#owners
    let open = firstOfEach
    let count = 0
    for (let at = start; open !== 0 && count < wanted; at = at + 1 === owners.length ? 0 : at + 1) {
      const instance = owners[at]!
      const bit = 1 << groupOf[instance]!
      if ((open & bit) === 0) continue
      open ^= bit
      found[count++] = instance
    }
    return count
  }

  #searchAll(start: number, { roles, wanted, perGroup, holders, openGroups }: LookupPlan): number {
    const { groupOf, unlimited } = this
    const found = this.found
    const owners = this.#owners
    const instanceSearch = this.#instanceSearch
    const groupSearch = this.#groupSearch
    const unmet = this.#unmet
    const lacking = this.#lacking
    const search = this.#begin()
    let open = openGroups
    let target = wanted
    let count = 0
    for (let at = start; open > 0 && count < target; at = at + 1 === owners.length ? 0 : at + 1) {
      const instance = owners[at]!
      const role = roles[instance]!
      if (role === Role.ABSENT || instanceSearch[instance] === search) continue
      const group = groupOf[instance]!
      if (groupSearch[group] !== search) {
        groupSearch[group] = search
        unmet[group] = holders[group]!
        lacking[group] = holders[group] === 0 ? 0 : group === unlimited ? UNLIMITED : perGroup
      }
      if (lacking[group] === 0) continue
      instanceSearch[instance] = search
      unmet[group]!--
      found[count++] = instance
      if (role & Role.EXTENDS) target++
      else lacking[group]!--
      if (unmet[group] === 0) lacking[group] = 0
      if (lacking[group] === 0) open--
    }
    return count
  }

  #begin(): number {
    if (this.#search === UNLIMITED) {
      this.#instanceSearch.fill(0)
      this.#groupSearch.fill(0)
      this.#search = 0
    }
    return ++this.#search
  }
}
