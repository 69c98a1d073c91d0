/**
 * Tracks each machine's records before and after every input, the records that the reference model expects, and the
 * input's messages. Computed once for all checkers. An input costs time proportional to the members that it names, plus
 * an occasional full table scan.
 */
import { improved, type Member, type MemberStatus, type Policy, type Tuning } from '@hearsay/membership'
import type { Deadline, Effect, ExchangeId, Input, Machine } from '@hearsay/membership/internal'
import type { Forecast } from '../faults/forecast.ts'
import type { SimNode } from '../node.ts'
import type { Observer } from '../observer.ts'
import { sameBytes } from '../overlay/storage.ts'
import { Appointments } from './appointments.ts'
import { ClaimantPings } from './claimant-pings.ts'
import { type Claim, claimsOf, heard, isInquiry, isQuiet, isRoutine, isUnasked, ofPacket } from './claims.ts'
import { Interest } from './interest.ts'
import { idleStep, type ProbeStep, Probes } from './probes.ts'
import { extendedDeadlineOf, Reference, type ReferenceRecord } from './reference.ts'
import { SuspectResponses } from './suspect-responses.ts'

/** The configuration against which invariants are checked. */
export interface Setting {
  readonly tuning: Tuning
  /** The members' policy. Default: all corrections are enabled. */
  readonly policy?: Partial<Policy>
  /** Returns a member's policy, for clusters with mixed policies. */
  readonly policyOf?: (node: SimNode) => Partial<Policy> | undefined
  /** Packet capacity in bytes, excluding label and encryption overhead. Default 1400. */
  readonly packetBytes?: number
  /** All members, whatever their state. Default: none, in which case cluster-wide invariants are not checked. */
  readonly nodes?: readonly SimNode[]
  /**
   * The planned faults and the end of the run. Default: unknown, in which case invariants that require the absence of
   * faults are not checked.
   */
  readonly forecast?: Forecast
}

/** A member record that an input referred to or changed. */
export interface Touched {
  readonly name: string
  readonly isSelf: boolean
  readonly before: Member | undefined
  readonly after: Member | undefined
  /** The record that the reference model expects. Not set for the member's own record. */
  readonly expected: Readonly<ReferenceRecord> | undefined
  /** Highest incarnation accepted before the input. */
  readonly evidenceBefore: number
  /** The input's alive, suspect and dead messages about this member, in order. */
  readonly claims: readonly Claim[]
  /** Whether more than one outcome is allowed. */
  readonly open: boolean
}

/** The observed state of one member process. */
export interface View {
  readonly node: SimNode
  readonly life: number
  readonly self: string
  readonly records: ReadonlyMap<string, Member>
  readonly reference: Reference
  readonly probes: Probes
  /** The member's status in its own table. */
  readonly status: MemberStatus
  /** Health score before the current input. */
  readonly score: number
  readonly stopped: boolean
  /** Whether the process has been observed since before its first request. */
  readonly isWhole: boolean
  /** The push/pulls in flight that the process initiated. */
  readonly meetings: ReadonlySet<ExchangeId>
}

interface OwnView extends View {
  readonly records: Map<string, Member>
  readonly meetings: Set<ExchangeId>
  score: number
  stopped: boolean
  inputs: number
  /**
   * Streams that only query which members are at an address, each with the suspects whose refutation it fetches.
   * Nothing else in their replies may be merged.
   */
  readonly inquiries: Map<ExchangeId, readonly Member[]>
  readonly responses: SuspectResponses
  readonly claimantPings: ClaimantPings
  incarnation: number
  status: MemberStatus
}

/** Number of inputs to a machine between two full scans of its records. */
const SWEEP_EVERY = 512

const noClaims: readonly Claim[] = []
const untouched: readonly Touched[] = []

