/**
 * The subscriber's half of the protocol: keeps each publishing member informed of the local topics, with a snapshot and
 * then with changes. Each new topic gets a version. A subscription is established when every responsive member has
 * confirmed that version, and a member that confirms it only later causes a gap.
 */

import { type Deferred, deferred, Fifo } from '@hearsay/runtime/internal'
import { isUnsupported, type MessagingError } from '../errors.ts'
import { MAX_DORMANT_PEERS } from '../sessions/peers.ts'
import { RETENTION_MS } from '../sessions/retention.ts'
import { TOPIC_SYNC_MS, type TopicsHost } from './host.ts'
import { encodeUpdate, type Interest, ReplyFlag, silenceMsOf, UpdateFlag } from './wire.ts'

/** The delay before an update is retried grows by this much with each failure. */
const RETRY_STEP_MS = 250
/** Failures in a row after which the timeout and the retry delay stop growing. */
const BACKOFF_STEPS = 10

export interface LocalTopics {
  names(): string[]
  interestIn(topic: string): Interest
  /** While a queue of the topic is full, returns the members that have confirmed this. The feeds add to the set. */
  informedOfFull(topic: string): Set<string> | undefined
  /** Signals a gap to the subscriptions of topics whose version is in the range (`after`, `upTo`]. */
  missed(member: string, after: number, upTo: number): void
}

/** A snapshot or a set of changes, which may take several updates. */
interface Round {
  readonly topics: readonly string[]
  readonly version: number
  next: number
}

class Feed {
  readonly member: string
  /**
   * The feed's state: `idle` if the member does not publish, `unsupported` if it lacks topics, `dead` if it was
   * declared dead. Only `active` feeds send.
   */
  state: 'active' | 'idle' | 'unsupported' | 'dead' = 'active'
  needsSnapshot = true
  readonly changed = new Set<string>()
  round: Round | undefined
  isInFlight = false
  /** The highest topic version that the member has acknowledged. */
  confirmed = 0
  failures = 0
  sawLoss = false
  /** Whether the member has requested a snapshot, and is holding its messages until the snapshot is complete. */
  isAwaited = false
  /** Cancels the retry timer, or the expiry timer of a dead member. */
  disarm: (() => void) | undefined

  constructor(member: string) {
    this.member = member
  }
}

export class InterestFeeds {
  readonly #host: TopicsHost
  readonly #topics: LocalTopics
  readonly #feeds = new Map<string, Feed>()
  /**
   * The acknowledged versions of dead members whose feeds have expired. Without them, a rejoin would cause a gap for
   * every topic.
   */
  readonly #confirmedByDead = new Map<string, number>()
  readonly #waiting = new Fifo<Deferred & { readonly version: number }>()
  /** Resolves when the topics that were added in this turn are established. */
  #next: Deferred | undefined
  #version = 0
  #established = 0
  #subscribedAtMs: number | undefined
  #isScheduled = false
  #isClosed = false

  constructor(host: TopicsHost, topics: LocalTopics) {
    this.#host = host
    this.#topics = topics
  }

