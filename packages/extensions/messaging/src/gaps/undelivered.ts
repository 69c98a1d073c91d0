/**
 * Tracks the messages whose calls have resolved without an acknowledgement. A sender that is cut off looks like a
 * crashed one to its receivers, so it tells them of its backlog by packet, and warns in two cases:
 *
 * 1. It sends after all of several peers have become unreachable.
 * 2. It stops with such messages, and no witness has taken note of that.
 *
 * A peer that was replaced counts for neither.
 */
import type { Memberlist } from '@hearsay/membership'
import { pause } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import type { Reports } from '../calls/reports.ts'
import { isLiveMember } from '../live-members.ts'
import type { MessagingSystem } from '../system.ts'
import type { Topics } from '../topics/topics.ts'
import { TopicReader } from '../topics/wire.ts'
import { readFrames } from '../wire/frames.ts'
import type { Goodbye } from './goodbye.ts'
import type { Replacements } from './replacements.ts'
import type { Witness } from './witness.ts'

const BACKLOG_INTERVAL_MS = 500

export interface UndeliveredHost {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly topics: Topics
  readonly system: MessagingSystem
  readonly goodbye: Goodbye
  readonly witness: Witness
  readonly replacements: Replacements
  readonly reports: Pick<Reports, 'unacknowledged' | 'undelivered'>
}

export class Undelivered {
  readonly #host: UndeliveredHost
  /** The members for which calls have stopped waiting, until they have acknowledged their backlog or it has expired. */
  readonly #released = new Set<string>()
  readonly #closed = new AbortController()
  #hasWarned = false

  constructor(host: UndeliveredHost) {
    this.#host = host
  }

  /** Called when a call stops waiting for a member's acknowledgement, before the call resolves. */
  released(member: string): void {
    if (this.#released.has(member)) return
    this.#released.add(member)
    this.#announceBacklog(member)
    // A microtask runs after the message has been queued, and before its caller can end the process.
    void Promise.resolve().then(() => this.#warnIfCutOff())
    if (this.#released.size === 1) void this.#watch()
  }

  /** Reports the messages that closing discards. */
  close(): void {
    const { goodbye, witness, reports } = this.#host
    this.#closed.abort()
    const counts = this.#counts(this.#peers(witness.dead()).filter((member) => !goodbye.isNoted(member)))
    goodbye.sendLossNotices(counts.keys())
    if (counts.size > 0) reports.undelivered(counts)
  }

  /** Repeats the backlog packets, so that a receiver raises a gap if this process is killed. */
  async #watch(): Promise<void> {
    const { memberlist, messaging, system } = this.#host
    const { signal } = this.#closed
    while (this.#released.size > 0) {
      await pause(system, BACKLOG_INTERVAL_MS, signal, false)
      if (signal.aborted) return
      // Only the names matter here, so the frames are not parsed.
      const lacking = this.#counts([...this.#released], () => 1)
      const absent = new Set(messaging.absent())
      for (const member of this.#released)
        if (lacking.has(member) && (absent.has(member) || isLiveMember(memberlist, member)))
          this.#announceBacklog(member)
        else this.#released.delete(member)
      this.#warnIfCutOff()
    }
    this.#hasWarned = false
  }

  #announceBacklog(member: string): void {
    const { memberlist, messaging } = this.#host
    if (isLiveMember(memberlist, member)) memberlist.sendNotice(member, messaging.notice('backlog'))
  }

  #warnIfCutOff(): void {
    const { memberlist, messaging, reports } = this.#host
    // Members close their connections to one that has left.
    if (this.#hasWarned || this.#closed.signal.aborted || memberlist.self.status === 'left') return
    const peers = this.#peers(messaging.absent())
    const prompt = new Set(messaging.promptMembers())
    // A restarted process and its former name are one peer.
    const addresses = new Set(peers.map((member) => memberlist.member(member)?.address ?? member))
    // A newcomer counts as reachable until a dial, a probe or a call has given up on it.
    const mayAnswer = (member: string): boolean =>
      prompt.has(member) || (messaging.isUntried(member) && memberlist.member(member)?.status === 'alive')
    if (addresses.size < 2 || peers.some((member) => mayAnswer(member) && !this.#released.has(member))) return
    const counts = this.#counts(peers)
    this.#hasWarned = counts.size > 0
    if (this.#hasWarned) reports.unacknowledged(counts)
  }

  /**
   * Returns the live peers and those in `dead`, except members that lack messaging or were replaced by a new process.
   */
  #peers(dead: readonly string[]): string[] {
    const { memberlist, messaging, replacements } = this.#host
    const peers = new Set([...memberlist.peerNames(), ...dead])
    return [...peers].filter((member) => !messaging.isMemberlistOnly(member) && !replacements.isReplaced(member)).sort()
  }

  /** Returns the number of messages that each member lacks. Messages that were already discarded count as one. */
  #counts(members: readonly string[], countOf = countMessages): Map<string, number> {
    const { messaging, topics } = this.#host
    const owed = new Set(messaging.owed())
    const counts = new Map<string, number>()
    for (const member of members) {
      let count = topics.unsentCount(member)
      if (owed.has(member)) {
        for (const frames of messaging.releasedFrames(member)) count += countOf(frames)
        if (!messaging.isConnected(member)) count ||= 1
      }
      if (count > 0) counts.set(member, count)
    }
    return counts
  }
}

function countMessages(frames: Uint8Array): number {
  let count = 0
  for (const frame of readFrames(frames)?.frames ?? [])
    if (frame.kind === 'topic') for (const reader = new TopicReader(frame.body); reader.next();) count++
    else count += frame.kind === 'messages' ? frame.count : 1
  return Math.max(1, count)
}
