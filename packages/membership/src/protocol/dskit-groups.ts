/**
 * Keeps rejoins from harming dskit members. They never reconnect by default, so without hearsay the survivor of a
 * replaced cluster would not bring its outdated rings to the new one.
 */
import { isClockIncarnation, stableName } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import type { Inquiries } from './inquiries.ts'
import type { FailedContacts } from './join.ts'
import { indices, isAlivePeer, NO_PEER, StateNumber } from './members.ts'
import type { Reaper } from './reaping.ts'

/** Maximum number of failed dskit members that are queried before a rejoin. The latest ones are chosen. */
const MAX_SURVIVOR_INQUIRIES = 16

/** Returns the names of the dskit members that a state lists as alive or suspect. */
export function dskitMembersIn({ isDskitTransport }: Context, { nodes }: Pick<PushPull, 'nodes'>): string[] {
  if (!isDskitTransport) return []
  const isLive = (state: number): boolean => state === StateNumber.alive || state === StateNumber.suspect
  return [...nodes].flatMap(({ name, state, incarnation }) =>
    isLive(state) && !isClockIncarnation(incarnation) ? name : [],
  )
}

const dskitPeers = (context: Context): string[] =>
  context.isDskitTransport ? dskitMembersIn(context, { nodes: context.table.states() }) : []

/** Approves the joins that this member starts by itself. */
export class BridgeGuard {
  readonly #context: Context
  readonly #inquiries: Inquiries
  readonly #contacts: FailedContacts
  readonly #reaper: Reaper
  /** The attempts that wait for the search for a survivor, which takes at most one stream timeout. */
  readonly #waiting: ((survivor: string | undefined, mustWait: boolean, now: number) => void)[] = []
  /** The group that this member is joining while it has no dskit peer. Concurrent attempts must not join another. */
  #chosen: { readonly names: readonly string[]; readonly until: number; readonly wasKnown: boolean } | undefined

  constructor(context: Context, inquiries: Inquiries, contacts: FailedContacts, reaper: Reaper) {
    this.#reaper = reaper
    this.#context = context
    this.#inquiries = inquiries
    this.#contacts = contacts
  }

  /** Whether this member knows any dskit member, live or failed. */
  get isNeeded(): boolean {
    if (!this.#context.isDskitTransport) return false
    return this.#contacts.goMembers().length > 0 || dskitPeers(this.#context).length > 0
  }

  approveSeed(to: string, proceed: () => void, decline: (reason: string) => void): void {
    this.#inquiries.ask(to, (state, now, reason = `${to} did not answer`) => {
      if (!state) return decline(reason)
      this.approve(state, now, (isApproved) =>
        isApproved ? proceed() : decline(`${to} may lead to a separate group of servers`),
      )
    })
  }

  /**
   * Decides whether to join the address that returned a state. If all known dskit members have failed, one that still
   * runs takes precedence: it may still list this member, and would learn of a new cluster through it.
   */
  approve(state: PushPull, now: number, decide: (isApproved: boolean) => void): void {
    const context = this.#context
    const theirs = dskitMembersIn(context, state)
    const failed = theirs.length > 0 ? this.#contacts.goMembers() : []
    if (failed.length === 0 || dskitPeers(context).length > 0) return decide(this.#isSafe(state, theirs, now))
    const onSurvivor = (survivor: string | undefined, mustWait: boolean, at: number): void =>
      decide(!mustWait && (survivor === undefined || theirs.includes(survivor)) && this.#isSafe(state, theirs, at))
    if (this.#waiting.push(onSurvivor) === 1) this.#findSurvivor(failed.slice(-MAX_SURVIVOR_INQUIRIES))
  }

  /** Whether joining the sender of a state, with these dskit members, connects no groups that should stay apart. */
  #isSafe(state: PushPull, theirs: readonly string[], now: number): boolean {
    const context = this.#context
    const { table, tuning } = context
    const ours = dskitPeers(context)
    if (theirs.length === 0) return ours.length === 0 || context.mayBridge(undefined, true)
    const chosen = this.#chosen && now < this.#chosen.until ? this.#chosen : undefined
    const isChosen = chosen?.names.some((name) => theirs.includes(name))
    if (ours.length === 0) {
      if (isChosen === false) return false
      this.#chosen = { names: theirs, until: now + 2 * tuning.streamTimeoutMs, wasKnown: this.#hasKnownServer(state) }
      return true
    }
    // This is another seed of the group that has just been joined.
    if (isChosen && ours.every((name) => theirs.includes(name))) return true
    if (!state.membersOnly) return context.mayBridge(state.userState, this.#hasKnownServer(state))
    // A hearsay member answers an inquiry without its rings. The dskit members of a separate group are retried too.
    return [...state.nodes].some((node) => {
      const peer = theirs.includes(node.name) ? table.find(node.name) : NO_PEER
      return peer !== NO_PEER && isAlivePeer(table, peer) && this.#inquiries.isAt(node, table.endpoint(peer))
    })
  }

  /**
   * Whether a group has a present or lost server of this cluster, possibly restarted at its address. A name alone
   * proves nothing, since two deployments may both have a `compactor-0`.
   */
  #hasKnownServer({ nodes }: PushPull): boolean {
    const { table, out } = this.#context
    const known = [
      ...Array.from(indices(table), (peer) => [table.name(peer), table.endpoint(peer)] as const),
      ...this.#contacts.goMembers().map((name) => [name, this.#contacts.endpoint(name)] as const),
      ...Array.from(this.#reaper.tombstones, ([name, { endpoint }]) => [name, endpoint] as const),
    ]
    const running = [...nodes].filter(
      (node) => node.state === StateNumber.alive && !isClockIncarnation(node.incarnation),
    )
    const servers = new Map(running.map((node) => [stableName(node.name), node]))
    // A group with a restarted server of this cluster need not be a replacement, so the lost servers still count.
    const chosen = this.#chosen
    const isRestart = chosen?.wasKnown && dskitPeers(this.#context).some((name) => chosen.names.includes(name))
    return known.some(([name, endpoint]) => {
      const node = servers.get(stableName(name))
      return node !== undefined && this.#inquiries.isAt(node, endpoint) && (isRestart || !out.blocked.has(endpoint))
    })
  }

  #findSurvivor(names: readonly string[]): void {
    const running = new Map<string, readonly string[]>()
    const replaced = new Map<string, readonly string[]>()
    const finish = (now: number): void => {
      // The first by name is chosen, so that hearsay members that return together join the same group.
      const [survivor] = [...running.keys()].sort()
      // The gossip of a rejoin also goes to recently failed members, and so to another cluster at their addresses.
      const isGossipedTo = (name: string): boolean =>
        running.get(survivor!)!.includes(name) || this.#context.table.find(name) !== NO_PEER
      const mustWait =
        survivor !== undefined &&
        [...replaced].some(([name, listed]) => !listed.includes(survivor) && isGossipedTo(name))
      for (const waiting of this.#waiting.splice(0)) waiting(survivor, mustWait, now)
    }
    let inFlight = names.length
    for (const name of names) {
      const to = this.#contacts.endpoint(name)
      this.#inquiries.ask(to, (state, now) => {
        if (state) {
          const isRunning = this.#inquiries.senderEntry(state, name, to)?.state === StateNumber.alive
          const found = isRunning ? running : replaced
          found.set(
            name,
            Array.from(state.nodes, (node) => node.name),
          )
        }
        if (--inFlight === 0) finish(now)
      })
    }
  }
}
