/**
 * Handles application commands: leave, rejoin, metadata updates, messages and pings. Each request settles exactly once.
 */

import { invariant } from '@hearsay/runtime/internal'
import type { Context } from '../status/context.ts'
import type { LocalMember } from '../status/local-member.ts'
import type { AddressChanges } from '../status/takeover/address-changes.ts'
import type { ExchangeEnd, PushPulls } from '../sync/push-pull.ts'
import { DeadlineHeap, deadlineOrder, type Timed } from '../table/deadlines.ts'
import type { BroadcastEnd } from '../types/broadcast.ts'
import type { Outcome, RequestId } from '../types/inputs-effects.ts'
import { isLive, NO_PEER } from '../types/members.ts'
import { MAX_INCARNATION, MAX_META_BYTES } from '../types/tuning.ts'
import { LeaveNotices } from './leave-notices.ts'

/** A request that is pending until its announcement has been gossiped. */
interface Announcement extends Timed {
  readonly request: RequestId
  readonly type: 'leave' | 'update-meta'
  readonly untilMs: number
  /**
   * Whether there were no other members when the request began. If so, the member count is rechecked before the
   * timeout.
   */
  readonly wasAlone: boolean
}

interface PendingPing extends Timed {
  readonly request: RequestId
  readonly type: 'ping'
  readonly seqNo: number
  readonly sentAtMs: number
}

/** Application pings in flight. @limit */
export const MAX_PENDING_PINGS = 4096

/** The outcome for requests that are rejected because the local member has left. */
export const hasLeft: Outcome = { type: 'rejected', code: 'LEFT', reason: 'this member has left' }
const isExhausted: Outcome = {
  type: 'rejected',
  code: 'INCARNATION_EXHAUSTED',
  reason: `the incarnation has reached its maximum (${MAX_INCARNATION}), so peers would ignore further updates from this member`,
}

/** Tracks application commands that complete asynchronously. */
export class Commands {
  readonly leaveNotices: LeaveNotices
  readonly #context: Context
  readonly #localMember: LocalMember
  readonly #addressChanges: AddressChanges
  readonly #pushPulls: PushPulls
  /** How the gossip of the leave message ended, or `undefined` if it has not ended yet. */
  #leaveResult: 'transmitted' | 'superseded' | undefined
  readonly #announcements = new Map<RequestId, Announcement>()
  readonly #pings = new Map<number, PendingPing>()
  /** Pending reliable sends, by stream ID. */
  readonly #sends = new Map<number, RequestId>()
  readonly #deadlines: DeadlineHeap<Announcement | PendingPing>

