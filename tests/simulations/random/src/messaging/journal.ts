/** Records the sends, deliveries and responses of one run, and checks the messaging invariants. */

import type { Violation, World } from '@hearsay/simulator'
import { MAX_VIOLATIONS } from '@hearsay/simulator/src/laws/checker.ts'
import { DIAL_MS, type Process } from './network.ts'

/** The description of each invariant, by name. */
export const messagingLaws = {
  order: 'The messages of one member to another arrive in the order of sending, and so do the frames of its store',
  settled: 'Every send and every request comes to an end, a request within its time',
  confirmed: 'What was confirmed has been delivered, and what was said not to be sent never is',
  lossless: 'Between members without faults nothing is refused or lost, even if a connection breaks or is dropped',
  broadcasts: 'A process gets every broadcast of a member that it was known to, or a gap afterwards',
  retained: 'A process that was connected before, and away for less than a minute, gets no gap',
  backpressure: 'A member whose application takes nothing acknowledges only a few megabytes',
  interleaved: 'A small request does not wait for large bodies',
  'handled-once': 'A handler runs at most once for each request, and its answer is that of the request',
  bounded: 'At most half a megabyte is in flight on a connection, plus one large frame for a release without sessions',
  quiet: 'When everything is over and the idle time, too, no connection, no timer and no handler is left',
  prompt: 'Between members without faults everything is soon confirmed, whatever others do',
  packets: 'A packet on a connection arrives at most once, and a probe or ack that does not arrive is resent',
  'no-exception': 'Nothing throws',
} as const
export type MessagingLaw = keyof typeof messagingLaws

/** Error codes that guarantee that nothing was sent. */
const unsent = ['UNKNOWN_MEMBER', 'UNREACHABLE', 'NOT_SUPPORTED']
/** Error codes that indicate a fault of the peer or the network. */
const faulty = [...unsent, 'MEMBER_GONE', 'CONNECTION_LOST', 'MEMBER_SLOW', 'RETAINED']
/**
 * Time for which calls may still fail after a fault. A stall is detected after 30 s, or later if much data is in
 * flight.
 */
const AFTERMATH_MS = 60_000
/** Total delay below which no connection is closed. */
const HARMLESS_MS = 20_000
/** Silence after which a broadcast stops waiting for a member. */
const UNRESPONSIVE_MS = 3000
/** Round trips allowed for a call, in addition to those for the data queued before it. */
const ROUNDS = 8
/** Minimum throughput per round trip while data is queued. */
const BYTES_PER_ROUND = 200_000
/** Size above which a body counts as large. */
const LARGE_BYTES = 64 * 1024
/** A dropped connection is replaced within this time, which is less than it takes to detect a crash. */
export const RECONNECT_MS = 5000
/** Calls are rejected if a broken connection has not been replaced within this time. */
const RESUME_MS = 3000
/** Minimum time for which broadcasts are retained, provided that they total at most `RETAINED_BYTES`. */
const RETAINED_MS = 50_000
const RETAINED_BYTES = 4_000_000
/** Capacity of a member's inbox, and the bytes that each sender may have in flight when it is paused. */
const INBOX_BYTES = 4 * 1024 * 1024
const IN_FLIGHT_BYTES = 1024 * 1024

/** One message, notification or request. */
export interface Sent {
  readonly number: number
  readonly from: Process
  readonly to: string
  readonly atMs: number
  readonly sizeBytes: number
  /** Unacknowledged bytes to the same member at the time of sending, including this message. */
  readonly aheadBytes: number
  /** The deadline, if this is a request. */
  readonly untilMs: number | undefined
  /** Permitted outcomes other than fault codes. `undefined` stands for success. */
  readonly mayEnd: readonly (string | undefined)[]
  /** The part of {@link aheadBytes} that belongs to small bodies. */
  readonly smallAheadBytes: number
  /** The lane within which order is preserved. */
  lane: 'messages' | 'store'
  isBroadcast: boolean
  /** For a broadcast, the process that must receive either the message or a gap. */
  owedTo: Process | undefined
  code: string | undefined
  isSettled: boolean
  timesDelivered: number
}

