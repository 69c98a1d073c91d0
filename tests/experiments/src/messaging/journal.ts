/** What was sent, delivered and answered in one run, and the laws about it. */
import { MAX_VIOLATIONS, type Violation, type World } from '@hearsay/simulator'
import type { Process } from './network.ts'

/** What must hold, by the name of the law. */
export const messagingLaws = {
  order: 'What one member sends to another arrives in the order of sending, and nothing twice',
  settled: 'Every send and every request comes to an end, a request within its time',
  confirmed: 'What was confirmed has been delivered, and what was said not to be sent never is',
  lossless: 'Between members without faults nothing is refused and nothing is lost',
  'handled-once': 'A handler runs at most once for each request, and its answer is that of the request',
  bounded: 'At most half a megabyte, or one larger frame, is on its way to a member that has not confirmed it',
  quiet: 'When everything is over and the idle time, too, no connection, no timer and no handler is left',
  prompt: 'Between members without faults everything is soon confirmed, whatever others do',
  packets: 'A packet on a connection arrives at most once, and a probe or ack that does not arrive is resent',
  'no-exception': 'Nothing throws',
} as const
export type MessagingLaw = keyof typeof messagingLaws

/** Codes that say that nothing was sent. */
const unsent = ['UNKNOWN_MEMBER', 'UNREACHABLE', 'NOT_SUPPORTED']
/** Codes of a fault of the other member or of the network. */
const faulty = [...unsent, 'MEMBER_GONE', 'CONNECTION_LOST']
/** After a fault so much can still go wrong: a stall is noticed after 30 s, later if much is under way. */
const AFTERMATH_MS = 60_000
/** Delays that together are shorter end no connection. */
const HARMLESS_MS = 20_000
/** Round trips that something may take besides those for what is ahead of it. */
const ROUNDS = 8
/** So many bytes go out in one round trip at least, if so many wait. */
const BYTES_PER_ROUND = 200_000

/** One message, notification or request. */
export interface Sent {
  readonly number: number
  readonly from: Process
  readonly to: string
  readonly atMs: number
  readonly sizeBytes: number
  /** Bytes to the same member that were not confirmed then, its own among them. */
  readonly aheadBytes: number
  /** Set for a request: its last moment. */
  readonly untilMs: number | undefined
  /** Codes besides those of faults that it may end with. `undefined`: success. */
  readonly mayEnd: readonly (string | undefined)[]
  code: string | undefined
  isSettled: boolean
  timesDelivered: number
}

interface Trouble {
  readonly members: readonly string[]
  readonly fromMs: number
  readonly untilMs: number
  readonly isHard: boolean
}

export class Journal {
  readonly violations: Violation[] = []
  /** How often each law was put to the test. */
  readonly evaluations: Record<string, number> = {}
  readonly counts: Record<string, number> = {}
  readonly sent: Sent[] = []
  readonly #world: World
  readonly #latencyMs: number
  readonly #troubles: Trouble[] = []
  readonly #unconfirmedBytes = new Map<string, number>()
  /** The last that each process has got of each member. */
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

  /** A fault of one member, or of a pair. A hard one ends connections; others delay. */
  trouble(members: readonly string[], forMs: number, isHard: boolean): void {
    const { now } = this.#world
    // What waits is late for as long again.
    this.#troubles.push({ members, fromMs: now, untilMs: now + 2 * forMs + (isHard ? AFTERMATH_MS : 0), isHard })
  }

