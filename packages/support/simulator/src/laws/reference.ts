/**
 * A minimal reference implementation of the protocol, which computes the records that a member must hold after the
 * messages that it has received. It has no optimizations, encoding or I/O, and shares no code with the machine.
 */
import type { MemberStatus, Policy, Tuning } from '@hearsay/membership'
import type { Claim } from './claims.ts'

/** A suspicion in progress. */
export interface ReferenceEpisode {
  readonly accuser: string
  readonly startedAtMs: number
  /** Number of confirmations at which the timeout reaches its minimum. */
  readonly expected: number
  readonly minMs: number
  readonly maxMs: number
  readonly confirmers: Set<string>
  /** Whether the suspicion may also end at its minimum timeout, because another member announced the same address. */
  isOpen: boolean
  deadlineMs: number
  /** When the suspect last acknowledged a probe or sent data. */
  heardAtMs?: number
}

/** Returns the time before which a suspect that has responded must not be declared dead. */
export const extendedDeadlineOf = ({ heardAtMs, startedAtMs, minMs, maxMs }: ReferenceEpisode): number =>
  heardAtMs === undefined ? Number.NEGATIVE_INFINITY : Math.min(heardAtMs + minMs, startedAtMs + maxMs)

export interface ReferenceRecord {
  readonly name: string
  status: MemberStatus
  incarnation: number
  /** Highest incarnation of any accepted message. */
  evidence: number
  address: string
  sinceMs: number
  episode: ReferenceEpisode | undefined
}

/** Options that affect the expected state. */
export interface ReferenceOptions {
  readonly tuning: Tuning
  readonly policy: Pick<
    Policy,
    'incarnationCeiling' | 'evidenceMemory' | 'provenTakeover' | 'directGoodbye' | 'verifiedDeaths'
  >
}

const ACCUSATIONS_FROM = 2 ** 32 - 2 ** 16
const ALIVES_TO = 2 ** 32 - 2

/** Lifetime of a tombstone, as a multiple of the gossip-to-the-dead period. */
const TOMBSTONE_FACTOR = 10

interface Tombstone {
  readonly evidence: number
  readonly address: string
  readonly untilMs: number
}

/** A reference model of one member's records of its peers. It excludes the member's own record. */
export class Reference {
  readonly records = new Map<string, ReferenceRecord>()
  /** Members with an address conflict, until they are reaped. They may be probed ahead of schedule. */
  readonly contested = new Set<string>()
  /** Tombstones of reaped members, by name. */
  readonly #forgotten = new Map<string, Tombstone>()
  readonly #options: ReferenceOptions
  readonly #self: string

  constructor(self: string, options: ReferenceOptions) {
    this.#self = self
    this.#options = options
  }

  /** Number of records, including the member's own. This is the `n` in every formula. */
  get size(): number {
    return this.records.size + 1
  }

  /** Returns the highest incarnation accepted for a name, or 0 if it has no record. */
  evidenceOf(name: string): number {
    return this.records.get(name)?.evidence ?? 0
  }