  /** Announces a new topic. Returns its version, and a promise that resolves when it is established. */
  added(topic: string): { readonly version: number; readonly established: Promise<void> } {
    this.#subscribedAtMs ??= this.#host.system.now()
    if (this.#version++ === 0)
      for (const member of this.#host.liveMembers()) if (!this.#feeds.has(member)) this.restart(member)
    this.#next ??= deferred()
    this.changed(topic)
    return { version: this.#version, established: this.#next.promise }
  }

  /** Schedules an update for a topic that was added, removed, paused or resumed, or whose queue is or was full. */
  changed(topic: string): void {
    for (const feed of this.#feeds.values()) if (feed.state === 'active' && !feed.needsSnapshot) feed.changed.add(topic)
    this.#schedule()
  }

  /** Sends a member a new snapshot. */
  restart(member: string): void {
    const feed = this.#feeds.getOrInsertComputed(member, () => new Feed(member))
    feed.confirmed = this.#confirmedByDead.get(member) ?? feed.confirmed
    this.#confirmedByDead.delete(member)
    if (feed.state === 'idle') feed.confirmed = this.#established
    this.#reset(feed, 'active')
    this.#schedule()
  }

  /** Handles a publisher's request for a snapshot. */
  requested(member: string): void {
    this.restart(member)
    this.#feeds.get(member)!.isAwaited = true
  }

  /** Records that a member sent messages, which proves that it has the snapshot even if its reply timed out. */
  delivered(member: string): void {
    const feed = this.#feeds.get(member)
    if (feed?.isAwaited) feed.isAwaited = false
  }

  /**
   * Handles messages without a local subscriber. The sender may still have the subscriptions of this member's previous
   * process.
   */
  unwanted(member: string): void {
    if (!this.#feeds.has(member)) this.restart(member)
  }

  joined(member: string): void {
    if (this.#version > 0 || this.#feeds.has(member)) this.restart(member)
  }

  died(member: string): void {
    const feed = this.#feeds.get(member)
    if (feed === undefined) return
    if (feed.state === 'idle') feed.confirmed = this.#established
    this.#reset(feed, 'dead')
    feed.disarm = this.#host.system.arm(RETENTION_MS, () => this.#expire(feed))
    this.#settle()
  }

  /** Ends the backoff of a member that is reachable again. */
  connected(member: string): void {
    const feed = this.#feeds.get(member)
    if (feed?.state !== 'active' || feed.failures === 0) return
    if (feed.disarm) this.restart(member)
  }

  /** `unlessCrashed` runs its argument unless the leave turns out to be that of a crashed process. */
  left(member: string, unlessCrashed: (signalGap: () => void) => void): void {
    const feed = this.#feeds.get(member)
    if (feed === undefined) return
    feed.disarm?.()
    this.#feeds.delete(member)
    const upTo = this.#established
    if (feed.isAwaited) this.#topics.missed(member, 0, upTo)
    // Signals a gap for the topics that the member never acknowledged, because it can no longer report whether it
    // published to them.
    else if (feed.state !== 'unsupported' && feed.failures > 0)
      unlessCrashed(() => this.#topics.missed(member, feed.confirmed, upTo))
    this.#settle()
  }

  close(): void {
    this.#isClosed = true
    for (const feed of this.#feeds.values()) feed.disarm?.()
    this.#feeds.clear()
    this.#settle()
  }

  #expire({ member, confirmed }: Feed): void {
    const dead = this.#confirmedByDead
    this.#feeds.delete(member)
    dead.set(member, confirmed)
    if (dead.size > MAX_DORMANT_PEERS) dead.delete(dead.keys().next().value!)
  }

  #reset(feed: Feed, state: Feed['state']): void {
    feed.disarm?.()
    feed.disarm = undefined
    feed.state = state
    feed.needsSnapshot = true
    feed.round = undefined
    feed.changed.clear()
  }

  /** Schedules sending in a microtask, so that the changes of one turn share an update. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    void Promise.resolve().then(() => {
      this.#isScheduled = false
      if (this.#next) this.#waiting.push({ ...this.#next, version: this.#version })
      this.#next = undefined
      for (const feed of this.#feeds.values()) this.#send(feed)
      this.#settle()
    })
  }

  #send(feed: Feed): void {
    if (this.#isClosed || feed.state !== 'active' || feed.isInFlight || feed.disarm) return
    const flags = (feed.needsSnapshot ? UpdateFlag.first : 0) | (feed.sawLoss ? UpdateFlag.sawLoss : 0)
    if (feed.round === undefined) {
      if (!feed.needsSnapshot && feed.changed.size === 0) return
      const topics = feed.needsSnapshot ? this.#topics.names() : Array.from(feed.changed)
      feed.round = { topics, version: this.#version, next: 0 }
      feed.needsSnapshot = false
      feed.changed.clear()
    }
    const { round } = feed
    const full = new Map<string, Set<string>>()
    const isFull = (topic: string): boolean => {
      const members = this.#topics.informedOfFull(topic)
      if (members) full.set(topic, members)
      return members !== undefined
    }
    const interestIn = (topic: string): Interest => this.#topics.interestIn(topic)
    const { bytes, next } = encodeUpdate(flags, round.topics, round.next, interestIn, isFull)
    round.next = next
    feed.sawLoss = false
    feed.isInFlight = true
    this.#host.ask(feed.member, bytes, TOPIC_SYNC_MS * (1 + feed.failures), (reply, replyBytes) => {
      feed.isInFlight = false
      if (this.#feeds.get(feed.member) !== feed) return
      if (typeof reply === 'number') this.#answered(feed, round, reply, silenceMsOf(replyBytes))
      else this.#failed(feed, round, reply)
      if (typeof reply === 'number' && full.size > 0) this.#answeredFull(feed, full, reply)
      this.#schedule()
    })
  }

  #answered(feed: Feed, round: Round, reply: number, silenceMs: number): void {
    feed.failures = 0
    const isCurrent = feed.round === round
    if (reply & (ReplyFlag.notPublishing | ReplyFlag.needsSnapshot)) {
      if (isCurrent && reply & ReplyFlag.notPublishing) feed.isAwaited = false
      if (isCurrent) this.#reset(feed, reply & ReplyFlag.notPublishing ? 'idle' : 'active')
      return
    }
    if (round.next < round.topics.length) return
    if (isCurrent) feed.round = undefined
    if (isCurrent) feed.isAwaited = false
    const { member, confirmed } = feed
    feed.confirmed = round.version
    feed.sawLoss = (reply & ReplyFlag.hasLost) !== 0
    // Raises no gap if the publisher's last message predates this member's first subscription.
    if (silenceMs > this.#host.system.now() - (this.#subscribedAtMs ?? 0)) return
    const upTo = Math.min(round.version, this.#established)
    if (feed.sawLoss) this.#topics.missed(member, 0, upTo)
    else if (reply & ReplyFlag.hasFiltered) this.#topics.missed(member, confirmed, upTo)
  }

  /** Records that a member knows of the full queues, or asks it again if it still owes messages. */
  #answeredFull(feed: Feed, full: ReadonlyMap<string, Set<string>>, reply: number): void {
    if (reply & (ReplyFlag.notPublishing | ReplyFlag.needsSnapshot)) return
    if (!(reply & ReplyFlag.owesMessages)) for (const informed of full.values()) informed.add(feed.member)
    else if (feed.state === 'active') {
      for (const topic of full.keys()) feed.changed.add(topic)
      this.#sendAfter(feed, RETRY_STEP_MS)
    }
  }

  #failed(feed: Feed, round: Round, error: MessagingError): void {
    if (this.#host.isLive(feed.member)) feed.failures = Math.min(feed.failures + 1, BACKOFF_STEPS)
    if (feed.round !== round) return
    if (isUnsupported(error)) return this.#reset(feed, 'unsupported')
    if (!this.#host.isLive(feed.member)) return this.died(feed.member)
    // Restarts with a snapshot, because it is unknown whether the member applied the failed update.
    this.#reset(feed, 'active')
    this.#sendAfter(feed, RETRY_STEP_MS * feed.failures)
  }

  #sendAfter(feed: Feed, delayMs: number): void {
    feed.disarm = this.#host.system.arm(delayMs, () => {
      feed.disarm = undefined
      this.#send(feed)
    })
  }

  #settle(): void {
    let version = this.#version
    for (const { state, failures, confirmed } of this.#feeds.values())
      if (state === 'active' && failures === 0) version = Math.min(version, confirmed)
    for (let first = this.#waiting.first; first && first.version <= version; first = this.#waiting.first) {
      this.#waiting.shift()
      this.#established = first.version
      first.resolve()
    }
  }
}
