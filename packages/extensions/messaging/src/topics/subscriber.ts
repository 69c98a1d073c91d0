/**
 * One subscription: it decodes and validates messages, calls the listener, and queues what arrives while the listener
 * is busy.
 */
import {
  type Detached,
  Fifo,
  guarded,
  isThenable,
  messageOf,
  type StandardSchema,
  type TurnBudget,
  type Validation,
  validate,
} from '@hearsay/runtime/internal'
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { registeredSdk } from '../telemetry/opentelemetry.ts'
import type { SubscribeOptions, TopicContext, TopicListener } from './definition.ts'
import type { ListenerContexts, Origin } from './listener-contexts.ts'
import {
  type LocalPublishers,
  PauseLimit,
  type PauseWatch,
  type PausingQueue,
  TOPIC_PAUSE_BYTES,
} from './pause-limits.ts'
import type { BorrowedMessage, Decodable, KeptMessage } from './received-message.ts'
import type { StallWatch, Watched } from './stall-watch.ts'
import { callInSpan } from './tracing.ts'

/**
 * Memory limit of one subscription's queue, reached if publishers do not await or the listener is stuck. Further
 * messages are dropped: `publish` rejects, and the subscription gets a gap.
 * @limit
 */
export const MAX_SUBSCRIPTION_QUEUE_BYTES = 64 * 1024 * 1024
/**
 * Memory limit of all subscription queues, in which each message counts once. A queue may use as much as remains free,
 * so that stuck listeners leave capacity for the others.
 * @limit
 */
export const MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES = 256 * 1024 * 1024
/**
 * Memory limit of all subscription queues, including the messages that a full queue accepts because their publisher has
 * not yet confirmed that it is full.
 */
export const MAX_OVERFULL_QUEUE_BYTES = 2 * MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES
/** A full queue accepts messages again at this share of its capacity, which avoids an update for each message. */
const REOPEN_SHARE = 0.75
/**
 * Additional capacity of a queue whose limit has been increased. An increase resumes all waiting publishers at once,
 * and each sends another message.
 */
export const MAX_QUEUE_OVERSHOOT_BYTES = 32 * 1024 * 1024
/** The capacity that an increase leaves free, because publishers may send more than they are expected to. */
const RESERVE_BYTES = MAX_QUEUE_OVERSHOOT_BYTES / 2
/** The time after which a listener call counts as stuck, even if it keeps waiting in `publish`. */
export const MAX_LISTENER_CALL_MS = 120_000
/** Estimated memory of one queue slot. */
const SLOT_BYTES = 16
/** Hysteresis: publishers are resumed this far below the limit, which avoids sending an update for each message. */
const RESUME_MARGIN_BYTES = TOPIC_PAUSE_BYTES / 2

/** The interface through which subscriptions report events and warnings. */
export interface TopicReports {
  gap(member: string, isCertain: boolean): void
  listenerFailed(error: unknown): void
  invalidTopicMessage(topic: string, from: string, problem: string): void
  /** Called when a subscription without `onGap` may have lost messages. */
  topicMessagesLost(topic: string, from: string): void
  topicStalled(topic: string): void
  /** Called when a `publish` call has timed out waiting for a paused topic. */
  topicWaitExpired(topic: string): void
}

/** The state shared by all subscriptions of a member. */
export interface SubscriberHost {
  /** The local member. */
  readonly name: string
  readonly system: MessagingSystem
  readonly counters: Counters
  readonly reports: TopicReports
  readonly contexts: ListenerContexts
  readonly budget: TurnBudget
  readonly stalls: StallWatch
  readonly pauses: PauseWatch
  readonly publishers: LocalPublishers
  /** Subscriptions with a running listener or queued messages. */
  readonly busy: Set<Subscriber>
  runningCalls: number
  queuedBytes: number
  /** The deadline for finishing backlogs, set once the member is leaving. */
  drainByMs: number | undefined
  /** Whether a backlog was discarded because of {@link drainByMs}. */
  hasDiscarded: boolean
  countGap(topic: string): void
  pauseChanged(topic: string, publishers: Publishers, isPausing: boolean): void
  fullChanged(topic: string, isFull: boolean): void
  /** Whether a member knows that a queue of the topic is full, so that its calls of `publish` reject. */
  isInformed(topic: string, member: string): boolean
}

