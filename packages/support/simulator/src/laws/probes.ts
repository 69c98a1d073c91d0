/** Reconstructs one member's probes from its packets, streams and deadlines. */
import type { Policy, Tuning } from '@hearsay/membership'
import type { Deadline, Effect, Input } from '@hearsay/membership/internal'
import type { Part } from '@hearsay/wire'

/** One probe. Times refer to the member's own clock. */
export interface ProbeRound {
  readonly seqNo: number
  readonly target: string
  /** The target's recorded incarnation when the probe started. */
  readonly incarnation: number
  readonly startedAtMs: number
  readonly deadlineMs: number
  /** Endpoints of the relays that were asked, in order. */
  readonly relays: string[]
  expectedNacks: number
  readonly nackedBy: Set<string>
  exchange: number | undefined
  contacted: boolean
  /** Longest event loop lag reported during the probe. */
  lagMs: number
}

/** The effect of one input on a member's probes. */
export interface ProbeStep {
  readonly began: readonly ProbeRound[]
  /** Probes that started while another was in flight. */
  readonly overlapping: readonly ProbeRound[]
  /** The probe that timed out with this input. */
  readonly expired: ProbeRound | undefined
  /** Whether the target must be suspected: no ack arrived, and the member was not stalled. */
  readonly conclusive: boolean
  /** The probe that an ack in this input acknowledged. */
  readonly answered: ProbeRound | undefined
  /** The failed probe whose nacks were evaluated with this input. */
  readonly settled: ProbeRound | undefined
}

export const idleStep: ProbeStep = {
  began: [],
  overlapping: [],
  expired: undefined,
  conclusive: false,
  answered: undefined,
  settled: undefined,
}

/** The member's state when a probe starts. */
export interface ProbingView {
  readonly self?: string
  readonly records: ReadonlyMap<string, { readonly incarnation: number; readonly address?: string }>
  /** Health score before the input. */
  readonly score: number
  readonly claimantPings: { readonly seqNo: number | undefined }
}

const none: ProbeRound[] = []

/**
 * Longest expected stall. A resumed process reads its input before handling deadlines, so any deadline may be this
 * late.
 */
const LONGEST_STALL_MS = 60_000

export class Probes {
  readonly #tuning: Tuning
  readonly #policy: Pick<Policy, 'lagAwareness' | 'earlyNacks'>
  readonly #unsettled: ProbeRound[] = []
  #round: ProbeRound | undefined
  /** The recently sent pings and their send times, by sequence number. */
  readonly #sentPings = new Map<number, { readonly atMs: number; readonly isProbe: boolean }>()
  /** The time at which old pings are next pruned. */
  #forgetsAtMs = 0

  constructor(tuning: Tuning, policy: Pick<Policy, 'lagAwareness' | 'earlyNacks'>) {
    this.#tuning = tuning
    this.#policy = policy
  }

  get current(): ProbeRound | undefined {
    return this.#round
  }

  /** Returns whether a reply with this sequence number can still matter. Call it before passing the reply to `take`. */
  awaits(seqNo: number): boolean {
    if (this.#round?.seqNo === seqNo || this.#unsettled.some((each) => each.seqNo === seqNo)) return true
    const asked = this.#sentPings.get(seqNo)
    return asked !== undefined && !asked.isProbe
  }

  /** Processes one input and its effects. */
  take(input: Input, due: Deadline | undefined, effects: readonly Effect[], view: ProbingView, now: number): ProbeStep {
    const step = this.#applyInput(input, due)
    const { began, overlapping } = effects.length === 0 ? idleStep : this.#watch(input, due, effects, view, now)
    return began.length === 0 ? step : { ...step, began, overlapping }
  }

  #applyInput(input: Input, due: Deadline | undefined): ProbeStep {
    const round = this.#round
    switch (input.kind) {
      case 'packet':
        return this.#packet(input)
      case 'lag':
        if (round) round.lagMs = Math.max(round.lagMs, input.lagMs)
        return idleStep
      case 'stream-reply':
        if (round && input.exchange === round.exchange && input.message.type === 'ack')
          round.contacted ||= input.message.seqNo === round.seqNo
        return idleStep
      case 'deadline':
        if (due?.reason === 'probe-deadline' && round) return this.#expire(round)
        if (due?.reason === 'nack-settle') return { ...idleStep, settled: this.#unsettled.shift() }
        return idleStep
      default:
        return idleStep
    }
  }

  #packet(input: Extract<Input, { kind: 'packet' }>): ProbeStep {
    let answered: ProbeRound | undefined
    for (const message of input.messages) {
      if (message.type === 'ack' && message.seqNo === this.#round?.seqNo) {
        answered = this.#round
        this.#round = undefined
      } else if (message.type === 'nack') {
        const { seqNo } = message
        const round = this.#round?.seqNo === seqNo ? this.#round : this.#unsettled.find((each) => each.seqNo === seqNo)
        if (round && round.nackedBy.size < round.expectedNacks) round.nackedBy.add(input.from)
      }
    }
    return answered ? { ...idleStep, answered } : idleStep
  }

