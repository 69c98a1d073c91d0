/**
 * Handles one name appearing at two addresses. If a member is recorded as left and its name is announced from another
 * address, the old address is pinged before the name moves.
 */

import { type Dead, formatAddress, type PacketMessage, type Ping } from '@hearsay/wire'
import { type CompleteAlive, type Evidence, isAlivePeer, type PeerIndex } from '../contract/members.ts'
import { pickPeers } from '../dissemination/peer-selection.ts'
import { DeadlineHeap, deadlineOrder, type Timed } from '../table/deadlines.ts'
import type { Context } from './context.ts'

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
  /** The highest incarnation known when the old address was pinged. */
  readonly evidence: number
}

/** Tracks address changes that are waiting for an ack from the old address. */
export class AddressChanges {
  readonly #context: Context
  readonly #byName = new Map<string, AddressChange>()
  readonly #deadlines: DeadlineHeap<AddressChange>

  constructor(context: Context) {
    this.#context = context
    this.#deadlines = new DeadlineHeap(context.deadlines, deadlineOrder['address-change'])
  }

  /**
   * Pings the old address, once per name, and returns a copy of the message. Returns `undefined` if too many changes
   * are pending, if another address is pending for the same name, or if the message is not newer than the pending one.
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
    out.send(table.endpoint(peer), livenessCheck(this.#context, message.node, evidence, seqNo), 'probe')
    return copy
  }

  /**
   * Handles an ack from the old address, which shows that the member is still there. Returns the cancelled change, if
   * any.
   */
  acked(seqNo: number): AddressChange | undefined {
    const change = [...this.#byName.values()].find((each) => each.seqNo === seqNo)
    if (change) this.#end(change)
    return change
  }

  /** Returns a change whose ping timed out, and which may therefore be applied. */
  expire(now: number): AddressChange | undefined {
    const change = this.#deadlines.first
    if (!change || change.at > now) return undefined
    this.#end(change)
    return change
  }

  /** Whether a change of the name to `endpoint` is pending. */
  isMovingTo(name: string, endpoint: string | undefined): boolean {
    return endpoint !== undefined && this.#byName.get(name)?.endpoint === endpoint
  }

  /** Returns the new endpoints of the pending changes, which most likely belong to members. */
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

/** Builds a ping plus the disputed leave message. A member that is still running refutes the leave in its ack. */
export const livenessCheck = (context: Context, node: string, incarnation: number, seqNo: number): [Ping, Dead] => [
  context.ping(node, seqNo),
  { type: 'dead', incarnation, node, from: node },
]

/**
 * Returns the endpoints that receive leave messages directly: alive members, and those with a pending address change.
 */
export function leaveRecipients({ table, random }: Context, changes: AddressChanges): string[] {
  const isAlive = (peer: PeerIndex): boolean => isAlivePeer(table, peer)
  const members = pickPeers(table, MAX_DIRECT_LEAVE_MESSAGES, isAlive, random).map((peer) => table.endpoint(peer))
  return [...members, ...changes.newEndpoints()]
}

export function sendLeaveMessages(context: Context, changes: AddressChanges, ...messages: PacketMessage[]): void {
  // Use the probe lane: if each packet needs its own connection, the gossip lane sends only a few at a time.
  for (const endpoint of leaveRecipients(context, changes)) context.out.send(endpoint, messages, 'probe')
}

/** Reports that two live members have the same name. */
export const reportNameConflict = ({ table, out }: Context, peer: PeerIndex, claimedBy: string): void =>
  out.push({ kind: 'name-in-use', name: table.name(peer), address: table.endpoint(peer), claimedBy })

/** Possible name conflicts that are pending while the existing member's liveness is checked. */
export const MAX_NAME_CLAIMS = 256

/**
 * Tracks member names announced from a second address. A conflict is confirmed only if the existing member responds
 * afterwards.
 */
export class NameClaims {
  readonly #context: Context
  readonly #byName = new Map<string, string>()

  constructor(context: Context) {
    this.#context = context
  }

  add(name: string, endpoint: string): void {
    if (this.#byName.size < MAX_NAME_CLAIMS || this.#byName.has(name)) this.#byName.set(name, endpoint)
  }

  /** Resolves a possible name conflict once the existing member has responded or been declared dead. */
  settle(peer: PeerIndex, isAlive: boolean): void {
    if (this.#byName.size === 0) return
    const { table } = this.#context
    const claimedBy = this.#byName.get(table.name(peer))
    if (claimedBy === undefined) return
    this.#byName.delete(table.name(peer))
    if (isAlive && claimedBy !== table.endpoint(peer)) reportNameConflict(this.#context, peer, claimedBy)
  }
}