interface Trouble {
  readonly members: readonly string[]
  readonly fromMs: number
  readonly untilMs: number
  readonly isHard: boolean
  /** Whether the fault only reset or silently dropped a connection. */
  readonly isDrop: boolean
}

interface Pause {
  readonly member: string
  readonly fromMs: number
  readonly untilMs: number
}

export class Journal {
  readonly violations: Violation[] = []
  /** Number of evaluations of each invariant. */
  readonly evaluations: Record<string, number> = {}
  readonly counts: Record<string, number> = {}
  readonly sent: Sent[] = []
  readonly #world: World
  readonly #latencyMs: number
  readonly #troubles: Trouble[] = []
  readonly #pauses: Pause[] = []
  readonly #unconfirmedBytes = new Map<string, number>()
  /** Processes whose application is not consuming messages, with the messages that they have acknowledged meanwhile. */
  readonly #busy = new Map<Process, Sent[]>()
  /** Time of the last gap, by receiver and sender. */
  readonly #gaps = new Map<Process, Map<string, number>>()
  /** The last message that each process has received, by sender and lane. */
  readonly #last = new Map<Process, Map<string, Sent>>()

  constructor(world: World, latencyMs: number) {
    this.#world = world
    this.#latencyMs = latencyMs
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1
  }

  check(law: MessagingLaw, holds: boolean, node: string | undefined, what: () => string): void {
    this.evaluations[law] = (this.evaluations[law] ?? 0) + 1
    if (holds || this.violations.length >= MAX_VIOLATIONS) return
    this.violations.push({ checker: law, atMs: this.#world.now, node, what: what() })
  }

  /** Records a fault of one member or of a pair. A hard fault closes connections, and others only delay traffic. */
  trouble(members: readonly string[], forMs: number, isHard: boolean, isDrop = false): void {
    const { now } = this.#world
    // The backlog may take as long to drain as the fault lasted.
    this.#troubles.push({
      members,
      fromMs: now,
      untilMs: now + 2 * forMs + (isHard ? AFTERMATH_MS : 0),
      isHard,
      isDrop,
    })
  }

  /** Records the pause of a process, which delays its handshakes as well as its traffic. */
  paused(member: string, forMs: number): void {
    const { now } = this.#world
    this.#pauses.push({ member, fromMs: now, untilMs: now + forMs })
    this.trouble([member], forMs, false)
  }

