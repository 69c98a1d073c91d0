/**
 * Guards automatic rejoins, which dskit does not make by default. Two groups of dskit members (servers) are connected
 * only if they were one cluster within the lifetime of tombstones. Otherwise each could bring stopped instances into
 * the other's rings.
 */
import { OrderedMap, runsHearsay, stableName } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import { type Context, endpointOf } from '../status/context.ts'
import { remember } from '../status/reaping.ts'
import { hostOf, indices, isAlivePeer, isLivePeer, type PeerIndex, StateNumber } from '../types/members.ts'

/** Probe intervals that usually pass between the last contact with a group and the first suspicion. */
const UNNOTICED_PROBES = 2
/** Rejoin intervals before an unknown group is reported. A server that has just started soon joins by itself. */
const GRACE_INTERVALS = 2
/** How long a declined group is reported after it last answered. */
const DECLINED_MS = 10 * 60_000
/** How long the tombstones of dskit's rings last by default. */
const DEFAULT_TOMBSTONE_LIFETIME_MS = 5 * 60_000

/** A dskit member that is alive or suspect. */
export interface Server {
  readonly name: string
  readonly endpoint: string
  readonly isAlive: boolean
}

/** An address that was not joined. `expired`: its servers were in this cluster, but too long ago. */
export interface DeclinedRejoin {
  readonly address: string
  readonly reason: 'unrelated' | 'expired'
}

interface LostServer extends Server {
  readonly lastContactMs: number
  readonly untilMs: number
}

interface Decline extends DeclinedRejoin {
  readonly servers: readonly Server[]
  readonly sinceMs: number
  readonly untilMs: number
  readonly isReported: boolean
}

/** Returns the servers that a state lists. */
export function serversIn(context: Context, { nodes }: PushPull): Server[] {
  return Array.from(context.isDskitTransport ? nodes : []).flatMap((node) => {
    const isAlive = node.state === StateNumber.alive
    if (runsHearsay(node.incarnation) || !(isAlive || node.state === StateNumber.suspect)) return []
    return { name: node.name, endpoint: endpointOf(context, node) ?? '', isAlive }
  })
}

/** Whether a server sent this join. A request does not name its sender, so all candidates must be servers. */
export function isServerJoin(context: Context, request: PushPull, from: string): boolean {
  if (!context.isDskitTransport || !request.join || request.membersOnly) return false
  const others = [...request.nodes].filter(({ name }) => name !== context.self.name)
  const atHost = others.filter((node) => hostOf(endpointOf(context, node) ?? '') === hostOf(from))
  const candidates = atHost.length > 0 ? atHost : others
  return candidates.length > 0 && !candidates.some(({ incarnation }) => runsHearsay(incarnation))
}

/** Returns the servers for which `by` gives the same key as for one of `others`. */
function matching<T extends Server>(servers: readonly T[], others: readonly Server[], by: (of: Server) => string): T[] {
  const wanted = new Set(others.map(by))
  return servers.filter((server) => wanted.has(by(server)))
}

const byProcess = ({ name, endpoint }: Server): string => `${endpoint} ${name}`
const byInstance = ({ name }: Server): string => stableName(name)
const byInstanceAndAddress = ({ name, endpoint }: Server): string => `${endpoint} ${stableName(name)}`

export class DskitGroups {
  readonly #context: Context
  // Invariant: `#lost` and `#declines` each have at most `MAX_TOMBSTONES` entries, whose expiry times ascend.
  readonly #lost = new OrderedMap<string, LostServer>()
  /** The groups that this member has declined to join, by the address that leads to each. */
  readonly #declines = new OrderedMap<string, Decline>()
  /** The group that this member is joining while it has no server. Concurrent attempts must not join another. */
  #chosen: { readonly servers: readonly Server[]; readonly untilMs: number } | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /**
   * Whether automatic joins are checked. Until it has known a server, this member joins freely, like a starting dskit
   * member.
   */
  get isGuarding(): boolean {
    return this.#lost.size > 0 || this.servers().length > 0
  }

