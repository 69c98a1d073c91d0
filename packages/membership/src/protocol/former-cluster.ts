/**
 * Keeps this member in one dskit cluster at a time. After it has lost every server and reconnected to new ones, a
 * server that was only paused still lists it, and would bring its outdated rings to the new cluster through it.
 */
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { formatAddress, type NodeState, type PushPull } from '@hearsay/wire'
import type { Context } from './context.ts'
import type { FailedContacts } from './join.ts'
import { indices, isAlivePeer, NO_PEER, type PeerIndex, StateNumber } from './members.ts'
import { portOf } from './status-changes.ts'

/** Blocks the members of a former cluster until a join or the current cluster reports them as alive. */
export class FormerCluster {
  readonly #context: Context
  readonly #contacts: FailedContacts
  readonly #blocked: Map<string, string>

  constructor(context: Context, contacts: FailedContacts) {
    this.#context = context
    this.#contacts = contacts
    this.#blocked = context.out.blocked
  }

  /** Call before a member becomes alive. */
  beforeAlive(peer: PeerIndex, incarnation: number): void {
    const { table, isDskitTransport, tuning } = this.#context
    if (!isDskitTransport || tuning.rejoin.intervalMs <= 0) return
    const [name, endpoint] = [table.name(peer), table.endpoint(peer)]
    const isKnown =
      table.status(peer) === 'suspect' || (this.#contacts.has(name) && this.#contacts.endpoint(name) === endpoint)
    if (!isClockIncarnation(incarnation) && (!isKnown || this.#blocked.has(endpoint))) this.#blockIfNoServerIsAlive()
    for (const [at, each] of this.#blocked)
      if (at === endpoint || (each === name && isClockIncarnation(incarnation))) this.#blocked.delete(at)
  }

  /** Whether a periodic push/pull comes from the former cluster: it lists a blocked member and no current server. */
  isSenderOf(request: PushPull): boolean {
    if (this.#blocked.size === 0 || request.join) return false
    const { table } = this.#context
    const alive = this.#aliveIn(request)
    const isCurrentServer = ([{ name }, endpoint]: [NodeState, string]): boolean => {
      const peer = table.find(name)
      return peer !== NO_PEER && this.#isAliveServer(peer) && table.endpoint(peer) === endpoint
    }
    return alive.some(([, endpoint]) => this.#blocked.has(endpoint)) && !alive.some(isCurrentServer)
  }

  /** Call after a state is merged. */
  merged(state: PushPull, isAnswer: boolean): void {
    if (this.#blocked.size === 0) return
    const alive = this.#aliveIn(state)
    // A server that has this member as its seed expects to reach the rest of the cluster, as through a dskit seed.
    if (state.join && !isAnswer && !alive.some(([node]) => isClockIncarnation(node.incarnation))) this.#blocked.clear()
    for (const [, endpoint] of alive) this.#blocked.delete(endpoint)
  }

  #blockIfNoServerIsAlive(): void {
    const { table } = this.#context
    for (const peer of indices(table)) if (this.#isAliveServer(peer)) return
    const peers = [...indices(table)]
    const suspects = peers.filter((peer) => table.status(peer) === 'suspect')
    if (this.#contacts.goMembers().length === 0 && !suspects.some((peer) => this.#isServer(peer))) return
    this.#blocked.clear()
    // hearsay members are included, because they may still be connected to the former servers.
    for (const name of this.#contacts.latest(Number.NEGATIVE_INFINITY))
      this.#blocked.set(this.#contacts.endpoint(name), name)
    for (const peer of suspects) this.#blocked.set(table.endpoint(peer), table.name(peer))
    for (const peer of peers) if (table.status(peer) === 'alive') this.#blocked.delete(table.endpoint(peer))
  }

  #isServer(peer: PeerIndex): boolean {
    return !isClockIncarnation(this.#context.table.incarnation(peer))
  }

  #isAliveServer(peer: PeerIndex): boolean {
    return isAlivePeer(this.#context.table, peer) && this.#isServer(peer)
  }

  /** Returns the alive members of a state, with their endpoints. */
  #aliveIn({ nodes }: PushPull): [NodeState, string][] {
    return [...nodes]
      .filter(({ state, address }) => state === StateNumber.alive && (address?.length === 4 || address?.length === 16))
      .map((node) => [node, formatAddress(node.address!, portOf(this.#context, node.port))])
  }
}
