/**
 * Finds the messages whose calls have resolved without an acknowledgement. A sender that is cut off looks like a
 * crashed one to its receivers, so only the sender can report that these messages are lost.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { pause, withTimeout } from '@hearsay/runtime/internal'
import type { Messaging } from '../calls/messaging.ts'
import type { MessagingSystem } from '../system.ts'
import type { Topics } from '../topics/topics.ts'
import { TopicReader } from '../topics/wire.ts'
import { readFrames } from '../wire/frames.ts'
import { remember } from './departures.ts'
import type { Reports } from './reports.ts'

/** Members that are asked whether they can still be reached, and how long they have to answer. */
const MAX_ASKED_WITNESSES = 3
const ANSWER_TIMEOUT_MS = 500
const WATCH_INTERVAL_MS = 500

export interface UndeliveredHost {
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  readonly topics: Topics
  readonly system: MessagingSystem
  readonly reports: Pick<Reports, 'unacknowledged' | 'undelivered'>
  /** Resolves with whether a member answers a request. */
  isResponsive(member: string, signal: AbortSignal): Promise<boolean>
}

export class Undelivered {
  readonly #host: UndeliveredHost
  /** The members that were declared dead, with the number of topic messages that had been published by then. */
  readonly #dead = new Map<string, number>()
  readonly #closed = new AbortController()
  #isCheckDue = false
  #isWatching = false
  /** Whether a call was released after the witnesses were last asked. */
  #isUnasked = false
  #hasWarned = false

  constructor(host: UndeliveredHost) {
    this.#host = host
    host.memberlist.on('member', (event) => this.#memberChanged(event))
  }

  /**
   * Called when a call stops waiting for an acknowledgement. Warns once per outage if no member responds, because no
   * witness could then report the loss if this process were killed.
   */
  released(): void {
    if (this.#isCheckDue) return
    this.#isCheckDue = true
    this.#host.system.afterIo(() => {
      this.#isCheckDue = false
      if (this.#host.messaging.promptMembers().length === 0) this.#warnOnce()
      void this.#watch()
    })
  }

  /**
   * For as long as live members lack messages, tells them so by packet, so that they raise a gap if this process is
   * killed.
   */
  async #watch(): Promise<void> {
    const { memberlist, messaging, system } = this.#host
    const { signal } = this.#closed
    this.#isUnasked = true
    if (this.#isWatching) return
    this.#isWatching = true
    while (!signal.aborted) {
      // Only the names matter here, so the frames are not parsed.
      const lacking = this.#counts(() => 1)
      const live = Array.from(lacking.keys()).filter((member) => isLive(memberlist.member(member)?.status))
      if (live.length === 0 && !this.#isUnasked) break
      for (const member of live) memberlist.sendNotice(member, messaging.notice('backlog'))
      const shouldAsk = this.#isUnasked && !this.#hasWarned && lacking.size > 0
      this.#isUnasked = false
      if (shouldAsk && !(await this.#hasWitness(lacking))) this.#warnOnce()
      await pause(system, WATCH_INTERVAL_MS, signal, false)
    }
    this.#isWatching = false
  }

  /** An idle connection proves nothing, so this asks for an answer. */
  async #hasWitness(lacking: ReadonlyMap<string, number>): Promise<boolean> {
    const { messaging, system, isResponsive } = this.#host
    const witnesses = messaging.promptMembers().filter((member) => !lacking.has(member))
    const answers = await withTimeout(system, ANSWER_TIMEOUT_MS, this.#closed.signal, (limit) =>
      Promise.all(witnesses.slice(0, MAX_ASKED_WITNESSES).map((member) => isResponsive(member, limit))),
    )
    return answers.includes(true)
  }

  #warnOnce(): void {
    if (this.#hasWarned || this.#closed.signal.aborted) return
    const counts = this.#counts()
    this.#hasWarned = counts.size > 0
    if (this.#hasWarned) this.#host.reports.unacknowledged(counts)
  }

  /** Called when a connection opens, which ends an outage. */
  connected(): void {
    this.#hasWarned = false
  }

  /** Warns of the messages that closing discards, and returns the members that lack them. */
  close(): string[] {
    this.#closed.abort()
    const counts = this.#counts()
    if (counts.size > 0) this.#host.reports.undelivered(counts)
    return Array.from(counts.keys())
  }

  /** Returns the number of messages that each member lacks. Messages that were already discarded count as one. */
  #counts(countOf: (frames: Uint8Array) => number = countMessages): Map<string, number> {
    const { memberlist, messaging, topics } = this.#host
    const live = new Set(
      memberlist.members().flatMap(({ name, isSelf, status }) => (!isSelf && isLive(status) ? [name] : [])),
    )
    const owed = new Set(messaging.owed())
    // A member that stays dead while others are alive has stopped, or gets a gap from them when it returns.
    const members = new Set([...live, ...(live.size > 0 ? messaging.absent() : this.#dead.keys())])
    const counts = new Map<string, number>()
    for (const member of Array.from(members).sort()) {
      let count =
        topics.unsentCount(member) ?? topics.publishedCount - (this.#dead.get(member) ?? topics.publishedCount)
      if (owed.has(member)) {
        for (const frames of messaging.releasedFrames(member)) count += countOf(frames)
        if (!live.has(member)) count ||= 1
      }
      if (count > 0) counts.set(member, count)
    }
    return counts
  }

  #memberChanged({ type, member: { name, isSelf } }: MemberEvent): void {
    const { messaging, topics } = this.#host
    if (isSelf) return
    if (type === 'join') this.#dead.delete(name)
    else if (type === 'fail' && messaging.process(name)) remember(this.#dead, name, topics.publishedCount)
    else if (type === 'leave') {
      // A leave message shows that this member is not the one that was cut off.
      const absent = new Set(messaging.absent())
      for (const member of this.#dead.keys()) if (!absent.has(member)) this.#dead.delete(member)
    }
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