  constructor(context: Context, localMember: LocalMember, addressChanges: AddressChanges, pushPulls: PushPulls) {
    this.#context = context
    this.#localMember = localMember
    this.#addressChanges = addressChanges
    this.#pushPulls = pushPulls
    this.leaveNotices = new LeaveNotices(context, pushPulls, () => this.#settleLeaves())
    this.#deadlines = new DeadlineHeap(context.deadlines, deadlineOrder.api)
  }

  /** @internal */
  assertInvariants(): void {
    invariant(this.#deadlines.size === this.#announcements.size + this.#pings.size, 'each command has one deadline')
  }

  /** Leaves the cluster. Repeated calls share one announcement, but each has its own timeout. */
  leave(request: RequestId, timeoutMs: number, now: number): void {
    const isFirst = !this.#localMember.hasLeft
    if (isFirst) this.#leaveResult = undefined
    if (this.#leaveResult && !this.leaveNotices.isPending)
      return this.#settle(request, { type: 'leave', result: this.#leaveResult })
    // A peer in the middle of a push/pull with this member must receive the leave message, so wait one probe timeout
    // for it to appear.
    const wasAlone = this.#isAlone
    const waitMs = wasAlone ? Math.min(timeoutMs, this.#context.tuning.probe.timeoutMs) : timeoutMs
    this.#await({ request, type: 'leave', untilMs: now + timeoutMs, wasAlone }, now + waitMs)
    if (isFirst) {
      const message = this.#localMember.leave(now, (end) => this.#left(end))
      if (this.#context.policy.directGoodbye)
        this.leaveNotices.send(this.#addressChanges.leaveRecipients(), message, now)
    }
    this.settleIfAlone()
  }

  exchange(request: RequestId, address: string): void {
    const onEnd = (end: ExchangeEnd): void =>
      this.#settle(request, {
        type: 'join',
        seeds: [end.ok ? { address, ok: true, confirmed: end.sawUs } : { address, ok: false, reason: end.reason }],
      })
    this.#pushPulls.begin({ to: address, onEnd })
  }

  rejoin(request: RequestId, now: number): void {
    if (!this.#localMember.hasLeft) return this.#settle(request, { type: 'rejoin', result: 'not-left' })
    if (this.#localMember.isExhausted) return this.#settle(request, isExhausted)
    this.leaveNotices.stop()
    this.#localMember.rejoin(now)
    this.#settleLeaves()
    this.#settle(request, { type: 'rejoin', result: 'done' })
  }

  updateMeta(request: RequestId, meta: Uint8Array, timeoutMs: number, now: number): void {
    if (this.#localMember.hasLeft) return this.#settle(request, hasLeft)
    if (meta.length > MAX_META_BYTES)
      return this.#settle(request, {
        type: 'rejected',
        code: 'META_TOO_LONG',
        reason: `the metadata is too large: ${meta.length} bytes, and the limit is ${MAX_META_BYTES}`,
      })
    if (this.#localMember.isExhausted) return this.#settle(request, isExhausted)
    const untilMs = now + timeoutMs
    this.#await({ request, type: 'update-meta', untilMs, wasAlone: false }, untilMs)
    this.#localMember.updateMeta(meta.slice(), (end) => this.#announced(request, resultOf(end)))
    this.settleIfAlone()
  }

  send(request: RequestId, to: string, payload: Uint8Array, reliable: boolean): void {
    const { table, out, tuning } = this.#context
    const peer = table.find(to)
    if (peer === NO_PEER || !isLive(table, peer))
      return this.#settle(request, { type: 'send', result: 'unknown-member', reason: `no live member is named ${to}` })
    if (reliable) {
      const exchange = out.openStream(table.endpoint(peer), { type: 'user', payload }, tuning.streamTimeoutMs)
      this.#sends.set(exchange, request)
      return
    }
    if (payload.length + 1 > out.maxPartBytes)
      return this.#settle(request, {
        type: 'send',
        result: 'too-large',
        reason: `the payload is too large for a packet: ${payload.length} bytes, and the limit is ${out.maxPartBytes - 1}; send it with reliable: true`,
      })
    out.send(table.endpoint(peer), [{ type: 'user', payload }], 'gossip')
    this.#settle(request, { type: 'send', result: 'sent' })
  }

  ping(request: RequestId, node: string, address: string, now: number, isIntroduction = false): void {
    const { out, tuning } = this.#context
    if (this.#pings.size >= MAX_PENDING_PINGS) return this.#settle(request, { type: 'ping', result: 'no-answer' })
    const seqNo = this.#context.nextSeqNo()
    const at = now + tuning.probe.timeoutMs
    const ping: PendingPing = { at, heapNode: undefined, request, type: 'ping', seqNo, sentAtMs: now }
    this.#pings.set(seqNo, ping)
    this.#deadlines.add(ping)
    const message = this.#context.ping(node, seqNo)
    if (isIntroduction) out.send(address, [this.#localMember.statement(), message], 'probe')
    else out.sendWithBroadcasts(address, message)
  }

  /** Handles an ack. Returns true if it acknowledges an application ping or a leave message. */
  acked(seqNo: number, now: number): boolean {
    const ping = this.#pings.get(seqNo)
    if (!ping) return this.leaveNotices.confirm(seqNo)
    this.#pings.delete(seqNo)
    this.#deadlines.remove(ping)
    this.#settle(ping.request, { type: 'ping', result: 'answered', rttMs: now - ping.sentAtMs })
    return true
  }

  /** Settles the reliable send that used this stream. */
  streamEnded(
    exchange: number,
    failure?: { readonly reason: string; readonly isTooLarge?: boolean | undefined },
  ): void {
    const request = this.#sends.get(exchange)
    if (request === undefined) return
    this.#sends.delete(exchange)
    const result = failure === undefined ? 'sent' : failure.isTooLarge ? 'too-large' : 'failed'
    this.#settle(request, { type: 'send', result, ...(failure ? { reason: failure.reason } : {}) })
  }

  /** Called when the number of live members decreases. */
  membersLost(): void {
    this.leaveNotices.dropGone()
    this.settleIfAlone()
  }

  /** Settles pending announcements with `no-peers` if there are no other members to gossip to. */
  settleIfAlone(): void {
    if (this.#announcements.size === 0 || !this.#isAlone) return
    const isExchanging = this.#pushPulls.isInFlight
    for (const { request, wasAlone } of [...this.#announcements.values()])
      if (!isExchanging || !wasAlone) this.#announced(request, 'no-peers')
  }

  /** Handles the earliest request deadline. */
  expire(now: number): void {
    const waiting = this.#deadlines.shift()!
    if (waiting.type === 'ping') {
      this.#pings.delete(waiting.seqNo)
      return this.#settle(waiting.request, { type: 'ping', result: 'no-answer' })
    }
    if (this.#isAlone) return this.#announced(waiting.request, 'no-peers')
    if (now < waiting.untilMs) return this.#await(waiting, waiting.untilMs)
    this.#announced(waiting.request, 'timeout')
  }

  #await(request: Omit<Announcement, keyof Timed>, at: number): void {
    const announcement: Announcement = { ...request, at, heapNode: undefined }
    this.#announcements.set(request.request, announcement)
    this.#deadlines.add(announcement)
  }

  get #isAlone(): boolean {
    const { table } = this.#context
    return table.liveCount <= Number(isLive(table, table.selfIndex))
  }

  #left(end: BroadcastEnd): void {
    this.#leaveResult = resultOf(end)
    this.#settleLeaves()
  }

  /** Settles leave requests once the gossip has ended and no direct leave notice is pending. */
  #settleLeaves(): void {
    if (!this.#leaveResult || this.leaveNotices.isPending) return
    for (const { request, type } of [...this.#announcements.values()])
      if (type === 'leave') this.#announced(request, this.#leaveResult)
  }

  #announced(request: RequestId, result: 'transmitted' | 'superseded' | 'no-peers' | 'timeout'): void {
    const announcement = this.#announcements.get(request)
    if (!announcement) return
    this.#announcements.delete(request)
    this.#deadlines.remove(announcement)
    this.#settle(request, { type: announcement.type, result })
  }

  #settle(request: RequestId, outcome: Outcome): void {
    this.#context.out.push({ kind: 'settle', request, outcome })
  }
}

const resultOf = (end: BroadcastEnd): 'transmitted' | 'superseded' =>
  end === 'transmitted' ? 'transmitted' : 'superseded'