  /** Whether an alive message is ignored, because it only precedes a leave that the record accepts without it. */
  isNeedlessRevival({ type, node, incarnation }: Claim, next: Claim | undefined): boolean {
    if (type !== 'alive' || node === this.#self || !this.#options.policy.provenTakeover) return false
    const isLeaveNext = next?.type === 'dead' && next.node === node && next.from === node
    return isLeaveNext && next.incarnation === incarnation && this.records.get(node)?.status !== 'dead'
  }

  hear(claim: Claim, now: number): void {
    if (claim.node === this.#self) return
    if (claim.type === 'alive') return this.#alive(claim, now)
    const record = this.records.get(claim.node)
    if (!record || (this.#options.policy.incarnationCeiling && claim.incarnation >= ACCUSATIONS_FROM)) return
    if (claim.incarnation < record.incarnation) return
    const isLeftAgain = record.status === 'left' && claim.type === 'dead' && claim.from === claim.node
    if (isLeftAgain && this.#options.policy.provenTakeover && claim.incarnation > record.evidence)
      record.incarnation = record.evidence = claim.incarnation
    if (this.#options.policy.evidenceMemory) record.evidence = Math.max(record.evidence, claim.incarnation)
    if (record.status === 'dead' || record.status === 'left') return
    if (claim.type === 'suspect' && record.episode) this.#confirm(record.episode, claim.from)
    else if (this.#isUnverified(record, claim, now)) this.#doubt(record, claim, now)
    else this.#accuse(record, claim, now)
  }

  /** Whether a claim announces a live member's name from another address, with an incarnation that is not newer. */
  isOlderClaim({ type, node, address, incarnation }: Claim): boolean {
    const record = this.records.get(node)
    if (type !== 'alive' || !this.#options.policy.provenTakeover || !record || record.address === address) return false
    return (record.status === 'alive' || record.status === 'suspect') && incarnation <= record.incarnation
  }

  /** Records an address conflict for a member, because the process behind an older claim is running. */
  claimantAnswered(name: string): void {
    const record = this.records.get(name)
    if (record?.status === 'alive' || record?.status === 'suspect') this.#contest(record)
  }

  /** Whether a claim is a death that the local probe, sent halfway to the minimum timeout, has not yet confirmed. */
  #isUnverified({ episode }: ReferenceRecord, { type, node, from }: Claim, now: number): boolean {
    const { policy, tuning } = this.#options
    if (type !== 'dead' || from === node || !policy.verifiedDeaths || tuning.probe.intervalMs <= 0) return false
    return !episode || now < episode.startedAtMs + episode.minMs / 2 + tuning.probe.timeoutMs
  }

  /** Turns an unverified death into a suspicion that ends at its minimum timeout. */
  #doubt(record: ReferenceRecord, claim: Claim, now: number): void {
    if (record.episode) this.#confirm(record.episode, claim.from)
    else this.#accuse(record, { ...claim, type: 'suspect' }, now, true)
    const episode = record.episode!
    episode.deadlineMs = Math.min(episode.deadlineMs, episode.startedAtMs + episode.minMs)
  }

  /** Returns the record whose suspicion expires first, if any. */
  firstToExpire(): ReferenceRecord | undefined {
    let first: ReferenceRecord | undefined
    for (const record of this.records.values())
      if (record.episode && (!first?.episode || record.episode.deadlineMs < first.episode.deadlineMs)) first = record
    return first
  }

  /** Applies the expiry of a suspicion. */
  expire(record: ReferenceRecord, now: number): void {
    const { name: node, incarnation } = record
    this.#accuse(record, { type: 'dead', node, incarnation, from: this.#self }, now)
  }

  forget(name: string, now: number): void {
    const record = this.records.get(name)
    const untilMs = now + TOMBSTONE_FACTOR * this.#options.tuning.gossip.toTheDeadMs
    if (record && this.#options.policy.evidenceMemory)
      this.#forgotten.set(name, { evidence: record.evidence, address: record.address, untilMs })
    this.records.delete(name)
    this.contested.delete(name)
  }

  /** Returns whether a member is at an address, or was there when it was reaped. */
  wasAt(name: string, address: string): boolean {
    return (this.records.get(name)?.address ?? this.#forgotten.get(name)?.address) === address
  }

  /** Copies the machine's record into the model, initially and after a mismatch. */
  adopt(
    name: string,
    belief: Pick<ReferenceRecord, 'status' | 'incarnation' | 'address' | 'sinceMs'> | undefined,
  ): void {
    if (belief === undefined) {
      this.records.delete(name)
      return
    }
    const before = this.records.get(name)
    const { status, incarnation, address, sinceMs } = belief
    const evidence = Math.max(incarnation, before?.address === address ? before.evidence : 0)
    const episode = status === 'suspect' ? (before?.episode ?? this.#episode(name, sinceMs, true)) : undefined
    this.records.set(name, { name, status, incarnation, evidence, address, sinceMs, episode })
  }

  #alive(claim: Claim, now: number): void {
    const { node: name, incarnation, address } = claim
    if (address === undefined || (this.#options.policy.incarnationCeiling && incarnation > ALIVES_TO)) return
    const record = this.records.get(name)
    if (!record) return this.#newcomer(name, incarnation, address, now)
    const moved = record.address !== address
    if (moved ? !this.#moves(record, claim, now) : incarnation <= record.evidence) return
    if (record.status === 'dead' || record.status === 'left') this.#contestAddress(address)
    if (record.status !== 'alive') record.sinceMs = now
    record.status = 'alive'
    record.episode = undefined
    record.incarnation = incarnation
    // A new address resets the highest accepted incarnation.
    record.evidence = moved ? incarnation : Math.max(record.evidence, incarnation)
    record.address = address
  }

  #newcomer(name: string, incarnation: number, address: string, now: number): void {
    if (incarnation === 0) return
    const stone = this.#forgotten.get(name)
    // Ignore a stale message about a reaped member.
    if (stone && stone.untilMs > now && stone.address === address && incarnation <= stone.evidence) return
    this.#forgotten.delete(name)
    this.#contestAddress(address)
    const evidence = incarnation
    this.records.set(name, { name, status: 'alive', incarnation, evidence, address, sinceMs: now, episode: undefined })
  }

  /** Records an address conflict for the members at an address, because another member has appeared there. */
  #contestAddress(address: string): void {
    if (!this.#options.policy.provenTakeover) return
    for (const each of this.records.values()) if (each.address === address) this.#contest(each)
  }

  /**
   * Records an address conflict for a member. It may then be probed ahead of schedule, and its suspicion may end early.
   */
  #contest({ name, episode }: ReferenceRecord): void {
    this.contested.add(name)
    if (episode) episode.isOpen = true
  }

  /** Whether a known name may move to another address immediately. */
  #moves(record: ReferenceRecord, claim: Claim, now: number): boolean {
    const { provenTakeover } = this.#options.policy
    // A member that left is first pinged to verify that it is gone.
    if (this.#reclaimable(record, now)) return !(provenTakeover && record.status === 'left')
    if (provenTakeover && claim.incarnation > record.incarnation) this.#contest(record)
    return false
  }

  #reclaimable({ status, sinceMs }: ReferenceRecord, now: number): boolean {
    const { deadNodeReclaimMs } = this.#options.tuning
    return status === 'left' || (status === 'dead' && deadNodeReclaimMs > 0 && now - sinceMs > deadNodeReclaimMs)
  }

  /** Applies a suspect or dead message to a record. */
  #accuse(record: ReferenceRecord, claim: Omit<Claim, 'address' | 'meta'>, now: number, isFixed = false): void {
    const { type, node, from, incarnation } = claim
    if (type === 'dead' && from !== node && record.episode && extendedDeadlineOf(record.episode) > now) {
      record.episode.deadlineMs = extendedDeadlineOf(record.episode)
      return
    }
    record.status = type === 'suspect' ? 'suspect' : from === node ? 'left' : 'dead'
    record.incarnation = incarnation
    record.evidence = Math.max(record.evidence, incarnation)
    record.sinceMs = now
    record.episode = type === 'suspect' ? this.#episode(from, now, this.contested.has(node), isFixed) : undefined
  }

  #episode(accuser: string, now: number, isOpen: boolean, isFixed = false): ReferenceEpisode {
    const { suspicion, probe } = this.#options.tuning
    const n = this.size
    const wanted = Math.max(0, suspicion.multiplier - 2)
    const left = [...this.records.values()].filter(({ status }) => status === 'left').length
    const possibleConfirmers = n - 2 - (this.#options.policy.directGoodbye ? left : 0)
    const expected = isFixed || possibleConfirmers < wanted ? 0 : wanted
    const minMs = (suspicion.multiplier * Math.floor(Math.max(1, Math.log10(n)) * 1000) * probe.intervalMs) / 1000
    const maxMs = suspicion.maxTimeoutMultiplier * minMs
    const deadlineMs = now + (expected > 0 ? maxMs : minMs)
    return { accuser, startedAtMs: now, expected, minMs, maxMs, confirmers: new Set(), isOpen, deadlineMs }
  }

  #confirm(episode: ReferenceEpisode, accuser: string): void {
    const { expected, confirmers, minMs, maxMs, startedAtMs } = episode
    if (confirmers.size >= expected || accuser === episode.accuser || confirmers.has(accuser)) return
    confirmers.add(accuser)
    const share = Math.log(confirmers.size + 1) / Math.log(expected + 1)
    const timeoutMs = Math.max(minMs, Math.floor(maxMs - share * (maxMs - minMs)))
    episode.deadlineMs = Math.min(episode.deadlineMs, startedAtMs + timeoutMs)
  }
}