  begin(from: Process, to: string, sizeBytes: number, mayEnd: Sent['mayEnd'], timeoutMs?: number): Sent {
    const pair = `${from.member}/${from.life}>${to}`
    const aheadBytes = (this.#unconfirmedBytes.get(pair) ?? 0) + sizeBytes
    this.#unconfirmedBytes.set(pair, aheadBytes)
    const { now } = this.#world
    const sent: Sent = {
      ...{ number: this.sent.length, from, to, atMs: now, sizeBytes, aheadBytes, mayEnd },
      untilMs: timeoutMs === undefined ? undefined : now + timeoutMs,
      ...{ code: undefined, isSettled: false, timesDelivered: 0 },
    }
    this.sent.push(sent)
    return sent
  }

  /** `soon`: it does not wait for a handler that takes its time. */
  settled(sent: Sent, code: string | undefined, soon: boolean): void {
    const { from, to, atMs, mayEnd, untilMs, aheadBytes, number } = sent
    const { now } = this.#world
    sent.isSettled = true
    sent.code = code
    this.count(`${untilMs === undefined ? 'sent' : 'asked'}: ${code ?? 'fine'}`)
    const pair = `${from.member}/${from.life}>${to}`
    this.#unconfirmedBytes.set(pair, this.#unconfirmedBytes.get(pair)! - sent.sizeBytes)
    const title = (): string => `${number} to ${to}, sent at ${atMs.toFixed(1)}, ended with ${code ?? 'success'}`
    const isFaulty = code !== undefined && faulty.includes(code)
    const isLate = code === 'TIMEOUT' && this.#isSlow(sent)
    if (!isFaulty) this.check('lossless', mayEnd.includes(code) || isLate, from.member, title)
    else if (!mayEnd.includes(code)) this.check('lossless', this.#isTroubled(sent), from.member, title)
    if (code === undefined)
      this.check('confirmed', sent.timesDelivered > 0, from.member, () => `${title()}, and was not delivered`)
    if (untilMs !== undefined) this.check('settled', now <= untilMs + 1 || this.#isSlow(sent), from.member, title)
    if (!soon || code !== undefined || this.#isSlow(sent)) return
    const rounds = ROUNDS + aheadBytes / BYTES_PER_ROUND
    this.check(
      'prompt',
      now - atMs <= 3 * this.#latencyMs * rounds + 1,
      from.member,
      () => `${title()}, with ${aheadBytes} bytes under way`,
    )
  }

  /** A message, a notification or a request was handed to the application. */
  delivered(number: number, sizeBytes: number, from: string, to: Process): void {
    const sent = this.sent[number]
    this.count('delivered')
    if (!sent || sent.to !== to.member || sent.from.member !== from || sent.sizeBytes !== sizeBytes)
      return this.check('confirmed', false, to.member, () => `it got ${number} with ${sizeBytes} bytes from ${from}`)
    sent.timesDelivered++
    const isUnsent = sent.code !== undefined && unsent.includes(sent.code)
    this.check('confirmed', !isUnsent, to.member, () => `${number} arrived, though ${from} was told ${sent.code}`)
    this.check('handled-once', sent.timesDelivered === 1, to.member, () => `${number} of ${from} arrived again`)
    // Requests may wait for their turn.
    if (sent.untilMs !== undefined) return
    const own = this.#last.get(to) ?? new Map<string, Sent>()
    this.#last.set(to, own)
    const before = own.get(from)
    own.set(from, sent)
    const isLater = before === undefined || before.number < number
    this.check('order', isLater, to.member, () => `${number} of ${from} arrived after ${before?.number}`)
  }

  end(): void {
    for (const { from, isSettled, number, to, atMs } of this.sent)
      if (from.isUp) this.check('settled', isSettled, from.member, () => `${number} to ${to} of ${atMs} has no end`)
  }

  #of({ from, to }: Sent, sinceMs: number): Trouble[] {
    return this.#troubles.filter(
      ({ members, fromMs, untilMs }) =>
        untilMs >= sinceMs &&
        fromMs <= this.#world.now &&
        (members.length === 1
          ? [from.member, to].includes(members[0]!)
          : [from.member, to].every((each) => members.includes(each))),
    )
  }

  /** Whether a connection may have been lost while it was under way. */
  #isTroubled(sent: Sent): boolean {
    const all = this.#of(sent, sent.atMs - AFTERMATH_MS)
    const delayMs = all.reduce((sum, { fromMs, untilMs }) => sum + untilMs - fromMs, 0)
    return delayMs >= HARMLESS_MS || all.some(({ isHard, untilMs }) => isHard && untilMs >= sent.atMs)
  }

  /** Whether there was any fault. */
  #isSlow(sent: Sent): boolean {
    return this.#of(sent, sent.atMs - AFTERMATH_MS).length > 0
  }
}