  #expire(round: ProbeRound): ProbeStep {
    this.#round = undefined
    const { timeoutMs } = this.#tuning.probe
    const conclusive = !round.contacted && !(this.#policy.lagAwareness && round.lagMs > timeoutMs / 2)
    if (!conclusive || round.expectedNacks === 0) return { ...idleStep, expired: round, conclusive }
    // Nacks may still be in flight, so they are counted 2.2 probe timeouts after the ping.
    if (!this.#policy.earlyNacks || round.startedAtMs + 2.2 * timeoutMs <= round.deadlineMs)
      return { ...idleStep, expired: round, conclusive, settled: round }
    this.#unsettled.push(round)
    return { ...idleStep, expired: round, conclusive }
  }

  /** Identifies which sent pings are probes, by excluding those requested by the application or by an indirect ping. */
  #watch(
    input: Input,
    due: Deadline | undefined,
    effects: readonly Effect[],
    view: ProbingView,
    now: number,
  ): Pick<ProbeStep, 'began' | 'overlapping'> {
    let began: ProbeRound[] | undefined
    let overlapping: ProbeRound[] = none
    let onBehalf: Map<string, number> | undefined
    let { score } = view
    for (const effect of effects) {
      if (effect.kind === 'health') score = effect.score
      if (effect.kind === 'open-stream' && effect.message.type === 'ping') {
        if (this.#round?.seqNo === effect.message.seqNo) this.#round.exchange = effect.exchange
      }
      const message = effect.kind === 'send-packet' ? effect.parts[0]?.message : undefined
      if (effect.kind !== 'send-packet' || !message) continue
      if (message.type === 'indirect-ping' && this.#round?.seqNo === message.seqNo) {
        this.#round.relays.push(effect.to)
        if (message.nack) this.#round.expectedNacks++
      }
      // A ping that follows a leave message confirms its delivery, and is not a probe.
      const behind = message.type === 'dead' && input.kind === 'leave' ? effect.parts[1]?.message : undefined
      if (behind?.type === 'ping') this.#remember(behind.seqNo, false, now)
      if (message.type !== 'ping') continue
      onBehalf ??= new Map()
      // A ping for the member's own name at another address checks for a name conflict.
      const checksOwnName = message.node === view.self && effect.to !== view.records.get(message.node)?.address
      const isProbe =
        due?.reason !== 'suspect-probe' &&
        !explained(input, message.node, onBehalf) &&
        !verifiesDeparture(effect.parts) &&
        !checksOwnName &&
        message.seqNo !== view.claimantPings.seqNo
      this.#remember(message.seqNo, isProbe, now)
      if (!isProbe) continue
      const round: ProbeRound = {
        seqNo: message.seqNo,
        target: message.node,
        incarnation: view.records.get(message.node)?.incarnation ?? 0,
        startedAtMs: now,
        deadlineMs: now + this.#tuning.probe.intervalMs * (score + 1),
        relays: [],
        expectedNacks: 0,
        nackedBy: new Set(),
        exchange: undefined,
        contacted: false,
        lagMs: 0,
      }
      began ??= []
      began.push(round)
      if (this.#round) overlapping = [...overlapping, this.#round]
      this.#round = round
    }
    return began ? { began, overlapping } : idleStep
  }

  #remember(seqNo: number, isProbe: boolean, now: number): void {
    this.#sentPings.set(seqNo, { atMs: now, isProbe })
    if (now < this.#forgetsAtMs) return
    const longest = this.#tuning.probe.intervalMs * this.#tuning.probe.awarenessMaxMultiplier + LONGEST_STALL_MS
    this.#forgetsAtMs = now + longest
    for (const [old, { atMs }] of this.#sentPings) {
      if (now - atMs <= longest) break
      this.#sentPings.delete(old)
    }
  }
}

/**
 * Whether a ping carries its target's leave message. Such a ping verifies the departure when another member announces
 * the same name.
 */
function verifiesDeparture([ping, farewell]: readonly Part[]): boolean {
  const target = ping?.message.type === 'ping' ? ping.message.node : undefined
  return farewell?.message.type === 'dead' && farewell.message.node === target && farewell.message.from === target
}

/** Whether a ping to `node` was requested by the application, or by another member as an indirect ping. */
function explained(input: Input, node: string, onBehalf: Map<string, number>): boolean {
  if (input.kind === 'ping') return true
  if (input.kind !== 'packet') return false
  const used = onBehalf.get(node) ?? 0
  const wanted = input.messages.filter((message) => message.type === 'indirect-ping' && message.node === node).length
  onBehalf.set(node, used + 1)
  return used < wanted
}
