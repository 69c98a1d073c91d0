/**
 * The publisher's half of the protocol: a subscription table for each member, requested on the first publish. Until a
 * member's table is complete, all messages for it are held, and are filtered afterwards.
 */

import { isUnsupported, MessagingError } from '../errors.ts'
import type { RetainedCall } from '../sessions/call.ts'
import { MAX_WAITING_BYTES } from '../sessions/outbox.ts'
import { RETENTION_MS } from '../sessions/retention.ts'
import { FRAME_HEADER_BYTES } from '../wire/frames.ts'
import { TOPIC_SYNC_MS, type TopicsHost } from './host.ts'
import { PauseWaits } from './pause-waits.ts'
import { MAX_SUBSCRIPTIONS } from './subscriptions.ts'
import { filterFrame, Interest, ReplyFlag, TopicReader, type Update, UpdateFlag } from './wire.ts'

/** Topics that one other member may subscribe to. Its updates are rejected beyond that. */
export const MAX_TOPICS_PER_MEMBER = MAX_SUBSCRIPTIONS
/**
 * Memory of the messages that are held for a member whose subscriptions are not known yet. Beyond it they are
 * discarded, and it gets a gap.
 */
export const MAX_HELD_TOPIC_BYTES = MAX_WAITING_BYTES
/** Estimated memory overhead of a held frame, excluding its content. */
const HELD_FRAME_BYTES = 512

/** Ends a publisher's wait for one member. `isDropped` selects the topics whose messages the member may have missed. */
export type Done = (isDropped?: (topic: string) => boolean) => void

export const everyTopic = (): boolean => true

interface Held {
  readonly frame: Uint8Array
  /** Resolves the publisher's wait. Set to `undefined` once called. */
  done: Done | undefined
}

/** The subscription table and held messages of one remote member. */
export class Route {
  readonly member: string
  /** The state of the subscription table. It is `unknown` until a snapshot begins. */
  table: 'unknown' | 'partial' | 'complete' = 'unknown'
  topics = new Set<string>()
  readonly paused = new Set<string>()
  /**
   * The topics with a full queue. The member drops their messages only between our reply to the update that adds a
   * topic and its update that removes it, so the acknowledgement of a dropped message always finds its topic here.
   */
  readonly full = new Set<string>()
  held: Held[] = []
  heldBytes = 0
  /** The waits whose held frames were discarded. The table will show whether the member wanted them. */
  readonly discarded: Done[] = []
  /** Whether publishers wait for the table. */
  isResponsive = true
  /** Whether the snapshot request could not be sent. `leave()` does not wait for an unreachable member. */
  isUnreachable = false
  /**
   * Whether the member's backpressure is ignored, because it has stopped responding and may never resume its topics.
   */
  arePausesIgnored = false
  /** Whether any message has been filtered out for this member based on its subscription table. */
  hasFiltered = false
  /**
   * Whether messages were lost. `reported` means that a reply included the loss, but the subscriber has not
   * acknowledged it.
   */
  loss: 'none' | 'unreported' | 'reported'
  disarmSync: (() => void) | undefined
  disarmExpiry: (() => void) | undefined

  constructor(member: string, hasLost: boolean) {
    this.member = member
    this.loss = hasLost ? 'unreported' : 'none'
  }

  admits(topic: string): boolean {
    if (this.topics.has(topic)) return true
    this.hasFiltered = true
    return false
  }
}

/** The interface through which routes query the local subscribers' backpressure. */
export interface LocalPauses {
  pausesLocalPublishers(topic: string): boolean
  pausesRemotePublishers(topic: string): boolean
  waitExpired(topic: string): void
}

export class Routes {
  readonly waits: PauseWaits
  readonly #host: TopicsHost
  readonly #routes = new Map<string, Route>()
  readonly #local: LocalPauses
  #isPublishing = false
  /** A counter that changes whenever the result of {@link recipients} or {@link isPaused} may have changed. */
  revision = 0