/** Selects either the local publishers or those on other members. */
export type Publishers = 'local' | 'remote'

type Entry = KeptMessage | { readonly gapOf: string }

/** The state of a subscription that has a running listener or queued messages. */
class Backlog {
  readonly entries = new Fifo<Entry>()
  /** The size of the queue. Each message counts in full, even if other queues share it. */
  sizeBytes = 0
  endsWithGap = false
  runningSinceMs: number | undefined
  finishedCalls = 0
  /** The duration of all finished calls. */
  totalMs = 0
  ownBytes = 0
  limit: PauseLimit | undefined
}

export class Subscriber implements Watched, PausingQueue, Origin {
  readonly topic: string
  /** Whether the listener has finished no call for a long time. Publishers do not wait for a stalled listener. */
  isStalled = false
  context: Detached | undefined
  readonly #host: SubscriberHost
  readonly #listener: TopicListener
  readonly #schema: StandardSchema | undefined
  readonly #onGap: SubscribeOptions['onGap']
  #backlog: Backlog | undefined
  /** When a `publish` in the listener's context last began to wait. */
  #waitBeganMs = Number.NEGATIVE_INFINITY
  #pausesLocal = false
  /** Whether remote publishers are paused. Always true if {@link #pausesLocal} is. */
  #pausesRemote = false
  #isFull = false
  #isEnded = false

  constructor(
    host: SubscriberHost,
    topic: string,
    listener: TopicListener,
    schema: StandardSchema | undefined,
    onGap: SubscribeOptions['onGap'],
  ) {
    this.#host = host
    this.topic = topic
    this.#listener = listener
    this.#schema = schema
    this.#onGap = onGap
  }

  get runningSinceMs(): number | undefined {
    return this.#backlog?.runningSinceMs
  }