/** Tracks each member's expected state. It observes every input before the cluster's checkers do. */
export class Beliefs implements Observer {
  readonly setting: Setting
  readonly packetBytes: number
  readonly nodes: readonly SimNode[]
  readonly #views = new WeakMap<Machine, OwnView>()
  readonly #policies = new WeakMap<SimNode, Policy>()
  readonly #current = new Map<number, OwnView>()
  /** World time of the current observation, in milliseconds. */
  worldMs = 0
  /** The member that received the current input. */
  view!: View
  /** The records that the input touched, starting with the member's own. Empty if nothing can have changed. */
  touched: readonly Touched[] = []
  /** The expired deadline, if the input is a deadline. */
  due: Deadline | undefined
  probe: ProbeStep = idleStep
  /** Health score before the input. */
  scoreBefore = 0
  /** Whether the input contains only replies that match no pending ping. */
  isUnasked = false
  /** The consequences of the input, as {@link Interest} bits. */
  facts = 0
  /** Machines that were already running when observation began. */
  readonly strangers = new Set<Machine>()
  /** Checks scheduled for a later world time. */
  readonly appointments = new Appointments()
  /** Records that changed although no input referred to them, as found by the last full table scan. */
  strays: readonly string[] = []
  /** Whether a full table scan followed this input. */
  swept = false

  constructor(setting: Setting) {
    this.setting = setting
    this.packetBytes = setting.packetBytes ?? 1400
    this.nodes = setting.nodes ?? []
  }

