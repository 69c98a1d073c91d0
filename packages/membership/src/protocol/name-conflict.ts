/**
 * One name at two addresses. When a member is said to have left and its name is announced from another address, the old address
 * is asked before the name moves. When the local member restarted at a new address, it finds out whether its previous address
 * is still in use, and if not, leaves in the name of its earlier run, so that others accept the new address.
 */
import { type Dead, formatAddress, type PacketMessage, type Ping } from '@hearsay/wire'
import type { Context } from './context.ts'
import { DeadlineHeap, deadlineOrder, NEVER, type Timed } from './deadlines.ts'
import { pickPeers } from './gossip.ts'
import type { LocalMember } from './local-member.ts'
import { type Evidence, isAlivePeer, type PeerIndex } from './members.ts'
import type { CompleteAlive } from './status-changes.ts'
import { ACCUSATION_CEILING } from './tuning.ts'

/** Address changes awaiting verification. Further ones must be announced again. */
export const MAX_ADDRESS_CHANGES = 1024
/**
 * Members that are sent a leave message directly. Gossip may miss some, which would then reject the member at a new
 * address.
 */
export const MAX_DIRECT_LEAVE_MESSAGES = 128

/** A name that was announced from another address. */
export interface AddressChange extends Timed {
  message: CompleteAlive
  /** The new address. */
  readonly endpoint: string
  readonly source: Evidence['source']
  readonly seqNo: number
  /** The highest incarnation that was known when the old address was asked. */
  readonly evidence: number
}

/** Address changes that wait for an answer from the old address. */
export class AddressChanges {
  readonly #context: Context
  readonly #byName = new Map<string, AddressChange>()
  readonly #deadlines: DeadlineHeap<AddressChange>

  constructor(context: Context) {
    this.#context = context
    this.#deadlines = new DeadlineHeap(context.deadlines, deadlineOrder['address-change'])
  }