  /** Returns the servers of this cluster. */
  servers(): Server[] {
    const { table, isDskitTransport } = this.#context
    return Array.from(isDskitTransport ? indices(table) : [])
      .filter((peer) => isLivePeer(table, peer) && !runsHearsay(table.incarnation(peer)))
      .map((peer) => ({ name: table.name(peer), endpoint: table.endpoint(peer), isAlive: isAlivePeer(table, peer) }))
  }

  /** Call before a member is marked as dead or left. */
  beforeDeparture(peer: PeerIndex, now: number): void {
    const { table, tuning, isDskitTransport } = this.#context
    if (!isDskitTransport || runsHearsay(table.incarnation(peer))) return
    const [name, endpoint] = [table.name(peer), table.endpoint(peer)]
    const unnoticedMs = UNNOTICED_PROBES * tuning.probe.intervalMs
    const lastContactMs = isAlivePeer(table, peer) ? now : table.statusSinceMs(peer) - unnoticedMs
    const untilMs = now + tuning.rejoin.forgetAfterMs
    const lost = { name, endpoint, isAlive: false, lastContactMs, untilMs }
    remember(this.#lost, name, lost, now)
    for (const [address, { servers }] of this.#declines)
      if (matching(servers, [lost], byProcess).length > 0) this.#declines.delete(address)
  }

  /** Decides whether to join the address that has returned a state. */
  mayJoin(address: string, state: PushPull, now: number): boolean {
    const [live, theirs] = [this.servers(), serversIn(this.#context, state)]
    if (theirs.length === 0) return true
    const ours = live.length === 0 && this.#chosen && now < this.#chosen.untilMs ? this.#chosen.servers : live
    if (ours.length === 0) this.#chosen = { servers: theirs, untilMs: now + this.#context.tuning.streamTimeoutMs }
    if (ours.length === 0 || matching(ours, theirs, byProcess).length > 0) return true
    // No server on this side is known to be alive. Postpone the decision until the suspicions or the pending join end.
    if (!live.some(({ isAlive }) => isAlive)) return false
    const lastContactMs = this.#lastContactMs(ours, theirs)
    if (now - lastContactMs < (this.#context.hooks.tombstoneLifetimeMs ?? DEFAULT_TOMBSTONE_LIFETIME_MS)) return true
    this.decline({ address, reason: Number.isFinite(lastContactMs) ? 'expired' : 'unrelated' }, state, now)
    return false
  }

  /** Records that an address was not joined, and reports it once if it leads to servers. */
  decline({ address, reason }: DeclinedRejoin, state: PushPull, now: number): void {
    const { tuning, out } = this.#context
    const servers = serversIn(this.#context, state)
    if (servers.length === 0) return
    const before = this.#declines.get(address)
    const sinceMs = before && matching(servers, before.servers, byProcess).length > 0 ? before.sinceMs : now
    const isReported = reason === 'expired' || now - sinceMs >= GRACE_INTERVALS * tuning.rejoin.intervalMs
    if (isReported && !this.declined(now)) out.push({ kind: 'rejoin-declined', address, reason })
    const decline = { address, reason, servers, sinceMs, untilMs: now + DECLINED_MS, isReported }
    remember(this.#declines, address, decline, now)
  }

  /** Returns a reported group that is still separate, if there is one. */
  declined(now: number): DeclinedRejoin | undefined {
    for (const [, decline] of this.#declines) {
      if (!decline.isReported || now >= decline.untilMs) continue
      if (matching(this.servers(), decline.servers, byProcess).length === 0) return decline
    }
    return undefined
  }

  /** Returns when the other group was last part of this cluster, or -Infinity if it never was. */
  #lastContactMs(ours: readonly Server[], theirs: readonly Server[]): number {
    const lost = Array.from(this.#lost, ([, server]) => server)
    const timesOf = (by: (of: Server) => string): number[] =>
      matching(lost, theirs, by).map((each) => each.lastContactMs)
    // The servers beyond a partition are suspected one after another, so the earliest time is closest to its start.
    const separated = timesOf(byProcess)
    if (separated.length > 0) return Math.min(...separated)
    // A restart may change a server's address. But two deployments may both have a `compactor-0`, so names alone count
    // only if none is in use on both sides.
    const hasNamesakes = matching(ours, theirs, byInstance).some(({ isAlive }) => isAlive)
    return Math.max(...timesOf(hasNamesakes ? byInstanceAndAddress : byInstance))
  }
}
