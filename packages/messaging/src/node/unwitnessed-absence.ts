/**
 * Raises a gap after this member was absent from a cluster with memberlist-only members, such as Go programs. A sender
 * can join through them, publish and leave, and they cannot report that afterwards.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { withTimeout } from '@hearsay/runtime/internal'
import type { Messaging } from '../calls/messaging.ts'
import type { MessagingSystem } from '../system.ts'
import { remember } from './departures.ts'

/** Delay of the gap, so that it follows the time in which other members may still list this one as dead. */
const SETTLING_MS = 10_000
/** Deaths that follow each other within this time may be due to one partition. */
const PARTITION_MS = 120_000
const CONTACT_TIMEOUT_MS = 1000
const PINGED_MEMBERS = 8

interface AbsenceHost {
  readonly memberlist: Memberlist
  readonly messaging: Pick<Messaging, 'isMemberlistOnly' | 'open' | 'process' | 'promptMembers'>
  readonly system: MessagingSystem
  gap(member: string): void
  unacknowledged(counts: ReadonlyMap<string, number>): void
}

export class UnwitnessedAbsence {
  readonly #host: AbsenceHost
  /** The time of death of each member that has not returned. */
  readonly #deaths = new Map<string, number>()
  /** The members whose deaths left this one without a majority. They may have forgotten it when they return. */
  #cutOffFrom: ReadonlySet<string> = new Set()
  #disarm: (() => void) | undefined
  #isCheckDue = false
  #hasWarned = false

  constructor(host: AbsenceHost) {
    this.#host = host
    host.memberlist.on('member', (event) => this.#memberChanged(event))
    // A joiner does not list the members that its seed suspects.
    host.memberlist.onSuspected = (by) => this.returned(by)
  }

  /** Called when this member is in contact again with one that had suspected it, or may have. */
  returned(member: string): void {
    const { messaging, system, gap } = this.#host
    // The handshake shows whether the member is memberlist-only.
    if (member !== this.#host.memberlist.name && !messaging.process(member) && !messaging.isMemberlistOnly(member))
      messaging.open(member)
    const find = (): string | undefined =>
      [member, ...this.#liveNames()].find((name) => messaging.isMemberlistOnly(name))
    const known = find()
    this.#disarm ??= system.arm(SETTLING_MS, () => {
      this.#disarm = undefined
      const named = known ?? find()
      if (named !== undefined) gap(named)
    })
  }

  /** Called for each broadcast and topic message. Receivers may have joined through members that are out of reach. */
  addressed(): void {
    if (!this.#isCheckDue) return
    this.#isCheckDue = false
    const { memberlist, messaging, unacknowledged } = this.#host
    const live = this.#liveNames()
    const suspects = live.filter((name) => memberlist.member(name)?.status === 'suspect')
    const lost = [...new Set([...suspects, ...this.#cutOffFrom, ...this.#recentlyDead()])]
    const isCutOff = lost.length >= live.length - suspects.length && !lost.some((name) => messaging.process(name))
    if (isCutOff && !this.#hasWarned) unacknowledged(new Map(lost.map((name) => [name, 1])))
    this.#hasWarned = isCutOff
  }

  /**
   * Called when a sender leaves without a hearsay peer. Receivers may have joined through the memberlist-only members,
   * so after an outage this fetches the member list of one. Returns their names if none answers.
   */
  async confirmContact(signal: AbortSignal): Promise<string[]> {
    const { memberlist, messaging, system } = this.#host
    const live = this.#liveNames().filter((name) => messaging.isMemberlistOnly(name))
    if (signal.aborted || messaging.promptMembers().length > 0) return []
    const reached = await withTimeout(system, CONTACT_TIMEOUT_MS, signal, (limit) =>
      Promise.any(
        live.slice(0, PINGED_MEMBERS).map((name) => memberlist.ping(name, { signal: limit }).then(() => name)),
      ),
    ).catch(() => undefined)
    const isDisturbed =
      this.#disarm || this.#deaths.size > 0 || live.some((name) => memberlist.member(name)?.status === 'suspect')
    if (reached !== undefined && !isDisturbed) return []
    // A push/pull also passes where only UDP is blocked.
    const peer = reached ?? live[0]
    const isExchanged =
      peer !== undefined &&
      (await withTimeout(system, CONTACT_TIMEOUT_MS, signal, (limit) =>
        memberlist.exchangeWith(peer, { signal: limit }),
      ).catch(() => false))
    return reached !== undefined || isExchanged ? [] : [...live, ...this.#cutOffFrom]
  }

  close(): void {
    this.#disarm?.()
    // Keeps later events from starting the timer.
    this.#disarm = () => {}
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    if (isSelf) return
    this.#isCheckDue = true
    if (type === 'alive' || type === 'join') this.#hasWarned = false
    if (type === 'fail') this.#died(name)
    if (type !== 'join') return
    // A memberlist-only member does not say whether it has restarted, or has had other company meanwhile.
    if (this.#deaths.delete(name) && !this.#host.messaging.process(name)) this.returned(name)
    if (this.#cutOffFrom.size === 0) return
    // A new name may be on either side, so the partition ends with a known one, or once the dead are outnumbered.
    if (this.#cutOffFrom.has(name) || this.#liveNames().length > this.#cutOffFrom.size) this.#cutOffFrom = new Set()
    this.returned(name)
  }

  #died(name: string): void {
    remember(this.#deaths, name, this.#host.system.now())
    const dead = this.#recentlyDead()
    if (dead.length < this.#liveNames().length) return
    // A side that consists of hearsay members has witnesses.
    if (!dead.every((member) => this.#host.messaging.process(member))) this.#cutOffFrom = new Set(dead)
  }

  #recentlyDead(): string[] {
    const now = this.#host.system.now()
    return [...this.#deaths].flatMap(([member, atMs]) => (now - atMs <= PARTITION_MS ? [member] : []))
  }

  /** The live members, including this one. */
  #liveNames(): string[] {
    return this.#host.memberlist
      .members()
      .flatMap(({ name, status }) => (status === 'alive' || status === 'suspect' ? [name] : []))
  }
}