  /**
   * Asks at the old address, once for each name. Returns a copy of the message; `undefined` when too many changes wait, when
   * another address waits for the same name, or when the message is not newer than the one that waits.
   */
  ask(
    peer: PeerIndex,
    message: CompleteAlive,
    endpoint: string,
    source: AddressChange['source'],
    now: number,
  ): CompleteAlive | undefined {
    const { table, out, tuning } = this.#context
    const copy: CompleteAlive = { ...message, address: message.address.slice(), meta: message.meta?.slice() ?? null }
    const waiting = this.#byName.get(message.node)
    if (waiting) {
      const { address, port, incarnation } = waiting.message
      const isSameAddress = formatAddress(copy.address, copy.port) === formatAddress(address, port)
      if (!isSameAddress || copy.incarnation <= incarnation) return undefined
      waiting.message = copy
      return copy
    }
    if (this.#byName.size >= MAX_ADDRESS_CHANGES) return undefined
    const seqNo = this.#context.nextSeqNo()
    const evidence = table.evidence(peer)
    const at = now + tuning.probe.timeoutMs
    const change: AddressChange = { at, order: 0, position: -1, message: copy, endpoint, source, seqNo, evidence }
    this.#deadlines.add(change)
    this.#byName.set(message.node, change)
    out.send(table.endpoint(peer), askWhetherGone(this.#context, message.node, evidence, seqNo), 'probe')
    return copy
  }

  /** The old address answered, so the member is still there. Returns the change, which must not happen. */
  acked(seqNo: number): AddressChange | undefined {
    const change = [...this.#byName.values()].find((each) => each.seqNo === seqNo)
    if (change) this.#end(change)
    return change
  }

  /** Returns a change for which no answer came in time, so that it may happen. */
  expire(now: number): AddressChange | undefined {
    const change = this.#deadlines.first
    if (!change || change.at > now) return undefined
    this.#end(change)
    return change
  }

  /** The endpoints that wait, which most likely belong to members. */
  newEndpoints(): string[] {
    return Array.from(this.#byName.values(), ({ endpoint }) => endpoint)
  }

  stop(): void {
    this.#byName.clear()
    this.#deadlines.clear()
  }

  #end(change: AddressChange): void {
    this.#deadlines.remove(change)
    this.#byName.delete(change.message.node)
  }
}

/** A ping with the leave message that is in question. A member that is still there refutes it with its answer. */
const askWhetherGone = (context: Context, node: string, incarnation: number, seqNo: number): [Ping, Dead] => [
  context.ping(node, seqNo),
  { type: 'dead', incarnation, node, from: node },
]

/** The endpoints that get leave messages directly: alive members, and those that wait for an address change. */
export function leaveRecipients({ table, random }: Context, changes: AddressChanges): string[] {
  const isAlive = (peer: PeerIndex): boolean => isAlivePeer(table, peer)
  const members = pickPeers(table, MAX_DIRECT_LEAVE_MESSAGES, isAlive, random).map((peer) => table.endpoint(peer))
  return [...members, ...changes.newEndpoints()]
}

function sendLeaveMessages(context: Context, changes: AddressChanges, ...messages: PacketMessage[]): void {
  // Sent like probes: where each packet needs a connection, few gossip packets can be sent at once.
  for (const endpoint of leaveRecipients(context, changes)) context.out.send(endpoint, messages, 'probe')
}

/** Two living members have one name. */
export const warnOfTwoMembers = ({ table, out }: Context, peer: PeerIndex, claimedBy: string): void =>
  out.push({ kind: 'name-in-use', name: table.name(peer), address: table.endpoint(peer), claimedBy })

/** Names claimed from a new address while the current holder's liveness is being checked. */
export const MAX_NAME_CLAIMS = 256

/** Claims to the names of other members. Only an answer of the member after the claim shows that there are two. */
export class NameClaims {
  readonly #context: Context
  readonly #byName = new Map<string, string>()

  constructor(context: Context) {
    this.#context = context
  }

  add(name: string, endpoint: string): void {
    if (this.#byName.size < MAX_NAME_CLAIMS || this.#byName.has(name)) this.#byName.set(name, endpoint)
  }

  /** The member of the record has answered, or is dead. */
  settle(peer: PeerIndex, isAlive: boolean): void {
    if (this.#byName.size === 0) return
    const { table } = this.#context
    const claimedBy = this.#byName.get(table.name(peer))
    if (claimedBy === undefined) return
    this.#byName.delete(table.name(peer))
    if (isAlive && claimedBy !== table.endpoint(peer)) warnOfTwoMembers(this.#context, peer, claimedBy)
  }
}

/** How often the previous address is asked, since packets may be lost. */
const QUESTIONS = 3
/** How often the leave message is sent. A member that misses it keeps the old address until it forgets dead members. */
const LEAVE_MESSAGES = 3
/** Other restarted members that are notified directly. */
const MAX_RESTARTED_MEMBERS = 1024

/** Gets the address of another living member with the local member's name; `undefined` when there is none. */
type HolderListener = (holder: string | undefined) => void

/**
 * Finds out whether another address with the local member's name is still in use, and leaves in its name if not. A join waits for
 * the result.
 */
export class PreviousAddress {
  readonly #context: Context
  readonly #localMember: LocalMember
  readonly #changes: AddressChanges
  #state: 'unknown' | 'asked' | 'gone' | 'in-use' = 'unknown'
  #address: Uint8Array = new Uint8Array(0)
  #port = 0
  #isAccused = false
  #incarnation = 0
  #seqNo = -1
  #questionsLeft = QUESTIONS
  #messagesLeft = LEAVE_MESSAGES
  /** Joins that wait for the result. */
  #listeners: HolderListener[] = []
  /** Whether a member answered at another address before. It is not accused again, since it would have to refute that each time. */
  #wasInUse = false
  /** A later address with the local member's name, and the ping that shows whether a member is there. */
  #other = { endpoint: '', seqNo: -1, askAgainAt: Number.NEGATIVE_INFINITY }
  /** Endpoints of other members that also came back at new addresses. */
  readonly #restarted = new Set<string>()

  constructor(context: Context, localMember: LocalMember, changes: AddressChanges) {
    this.#context = context
    this.#localMember = localMember
    this.#changes = changes
  }

  /**
   * Others say that the local member is at another address; `isAccused`: and suspect or dead. True when this is known to be outdated,
   * and others were told.
   */
  heardOf(
    { address, port, incarnation }: Pick<CompleteAlive, 'address' | 'port' | 'incarnation'>,
    isAccused: boolean,
    now: number,
  ): boolean {
    if (this.#state === 'gone' && incarnation <= this.#incarnation) return true
    if (!this.#context.policy.provenTakeover) return false
    if (this.#state === 'gone' || this.#state === 'in-use') {
      this.#askOther(formatAddress(address, port), now)
      return false
    }
    // Otherwise a forged message could use up the incarnations.
    if (incarnation >= ACCUSATION_CEILING) return false
    // There may have been several previous addresses.
    this.#incarnation = Math.max(this.#incarnation, incarnation)
    this.#isAccused ||= isAccused
    if (this.#state === 'asked') return false
    this.#state = 'asked'
    this.#address = address.slice()
    this.#port = port
    this.#seqNo = this.#context.nextSeqNo()
    this.#ask(now)
    return false
  }

  /**
   * Another member was announced from a new address. If it crashed together with the local member, it was not known yet when the
   * leave messages were sent, and has the local member at its previous address.
   */
  metRestarted(endpoint: string): void {
    if ((this.#state !== 'asked' && this.#state !== 'gone') || this.#localMember.hasLeft) return
    if (this.#restarted.has(endpoint) || this.#restarted.size >= MAX_RESTARTED_MEMBERS) return
    this.#restarted.add(endpoint)
    if (this.#state === 'gone') this.#tell(endpoint)
  }

  /** True if the ack came from another address, which is in use then. */
  acked(seqNo: number): boolean {
    if (seqNo === this.#other.seqNo) {
      warnOfTwoMembers(this.#context, this.#context.table.selfIndex, this.#other.endpoint)
      return true
    }
    if (seqNo !== this.#seqNo) return false
    const endpoint = formatAddress(this.#address, this.#port)
    if (this.#state !== 'in-use') {
      warnOfTwoMembers(this.#context, this.#context.table.selfIndex, endpoint)
      // Others do not pass on what they do not believe, so the other member may not know of this one.
      if (!this.#localMember.hasLeft) this.#context.out.send(endpoint, [this.#localMember.statement()], 'probe')
    }
    this.#state = 'in-use'
    this.#wasInUse = true
    this.stop()
    this.#settle(endpoint)
    return true
  }

  /** A join begins: a member that had the name may be gone by now. */
  joins(): void {
    if (this.#state === 'in-use') this.#reset()
  }

  /** Calls back when it is known whether another living member has the local member's name, at once if nobody is being asked. */
  whenKnown(listener: HolderListener): void {
    if (this.#state === 'asked') this.#listeners.push(listener)
    else listener(this.#state === 'in-use' ? formatAddress(this.#address, this.#port) : undefined)
  }

  /** No answer yet, or the leave message is due again. */
  expire(now: number): void {
    if (this.#localMember.hasLeft || this.#localMember.isExhausted) return this.#reset()
    if (this.#questionsLeft > 0) return this.#ask(now)
    if (this.#state === 'gone') return this.#sendLeaveMessages(now)
    if (this.#localMember.incarnation <= this.#incarnation + LEAVE_MESSAGES) {
      // First, members that know the new address must have it with an incarnation above those of the leave messages.
      this.#localMember.announceAbove(this.#incarnation + LEAVE_MESSAGES)
      return this.#wait(now)
    }
    this.#state = 'gone'
    this.#incarnation = this.#localMember.incarnation - 1 - LEAVE_MESSAGES
    this.#sendLeaveMessages(now)
  }

  stop(): void {
    this.#context.deadlines.set(deadlineOrder['previous-address'], NEVER)
  }

  #settle(holder: string | undefined): void {
    for (const listener of this.#listeners.splice(0)) listener(holder)
  }

  /** Asks at a further address, without consequences for what is announced. */
  #askOther(endpoint: string, now: number): void {
    if (now < this.#other.askAgainAt) return
    const { out, self, tuning } = this.#context
    const seqNo = this.#context.nextSeqNo()
    this.#other = { endpoint, seqNo, askAgainAt: now + tuning.probe.timeoutMs }
    out.send(endpoint, [this.#context.ping(self.name, seqNo)], 'probe')
  }

  #sendLeaveMessages(now: number): void {
    // Each with a higher incarnation: members that have the address as dead ignore the same incarnation.
    this.#incarnation++
    sendLeaveMessages(this.#context, this.#changes, ...this.#leaveMessages())
    this.#localMember.announceAbove(this.#incarnation)
    for (const endpoint of this.#restarted) this.#tell(endpoint)
    // Now others accept the local member.
    this.#settle(undefined)
    if (--this.#messagesLeft > 0) this.#wait(now)
    else this.stop()
  }

  #tell(endpoint: string): void {
    this.#context.out.send(endpoint, [...this.#leaveMessages(), this.#localMember.statement()], 'probe')
  }

  /** In memberlist a dead member cannot leave, and its name stays taken. So it is announced as alive first, and then leaves. */
  #leaveMessages(): PacketMessage[] {
    const { name: node, versions } = this.#context.self
    const incarnation = this.#incarnation
    const leave: Dead = { type: 'dead', incarnation, node, from: node }
    if (!this.#isAccused) return [leave]
    return [{ type: 'alive', incarnation, node, address: this.#address, port: this.#port, meta: null, versions }, leave]
  }

  /** A member that leaves needs no address. If it comes back, it starts again. */
  #reset(): void {
    this.#state = 'unknown'
    this.#incarnation = 0
    this.#isAccused = false
    this.#questionsLeft = QUESTIONS
    this.#messagesLeft = LEAVE_MESSAGES
    this.#restarted.clear()
    this.stop()
    this.#settle(undefined)
  }

  #ask(now: number): void {
    const { out, self } = this.#context
    if (this.#questionsLeft-- < QUESTIONS) this.#askThroughOthers()
    const endpoint = formatAddress(this.#address, this.#port)
    const question = this.#wasInUse
      ? [this.#context.ping(self.name, this.#seqNo)]
      : askWhetherGone(this.#context, self.name, this.#incarnation, this.#seqNo)
    out.send(endpoint, question, 'probe')
    this.#wait(now)
  }

  #wait(now: number): void {
    const { deadlines, tuning } = this.#context
    deadlines.set(deadlineOrder['previous-address'], now + tuning.probe.timeoutMs / QUESTIONS)
  }

  /** Other members may reach an address that the local member does not. */
  #askThroughOthers(): void {
    const { out, table, tuning, random, self } = this.#context
    const ping = this.#context.ping(self.name, this.#seqNo)
    const isAlive = (peer: PeerIndex): boolean => isAlivePeer(table, peer)
    for (const peer of pickPeers(table, tuning.probe.indirectChecks, isAlive, random))
      out.send(
        table.endpoint(peer),
        [{ ...ping, type: 'indirect-ping', target: this.#address, port: this.#port, nack: false }],
        'probe',
      )
  }
}
