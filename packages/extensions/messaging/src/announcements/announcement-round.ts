/**
 * One pass over the live members that makes each of them list this one. It includes the members that it discovers on
 * the way, and an unresponsive member delays no other.
 */
import type { Member, Memberlist } from '@hearsay/membership'
import { deferred, runsHearsay, whenAborted } from '@hearsay/runtime/internal'
import type { BroadcastResult } from '../calls/call-types.ts'
import { isLive } from '../live-members.ts'
import { MAX_FULLY_CONNECTED_MEMBERS } from '../sessions/packet-carrier.ts'

/** Maximum number of members that are contacted concurrently. */
export const MAX_ANNOUNCEMENTS_AT_ONCE = 64
/**
 * The number of oldest members with which a starting member compares member lists. Members that start together choose
 * the same ones, so the later of any two discovers the earlier.
 */
const COMPARED_MEMBERS = 3

/** The result of an announcement request. */
export interface Announced {
  readonly isListed: boolean
  /** Whether the member has compared member lists, which one without messaging cannot. */
  readonly hasCompared: boolean
  /** Other members whose presence entries the member holds. */
  readonly owners: readonly string[]
}

export interface RoundHost {
  readonly memberlist: Memberlist
  isHearsay(name: string): boolean
  /** Announces this member over a connection, and waits for the other member's presence entries. */
  request(name: string): Promise<Announced>
}

export class AnnouncementRound {
  readonly #host: RoundHost
  readonly #isStart: boolean
  /** Whether each member that has been contacted lists this one. */
  readonly #verdicts = new Map<string, boolean>()
  readonly #inFlight = new Set<string>()
  readonly #requested = new Set<string>()
  readonly #cannotCompare = new Set<string>()
  readonly #owners = new Set<string>()
  readonly #finished = deferred()
  /** The members that had to wait at the last step, because too many were being contacted. */
  #waiting: string[] = []
  #isAdvanceDue = false
  #isOver = false

  /** A round at the start skips Go members, waits for no suspect, and uses packets in a large cluster. */
  constructor(host: RoundHost, isStart: boolean) {
    this.#host = host
    this.#isStart = isStart
  }

  /** Resolves when every member has responded or failed, or on an abort. */
  async run(signal: AbortSignal | undefined): Promise<BroadcastResult> {
    const { memberlist } = this.#host
    const stopListening = signal && whenAborted(signal, () => this.#finish())
    const advance = (): void => this.#advanceSoon()
    memberlist.on('member', advance)
    this.#advance()
    await this.#finished.promise
    memberlist.off('member', advance)
    stopListening?.()
    const namesWith = (verdict: boolean): string[] =>
      Array.from(this.#verdicts).flatMap(([name, isListed]) => (isListed === verdict ? [name] : []))
    return { reached: namesWith(true), missed: namesWith(false) }
  }

  /** Batches the events of a push/pull, because each step reads the whole member list. */
  #advanceSoon(): void {
    if (this.#isAdvanceDue) return
    this.#isAdvanceDue = true
    void Promise.resolve().then(() => {
      this.#isAdvanceDue = false
      this.#advance()
    })
  }

  #advance(): void {
    if (this.#isOver) return
    const { memberlist, isHearsay } = this.#host
    const isIncluded = ({ name, incarnation }: Member): boolean =>
      !this.#isStart || runsHearsay(incarnation) || isHearsay(name)
    const members = memberlist.members().filter((member) => !member.isSelf && isLive(member) && isIncluded(member))
    // A member that lists this name at its previous address acknowledges a packet without accepting it.
    const usesPackets = this.#isStart && members.length >= MAX_FULLY_CONNECTED_MEMBERS && !memberlist.hasMoved
    const due = usesPackets ? this.#dueRequests(members) : []
    for (const name of due) void this.#contact(name, false)
    this.#waiting = members
      .map(({ name }) => name)
      .filter((name) => !this.#verdicts.has(name) && !this.#inFlight.has(name))
    while (this.#inFlight.size < MAX_ANNOUNCEMENTS_AT_ONCE && this.#waiting.length > 0)
      void this.#contact(this.#waiting.shift()!, usesPackets)
    const isAwaited = ({ name, status }: Member): boolean =>
      status === 'alive' && (this.#inFlight.has(name) || !this.#verdicts.has(name))
    if (this.#isStart ? !members.some(isAwaited) : this.#inFlight.size === 0) this.#finish()
  }

  /** The members for which a packet is not enough: the oldest ones, and those with presence entries. */
  #dueRequests(members: readonly Member[]): string[] {
    const oldest = members
      .filter(({ name, status }) => status === 'alive' && !this.#cannotCompare.has(name))
      .sort((a, b) => a.incarnation - b.incarnation || (a.name < b.name ? -1 : 1))
      .slice(0, COMPARED_MEMBERS)
    const names = new Set([...oldest, ...members.filter(({ name }) => this.#owners.has(name))].map(({ name }) => name))
    return Array.from(names).filter((name) => !this.#requested.has(name) && !this.#inFlight.has(name))
  }

  async #contact(name: string, isPacketEnough: boolean): Promise<void> {
    this.#inFlight.add(name)
    const introduced = this.#isStart && this.#host.memberlist.introduceTo(name)
    const isAcknowledged = isPacketEnough && (await introduced)
    const isListed = isAcknowledged || (!this.#isOver && (await this.#request(name)))
    this.#verdicts.set(name, isListed)
    this.#inFlight.delete(name)
    // An acknowledgement reveals no other member, so the next one follows without another look at the member list.
    const isNextDue = isAcknowledged && !this.#isOver && this.#inFlight.size < MAX_ANNOUNCEMENTS_AT_ONCE
    const next = isNextDue ? this.#waiting.shift() : undefined
    if (next === undefined) this.#advanceSoon()
    else void this.#contact(next, true)
  }

  async #request(name: string): Promise<boolean> {
    this.#requested.add(name)
    const announced = await this.#host.request(name).catch(() => undefined)
    if (!announced?.hasCompared) this.#cannotCompare.add(name)
    for (const owner of announced?.owners ?? []) if (this.#host.memberlist.member(owner)) this.#owners.add(owner)
    return announced?.isListed === true
  }

  #finish(): void {
    this.#isOver = true
    this.#finished.resolve()
  }
}