  begin(from: Process, to: string, sizeBytes: number, mayEnd: Sent['mayEnd'], timeoutMs?: number): Sent {
    this.#noteLatentFault(from, to)
    const pair = `${from.member}/${from.life}>${to}`
    const aheadBytes = (this.#unconfirmedBytes.get(pair) ?? 0) + sizeBytes
    this.#unconfirmedBytes.set(pair, aheadBytes)
    const smallAheadBytes = this.#addSmall(pair, sizeBytes, 1)
    const { now } = this.#world
    const sent: Sent = {
      ...{ number: this.sent.length, from, to, atMs: now, sizeBytes, aheadBytes, smallAheadBytes, mayEnd },
      ...{ lane: 'messages', isBroadcast: false, owedTo: undefined },
      untilMs: timeoutMs === undefined ? undefined : now + timeoutMs,
      ...{ code: undefined, isSettled: false, timesDelivered: 0 },
    }
    this.sent.push(sent)
    return sent
  }

  /**
   * An idle connection reveals that it was dropped, or that its peer has crashed silently, only when it is used again.
   */
  #noteLatentFault(from: Process, to: string): void {
    const ends = [...from.ends].filter(({ remote }) => remote === to)
    if (ends.some(({ isHalfOpen }) => isHalfOpen)) return this.trouble([from.member, to], 0, true)
    if (!ends.some(({ isDropped }) => isDropped) || this.#of({ from, to }, this.#world.now).length > 0) return
    const resumes = this.#of({ from, to }, 0).some(({ isDrop }) => isDrop)
    this.trouble([from.member, to], RECONNECT_MS, !resumes, resumes)
  }

  /** Records that a broadcast did not include a member. */
  excluded(sent: Sent): void {
    this.settled(sent, this.#isSlow(sent) ? 'UNKNOWN_MEMBER' : 'EXCLUDED', false)
  }

  /** Records the outcome of a call. `soon` is set if the call does not wait for a slow handler. */
  settled(sent: Sent, code: string | undefined, soon: boolean): void {
    const { from, to, atMs, mayEnd, untilMs, aheadBytes, number } = sent
    const { now } = this.#world
    sent.isSettled = true
    sent.code = code
    this.count(`${untilMs === undefined ? 'sent' : 'asked'}: ${code ?? 'fine'}`)
    const pair = `${from.member}/${from.life}>${to}`
    this.#unconfirmedBytes.set(pair, this.#unconfirmedBytes.get(pair)! - sent.sizeBytes)
    this.#addSmall(pair, sent.sizeBytes, -1)
    const title = (): string => `${number} to ${to}, sent at ${atMs.toFixed(1)}, ended with ${code ?? 'success'}`
    const isFaulty = code !== undefined && faulty.includes(code)
    const isLate = code === 'TIMEOUT' && this.#isSlow(sent)
    if (!isFaulty) this.check('lossless', mayEnd.includes(code) || isLate, from.member, title)
    else if (code === 'RETAINED' && this.#mayBeSilent(sent)) this.count('broadcasts that stopped waiting')
    else if (code === 'UNREACHABLE' && this.#mayExceedDialTimeout(sent)) this.count('dials that timed out')
    else if (!mayEnd.includes(code))
      this.check('lossless', this.#isTroubled(sent) || this.#couldNotResume(sent), from.member, title)
    const [busy, waiting] = Array.from(this.#busy).findLast(([{ member }]) => member === to) ?? []
    if (code === undefined && busy && sent.timesDelivered === 0) this.#acknowledgedWhileBusy(busy, waiting!, sent)
    else if (code === undefined && !this.#mayHaveDiedUnread(sent))
      this.check('confirmed', sent.timesDelivered > 0, from.member, () => `${title()}, and was not delivered`)
    if (untilMs !== undefined) this.check('settled', now <= untilMs + 1 || this.#isSlow(sent), from.member, title)
    if (!soon || code !== undefined) return
    const troubles = this.#of(sent, atMs - AFTERMATH_MS)
    if (troubles.length > 1 || troubles.some(({ isDrop }) => !isDrop)) return
    const isRequest = untilMs !== undefined
    if (isRequest && sent.sizeBytes > LARGE_BYTES) return
    // A response shares the connection with the peer's own traffic, which is not counted here.
    if (isRequest && this.sent.some((other) => this.#isSmallFlood(other, sent))) return
    const rounds = ROUNDS + (isRequest ? 3 * sent.smallAheadBytes : 2 * aheadBytes) / BYTES_PER_ROUND
    this.check(
      isRequest ? 'interleaved' : 'prompt',
      now - atMs <= (isRequest ? 2 : 3) * this.#latencyMs * rounds + 1 + troubles.length * RECONNECT_MS,
      from.member,
      () => `${title()}, with ${aheadBytes} bytes under way`,
    )
  }

  /** Records that a message, notification or request was delivered to the application. */
  delivered(number: number, sizeBytes: number, from: string, to: Process): void {
    // A broadcast has the number of its first recipient.
    let sent = this.sent[number]
    while (sent?.isBroadcast && sent.to !== to.member) sent = this.sent[sent.number + 1]
    this.count('delivered')
    if (!sent || sent.to !== to.member || sent.from.member !== from || sent.sizeBytes !== sizeBytes)
      return this.check('confirmed', false, to.member, () => `it got ${number} with ${sizeBytes} bytes from ${from}`)
    sent.timesDelivered++
    const isUnsent = sent.code !== undefined && unsent.includes(sent.code)
    this.check('confirmed', !isUnsent, to.member, () => `${number} arrived, though ${from} was told ${sent.code}`)
    this.check('handled-once', sent.timesDelivered === 1, to.member, () => `${number} of ${from} arrived again`)
    // Requests may be queued, so their order is not checked.
    if (sent.untilMs !== undefined) return
    const own = this.#last.get(to) ?? new Map<string, Sent>()
    this.#last.set(to, own)
    const before = own.get(`${from} ${sent.lane}`)
    own.set(`${from} ${sent.lane}`, sent)
    const isLater = before === undefined || before.number < number
    this.check('order', isLater, to.member, () => `${number} of ${from} arrived after ${before?.number}`)
  }

  end(): void {
    for (const { from, isSettled, number, to, atMs } of this.sent)
      if (from.isUp) this.check('settled', isSettled, from.member, () => `${number} to ${to} of ${atMs} has no end`)
    for (const { from, owedTo, number, atMs, timesDelivered } of this.sent) {
      if (!from.isUp || !owedTo?.isUp) continue
      const isTold = timesDelivered > 0 || (this.#gaps.get(owedTo)?.get(from.member) ?? -1) >= atMs
      this.check('broadcasts', isTold, owedTo.member, () => `broadcast ${number} of ${from.member} was lost silently`)
    }
  }

  /** Records a gap. `connectedAtMs` is the time of the first connection between the two processes. */
  gap(from: Process, to: Process, connectedAtMs: number): void {
    const { now } = this.#world
    this.count('gap')
    this.#gaps.set(to, (this.#gaps.get(to) ?? new Map<string, number>()).set(from.member, now))
    const troubles = this.#of({ from, to: to.member }, 0)
    const awayMs = troubles.reduce(
      (sum, { fromMs, untilMs, isHard }) => sum + (untilMs - fromMs - (isHard ? AFTERMATH_MS : 0)) / 2 + DIAL_MS,
      0,
    )
    const broadcasts = this.sent.filter((sent) => sent.isBroadcast && sent.from === from && sent.to === to.member)
    const isExplained =
      awayMs >= RETAINED_MS ||
      troubles.some(({ fromMs }) => fromMs <= connectedAtMs) ||
      broadcasts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > RETAINED_BYTES
    this.check('retained', isExplained, to.member, () => `a gap of ${from.member} after ${awayMs} ms at most`)
  }

  /** Records that a process's application has stopped consuming messages. */
  busy(process: Process): void {
    if (!this.#busy.has(process)) this.#busy.set(process, [])
  }

  /** Records that a process's application has resumed, and checks that all acknowledged messages were delivered. */
  ready(process: Process): void {
    for (const { number, timesDelivered } of this.#busy.get(process) ?? [])
      this.check('confirmed', timesDelivered > 0, process.member, () => `${number} was acknowledged, and then lost`)
    this.#busy.delete(process)
  }

  #acknowledgedWhileBusy(process: Process, waiting: Sent[], sent: Sent): void {
    // A process that has crashed meanwhile has lost its inbox.
    if (!process.isUp) return
    waiting.push(sent)
    const sizeBytes = waiting.reduce((sum, each) => sum + each.sizeBytes, 0)
    const senders = [...new Set(waiting.map(({ from }) => from))]
    const largest = waiting.reduce((most, each) => Math.max(most, each.sizeBytes), 0)
    const limit = INBOX_BYTES + senders.length * (IN_FLIGHT_BYTES + largest)
    // Two members that pause each other accept more data, and a new connection adds another flow-control window.
    const isExcused = this.#busy.size > 1 || senders.some((from) => this.#of({ from, to: sent.to }, 0).length > 1)
    this.check('backpressure', isExcused || sizeBytes <= limit, process.member, () => `${sizeBytes} bytes wait`)
  }

  #mayHaveDiedUnread({ to }: Sent): boolean {
    return Array.from(this.#busy.keys()).some(({ member, isUp }) => member === to && !isUp)
  }

  #isSmallFlood(other: Sent, { from, to, atMs }: Sent): boolean {
    const isOpposite = other.from.member === to && other.to === from.member
    return isOpposite && other.atMs >= atMs - AFTERMATH_MS && other.smallAheadBytes > BYTES_PER_ROUND
  }

  #addSmall(pair: string, sizeBytes: number, sign: number): number {
    const key = `${pair} small`
    const sum = (this.#unconfirmedBytes.get(key) ?? 0) + (sizeBytes > LARGE_BYTES ? 0 : sign * sizeBytes)
    this.#unconfirmedBytes.set(key, sum)
    return sum
  }

  #of({ from, to }: Pick<Sent, 'from' | 'to'>, sinceMs: number): Trouble[] {
    return this.#troubles.filter(
      ({ members, fromMs, untilMs }) =>
        untilMs >= sinceMs &&
        fromMs <= this.#world.now &&
        (members.length === 1
          ? [from.member, to].includes(members[0]!)
          : [from.member, to].every((each) => members.includes(each))),
    )
  }

  /** Whether a connection may have been lost while the message was in flight. */
  #isTroubled(sent: Sent): boolean {
    const all = this.#of(sent, sent.atMs - AFTERMATH_MS)
    const delayMs = all.reduce((sum, { fromMs, untilMs }) => sum + untilMs - fromMs, 0)
    return delayMs >= HARMLESS_MS || all.some(({ isHard, untilMs }) => isHard && untilMs >= sent.atMs)
  }

  /** Whether the call has waited for a whole dial, and pauses have left no time for its handshake. */
  #mayExceedDialTimeout(sent: Sent): boolean {
    return this.#world.now - sent.atMs >= DIAL_MS - 1 && this.#longestHandshakeMs(sent, sent.atMs) >= DIAL_MS
  }

  /** Whether a connection broke, and pauses have left no time for a handshake in the last {@link RESUME_MS}. */
  #couldNotResume(sent: Sent): boolean {
    const sinceMs = this.#world.now - RESUME_MS
    const wasBroken = this.#pausesOf(sent, sinceMs).some((pause) =>
      this.#of(sent, pause.fromMs).some(({ isDrop, fromMs }) => isDrop && fromMs <= sinceMs),
    )
    return wasBroken && this.#longestHandshakeMs(sent, sinceMs) >= RESUME_MS
  }

  #pausesOf({ from, to }: Sent, sinceMs: number): Pause[] {
    return this.#pauses.filter(({ member, untilMs }) => untilMs > sinceMs && [from.member, to].includes(member))
  }

  /** The pauses of both members since `sinceMs`, plus up to 1.5 times the latency in each direction. */
  #longestHandshakeMs(sent: Sent, sinceMs: number): number {
    return this.#pausesOf(sent, sinceMs).reduce(
      (sum, { fromMs, untilMs }) => sum + Math.min(untilMs, this.#world.now) - Math.max(fromMs, sinceMs),
      3 * this.#latencyMs,
    )
  }

  /**
   * Whether the receiver may have been silent so long that a broadcast stopped waiting. The `broadcasts` invariant
   * still applies.
   */
  #mayBeSilent(sent: Sent): boolean {
    const troubles = this.#of(sent, sent.atMs - AFTERMATH_MS)
    const delayMs = troubles.reduce((sum, { fromMs, untilMs }) => sum + untilMs - fromMs, 0)
    return delayMs + 2 * this.#latencyMs >= UNRESPONSIVE_MS
  }

  /** Whether any fault may have delayed the message. */
  #isSlow(sent: Sent): boolean {
    return this.#of(sent, sent.atMs - AFTERMATH_MS).length > 0
  }
}