  /** Returns false if the message was dropped. */
  receive(message: BorrowedMessage): boolean {
    if (this.#isEnded) return true
    if (this.#backlog === undefined && this.#host.budget.step() === undefined) {
      const running = this.#deliver(message)
      if (running) this.#drainAfterCall(running)
      return true
    }
    if (this.#backlog === undefined) this.#drainInNextSlice()
    return this.#enqueue(this.#backlog!, message.keep())
  }

  /** Signals a gap after the queued messages. */
  gap(member: string): void {
    const backlog = this.#backlog
    if (this.#isEnded || backlog?.endsWithGap) return
    this.#host.countGap(this.topic)
    if (this.#onGap === undefined) return this.#host.reports.topicMessagesLost(this.topic, member)
    if (backlog === undefined) return this.#callOnGap(member)
    backlog.entries.push({ gapOf: member })
    backlog.endsWithGap = true
  }

  waitBegan(): void {
    this.#waitBeganMs = this.#host.system.now()
  }

  /**
   * A listener that is waiting in `publish` is not stuck, so its timeout starts again after the longest time that the
   * wait can last. The total is bounded, because the context also covers calls that the listener does not await. A wait
   * outside any listener's context may or may not be this listener's, so it extends the timeout once.
   */
  msUntilStall(nowMs: number): number {
    const sinceMs = this.runningSinceMs
    if (sinceMs === undefined || this.isStalled) return Number.POSITIVE_INFINITY
    let fromMs = sinceMs
    if (this.#waitBeganMs >= sinceMs) fromMs = this.#waitBeganMs + CONSUMER_STALL_MS
    else if (this.#host.publishers.hasHiddenWait(this.topic, sinceMs)) fromMs += CONSUMER_STALL_MS
    return Math.min(fromMs + CONSUMER_STALL_MS, sinceMs + MAX_LISTENER_CALL_MS) - nowMs
  }

  stall(): void {
    this.isStalled = true
    this.resumePublishers()
    this.#host.reports.topicStalled(this.topic)
  }

  resumePublishers(): void {
    this.#setPausing(false, false)
  }

  raiseLimitIfBlocked(nowMs: number, admittedBytes: number): number {
    const backlog = this.#backlog!
    const { limit, runningSinceMs } = backlog
    if (runningSinceMs === undefined || !limit?.isDue(runningSinceMs, nowMs)) return 0
    const blockers = this.#host.publishers.blockersOf(this.topic)
    if (blockers === undefined || limit.isFutile(blockers, backlog)) return 0
    const localBytes = this.#host.publishers.expectedBytes(this.topic)
    const allBytes = localBytes + limit.expectedRemoteBytes
    const max = {
      localBytes: this.#maxLimit(localBytes, admittedBytes),
      allBytes: this.#maxLimit(allBytes, admittedBytes),
    }
    const admitsAll = backlog.sizeBytes <= max.allBytes
    const admitsLocal = this.#pausesLocal && localBytes > 0 && backlog.sizeBytes <= max.localBytes
    if (!admitsAll && !admitsLocal) return 0
    limit.raise(blockers, backlog, this.#pausesLocal, max, nowMs)
    this.#setPausing(false, !admitsAll || limit.remoteBytes < limit.localBytes)
    return limit.localBytes - backlog.sizeBytes + RESERVE_BYTES + (this.#pausesRemote ? localBytes : allBytes)
  }

  end(): void {
    this.#isEnded = true
    this.#becomeIdle()
  }

  /** Returns the highest limit at which the queue can hold `bytes` more, while other queues receive `otherBytes`. */
  #maxLimit(bytes: number, otherBytes = 0): number {
    return capacityAt(this.#host.queuedBytes + bytes + otherBytes, MAX_QUEUE_OVERSHOOT_BYTES) - RESERVE_BYTES - bytes
  }

  #enqueue(backlog: Backlog, message: KeptMessage): boolean {
    const host = this.#host
    const limitBytes = capacityAt(host.queuedBytes)
    const isOwn = message.context.from === host.name
    const wasPausing = this.#pausesRemote
    const overshootBytes = backlog.limit?.isRaised && !this.isStalled ? MAX_QUEUE_OVERSHOOT_BYTES : 0
    const addedBytes = SLOT_BYTES + message.sizeBytes
    if (backlog.sizeBytes + addedBytes > capacityAt(host.queuedBytes, overshootBytes)) this.#setFull(true)
    // The acknowledgement of a message resolves its call, unless the publisher already knows that the queue is full.
    const mayDrop = this.#isFull && host.isInformed(this.topic, message.context.from)
    const isDropped = mayDrop || host.queuedBytes + addedBytes > MAX_OVERFULL_QUEUE_BYTES
    if (isDropped) {
      host.counters.drop('subscription-full')
      this.gap(message.context.from)
    } else {
      backlog.entries.push(message)
      backlog.endsWithGap = false
      backlog.sizeBytes += addedBytes
      if (isOwn) backlog.ownBytes += message.sizeBytes
      host.queuedBytes += SLOT_BYTES + (message.holders++ === 0 ? message.sizeBytes : 0)
    }
    if (backlog.sizeBytes > Math.min(TOPIC_PAUSE_BYTES, limitBytes / 4)) this.#pauseIfFull(backlog, limitBytes)
    if (this.#pausesRemote) backlog.limit?.overshot(message.sizeBytes, !isOwn, !wasPausing, host.system.now())
    return !isDropped
  }

  #pauseIfFull(backlog: Backlog, capacityBytes: number): void {
    if (this.isStalled || this.#host.drainByMs !== undefined) return
    backlog.limit ??= new PauseLimit()
    const { sizeBytes, limit } = backlog
    const isNearCapacity = !limit.isRaised || sizeBytes > 0.75 * capacityBytes
    this.#setPausing(
      this.#pausesLocal || isNearCapacity || sizeBytes > limit.localBytes,
      this.#pausesRemote || isNearCapacity || sizeBytes > limit.remoteBytes,
    )
  }

  #resumeIfDrained(backlog: Backlog, limit: PauseLimit, consumedBytes: number): void {
    const hasExpired = limit.consume(consumedBytes)
    const neededBytes = backlog.sizeBytes + RESUME_MARGIN_BYTES
    const isDrained = neededBytes <= TOPIC_PAUSE_BYTES
    if (isDrained) backlog.limit = undefined
    // Local publishers resume together with remote ones, or they would refill the queue before those get a turn.
    if (isDrained || (neededBytes <= limit.remoteBytes && this.#canHoldAll(backlog, limit))) this.resumePublishers()
    else if (hasExpired) this.#setPausing(this.#pausesRemote, this.#pausesRemote)
  }

  /** Assumes that the other topics are resumed too, because their queues share the memory. */
  #canHoldAll({ sizeBytes }: Backlog, { expectedRemoteBytes }: PauseLimit): boolean {
    const { publishers } = this.#host
    const localBytes = publishers.expectedBytes(this.topic)
    return sizeBytes <= this.#maxLimit(localBytes + expectedRemoteBytes, publishers.expectedBytes() - localBytes)
  }

  #dequeue(backlog: Backlog): Entry {
    const entry = backlog.entries.shift()!
    if (backlog.entries.length === 0) backlog.endsWithGap = false
    if ('gapOf' in entry) return entry
    backlog.sizeBytes -= SLOT_BYTES + entry.sizeBytes
    this.#host.queuedBytes -= SLOT_BYTES + (--entry.holders === 0 ? entry.sizeBytes : 0)
    return entry
  }

  /**
   * Delivers a message to the listener. Returns a promise if the schema or the listener is still running. Never throws.
   */
  #deliver(message: Decodable): Running {
    const { context } = message
    let body: unknown
    try {
      body = message.decode()
      if (this.#schema) return this.#validated(this.#host.contexts.of(this)(validate, this.#schema, body), context)
    } catch (error) {
      return this.#reject(context, messageOf(error))
    }
    return this.#call(body, context)
  }

  #validated(result: Validation<unknown> | Promise<Validation<unknown>>, context: TopicContext): Running {
    if (isThenable(result))
      return result.then(
        (settled) => (this.#isEnded ? undefined : this.#validated(settled, context)),
        (error) => this.#reject(context, messageOf(error)),
      )
    return result.ok ? this.#call(result.value, context) : this.#reject(context, result.problem)
  }

  /** Signals a gap in place of the message, and so before the queued ones. */
  #reject({ from }: TopicContext, problem: string): undefined {
    if (this.#isEnded) return
    this.#host.counters.drop('topic-message-invalid')
    this.#host.reports.invalidTopicMessage(this.topic, from, problem)
    this.#host.countGap(this.topic)
    if (this.#onGap) this.#callOnGap(from)
  }

  #call(body: unknown, context: TopicContext): Running {
    this.#host.counters.topicMessagesDelivered++
    try {
      const sdk = registeredSdk()
      const inContext = this.#host.contexts.of(this)
      const result = inContext(sdk ? traced(sdk, this.#listener) : this.#listener, body, context)
      return isThenable(result) ? Promise.resolve(result) : undefined
    } catch (error) {
      return void this.#host.reports.listenerFailed(error)
    }
  }

  #callOnGap(member: string): void {
    const onGap = this.#onGap!
    guarded(
      () => onGap({ member }),
      (error) => this.#host.reports.listenerFailed(error),
    )
  }

  #becomeBusy(): Backlog {
    if (this.#backlog === undefined) {
      this.#backlog = new Backlog()
      this.#host.busy.add(this)
    }
    return this.#backlog
  }

  #drainInNextSlice(): void {
    this.#becomeBusy().runningSinceMs = undefined
    void this.#host.budget.whenRenewed().then(() => this.#drain())
  }

  #drainAfterCall(running: Promise<unknown>): void {
    if (!this.#isEnded) {
      this.#becomeBusy().runningSinceMs ??= this.#host.system.now()
      this.#host.stalls.callBegan()
    }
    void this.awaitHearsayListener(running)
  }

  /** `awaitingCallback` looks for this name in stack traces. */
  private async awaitHearsayListener(running: Promise<unknown>): Promise<void> {
    this.#host.runningCalls++
    try {
      await running
    } catch (error) {
      this.#host.reports.listenerFailed(error)
    }
    this.#host.runningCalls--
    this.#callFinished()
  }

  #callFinished(): void {
    const backlog = this.#backlog
    this.isStalled = false
    if (backlog === undefined) return
    if (backlog.entries.length > 0) this.#discardIfTooSlow(backlog)
    this.#drain()
  }

  /**
   * Records the duration of the last listener call. During a leave, discards a backlog that would take too long, and
   * signals a gap.
   */
  #discardIfTooSlow(backlog: Backlog): void {
    const host = this.#host
    const nowMs = host.system.now()
    const lastMs = nowMs - backlog.runningSinceMs!
    backlog.totalMs += lastMs
    backlog.limit?.callFinished(backlog.runningSinceMs!, nowMs)
    // The next call starts now, so it reuses this clock reading.
    backlog.runningSinceMs = nowMs
    if (++backlog.finishedCalls < 2 || host.drainByMs === undefined) return
    // Uses the lower estimate, so that one slow call does not cause a backlog of fast calls to be discarded.
    const callMs = Math.min(lastMs, backlog.totalMs / backlog.finishedCalls)
    if (backlog.sizeBytes === 0 || nowMs + backlog.entries.length * callMs <= host.drainByMs) return
    const first = this.#dequeue(backlog)
    while (backlog.entries.length > 0) this.#dequeue(backlog)
    host.hasDiscarded = true
    host.counters.drop('topic-messages-discarded')
    this.gap('gapOf' in first ? first.gapOf : first.context.from)
  }

  #drain(): void {
    for (let backlog = this.#backlog; backlog && backlog.entries.length > 0; backlog = this.#backlog) {
      if (this.#host.budget.step() !== undefined) return this.#drainInNextSlice()
      const entry = this.#dequeue(backlog)
      if ('gapOf' in entry) {
        this.#callOnGap(entry.gapOf)
        continue
      }
      if (this.#isFull && backlog.sizeBytes <= REOPEN_SHARE * capacityAt(this.#host.queuedBytes)) this.#setFull(false)
      if (backlog.limit) this.#resumeIfDrained(backlog, backlog.limit, SLOT_BYTES + entry.sizeBytes)
      const running = this.#deliver(entry)
      if (running) return this.#drainAfterCall(running)
    }
    this.#becomeIdle()
  }

  #becomeIdle(): void {
    const backlog = this.#backlog
    while (backlog && backlog.entries.length > 0) this.#dequeue(backlog)
    this.#backlog = undefined
    this.#host.busy.delete(this)
    this.#setFull(false)
    this.resumePublishers()
  }

  #setFull(isFull: boolean): void {
    if (this.#isFull === isFull) return
    this.#isFull = isFull
    this.#host.fullChanged(this.topic, isFull)
  }

  #setPausing(pausesLocal: boolean, pausesRemote: boolean): void {
    const host = this.#host
    if (this.#pausesLocal !== pausesLocal) {
      this.#pausesLocal = pausesLocal
      host.pauseChanged(this.topic, 'local', pausesLocal)
    }
    if (this.#pausesRemote === pausesRemote) return
    this.#pausesRemote = pausesRemote
    if (pausesRemote) host.pauses.add(this)
    else host.pauses.delete(this)
    host.pauseChanged(this.topic, 'remote', pausesRemote)
  }
}

/** Returns the capacity of one queue while all queues together hold `queuedBytes`. No overshoot raises the total. */
const capacityAt = (queuedBytes: number, overshootBytes = 0): number =>
  Math.min(MAX_SUBSCRIPTION_QUEUE_BYTES + overshootBytes, MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES - queuedBytes)

/**
 * Wraps a listener in a span. Inlined in its caller, the closure would be allocated for each message even without
 * tracing.
 */
function traced(sdk: Parameters<typeof callInSpan>[0], listener: TopicListener): TopicListener {
  return (body, context) => callInSpan(sdk, listener, body, context)
}

type Running = Promise<unknown> | undefined
