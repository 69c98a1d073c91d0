/**
 * Finds the messages whose calls have resolved without an acknowledgement. A sender that is cut off looks like a
 * crashed one to its receivers, so only the sender can report that these messages are lost. A sender without a
 * strict majority counts every message, because it sees neither the joins nor the subscriptions of the other side.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { pause } from '@hearsay/runtime/internal'
import type { Messaging } from '../calls/messaging.ts'
import { RETENTION_MS } from '../sessions/retention.ts'
import type { MessagingSystem } from '../system.ts'
import type { Topics } from '../topics/topics.ts'
import { TopicReader } from '../topics/wire.ts'
import { readFrames } from '../wire/frames.ts'
import { remember } from './departures.ts'
import { Reachability } from './reachability.ts'
import type { Reports } from './reports.ts'
import type { UnreachedSeeds } from './unreached-seeds.ts'

/** Members that stop acknowledging within this time share one warning. */
const OUTAGE_ONSET_MS = 1000
const WATCH_INTERVAL_MS = 500
/** How long an outage may have lasted before the reachability test fails. */
const UNNOTICED_MS = 10_000
/** How long a leaving publisher waits for a majority to answer. Outlasts a pause that membership tolerates. */
const CONTACT_TIMEOUT_MS = 4000

export interface UndeliveredHost {
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  readonly topics: Topics
  readonly system: MessagingSystem
  readonly reports: Pick<Reports, 'unacknowledged' | 'undelivered'>
  readonly unreachedSeeds: UnreachedSeeds
  /** Resolves with whether a member answers a request. */
  isResponsive(member: string, signal: AbortSignal): Promise<boolean>
}

export class Undelivered {
  readonly #host: UndeliveredHost
  /** The members that were declared dead, with the number of topic messages that had been published by then. */
  readonly #dead = new Map<string, number>()
  /** The dead members that may be running beyond a partition, because no majority has been seen since their death. */
  readonly #missing = new Set<string>()
  /** The members for which calls have stopped waiting, until they have acknowledged their backlog. */
  readonly #released = new Set<string>()
  /**
   * For each member, the messages that were addressed while this one was cut off from it. They count whatever its
   * subscription table says, because subscriptions and joins on the other side are not seen here.
   */
  readonly #addressedWhileCutOff = new Map<string, number>()
  /** The result of {@link #findCutOff}, until a connection or a member changes. */
  #cutOffFrom: readonly string[] | undefined
  /** Whether the missing members are at least half of the cluster. */
  #isOutnumbered = false
  /** The missing members of a time without a majority, for as long as the majority depends on a single joiner. */
  #missingHalf: readonly string[] = []
  /** When that joiner has stayed long enough to count as a replacement. */
  #replacedAtMs = Number.POSITIVE_INFINITY
  #skipped: readonly string[] = []
  /** Like `#skipped`, but learned from an announcement, and not reported yet. */
  #neverListed: readonly string[] = []
  readonly #closed = new AbortController()
  readonly #reachability: Reachability
  /** Only senders test their reachability. */
  #hasAddressed = false
  /** When a topic message last had no known subscriber elsewhere, so that no acknowledgement tested the network. */
  #unsentAtMs = Number.NEGATIVE_INFINITY
  /** The number of topic messages that precede a test of contact, or are too old for an unnoticed outage. */
  #settledCount = 0
  #isAging = false
  /** The members that have not answered {@link confirmContact}, unless a majority has. */
  #unconfirmed: readonly string[] = []
  #isCountDue = false
  #isWatching = false
  /** The members that the warning of the current outage has named. */
  #warnedOf = new Set<string>()
  #warnedAtMs = 0

