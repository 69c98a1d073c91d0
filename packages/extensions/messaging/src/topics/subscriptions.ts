/** The subscriptions of the local member by topic, and the dispatch of received messages to them. */
import {
  type Largest,
  type StandardSchema,
  type TopicActivity,
  TurnBudget,
  type TurnLimits,
} from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import { largest } from '../telemetry/largest.ts'
import type { SubscribeOptions, TopicContext, TopicListener } from './definition.ts'
import type { TopicsHost } from './host.ts'
import { InterestFeeds } from './interest-feeds.ts'
import { ListenerContexts } from './listener-contexts.ts'
import { type LocalPublishers, PauseWatch } from './pause-limits.ts'
import { BorrowedMessage } from './received-message.ts'
import { StallWatch } from './stall-watch.ts'
import { type Publishers, Subscriber, type SubscriberHost, type TopicReports } from './subscriber.ts'
import { Interest, TopicReader } from './wire.ts'

/** Listener calls between clock reads. Reading the clock costs about as much as delivering a small message. */
const CALLS_PER_CLOCK_READ = 8
/** How long listeners run in one event loop turn. */
const listenerLimits: TurnLimits = { maxMs: 50, stepsPerClockRead: CALLS_PER_CLOCK_READ }

/**
 * Subscriptions of one member, over all topics. Further calls of `subscribe` fail with TOO_MANY_SUBSCRIPTIONS.
 * @limit
 */
export const MAX_SUBSCRIPTIONS = 500_000

interface LocalTopic {
  readonly subscribers: Set<Subscriber>
  readonly version: number
  readonly established: Promise<void>
  /** The number of subscribers that are pausing local publishers. */
  pausingLocal: number
  /** The number of subscribers that are pausing remote publishers. */
  pausingRemote: number
  /** The number of subscribers whose queue is full. */
  full: number
  /** While a queue is full, the members whose calls of `publish` are known to reject. */
  informed: Set<string> | undefined
  received: number
  gaps: number
}

export class Subscriptions {
  readonly feeds: InterestFeeds
  readonly contexts = new ListenerContexts()
  readonly #host: TopicsHost
  readonly #shared: SubscriberHost
  readonly #topics = new Map<string, LocalTopic>()
  readonly #onChange: (topic: string) => void
  #count = 0
  /** Reused while the sender and the topic repeat, because freezing a context costs as much as decoding a body. */
  #lastContext: TopicContext | undefined

  /**
   * @param onChange Called when this member's subscription state for a topic changes, or local publishers are paused or
   * resumed.
   */
  constructor(host: TopicsHost, reports: TopicReports, onChange: (topic: string) => void, publishers: LocalPublishers) {
    const { system, counters } = host
    this.#host = host
    this.#onChange = onChange
    const busy = new Set<Subscriber>()
    this.#shared = {
      system,
      counters,
      reports,
      busy,
      queuedBytes: 0,
      drainByMs: undefined,
      hasDiscarded: false,
      name: host.name,
      runningCalls: 0,
      contexts: this.contexts,
      budget: new TurnBudget(system, listenerLimits),
      stalls: new StallWatch(system, busy),
      pauses: new PauseWatch(system),
      publishers,
      countGap: (name) => {
        counters.topicGaps++
        const topic = this.#topics.get(name)
        if (topic) topic.gaps++
      },
      pauseChanged: (topic, publishers, isPausing) => this.#pauseChanged(topic, publishers, isPausing),
      fullChanged: (topic, isFull) => this.#fullChanged(topic, isFull),
      isInformed: (topic, member) => this.#topics.get(topic)?.informed?.has(member) ?? false,
    }
    this.feeds = new InterestFeeds(host, {
      names: () => Array.from(this.#topics.keys()),
      interestIn: (topic) => this.interestIn(topic),
      informedOfFull: (topic) => this.#topics.get(topic)?.informed,
      missed: (member, after, upTo) => {
        if (this.gap(member, after, upTo)) reports.gap(member, false)
      },
    })
  }

  get count(): number {
    return this.#count
  }

  /** The subscriptions with a running listener or queued messages. */
  get busy(): ReadonlySet<Subscriber> {
    return this.#shared.busy
  }

  /** The unfinished calls of listeners, including those whose subscription has ended. */
  get runningCalls(): number {
    return this.#shared.runningCalls
  }

  /** Whether {@link drain} has discarded a backlog. */
  get hasDiscarded(): boolean {
    return this.#shared.hasDiscarded
  }

