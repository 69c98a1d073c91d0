/**
 * Keeps rejoins from harming dskit members. They never reconnect by default, so without hearsay the survivor of a
 * replaced cluster would not bring its outdated rings to the new one.
 */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import type { PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import type { Inquiries } from './inquiries.ts'
import type { FailedContacts } from './join.ts'
import { isAlivePeer, NO_PEER, StateNumber } from './members.ts'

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

/** Returns whether joining the sender of a state could connect two groups of dskit members that should stay apart. */
function isHarmfulBridge(context: Context, state: PushPull): boolean {
  const theirs = dskitMembersIn(context, state)
  if (dskitPeers(context).length === 0) return false
  if (theirs.length === 0) return !context.mayBridge(undefined)
  if (!state.membersOnly) return !context.mayBridge(state.userState)
  // A hearsay member answers an inquiry without its rings. The dskit members of a separate group are retried too.
  const { table } = context
  return !theirs.some((name) => table.find(name) !== NO_PEER && isAlivePeer(table, table.find(name)))
}

/** Approves the joins that this member starts by itself. */
export class BridgeGuard {
  readonly #context: Context
  readonly #inquiries: Inquiries
  readonly #contacts: FailedContacts
  /** The attempts that wait for the search for a survivor, which takes at most one stream timeout. */
  readonly #waiting: ((survivor: string | undefined, mustWait: boolean) => void)[] = []

  constructor(context: Context, inquiries: Inquiries, contacts: FailedContacts) {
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
    this.#inquiries.ask(to, (state, _now, reason = `${to} did not answer`) => {
      if (!state) return decline(reason)
      this.approve(state, (isApproved) =>
        isApproved ? proceed() : decline(`${to} may lead to a separate group of servers`),
      )
    })
  }

  /**
   * Decides whether to join the address that returned a state. If all known dskit members have failed, one that still
   * runs takes precedence: it may still list this member, and would learn of a new cluster through it.
   */
  approve(state: PushPull, decide: (isApproved: boolean) => void): void {
    const context = this.#context
    const theirs = dskitMembersIn(context, state)
    const failed = theirs.length > 0 ? this.#contacts.goMembers() : []
    if (failed.length === 0 || dskitPeers(context).length > 0) return decide(!isHarmfulBridge(context, state))
    const onSurvivor = (survivor: string | undefined, mustWait: boolean): void => {
      if (mustWait) return decide(false)
      const required = survivor === undefined ? dskitPeers(context) : [survivor]
      decide(required.length === 0 || required.some((name) => theirs.includes(name)))
    }
    if (this.#waiting.push(onSurvivor) === 1) this.#findSurvivor(failed.slice(-MAX_SURVIVOR_INQUIRIES))
  }

  #findSurvivor(names: readonly string[]): void {
    const running = new Map<string, readonly string[]>()
    const replaced = new Map<string, readonly string[]>()
    const finish = (): void => {
      // The first by name is chosen, so that hearsay members that return together join the same group.
      const [survivor] = [...running.keys()].sort()
      // The gossip of a rejoin also goes to recently failed members, and so to another cluster at their addresses.
      const isGossipedTo = (name: string): boolean =>
        running.get(survivor!)!.includes(name) || this.#context.table.find(name) !== NO_PEER
      const mustWait =
        survivor !== undefined &&
        [...replaced].some(([name, listed]) => !listed.includes(survivor) && isGossipedTo(name))
      for (const waiting of this.#waiting.splice(0)) waiting(survivor, mustWait)
    }
    let inFlight = names.length
    for (const name of names) {
      const to = this.#contacts.endpoint(name)
      this.#inquiries.ask(to, (state) => {
        if (state) {
          const isRunning = this.#inquiries.senderEntry(state, name, to)?.state === StateNumber.alive
          const found = isRunning ? running : replaced
          found.set(
            name,
            Array.from(state.nodes, (node) => node.name),
          )
        }
        if (--inFlight === 0) finish()
      })
    }
  }
}
