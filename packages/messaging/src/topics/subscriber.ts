/** One subscription: it decodes and validates messages, calls the listener, and queues what arrives while the listener is busy. */
import { Fifo } from '@hearsay/runtime'
import { isThenable, messageOf, type StandardSchema, type Validation, validate } from '@hearsay/runtime/internal'
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { registeredSdk } from '../telemetry/opentelemetry.ts'
import { decodeBodyAt } from '../wire/bodies.ts'
import { Format } from '../wire/frames.ts'
import type { SubscribeOptions, TopicContext, TopicListener } from './definition.ts'
import type { TimeSlice } from './time-slice.ts'
import { callInSpan } from './tracing.ts'

/** Publishers of a topic are paused while the queue of one of its subscriptions takes more memory than this. */
export const TOPIC_PAUSE_BYTES = 1024 * 1024
/** Memory of the queue of one subscription, when publishers do not await or its listener is stuck. Further messages become a gap. */
export const MAX_SUBSCRIPTION_QUEUE_BYTES = 64 * 1024 * 1024
/** Memory of the queues of all subscriptions. A queue may take as much as remains free, so that stuck listeners leave room for the others. */
export const MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES = 256 * 1024 * 1024
/** Estimated memory of a queued message, beside its body and headers. */
const ENTRY_BYTES = 256

/** Where subscriptions report what the application or its operator has to know. */
export interface TopicReports {
  gap(member: string, isCertain: boolean): void
  listenerFailed(error: unknown): void
  invalidTopicMessage(topic: string, from: string, problem: string): void
  /** A subscription without `onGap` may have lost messages. */
  topicMessagesLost(topic: string, from: string): void
  topicStalled(topic: string): void
}

/** What all subscriptions of a member share. */
export interface SubscriberHost {
  readonly system: MessagingSystem
  readonly counters: Counters
  readonly reports: TopicReports
  readonly slice: TimeSlice
  /** Subscriptions with a running listener or queued messages. */
  readonly busy: Set<Subscriber>
  queuedBytes: number
  pauseChanged(subscriber: Subscriber): void
}

/** An encoded message among other bytes. */
export interface EncodedMessage {
  readonly format: number
  readonly bytes: Uint8Array
  readonly headersStart: number
  readonly start: number
  readonly end: number
}

type Entry =
  | { readonly context: TopicContext; readonly format: number; readonly body: Uint8Array; readonly sizeBytes: number }
  | { readonly gapOf: string }

export class Subscriber {
  readonly topic: string
  /** Whether it asks publishers to wait. */
  isPausing = false
  /** Its listener has finished nothing for a long time, so publishers no longer wait for it. */
  isStalled = false
  readonly #host: SubscriberHost
  readonly #listener: TopicListener
  readonly #schema: StandardSchema | undefined
  readonly #onGap: SubscribeOptions['onGap']
  /** Exists only while the subscription is busy. */
  #queue: Fifo<Entry> | undefined
  #queuedBytes = 0
  #endsWithGap = false
  #hasProgressed = false
  #disarm: (() => void) | undefined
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