  constructor(host: TopicsHost, local: LocalPauses) {
    this.#host = host
    this.#local = local
    this.waits = new PauseWaits(host, {
      isPaused: (topic) => this.isPaused(topic),
      isPausedHere: local.pausesRemotePublishers,
      expired: local.waitExpired,
      pausingMembers: () => this.#membersWhere(({ paused, arePausesIgnored }) => paused.size > 0 && !arePausesIgnored),
      unresponsive: (member) => this.#ignorePauses(this.#routes.get(member), true),
    })
  }

  /**
   * The members for which messages are held, and whose table may still arrive. `publish` may have stopped waiting for
   * them.
   */
  awaited(): string[] {
    return this.#membersWhere(
      (route) => route.held.length > 0 && !route.isUnreachable && this.#host.isLive(route.member),
    )
  }

  /** The total number of topics in the subscription tables of other members. */
  get topicCount(): number {
    let count = 0
    for (const { topics } of this.#routes.values()) count += topics.size
    return count
  }

  /** Members with held messages, or with discarded messages whose loss has not been reported. */
  owed(): string[] {
    const isOwed = ({ held, loss, table, isResponsive }: Route): boolean =>
      held.length > 0 || (loss === 'unreported' && table !== 'complete' && !isResponsive)
    return this.#membersWhere(isOwed)
  }

  /** Counts the held messages whose calls have resolved. */
  unsentCount(member: string): number {
    let count = 0
    for (const { frame, done } of this.#routes.get(member)?.held ?? [])
      if (!done) for (const reader = new TopicReader(frame.subarray(FRAME_HEADER_BYTES)); reader.next();) count++
    return count
  }

  /** Returns the routes of the members that subscribe to a topic, or whose subscriptions are not known yet. */
  recipients(topic: string): readonly Route[] {
    if (!this.#isPublishing) this.#beginPublishing()
    const recipients: Route[] = []
    for (const route of this.#routes.values())
      if (route.table !== 'complete' || route.admits(topic)) recipients.push(route)
    return recipients
  }

  /** Whether a member has reported a full queue. */
  hasFullQueue(member: string): boolean {
    return (this.#routes.get(member)?.full.size ?? 0) > 0
  }

  isPaused(topic: string): boolean {
    for (const { paused, arePausesIgnored } of this.#routes.values())
      if (paused.size > 0 && !arePausesIgnored && paused.has(topic)) return true
    return this.#local.pausesLocalPublishers(topic)
  }

  /** Called when a local or remote subscriber has subscribed to, unsubscribed from, paused or resumed a topic. */
  changed(topic: string): void {
    this.revision++
    this.waits.changed(topic)
  }

  /**
   * Sends a frame, or holds it until the member's subscriptions are known. Calls `done` once, on acknowledgement or
   * when the wait ends.
   */
  send(route: Route, frame: Uint8Array, done: Done): void {
    if (this.#routes.get(route.member) !== route) return done()
    if (route.table === 'complete') return this.#transmit(route, frame, done)
    const sizeBytes = HELD_FRAME_BYTES + frame.length
    if (route.heldBytes + sizeBytes > MAX_HELD_TOPIC_BYTES) {
      this.#host.released(route.member)
      this.#takeHeld(route, (held) => held.done && route.discarded.push(held.done))
      this.#host.counters.drop('topic-messages-discarded')
      route.loss = 'unreported'
    }
    route.held.push({ frame, done: route.isResponsive ? done : undefined })
    route.heldBytes += sizeBytes
    if (!route.isResponsive) this.#stopWaitingFor(route, done)
  }

  /** Applies the update of a subscriber, and returns the flags of the reply. Throws TOO_MANY_SUBSCRIPTIONS. */
  update(member: string, { flags, changes }: Update): number {
    const route = this.#routes.get(member) ?? this.#add(member)
    if (!this.#isPublishing) return ReplyFlag.notPublishing
    route.isUnreachable = false
    this.#ignorePauses(route, false)
    if (flags & UpdateFlag.sawLoss && route.loss === 'reported') route.loss = 'none'
    if (flags & UpdateFlag.first) this.#clear(route, 'partial')
    if (route.table === 'unknown') return ReplyFlag.needsSnapshot
    for (const [index, [topic, interest]] of changes.entries()) {
      this.#apply(route, topic, interest)
      if (changes[index - 1]?.[0] === topic && route.topics.has(topic)) route.full.add(topic)
      else route.full.delete(topic)
    }
    let reply = route.hasFiltered ? ReplyFlag.hasFiltered : 0
    if (route.table === 'complete') return reply
    route.isResponsive = true
    if (!(flags & UpdateFlag.last)) {
      this.#awaitUpdate(route)
      return reply
    }
    if (route.loss !== 'none') {
      route.loss = 'reported'
      reply |= ReplyFlag.hasLost
    }
    this.#complete(route)
    return reply
  }

  /** Resynchronizes with a member that has joined, rejoined or restarted. */
  joined(member: string): void {
    const route = this.#routes.get(member) ?? (this.#isPublishing ? this.#add(member) : undefined)
    if (route === undefined) return
    route.disarmExpiry?.()
    route.disarmExpiry = undefined
    route.isResponsive = true
    route.isUnreachable = false
    if (this.#isPublishing) this.#resync(route)
  }

  /**
   * Records a message loss for a restarted member, because earlier messages were routed with the previous process's
   * subscriptions.
   */
  replaced(member: string): void {
    const route = this.#routes.get(member)
    if (route === undefined || !this.#isPublishing) return
    route.loss = 'unreported'
    // A pending snapshot request may have gone to the previous process.
    this.#resync(route)
  }

  /** Handles a member's death. Its table is kept for the retention period, because the member may only be paused. */
  died(member: string): void {
    const route = this.#routes.get(member)
    if (route === undefined) return
    this.#stopWaiting(route)
    this.#unpause(route)
    this.#expireLater(route)
  }

  remove(member: string): void {
    const route = this.#routes.get(member)
    if (route === undefined) return
    this.#routes.delete(member)
    route.disarmSync?.()
    route.disarmExpiry?.()
    this.#clear(route, 'unknown')
    this.#takeHeld(route, (held) => held.done?.())
    for (const done of route.discarded.splice(0)) done()
  }

  /** Handles a member that does not support topics. If it later subscribes, it sends a snapshot and receives a gap. */
  unsupported(route: Route): void {
    this.#clear(route, 'partial')
    route.loss = 'unreported'
    this.#complete(route)
  }

  close(): void {
    for (const member of Array.from(this.#routes.keys())) this.remove(member)
    this.waits.close()
  }

  #membersWhere(test: (route: Route) => boolean): string[] {
    return Array.from(this.#routes.values()).flatMap((route) => (test(route) ? [route.member] : []))
  }

  #ignorePauses(route: Route | undefined, areIgnored: boolean): void {
    if (route === undefined || route.arePausesIgnored === areIgnored) return
    route.arePausesIgnored = areIgnored
    for (const topic of route.paused) this.changed(topic)
  }

  #beginPublishing(): void {
    for (const member of this.#host.liveMembers()) if (!this.#routes.has(member)) this.#add(member)
    this.#isPublishing = true
    for (const route of this.#routes.values()) this.#resync(route)
  }

  /**
   * Adds a route. If this member is already publishing, the route is marked as having lost messages, because earlier
   * ones skipped it.
   */
  #add(member: string): Route {
    const route = new Route(member, this.#isPublishing)
    this.#routes.set(member, route)
    this.revision++
    if (!this.#host.isLive(member)) this.#expireLater(route)
    if (this.#isPublishing) this.#awaitUpdate(route)
    return route
  }

  #expireLater(route: Route): void {
    route.disarmExpiry ??= this.#host.system.arm(RETENTION_MS, () => {
      route.disarmExpiry = undefined
      if (!this.#host.isLive(route.member)) this.remove(route.member)
    })
  }

  #apply(route: Route, topic: string, interest: Interest): void {
    const { topics, paused } = route
    if (interest === Interest.none) topics.delete(topic)
    else if (topics.size < MAX_TOPICS_PER_MEMBER) topics.add(topic)
    else if (!topics.has(topic))
      throw new MessagingError(
        'TOO_MANY_SUBSCRIPTIONS',
        `${route.member} subscribes to more than ${MAX_TOPICS_PER_MEMBER} topics. Unsubscribe from unused ones.`,
      )
    if (interest === Interest.paused) paused.add(topic)
    else paused.delete(topic)
    this.changed(topic)
  }

  #clear(route: Route, table: Route['table']): void {
    route.table = table
    route.topics = new Set()
    this.revision++
    this.#unpause(route)
  }

  #unpause({ paused }: Route): void {
    for (const topic of paused) {
      paused.delete(topic)
      this.changed(topic)
    }
  }

  #resync(route: Route): void {
    this.#clear(route, 'unknown')
    this.#requestSnapshot(route)
  }

  #requestSnapshot(route: Route): void {
    this.#awaitUpdate(route)
    this.#host.ask(route.member, Uint8Array.of(UpdateFlag.wantsSnapshot), this.#syncMs(route), (reply) => {
      if (typeof reply === 'number' || route.table !== 'unknown' || this.#routes.get(route.member) !== route) return
      if (isUnsupported(reply)) return this.unsupported(route)
      route.isUnreachable ||= reply.code !== 'TIMEOUT'
      this.#stopWaiting(route)
    })
  }

  #syncMs({ member }: Route): number {
    return TOPIC_SYNC_MS + Math.floor(this.#host.toleranceMs(member))
  }

  #awaitUpdate(route: Route): void {
    route.disarmSync?.()
    route.disarmSync = this.#host.system.arm(this.#syncMs(route), () => {
      this.#stopWaiting(route)
      this.#resync(route)
    })
  }

  #stopWaiting(route: Route): void {
    route.isResponsive = false
    for (const done of route.discarded.splice(0)) done(everyTopic)
    for (const held of route.held) {
      if (held.done) this.#stopWaitingFor(route, held.done)
      held.done = undefined
    }
  }

  #stopWaitingFor(route: Route, done: Done): void {
    this.#host.released(route.member)
    done()
  }

  #complete(route: Route): void {
    route.disarmSync?.()
    route.table = 'complete'
    for (const topic of route.full) if (!route.topics.has(topic)) route.full.delete(topic)
    this.revision++
    for (const done of route.discarded.splice(0)) done((topic) => route.topics.has(topic))
    this.#takeHeld(route, ({ frame, done = ignore }) => {
      const wanted = filterFrame(frame, (topic) => route.admits(topic))
      if (wanted) this.send(route, wanted, done)
      else done()
    })
  }

  #takeHeld(route: Route, use: (held: Held) => void): void {
    const { held } = route
    route.held = []
    route.heldBytes = 0
    for (const each of held) use(each)
  }

  #transmit(route: Route, frame: Uint8Array, done: Done): void {
    const { full } = route
    const sent = (): void => done(full.size > 0 ? (topic) => full.has(topic) : undefined) // mutant: reject-dropped
    const call: RetainedCall = {
      resolve: () => {
        this.#ignorePauses(route, false)
        sent()
      },
      retained: sent,
      reject: (error) => {
        this.#failed(route, error)
        done(error.code === 'MEMBER_SLOW' ? everyTopic : undefined)
      },
      failedLater: (error) => this.#failed(route, error),
    }
    this.#host.send(route.member, frame, call)
  }

  #failed(route: Route, error: MessagingError): void {
    if (this.#routes.get(route.member) !== route) return
    if (error.code === 'CLOSED') return
    if (isUnsupported(error)) return this.unsupported(route)
    // Tracks the message as undelivered, because this process may stop before it can send the gap.
    this.#host.released(route.member)
    // When the send queue is full, the session itself replaces the frame with a gap.
    if (error.code === 'MEMBER_SLOW') return
    route.loss = 'unreported'
    if (route.table === 'complete') this.#resync(route)
  }
}

const ignore = (): void => {}
