/**
 * Detects a restart under a new name. Only one process can receive at an address, so a member that is pinged for a name
 * that had its address before it joined declares that name dead. Advertising an address proves nothing, since a member
 * may do so by mistake: both the successor and its peers act only after a ping to the address has reached it.
 *
 * A forwarded address can pass to the successor while the old process still runs. The verdict therefore does not count
 * while a connection to the old name is open, and the successor, which has none yet, waits until a peer has accepted
 * it.
 */
import { OrderedMap } from '@hearsay/runtime/internal'
import type { Dead, NodeState, Ping } from '@hearsay/wire'
import { pickPeers } from '../../dissemination/peer-selection.ts'
import { aliveOf, isAlivePeer, isLive, isLivePeer, NO_PEER, type PeerIndex, StateNumber } from '../../types/members.ts'
import { ACCUSATION_CEILING } from '../../types/tuning.ts'
import { type Context, portOf } from '../context.ts'
import type { LocalMember } from '../local-member.ts'
import { remember } from '../reaping.ts'
import { replyAddress } from '../reply-address.ts'

/** Maximum number of earlier names at its own address that a joining member declares dead. */
export const MAX_PREDECESSORS = 16
/** Maximum number of members that a restarted member notifies directly of its old name's death. The rest get gossip. */
const MAX_DEATH_NOTICES = 64
/**
 * Maximum number of members that are kept reachable over connections after their addresses have passed to successors.
 */
export const MAX_DISPLACED_MEMBERS = 64
/** How long after its join a member answers for a predecessor. */
const PREDECESSOR_MEMORY_MS = 60_000

interface Predecessor {
  readonly incarnation: number
  readonly untilMs: number
  isAnnounced: boolean
}

/** Declares the local member's predecessors dead, and verifies such messages from other members. */
export class Successions {
  readonly #context: Context
  readonly #declareDead: (message: Dead, now: number) => void
  readonly #localMember: LocalMember
  // Invariant: there are at most `MAX_PREDECESSORS`.
  /** Kept apart from the member table, which has no record of a name that was already suspect at the join. */
  #predecessors: Map<string, Predecessor> | undefined
  /** Dead messages whose author has been pinged, by the sequence number of that ping. */
  #checks: OrderedMap<number, { readonly message: Dead; readonly untilMs: number }> | undefined
  // Invariant: there are at most `MAX_DISPLACED_MEMBERS`, each under the name that it accuses.
  /** The verdicts of successors, by the old name. They are kept while both names are live. */
  #verdicts: Map<string, Dead> | undefined

  constructor(context: Context, localMember: LocalMember, declareDead: (message: Dead, now: number) => void) {
    this.#context = context
    this.#declareDead = declareDead
    this.#localMember = localMember
  }