  receive(message: EncodedMessage, context: TopicContext): void {
    if (this.#isEnded) return
    if (this.#queue === undefined && !this.#host.slice.isOver()) {
      const running = this.#deliver(message.format, message.bytes, message.start, message.end, context)
      if (running) this.#continueAfter(running)
      return
    }
    if (this.#queue === undefined) this.#continueAfter(this.#host.slice.next())
    this.#enqueue(message, context)
  }

  /** Signals a gap, behind the messages that are queued. */
  gap(member: string): void {
    if (this.#isEnded || this.#endsWithGap) return
    this.#host.counters.topicGaps++
    if (this.#onGap === undefined) return this.#host.reports.topicMessagesLost(this.topic, member)
    if (this.#queue === undefined) return this.#callOnGap(member)
    this.#queue.push({ gapOf: member })
    this.#endsWithGap = true
  }

  end(): void {
    this.#isEnded = true
    this.#becomeIdle()
  }

  #enqueue({ format, bytes, headersStart, start, end }: EncodedMessage, context: TopicContext): void {
    const host = this.#host
    const sizeBytes = ENTRY_BYTES + end - headersStart
    const limitBytes = Math.min(MAX_SUBSCRIPTION_QUEUE_BYTES, MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES - host.queuedBytes)
    if (this.#queuedBytes + sizeBytes > limitBytes) {
      host.counters.drop('subscription-full')
      this.gap(context.from)
    } else {
      // A view would keep the whole buffer of the socket in memory.
      this.#queue!.push({ context, format, body: bytes.slice(start, end), sizeBytes })
      this.#endsWithGap = false
      this.#addQueued(sizeBytes)
    }
    if (this.#queuedBytes > Math.min(TOPIC_PAUSE_BYTES, limitBytes / 4) && !this.isStalled) this.#setPausing(true)
  }

  #addQueued(sizeBytes: number): void {
    this.#queuedBytes += sizeBytes
    this.#host.queuedBytes += sizeBytes
  }

  /** Returns a promise if the schema or the listener is still running. Never throws. */
  #deliver(format: number, bytes: Uint8Array, start: number, end: number, context: TopicContext): Running {
    let body: unknown
    try {
      // Each listener gets bytes of its own, since the frame is shared with other listeners and with the send queues.
      body = format === Format.bytes ? bytes.slice(start, end) : decodeBodyAt(format, bytes, start, end)
      if (this.#schema) return this.#validated(validate(this.#schema, body), context)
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

  #reject({ from }: TopicContext, problem: string): undefined {
    this.#host.counters.drop('topic-message-invalid')
    this.#host.reports.invalidTopicMessage(this.topic, from, problem)
  }

  #call(body: unknown, context: TopicContext): Running {
    const listener = this.#listener
    this.#host.counters.topicMessagesDelivered++
    try {
      const sdk = registeredSdk()
      const result = sdk ? callInSpan(sdk, listener, body, context) : listener(body, context)
      return isThenable(result) ? result : undefined
    } catch (error) {
      return void this.#host.reports.listenerFailed(error)
    }
  }

  #callOnGap(member: string): void {
    const failed = (error: unknown): void => this.#host.reports.listenerFailed(error)
    const onGap = this.#onGap!
    try {
      Promise.resolve(onGap({ member })).catch(failed)
    } catch (error) {
      failed(error)
    }
  }

  #continueAfter(running: PromiseLike<unknown>): void {
    if (this.#queue === undefined && !this.#isEnded) {
      this.#queue = new Fifo()
      this.#host.busy.add(this)
    }
    Promise.resolve(running).then(
      () => this.#drain(),
      (error) => {
        this.#host.reports.listenerFailed(error)
        this.#drain()
      },
    )
  }

  #drain(): void {
    this.#hasProgressed = true
    this.isStalled = false
    while (this.#queue !== undefined && this.#queue.length > 0) {
      if (this.#host.slice.isOver()) return this.#continueAfter(this.#host.slice.next())
      const entry = this.#queue.shift()!
      if ('gapOf' in entry) {
        if (this.#queue.length === 0) this.#endsWithGap = false
        this.#callOnGap(entry.gapOf)
        continue
      }
      this.#addQueued(-entry.sizeBytes)
      // Resuming at half the limit saves an update for each message.
      if (this.#queuedBytes <= TOPIC_PAUSE_BYTES / 2) this.#setPausing(false)
      const running = this.#deliver(entry.format, entry.body, 0, entry.body.length, entry.context)
      if (running) return this.#continueAfter(running)
    }
    this.#becomeIdle()
  }

  #becomeIdle(): void {
    this.#queue = undefined
    this.#addQueued(-this.#queuedBytes)
    this.#host.busy.delete(this)
    this.#setPausing(false)
  }

  #setPausing(isPausing: boolean): void {
    if (this.isPausing === isPausing) return
    this.isPausing = isPausing
    this.#disarm?.()
    if (isPausing) this.#watchProgress()
    this.#host.pauseChanged(this)
  }

  #watchProgress(): void {
    this.#hasProgressed = false
    this.#disarm = this.#host.system.arm(CONSUMER_STALL_MS, () => {
      if (this.#hasProgressed) return this.#watchProgress()
      this.isStalled = true
      this.#setPausing(false)
      this.#host.reports.topicStalled(this.topic)
    })
  }
}

type Running = PromiseLike<unknown> | undefined
