/**
 * Limits how long retained calls (broadcasts, topic frames and retained notifications) wait for an unresponsive member.
 * Otherwise each would wait for a connection timeout, and a sender that awaits its calls would send nothing to the
 * healthy members meanwhile. Only the caller is released: the frames stay queued in the session, which delivers or
 * discards them later.
 */
import { Fifo } from '@hearsay/runtime/internal'
import type { MessagingError } from '../errors.ts'
import type { RetainedCall } from '../sessions/call.ts'
import type { MessagingSystem } from '../system.ts'

/**
 * Time without an acknowledgement after which a member is considered unresponsive, and retained calls stop waiting for
 * it.
 */
const UNRESPONSIVE_MS = 3000
/** Replaces {@link UNRESPONSIVE_MS} on a link that is known to drop large packets, where each stall is permanent. */
const BLACK_HOLE_MS = 250
/**
 * A dial that takes this long to fail also marks the member as unresponsive. Otherwise each call would wait for the
 * next dial.
 */
const SLOW_FAILURE_MS = 1000
/**
 * Minimum delay before a responsiveness check. After a process pause, acknowledgements may still be unread in the
 * socket buffers.
 */
const READ_SOCKETS_MS = 100

export interface RetainedCallsHost {
  readonly system: MessagingSystem
  /** How long the member's connection has awaited an acknowledgement; `undefined` without a connection. */
  overdueMs(member: string): number | undefined
  /** Extra time allowed for the member's acknowledgements because of latency and congestion. */
  toleranceMs(member: string): number
  /** Whether the member's connection uses a link that drops large packets. */
  usesBlackHole(member: string): boolean
  /** Resolves immediately, or after pending I/O if local calls have kept the event loop busy. */
  yieldIfBusy(): Promise<void>
  /** Called when a call stops waiting for its acknowledgement. */
  released(member: string): void
}

/** The responsiveness of one member and the calls that await its acknowledgement, oldest first. */
class Recipient {
  readonly member: string
  readonly calls = new Fifo<WatchedCall>()
  isUnresponsive = false
  disarm: (() => void) | undefined

  constructor(member: string) {
    this.member = member
  }

  dropSettled(): void {
    while (this.calls.first?.isSettled) this.calls.shift()
  }
}

class WatchedCall implements RetainedCall {
  readonly isMessage: boolean
  readonly count: number
  readonly startedAtMs: number
  isSettled = false
  /** Whether the call has been released, and its caller has not been told yet. */
  #isReleasing = false
  readonly #call: RetainedCall
  readonly #recipient: Recipient
  readonly #host: RetainedCallsHost

  constructor(call: RetainedCall, recipient: Recipient, host: RetainedCallsHost) {
    this.isMessage = call.isMessage ?? false
    this.count = call.count ?? 1
    this.startedAtMs = host.system.now()
    this.#call = call
    this.#recipient = recipient
    this.#host = host
  }

  resolve(): void {
    this.#recipient.isUnresponsive = false
    if (this.#settle()) this.#call.resolve()
  }

  reject(error: MessagingError): void {
    // NOT_SUPPORTED means that a Go program answered the dial, so the member is responsive.
    if (error.code === 'NOT_SUPPORTED') this.#recipient.isUnresponsive = false
    // A call for an unresponsive member is released before it is queued, but a full queue does not retain it.
    const isRefused = this.#isReleasing && error.code === 'MEMBER_SLOW'
    if (isRefused) this.#isReleasing = false
    if (this.#settle() || isRefused) this.#call.reject(error)
    else this.#call.failedLater?.(error)
  }

  /**
   * Reports the call as retained. Yields if necessary, because a loop of calls that need no I/O must not block the
   * event loop.
   */
  retained(): void {
    if (!this.#settle()) return
    this.#recipient.isUnresponsive ||= this.#host.system.now() - this.startedAtMs >= SLOW_FAILURE_MS
    this.#host.released(this.#recipient.member)
    this.#isReleasing = true
    void this.#host.yieldIfBusy().then(() => {
      if (!this.#isReleasing) return
      this.#isReleasing = false
      this.#call.retained()
    })
  }

  /** Marks the call as settled. Returns false if it already was. */
  #settle(): boolean {
    if (this.isSettled) return false
    this.isSettled = true
    this.#recipient.dropSettled()
    return true
  }
}

/** Whether the caller no longer waits for the acknowledgement of a queued call. */
export const isReleased = (call: unknown): boolean => call instanceof WatchedCall && call.isSettled

export class RetainedCalls {
  readonly #host: RetainedCallsHost
  /** The state of each member that has recent calls or is unresponsive. */
  readonly #recipients = new Map<string, Recipient>()

  constructor(host: RetainedCallsHost) {
    this.#host = host
  }

  /**
   * Wraps `call` so that it stops waiting if the member is unresponsive. Returns the wrapper, which must be queued
   * instead.
   */
  watch(member: string, call: RetainedCall): RetainedCall {
    const recipient = this.#recipients.getOrInsertComputed(member, () => new Recipient(member))
    const watched = new WatchedCall(call, recipient, this.#host)
    recipient.calls.push(watched)
    recipient.isUnresponsive &&= (this.#host.overdueMs(member) ?? UNRESPONSIVE_MS) >= this.#timeoutMs(member)
    if (recipient.isUnresponsive) watched.retained()
    else if (recipient.disarm === undefined)
      this.#checkAfter(member, recipient, this.#timeoutMs(member) - (this.#host.overdueMs(member) ?? 0))
    return watched
  }

  /** Clears a member's unresponsive state after it has connected, restarted, joined, died or left. */
  reset(member: string): void {
    const recipient = this.#recipients.get(member)
    if (recipient?.disarm) recipient.isUnresponsive = false
    else this.#recipients.delete(member)
  }

  close(): void {
    for (const { disarm } of this.#recipients.values()) disarm?.()
    this.#recipients.clear()
  }

  #timeoutMs(member: string): number {
    return this.#host.usesBlackHole(member) ? BLACK_HOLE_MS : UNRESPONSIVE_MS + this.#host.toleranceMs(member)
  }

  #checkAfter(member: string, recipient: Recipient, remainingMs: number): void {
    const { system } = this.#host
    // The timeout shrinks when a congestion ends.
    const delayMs = Math.max(Math.min(remainingMs, UNRESPONSIVE_MS), READ_SOCKETS_MS)
    const dueAtMs = system.now() + delayMs
    recipient.disarm = system.arm(delayMs, () => {
      recipient.disarm = undefined
      const wasPaused = remainingMs > 0 && system.now() - dueAtMs > READ_SOCKETS_MS
      if (wasPaused) this.#checkAfter(member, recipient, 0)
      else this.#check(member, recipient)
    })
  }

  #check(member: string, recipient: Recipient): void {
    const { calls } = recipient
    if (calls.first === undefined) return void (recipient.isUnresponsive || this.#recipients.delete(member))
    // A member that applies backpressure still acknowledges keepalives, so its connection is never overdue.
    const silentMs = this.#host.overdueMs(member) ?? this.#host.system.now() - calls.first.startedAtMs
    const remainingMs = this.#timeoutMs(member) - silentMs
    if (remainingMs > 0) return this.#checkAfter(member, recipient, remainingMs)
    recipient.isUnresponsive = true
    while (calls.length > 0) calls.first!.retained() // mutant: skip-unresponsive
  }
}