  policyOf(node: SimNode): Policy {
    return this.#policies.getOrInsertComputed(node, () => ({
      ...improved,
      ...this.setting.policy,
      ...this.setting.policyOf?.(node),
    }))
  }

  /** Returns the view of a member's current process, or `undefined` before its first input. */
  viewOf(node: SimNode): View | undefined {
    return this.#views.get(node.machine)
  }

  /** Returns the views of all current and past processes. */
  views(): Iterable<View> {
    return this.#current.values()
  }

  beforeInput(node: SimNode, input: Input): void {
    const view = this.#open(node)
    this.view = view
    this.scoreBefore = view.score
    this.due = input.kind === 'deadline' ? node.machine.nextDeadline() : undefined
    this.isUnasked = input.kind === 'packet' && isUnasked(input.messages, view)
  }

  afterInput(node: SimNode, input: Input, effects: readonly Effect[], now: number): void {
    const view = this.#open(node)
    this.view = view
    let claims = view.stopped ? noClaims : claimsOf(input, view.self)
    if (input.kind === 'packet' && claims.length > 1)
      claims = claims.filter((claim, index, all) => !view.reference.isNeedlessRevival(claim, all[index + 1]))
    if (input.kind === 'stream-reply' || input.kind === 'stream-failed') {
      const suspects = view.inquiries.get(input.exchange)
      view.inquiries.delete(input.exchange)
      if (suspects) claims = claims.filter((claim) => suspects.some((suspect) => isAliveOf(claim, suspect)))
    }
    for (const effect of effects)
      if (effect.kind === 'open-stream' && isInquiry(effect.message))
        view.inquiries.set(effect.exchange, this.#ackingSuspects(node, input, effect.to))
    if (input.kind === 'stop') view.stopped = true
    view.claimantPings.received(input)
    // Claims come first, because they determine which of the sent pings are probes.
    const heardEvidence = claims.length === 0 ? undefined : this.#applyClaims(view, claims, effects, now)
    this.probe = view.probes.take(input, this.due, effects, view, now)
    this.facts = this.#factsOf(view, input, effects, claims.length)
    if ((this.facts & Interest.changes) === 0) this.touched = untouched
    else {
      const evidence = heardEvidence ?? this.#applyTimeouts(view, effects, now)
      this.touched = this.#compare(view, effects, claims, evidence, now)
      view.score = node.machine.healthScore
    }
    if (this.due?.reason === 'suspect-probe' && this.policyOf(node).verifiedDeaths) view.responses.probed(effects, now)
    view.responses.received(input, now)
    this.swept = ++view.inputs % SWEEP_EVERY === 0
    this.strays = this.swept ? this.sweep(view) : []
  }

  /** Returns the suspects at an address if the input has an ack, which makes a member fetch their refutation. */
  #ackingSuspects(node: SimNode, input: Input, at: string): Member[] {
    const hasAck = input.kind === 'packet' && input.messages.some(({ type }) => type === 'ack')
    if (!hasAck || !this.policyOf(node).verifiedDeaths) return []
    return node.machine.members().filter(({ status, address }) => status === 'suspect' && address === at)
  }

  #factsOf(view: OwnView, input: Input, effects: readonly Effect[], claims: number): number {
    let facts = this.probe === idleStep ? 0 : Interest.probes
    if (claims > 0 || view.stopped || !isRoutine(input, this.due)) facts |= Interest.changes
    for (let at = 0; at < effects.length; at++) {
      const effect = effects[at]!
      if (effect.kind === 'send-packet') facts |= ofPacket(effect.parts)
      else if (effect.kind === 'open-stream' && effect.message.type === 'push-pull') {
        view.meetings.add(effect.exchange)
        facts |= Interest.news
      } else if (!isQuiet.has(effect.kind)) facts |= Interest.changes
    }
    if (input.kind === 'stream-reply' || input.kind === 'stream-failed') view.meetings.delete(input.exchange)
    if (input.kind === 'packet') for (const { type } of input.messages) facts |= heard[type] ?? 0
    else if (this.due?.reason === 'relay') facts |= Interest.relays
    const { table } = view.node.machine
    const { selfIndex } = table
    if (table.incarnation(selfIndex) !== view.incarnation || table.status(selfIndex) !== view.status) {
      view.incarnation = table.incarnation(selfIndex)
      view.status = table.status(selfIndex)
      facts |= Interest.changes
    }
    return facts
  }

  #open(node: SimNode): OwnView {
    const known = this.#views.get(node.machine)
    if (known) return known
    const { tuning } = this.setting
    const self = node.machine.self.name
    const policy = this.policyOf(node)
    const reference = new Reference(self, { tuning, policy })
    const records = new Map<string, Member>()
    for (const member of node.machine.members()) {
      records.set(member.name, member)
      if (!member.isSelf) reference.adopt(member.name, beliefOf(member))
    }
    const view: OwnView = {
      node,
      life: node.life,
      self,
      records,
      reference,
      probes: new Probes(tuning, policy),
      score: node.machine.healthScore,
      stopped: false,
      isWhole: !node.running?.isUnderWay && !node.running?.isJoining,
      meetings: new Set(),
      inputs: 0,
      inquiries: new Map(),
      responses: new SuspectResponses(reference, tuning.streamTimeoutMs),
      claimantPings: new ClaimantPings(reference),
      incarnation: node.machine.self.incarnation,
      status: node.machine.self.status,
    }
    this.#views.set(node.machine, view)
    if (node.running?.isUnderWay) this.strangers.add(node.machine)
    this.#current.set(node.index, view)
    return view
  }

  /**
   * Applies membership messages to the reference model. Returns the highest incarnation previously accepted for each
   * name.
   */
  #applyClaims(
    { reference, claimantPings }: OwnView,
    claims: readonly Claim[],
    effects: readonly Effect[],
    now: number,
  ): ReadonlyMap<string, number> {
    const evidence = new Map<string, number>()
    for (const claim of claims) {
      evidence.getOrInsertComputed(claim.node, () => reference.evidenceOf(claim.node))
      claimantPings.claimed(claim, effects)
      reference.hear(claim, now)
    }
    return evidence
  }

  /** Applies a failed probe or an expired suspicion to the reference model. Returns the same as `#applyClaims`. */
  #applyTimeouts({ reference, self }: OwnView, effects: readonly Effect[], now: number): ReadonlyMap<string, number> {
    const evidence = new Map<string, number>()
    const { expired, conclusive } = this.probe
    if (expired && conclusive) {
      const { target: node, incarnation } = expired
      evidence.set(node, reference.evidenceOf(node))
      reference.hear({ type: 'suspect', node, incarnation, from: self, address: undefined, meta: undefined }, now)
    }
    const late = this.due?.reason === 'suspicion' ? this.#late(reference, effects, now) : undefined
    if (late) {
      evidence.set(late.name, late.evidence)
      reference.expire(late, now)
    }
    return evidence
  }

  /**
   * Returns the record whose suspicion expired. If several expire at nearly the same time, the machine's choice is
   * accepted.
   */
  #late(reference: Reference, effects: readonly Effect[], now: number): ReferenceRecord | undefined {
    for (const effect of effects) {
      const record = effect.kind === 'event' ? reference.records.get(effect.event.member.name) : undefined
      if (record?.episode) return record
    }
    // An extension emits no event.
    const extendable = [...reference.records.values()].filter(
      ({ episode }) => episode && (episode.isOpen || episode.deadlineMs <= now) && extendedDeadlineOf(episode) > now,
    )
    return extendable.sort((a, b) => a.episode!.deadlineMs - b.episode!.deadlineMs)[0] ?? reference.firstToExpire()
  }

  #compare(
    view: OwnView,
    effects: readonly Effect[],
    claims: readonly Claim[],
    evidence: ReadonlyMap<string, number>,
    now: number,
  ): Touched[] {
    const names = new Set([view.self, ...evidence.keys()])
    for (const effect of effects) {
      if (effect.kind !== 'event') continue
      names.add(effect.event.member.name)
      if (effect.event.type === 'reap') view.reference.forget(effect.event.member.name, now)
    }
    const touched: Touched[] = []
    for (const name of names) {
      const isSelf = name === view.self
      const before = view.records.get(name)
      const after = view.node.machine.member(name)
      if (after) view.records.set(name, after)
      else view.records.delete(name)
      const expected = isSelf ? undefined : view.reference.records.get(name)
      touched.push({
        name,
        isSelf,
        before,
        after,
        // Copy the record, because a mismatch replaces it with the machine's record below.
        expected: expected && { ...expected },
        evidenceBefore: evidence.get(name) ?? expected?.evidence ?? 0,
        claims: claims.length === 0 ? noClaims : claims.filter((claim) => claim.node === name),
        // Several outcomes are valid when the ping to a left member's old address times out and its name may move.
        open: this.due?.reason === 'address-change',
      })
      if (!isSelf && !agrees(expected, after)) view.reference.adopt(name, after && beliefOf(after))
    }
    return touched
  }

  /** Compares every record of one machine, and returns the names of those that changed unobserved. */
  sweep(view: View): readonly string[] {
    const records = view.records as Map<string, Member>
    const strays: string[] = []
    const members = view.node.machine.members()
    for (const member of members) {
      const known = records.get(member.name)
      if (known && sameRecord(known, member)) continue
      strays.push(member.name)
      records.set(member.name, member)
      if (!member.isSelf) view.reference.adopt(member.name, beliefOf(member))
    }
    if (members.length === records.size) return strays
    const names = new Set(members.map((member) => member.name))
    for (const name of [...records.keys()]) {
      if (names.has(name)) continue
      strays.push(name)
      records.delete(name)
      view.reference.adopt(name, undefined)
    }
    return strays
  }
}

const isAliveOf = (claim: Claim, { name, address }: Member): boolean =>
  claim.type === 'alive' && claim.node === name && claim.address === address

const beliefOf = ({ status, incarnation, address, statusSinceMs }: Member) => ({
  status,
  incarnation,
  address,
  sinceMs: statusSinceMs,
})

/** Returns whether a machine's record matches the expected one. */
export function agrees(expected: Readonly<ReferenceRecord> | undefined, after: Member | undefined): boolean {
  if (!expected || !after) return expected === undefined && after === undefined
  return (
    expected.status === after.status && expected.incarnation === after.incarnation && expected.address === after.address
  )
}

/** Returns whether two snapshots of a member describe the same record. */
export function sameRecord(a: Member, b: Member): boolean {
  return (
    a.status === b.status &&
    a.incarnation === b.incarnation &&
    a.address === b.address &&
    a.statusSinceMs === b.statusSinceMs &&
    sameBytes(a.meta, b.meta)
  )
}