  /** Finds predecessors in the member list of a cluster that does not know the local member yet. */
  joined(nodes: Iterable<NodeState>, now: number): void {
    const { table, policy } = this.#context
    if (!policy.provenTakeover) return
    for (const { name, state, address, port, incarnation } of nodes) {
      if (state !== StateNumber.alive && state !== StateNumber.suspect) continue
      if (address === null || !table.isAt(table.selfIndex, address, portOf(this.#context, port))) continue
      this.#predecessors ??= new Map()
      if (this.#predecessors.has(name) || this.#predecessors.size >= MAX_PREDECESSORS) continue
      this.#predecessors.set(name, { incarnation, untilMs: now + PREDECESSOR_MEMORY_MS, isAnnounced: false })
      this.#requestPings(name)
    }
  }

  /**
   * Like {@link joined}, for the first list of a member that its cluster has found, such as the only seed. Younger
   * members are ignored, because a newcomer that advertises this address by mistake sends such a list too.
   */
  found(nodes: Iterable<NodeState>, now: number): void {
    const { self } = this.#context
    const own = this.#localMember.incarnation
    const older = Array.from(nodes).filter(({ name, incarnation }) => name !== self.name && incarnation <= own)
    this.joined(older, now)
  }

  /** Answers a ping for a predecessor with its death. The first such ping also notifies the other members. */
  pinged(ping: Ping, from: string, now: number): void {
    const { table, self, out } = this.#context
    const { node } = ping
    const predecessor = this.#predecessors?.get(node)
    // A member's own ping proves nothing: a loopback or container address leads to a different process on each host.
    if (!predecessor || now > predecessor.untilMs || ping.sourceNode === self.name) return
    const { incarnation } = predecessor
    const peer = table.find(node)
    // A name that has moved, left or refuted since the join has spoken for itself.
    if (peer !== NO_PEER && !this.#isUnchanged(peer, incarnation)) return
    const message: Dead = { type: 'dead', incarnation, node, from: self.name }
    const recipients = new Set([replyAddress(this.#context, ping, from) ?? from])
    if (!predecessor.isAnnounced) {
      predecessor.isAnnounced = true
      this.#keep(message)
      for (const to of this.#pickOthers(MAX_DEATH_NOTICES, isLivePeer)) recipients.add(to)
    }
    for (const to of recipients) {
      // An alive message would merge the clusters if the sender belongs to another one.
      const isMember = table.findEndpoint(to) !== NO_PEER
      out.send(to, isMember ? [this.#localMember.statement(), message] : [message], 'probe')
    }
  }

  /** Handles a dead message. Pings its author if that is listed at the address of the accused member. */
  verify(message: Dead, now: number): void {
    const { policy, table, tuning, out, hooks } = this.#context
    const { node, incarnation, from } = message
    if (this.#predecessors?.get(node)?.isAnnounced) return void this.#accept(message, now)
    const successor = policy.provenTakeover ? this.#successorIn(message) : NO_PEER
    if (successor === NO_PEER || this.#isAtOwnAddress(successor)) return
    const to = table.endpoint(successor)
    this.#keep(message)
    // The copy of this packet lets a running process refute, and makes a rebooted host reset the connection.
    if (hooks.isConnected?.(node))
      return out.send(to, [aliveOf(table, successor), { type: 'suspect', incarnation, node, from }], 'probe')
    if (!this.#counts(message)) return
    const seqNo = this.#context.nextSeqNo()
    this.#checks ??= new OrderedMap()
    remember(this.#checks, seqNo, { message, untilMs: now + tuning.probe.intervalMs }, now)
    out.send(to, [this.#context.ping(from, seqNo)], 'probe')
  }

  /** Accepts a dead message once its author has answered at the address. Returns true if the ack belongs to a check. */
  acked(seqNo: number, now: number): boolean {
    const { table, out } = this.#context
    const message = this.#checks?.get(seqNo)?.message
    if (!message) return false
    this.#checks?.delete(seqNo)
    const successor = this.#successorIn(message)
    if (successor !== NO_PEER && this.#accept(message, now)) out.send(table.endpoint(successor), [message], 'probe')
    return true
  }

  /** Resumes the check of a verdict that an open connection has held up. */
  disconnected(name: string, now: number): void {
    const verdict = this.#verdicts?.get(name)
    if (verdict) this.verify(verdict, now)
  }

  /** Returns the connected old and new names at `endpoint`. Either may be displaced, as a deploy can be undone. */
  displacedAt(endpoint: string): readonly string[] {
    const names: string[] = []
    for (const [name, verdict] of this.#verdicts ?? []) {
      const successor = this.#successorIn(verdict)
      if (successor === NO_PEER) this.#verdicts?.delete(name)
      else if (this.#context.table.endpoint(successor) === endpoint) names.push(name, verdict.from)
    }
    return names.filter((name, index) => names.indexOf(name) === index && this.#context.hooks.isConnected?.(name))
  }

  #keep(verdict: Dead): void {
    this.#verdicts ??= new Map()
    if (this.#verdicts.size < MAX_DISPLACED_MEMBERS) this.#verdicts.set(verdict.node, verdict)
  }

  #accept(message: Dead, now: number): boolean {
    const counts = this.#counts(message)
    if (counts) this.#declareDead(message, now)
    return counts
  }

  /** Whether a dead message is about a suspect that has neither refuted it nor an open connection. */
  #counts({ node, incarnation }: Dead): boolean {
    const { table, hooks } = this.#context
    const peer = table.find(node)
    if (peer === NO_PEER || table.status(peer) !== 'suspect' || hooks.isConnected?.(node)) return false
    return incarnation >= table.incarnation(peer) && incarnation < ACCUSATION_CEILING
  }

  /** Returns the author of a dead message about another live member at the author's address, or {@link NO_PEER}. */
  #successorIn({ node, from }: Dead): PeerIndex {
    const { table } = this.#context
    const [peer, author] = [table.find(node), table.find(from)]
    if (peer === NO_PEER || author === NO_PEER || peer === author) return NO_PEER
    return isLivePeer(table, peer) && isLive(table, author) && table.endpoint(author) === table.endpoint(peer)
      ? author
      : NO_PEER
  }

  /** Asks other members to ping a predecessor now, since their next probe of it may be seconds away. */
  #requestPings(name: string): void {
    const { self, tuning, out } = this.#context
    const ping = this.#context.ping(name, this.#context.nextSeqNo())
    for (const to of this.#pickOthers(Math.max(1, tuning.probe.indirectChecks), isAlivePeer))
      out.send(to, [{ ...ping, type: 'indirect-ping', target: self.address, port: self.port, nack: false }], 'probe')
  }

  /** Returns the endpoints of random members at other addresses. */
  #pickOthers(count: number, isIncluded: typeof isLivePeer): string[] {
    const { table, random } = this.#context
    const isCandidate = (peer: PeerIndex): boolean => isIncluded(table, peer) && !this.#isAtOwnAddress(peer)
    return pickPeers(table, count, isCandidate, random).map((peer) => table.endpoint(peer))
  }

  #isUnchanged(peer: PeerIndex, incarnation: number): boolean {
    const { table } = this.#context
    return this.#isAtOwnAddress(peer) && table.status(peer) !== 'left' && table.incarnation(peer) <= incarnation
  }

  #isAtOwnAddress(peer: PeerIndex): boolean {
    const { table, self } = this.#context
    return table.isAt(peer, self.address, self.port)
  }
}
