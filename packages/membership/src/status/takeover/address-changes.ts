/** The check of the old address of a member that has left, before its name moves to a new one. */
import { invariant } from '@hearsay/runtime/internal'
import { type Dead, formatAddress, type Ping } from '@hearsay/wire'
import { DeadlineHeap, deadlineOrder, type Timed } from '../../table/deadlines.ts'
import type { CompleteAlive, PeerIndex, Source } from '../../types/members.ts'
import { type Context, pickAliveEndpoints } from '../context.ts'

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
  readonly source: Source
  readonly seqNo: number
  /** The highest incarnation known when the old address was pinged. */
  readonly evidence: number
}

/** Tracks address changes that are waiting for an ack from the old address. */
export class AddressChanges {
  readonly #context: Context
  // Invariant: `#byName` and `#deadlines` hold the same changes, at most `MAX_ADDRESS_CHANGES`.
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
    source: Source,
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
    const change: AddressChange = { at, heapNode: undefined, message: copy, endpoint, source, seqNo, evidence }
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

  /** Returns the change whose ping has timed out, and which may therefore be applied. */
  expire(): AddressChange {
    const change = this.#deadlines.first!
    this.#end(change)
    return change
  }

  get isPending(): boolean {
    return this.#byName.size > 0
  }

  /** Returns the endpoints that receive leave messages directly: alive members, and the new addresses being checked. */
  leaveRecipients(): string[] {
    const pending = Array.from(this.#byName.values(), ({ endpoint }) => endpoint)
    return [...pickAliveEndpoints(this.#context, MAX_DIRECT_LEAVE_MESSAGES), ...pending]
  }

  stop(): void {
    this.#byName.clear()
    this.#deadlines.clear()
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#deadlines.size === this.#byName.size, 'each address change has one deadline')
    invariant(this.#byName.size <= MAX_ADDRESS_CHANGES, 'the address changes are within their limit')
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

/** Reports that two live members have the same name. */
export function reportNameConflict(
  context: Context,
  peer: PeerIndex,
  claimedBy: string,
  source: Source = 'probe',
): void {
  const { table, out } = context
  out.event('conflict', peer, { source }, claimedBy)
  out.push({ kind: 'name-in-use', name: table.name(peer), address: table.endpoint(peer), claimedBy })
}