  activity(maxRows: number): Largest<TopicActivity> {
    const rows = largest(
      this.#topics,
      maxRows,
      (left, right) => left.subscribers.size - right.subscribers.size || left.received - right.received,
    ).map(([name, { subscribers, received, gaps }]) => ({ name, subscribers: subscribers.size, received, gaps }))
    return { count: this.#topics.size, rows }
  }

  has(topic: string): boolean {
    return this.#topics.has(topic)
  }

  interestIn(name: string): Interest {
    const topic = this.#topics.get(name)
    if (topic === undefined) return Interest.none
    return topic.pausingRemote > 0 ? Interest.paused : Interest.subscribed
  }

  pausesLocalPublishers(name: string): boolean {
    return (this.#topics.get(name)?.pausingLocal ?? 0) > 0
  }

  /** Adds a subscription. Throws TOO_MANY_SUBSCRIPTIONS if the member has reached its limit. */
  add(
    name: string,
    listener: TopicListener,
    schema: StandardSchema | undefined,
    onGap: SubscribeOptions['onGap'],
  ): { readonly subscriber: Subscriber; readonly established: Promise<void> } {
    if (this.#count >= MAX_SUBSCRIPTIONS)
      throw new MessagingError(
        'TOO_MANY_SUBSCRIPTIONS',
        `this member has ${MAX_SUBSCRIPTIONS} subscriptions, which is the limit. Unsubscribe from unused topics.`,
      )
    let topic = this.#topics.get(name)
    if (topic === undefined) {
      const { version, established } = this.feeds.added(name)
      topic = {
        subscribers: new Set(),
        version,
        established,
        pausingLocal: 0,
        pausingRemote: 0,
        full: 0,
        informed: undefined,
        received: 0,
        gaps: 0,
      }
      this.#topics.set(name, topic)
      this.#onChange(name)
    }
    const subscriber = new Subscriber(this.#shared, name, listener, schema, onGap)
    topic.subscribers.add(subscriber)
    this.#count++
    return { subscriber, established: topic.established }
  }

  remove(subscriber: Subscriber): void {
    const { topic: name } = subscriber
    const subscribers = this.#topics.get(name)?.subscribers
    if (!subscribers?.delete(subscriber)) return
    this.#count--
    subscriber.end()
    if (subscribers.size > 0) return
    this.#topics.delete(name)
    this.#changed(name)
  }

  /**
   * Delivers the messages of a frame. `content` is borrowed: valid only during the call.
   *
   * @param dropped Called for each message that a full queue has dropped.
   */
  receive(from: string, content: Uint8Array, dropped?: (topic: string) => void): void {
    if (this.#shared.drainByMs !== undefined && from !== this.#host.name) return
    this.feeds.delivered(from)
    const reader = new TopicReader(content)
    const message = new BorrowedMessage(reader)
    let previousTopic: string | undefined
    let local: LocalTopic | undefined
    let subscribers: readonly Subscriber[] = []
    while (reader.next()) {
      const { topic, headers } = reader
      if (topic !== previousTopic) {
        previousTopic = topic
        local = this.#topics.get(topic)
        // Iterates over a copy, so that a listener that resubscribes does not receive the same message forever.
        subscribers = Array.from(local?.subscribers ?? [])
        if (subscribers.length === 0 && from !== this.#host.name) this.feeds.unwanted(from)
      }
      if (local) local.received++
      const last = this.#lastContext
      const isSame = last?.topic === topic && last.from === from && last.headers === headers
      this.#lastContext = isSame ? last : Object.freeze({ from, topic, headers })
      message.moved(this.#lastContext, subscribers.length)
      for (const subscriber of subscribers) if (!subscriber.receive(message)) dropped?.(topic)
    }
    if (!reader.isMalformed) return
    this.#host.counters.drop('topic-frame-malformed')
    this.gap(from)
  }

  /**
   * Signals a gap to the topics whose version is in the range (`after`, `upTo`], by default all. Returns whether any
   * topic matched.
   */
  gap(member: string, after = 0, upTo = Number.POSITIVE_INFINITY): boolean {
    if (after >= upTo) return false
    const affected = Array.from(this.#topics).filter(([, { version }]) => version > after && version <= upTo)
    for (const [name] of affected) this.gapIn(name, member)
    return affected.length > 0
  }

  gapIn(topic: string, member: string): void {
    for (const subscriber of Array.from(this.#topics.get(topic)?.subscribers ?? [])) subscriber.gap(member)
  }

  /**
   * Accepts no more messages from other members, and discards each backlog that its listener would not finish within
   * `limitMs`. Publishers need no update, since they drop the topics of a member when it leaves.
   */
  drain(limitMs: number): void {
    this.#shared.drainByMs = this.#host.system.now() + limitMs
    for (const subscriber of this.#shared.busy) subscriber.resumePublishers()
  }

  close(): void {
    this.#shared.stalls.close()
    this.feeds.close()
    for (const { subscribers } of this.#topics.values()) for (const subscriber of subscribers) subscriber.end()
    this.#topics.clear()
    this.#count = 0
  }

  #pauseChanged(name: string, publishers: Publishers, isPausing: boolean): void {
    const topic = this.#topics.get(name)!
    const count = publishers === 'local' ? 'pausingLocal' : 'pausingRemote'
    topic[count] += isPausing ? 1 : -1
    if (topic[count] !== (isPausing ? 1 : 0)) return
    if (publishers === 'local') this.#onChange(name)
    else this.#changed(name)
  }

  #fullChanged(name: string, isFull: boolean): void {
    const topic = this.#topics.get(name)!
    topic.full += isFull ? 1 : -1
    if (topic.full !== (isFull ? 1 : 0)) return
    topic.informed = isFull ? new Set([this.#host.name]) : undefined
    this.feeds.changed(name)
  }

  #changed(name: string): void {
    this.feeds.changed(name)
    this.#onChange(name)
  }
}