  constructor(host: UndeliveredHost) {
    this.#host = host
    const { memberlist, messaging, system, isResponsive } = host
    this.#reachability = new Reachability({
      system,
      closed: this.#closed.signal,
      // A request also passes where only UDP is blocked, but would reset the connection to a paused member.
      answers: (member, signal) =>
        messaging.isConnected(member) && memberlist.member(member)?.status === 'alive'
          ? isResponsive(member, signal)
          : memberlist.ping(member, { signal }).then(
              () => true,
              () => false,
            ),
      members: () => ({
        live: memberlist.self.status === 'left' ? [] : this.#liveMembers(),
        missingCount: this.#missing.size,
      }),
      changed: (reached) => {
        for (const member of reached) if (!this.#missing.has(member)) this.#addressedWhileCutOff.delete(member)
        this.#cutOffFrom = undefined
        // That message may have missed a subscription from the start of the outage.
        if (system.now() - this.#unsentAtMs < UNNOTICED_MS) this.addressed()
      },
    })
    memberlist.on('member', (event) => this.#memberChanged(event))
  }

  /**
   * Called when a call stops waiting for a member's acknowledgement, before the call resolves. That alone causes no
   * warning: the message is retained, and a member that is paused still receives it.
   */
  released(member: string): void {
    this.#cutOffFrom ??= this.#findCutOff()
    this.#warnOf(this.#cutOffFrom)
    if (!isLive(this.#host.memberlist.member(member)?.status)) return
    if (this.#released.has(member)) return
    this.#released.add(member)
    // The caller may end the process before the watch repeats this.
    this.#announceBacklog(member)
    void this.#watch()
  }

  /** Called when a message for a member is discarded. The member's gap may depend on this process staying alive. */
  discarded(member: string): void {
    this.released(member)
    if (isLive(this.#host.memberlist.member(member)?.status)) this.#warnOf([member])
  }

  /** Called for each broadcast and topic message, even if no call waits for it. */
  addressed(hasRecipients = true): void {
    if (!this.#hasAddressed) this.#warnOfSeeds()
    if (!this.#isAging) void this.#age()
    if (this.#neverListed.length > 0) this.#warnOfUnlisted()
    this.#cutOffFrom ??= this.#findCutOff()
    if (this.#cutOffFrom.length === 0) {
      if (!hasRecipients) this.#unsentAtMs = this.#host.system.now()
      return
    }
    this.#unsentAtMs = Number.NEGATIVE_INFINITY
    const counts = this.#addressedWhileCutOff
    for (const member of this.#cutOffFrom) remember(counts, member, (counts.get(member) ?? 0) + 1)
    this.#warnOf(this.#cutOffFrom)
  }

  /** The dead and suspect members, if the others have no majority without one of them. A joiner lists neither kind. */
  get missingHalf(): readonly string[] {
    const live = this.#liveMembers()
    const suspects = live.filter((member) => this.#host.memberlist.member(member)?.status === 'suspect')
    const half = this.#host.system.now() < this.#replacedAtMs ? this.#missingHalf : []
    const missing = [...new Set([...half, ...suspects])]
    return live.length - suspects.length > missing.length ? [] : missing
  }

  /** Records members that were cut off before this one joined. All witnesses may crash before they return. */
  skipped(members: readonly string[]): void {
    this.#skipped = members
  }

  /** Like {@link skipped}, for a member that has yet to send. It may crash before it can report them in a leave. */
  neverListed(members: readonly string[]): void {
    if (members.length === 0) return
    this.#neverListed = members
    this.#host.system.arm(UNNOTICED_MS, () => (this.#neverListed = []))
  }

  /** Unreached seeds count as missing members, which can get no gap if this side crashes before it reaches them. */
  #warnOfSeeds(): void {
    const { unreachedSeeds, memberlist, reports } = this.#host
    const { own } = unreachedSeeds
    unreachedSeeds.sent()
    if (own.length > 0 && own.length >= memberlist.members().filter(({ status }) => isLive(status)).length)
      reports.unacknowledged(new Map(own.map((address) => [address, 1])))
  }

  #warnOfUnlisted(): void {
    const unlisted = this.#neverListed.filter((member) => !this.#host.memberlist.member(member))
    this.#neverListed = []
    if (unlisted.length > 0) this.#host.reports.unacknowledged(new Map(unlisted.map((member) => [member, 1])))
  }

  /** Whether this member has ever broadcast or published. */
  get isSender(): boolean {
    return this.#hasAddressed
  }

  /** Advances {@link #settledCount} with a timer, so that a message need not read the clock. */
  async #age(): Promise<void> {
    const { system, topics } = this.#host
    const { signal } = this.#closed
    this.#hasAddressed = true
    this.#isAging = true
    do {
      const count = topics.publishedCount
      await pause(system, UNNOTICED_MS, signal, false)
      this.#settledCount = Math.max(this.#settledCount, count)
    } while (this.#settledCount < topics.publishedCount && !signal.aborted)
    this.#isAging = false
  }

  /**
   * Called during a leave. Recent topic messages count as undelivered unless a majority answers after the last of them,
   * because the subscription tables that routed them may have been stale.
   */
  async confirmContact(signal: AbortSignal): Promise<void> {
    const { system, topics } = this.#host
    const live = this.#liveMembers()
    // With up to three members, any recipient's acknowledgement is the answer of a majority.
    const isAcknowledged = live.length <= 2 && system.now() - this.#unsentAtMs >= UNNOTICED_MS
    if (isAcknowledged || this.#settledCount === topics.publishedCount || signal.aborted) return
    this.#settledCount = topics.publishedCount
    // The leave may end before the poll does.
    this.#unconfirmed = live
    this.#unconfirmed = (await this.#reachability.poll(CONTACT_TIMEOUT_MS, signal)).unreached
  }

  /** Returns the members with which contact was lost, unless this member and its connected peers outnumber them. */
  #findCutOff(): string[] {
    const { memberlist, messaging } = this.#host
    const live = this.#liveMembers()
    this.#forgetExpired(live.length)
    // Members close their connections to one that has left.
    const leftAtMs = memberlist.self.status === 'left' ? memberlist.self.statusSinceMs : Infinity
    const isBroken = (member: string): boolean => (messaging.process(member)?.closedAtMs ?? Infinity) < leftAtMs
    const isReached = (member: string): boolean =>
      messaging.isConnected(member) || (messaging.process(member)?.closedAtMs ?? -Infinity) >= leftAtMs
    const lost = [...this.#missing, ...live.filter(isBroken)]
    const unreached = this.#reachability.unreached.filter((member) => isLive(memberlist.member(member)?.status))
    if (unreached.length > 0) return [...new Set([...lost, ...unreached])].sort()
    return lost.length > live.filter(isReached).length ? lost.sort() : []
  }

  /** Runs in a microtask: after the message has been queued, and before its caller can end the process. */
  #warnOf(members: readonly string[]): void {
    if (this.#isCountDue || members.every((member) => this.#warnedOf.has(member))) return
    if (this.#warnedOf.size > 0 && this.#host.system.now() - this.#warnedAtMs < OUTAGE_ONSET_MS)
      return members.forEach((member) => void this.#warnedOf.add(member))
    this.#isCountDue = true
    void Promise.resolve().then(() => {
      this.#isCountDue = false
      if (this.#closed.signal.aborted) return
      const counts = this.#counts()
      this.#warnedOf = new Set(counts.keys())
      this.#warnedAtMs = this.#host.system.now()
      void this.#watch()
      if (counts.size > 0) this.#host.reports.unacknowledged(counts)
    })
  }

  /** Whether this member and `count` of the `liveCount` others are more than half of the cluster. */
  #isMajority(count: number, liveCount: number): boolean {
    return 2 * (count + 1) > liveCount + 1 + this.#missing.size
  }

  /**
   * For as long as live members lack messages, tells them so by packet, so that they raise a gap if this process is
   * killed.
   */
  async #watch(): Promise<void> {
    const { memberlist, system } = this.#host
    const { signal } = this.#closed
    if (this.#isWatching) return
    this.#isWatching = true
    const isListed = (member: string): boolean => isLive(memberlist.member(member)?.status)
    while (this.#released.size > 0 || [...this.#warnedOf].some(isListed)) {
      await pause(system, WATCH_INTERVAL_MS, signal, false)
      if (signal.aborted) return
      // Only the names matter here, so the frames are not parsed.
      const lacking = this.#backlogs(() => 1)
      for (const member of this.#released)
        if (lacking.has(member) && isListed(member)) this.#announceBacklog(member)
        else this.#released.delete(member)
      // The end of an outage re-arms the warning.
      const cutOff = this.#findCutOff()
      for (const member of this.#warnedOf)
        if (isListed(member) && !lacking.has(member) && !cutOff.includes(member)) this.#warnedOf.delete(member)
    }
    this.#isWatching = false
  }

  #announceBacklog(member: string): void {
    this.#host.memberlist.sendNotice(member, this.#host.messaging.notice('backlog'))
  }

  /** A connection that opens ends an outage. The member then updates its subscriptions, and learns what it missed. */
  connectionChanged(member: string, isConnected: boolean): void {
    this.#cutOffFrom = undefined
    if (!isConnected) return
    this.#addressedWhileCutOff.delete(member)
    this.#warnedOf.delete(member)
  }

  /**
   * Warns of the messages that closing discards, and returns the members that lack them. `unreported` may lack those of
   * other senders, and no member is left to tell them.
   */
  close(unreported: readonly string[]): string[] {
    this.#closed.abort()
    const counts = this.#counts()
    for (const member of [
      ...this.#unconfirmed,
      ...this.#skipped,
      ...unreported.filter((each) => !this.#host.messaging.isMemberlistOnly(each)),
    ])
      if (!counts.has(member) && this.#host.memberlist.member(member)?.status !== 'left') counts.set(member, 1)
    const lacking = Array.from(counts.keys())
    const { hasSender, addresses } = this.#host.unreachedSeeds
    // A sender cannot rely on the members that it lists, which may have crashed or be stopping too.
    const mustReport = this.#hasAddressed || (hasSender && this.#liveMembers().length === 0)
    if (mustReport) for (const address of addresses) counts.set(address, 1)
    if (counts.size > 0) this.#host.reports.undelivered(counts)
    return lacking
  }

  /** Returns the number of messages that each member may lack. */
  #counts(): Map<string, number> {
    const counts = this.#backlogs(countMessages)
    for (const [member, count] of this.#addressedWhileCutOff)
      if (this.#missing.has(member) || isLive(this.#host.memberlist.member(member)?.status))
        counts.set(member, Math.max(count, counts.get(member) ?? 0))
    return counts
  }

  /** Returns the number of messages that each member lacks. Messages that were already discarded count as one. */
  #backlogs(countOf: (frames: Uint8Array) => number): Map<string, number> {
    const { messaging, topics } = this.#host
    const live = new Set(this.#liveMembers())
    const owed = new Set(messaging.owed())
    // A member that stays dead while a majority is alive has stopped, or gets a gap from them when it returns.
    const members = new Set([...live, ...messaging.absent(), ...(this.#isOutnumbered ? this.#missing : [])])
    const counts = new Map<string, number>()
    for (const member of Array.from(members).sort()) {
      let count =
        topics.unsentCount(member) ?? topics.publishedCount - (this.#dead.get(member) ?? topics.publishedCount)
      if (owed.has(member)) {
        for (const frames of messaging.releasedFrames(member)) count += countOf(frames)
        if (!live.has(member) || (this.#released.has(member) && !messaging.process(member))) count ||= 1
      }
      if (count > 0) counts.set(member, count)
    }
    return counts
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    const { memberlist, messaging, topics } = this.#host
    if (type === 'suspect' && this.#hasAddressed) void this.#reachability.test()
    if (isSelf || (type !== 'join' && type !== 'fail' && type !== 'leave')) return
    this.#cutOffFrom = undefined
    if (type !== 'fail') this.#warnedOf.delete(name)
    if (type === 'leave') this.#addressedWhileCutOff.delete(name)
    if (type !== 'fail') this.#dead.delete(name)
    else if (!messaging.isMemberlistOnly(name)) {
      remember(this.#dead, name, topics.publishedCount)
      this.#missing.add(name)
    }
    if (this.#missing.size + this.#missingHalf.length === 0) return
    for (const member of this.#missing) if (!this.#dead.has(member)) this.#missing.delete(member)
    const liveCount = this.#liveMembers().length
    const reached = messaging.promptMembers().filter((member) => memberlist.member(member)?.status === 'alive')
    const isReachable = this.#reachability.unreached.length === 0
    if (isReachable && this.#isMajority(reached.length, liveCount)) this.#missing.clear()
    // A member that leaves was on this side until now.
    else if (type !== 'fail') this.#forgetExpired(liveCount + Number(type === 'leave'))
    this.#isOutnumbered = !this.#isMajority(liveCount, liveCount)
    const now = this.#host.system.now()
    if (now >= this.#replacedAtMs) this.#missingHalf = []
    this.#replacedAtMs = type === 'join' && !this.#isOutnumbered ? now + RETENTION_MS : Infinity
    const half = this.#isOutnumbered ? [...this.#missing] : this.#missingHalf.filter((member) => this.#dead.has(member))
    this.#missingHalf = liveCount > half.length ? [] : half
  }

  /**
   * A large cluster has no connections to a majority. By the end of a dead member's retention period, all that were cut
   * off with it are dead too, so the member list is evidence enough.
   */
  #forgetExpired(liveCount: number): void {
    if (this.#missing.size === 0 || !this.#isMajority(liveCount, liveCount)) return
    const absent = new Set(this.#host.messaging.absent())
    for (const member of this.#missing) if (!absent.has(member)) this.#missing.delete(member)
  }

  /** The other live members that may be receivers or witnesses. */
  #liveMembers(): string[] {
    const { memberlist, messaging } = this.#host
    return memberlist
      .members()
      .flatMap(({ name, isSelf, status }) =>
        !isSelf && isLive(status) && !messaging.isMemberlistOnly(name) ? [name] : [],
      )
  }
}

const isLive = (status: string | undefined): boolean => status === 'alive' || status === 'suspect'

function countMessages(frames: Uint8Array): number {
  let count = 0
  for (const frame of readFrames(frames)?.frames ?? [])
    if (frame.kind === 'topic') for (const reader = new TopicReader(frame.body); reader.next(); ) count++
    else count += frame.kind === 'messages' ? frame.count : 1
  return Math.max(1, count)
}
