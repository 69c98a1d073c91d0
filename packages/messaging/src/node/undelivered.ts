/**
 * Finds the messages whose calls have resolved without an acknowledgement. A sender that is cut off looks like a
 * crashed one to its receivers, so only the sender can report that these messages are lost.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import type { Messaging } from '../calls/messaging.ts'
import type { MessagingSystem } from '../system.ts'
import type { Topics } from '../topics/topics.ts'
import { TopicReader } from '../topics/wire.ts'
import { readFrames } from '../wire/frames.ts'
import { remember } from './departures.ts'
import type { Reports } from './reports.ts'

/** Minimum interval between checks while the member is running, because each one reads every retained frame. */
const CHECK_INTERVAL_MS = 1000

export interface UndeliveredHost {
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  readonly topics: Topics
  readonly system: MessagingSystem
  readonly reports: Pick<Reports, 'unacknowledged' | 'undelivered'>
}

export class Undelivered {
  readonly #host: UndeliveredHost
  /** The members that were declared dead, with the number of topic messages that had been published by then. */
  readonly #dead = new Map<string, number>()
  #checkedAtMs = Number.NEGATIVE_INFINITY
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
    const { messaging, system, reports } = this.#host
    if (this.#hasWarned || system.now() - this.#checkedAtMs < CHECK_INTERVAL_MS) return
    this.#checkedAtMs = system.now()
    system.afterIo(() => {
      if (messaging.isClosed || messaging.hasResponsiveMember) return
      const counts = this.#counts()
      if (counts.size === 0) return
      this.#hasWarned = true
      reports.unacknowledged(counts)
    })
  }

  /** Called when a connection opens, which ends an outage. */
  connected(): void {
    this.#hasWarned = false
  }

  /** Warns of the messages that closing discards, and returns the members that lack them. */
  close(): string[] {
    const counts = this.#counts()
    if (counts.size > 0) this.#host.reports.undelivered(counts)
    return Array.from(counts.keys())
  }

  /** Returns the number of messages that each member lacks. Messages that were already discarded count as one. */
  #counts(): Map<string, number> {
    const { memberlist, messaging, topics } = this.#host
    const live = new Set(
      memberlist
        .members()
        .flatMap(({ name, isSelf, status }) => (!isSelf && (status === 'alive' || status === 'suspect') ? [name] : [])),
    )
    const owed = new Set(messaging.owed())
    // A member that stays dead while others are alive has stopped, or gets a gap from them when it returns.
    const members = new Set([...live, ...(live.size > 0 ? messaging.absent() : this.#dead.keys())])
    const counts = new Map<string, number>()
    for (const member of Array.from(members).sort()) {
      let count =
        topics.unsentCount(member) ?? topics.publishedCount - (this.#dead.get(member) ?? topics.publishedCount)
      if (owed.has(member)) {
        for (const frames of messaging.releasedFrames(member)) count += countMessages(frames)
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

function countMessages(frames: Uint8Array): number {
  let count = 0
  for (const frame of readFrames(frames)?.frames ?? [])
    if (frame.kind === 'topic') for (const reader = new TopicReader(frame.body); reader.next(); ) count++
    else count += frame.kind === 'messages' ? frame.count : 1
  return Math.max(1, count)
}
