/**
 * Batches published messages. Consecutive messages for the same recipients are encoded once, into one frame, and those
 * of one topic share a promise.
 */
import { droppable } from '@hearsay/runtime/internal'
import { missedError } from '../calls/call-errors.ts'
import type { MessagingError } from '../errors.ts'
import { MAX_GATHERED_BYTES } from '../sessions/outbox.ts'
import type { Body } from '../wire/bodies.ts'
import { FRAME_HEADER_BYTES } from '../wire/frames.ts'
import type { TopicsHost } from './host.ts'
import type { Origin } from './listener-contexts.ts'
import { UNCHECKED_BYTES } from './pause-limits.ts'
import { type Done, everyTopic, type Route, type Routes } from './routes.ts'
import { MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES } from './subscriber.ts'
import type { Subscriptions } from './subscriptions.ts'
import { TopicReader, TopicWriter } from './wire.ts'

/** The largest frame that fits into one batch. Each frame costs a system call for every subscribing member. */
const FRAME_BYTES = MAX_GATHERED_BYTES - 16

/** The recipients of a topic's messages. */
interface Audience {
  readonly topic: string
  readonly revision: number
  readonly routes: readonly Route[]
  readonly isLocal: boolean
  readonly isPaused: boolean
}

/** The result of the messages of one topic in one frame. */
class Outcome {
  /** The members for which a message was dropped. */
  missed: Set<string> | undefined
  readonly #settlers = Promise.withResolvers<void>()
  readonly promise: Promise<void> = this.#settlers.promise
  readonly resolve: () => void = this.#settlers.resolve

  /** Causes no unhandled rejection, because callers need not await `publish`. */
  reject(error: MessagingError): void {
    droppable(this.promise)
    this.#settlers.reject(error)
  }
}

/** The messages of one frame. */
class Batch {
  audience: Audience
  readonly outcomes = new Map<string, Outcome>()

  constructor(audience: Audience) {
    this.audience = audience
  }

  promiseFor(topic: string): Promise<void> {
    const outcome = this.outcomes.getOrInsertComputed(topic, () => new Outcome())
    return outcome.promise
  }

  dropped(member: string, isDropped: (topic: string) => boolean): void {
    for (const [topic, outcome] of this.outcomes)
      if (isDropped(topic)) outcome.missed = (outcome.missed ?? new Set<string>()).add(member)
  }

  settle(): void {
    for (const [topic, outcome] of this.outcomes)
      if (outcome.missed) outcome.reject(missedError(topic, Array.from(outcome.missed).sort()))
      else outcome.resolve()
  }
}

export class Publisher {
  readonly #host: TopicsHost
  readonly #routes: Routes
  readonly #subscriptions: Subscriptions
  readonly #inFlight = new Set<Batch>()
  #writer: TopicWriter | undefined
  #open: Batch | undefined
  #lastAudience: Audience | undefined
  #isFlushScheduled = false
  /** Frames for local subscribers. They are delivered in a later turn, so that no listener runs inside `publish`. */
  #local: { readonly frame: Uint8Array; readonly done: Done }[] = []
  #localBytes = 0
  /** Topics whose local messages were dropped because {@link #local} was full. */
  readonly #localGaps = new Set<string>()
  /** The bytes of the large messages in flight that were published while their topic was not paused. */
  #largeBytes = 0
  #skipsLocal = false
  #publishedAtMs: number | 'now' = Number.NEGATIVE_INFINITY

  constructor(host: TopicsHost, routes: Routes, subscriptions: Subscriptions) {
    this.#host = host
    this.#routes = routes
    this.#subscriptions = subscriptions
  }

  get isIdle(): boolean {
    return this.#open === undefined && this.#local.length === 0
  }

  /** The time since the latest message, even one without subscribers. */
  get silenceMs(): number {
    return this.#publishedAtMs === 'now' ? 0 : this.#host.system.now() - this.#publishedAtMs
  }

  /** Publishes a message, copying its bytes. Returns `undefined` if the topic has no subscribers. */
  publish(topic: string, { format, bytes }: Body, headers: Uint8Array | undefined): Promise<void> | undefined {
    this.#host.counters.topicMessagesPublished++
    // Reads the clock once for a whole burst.
    if (this.#publishedAtMs !== 'now')
      void Promise.resolve().then(() => (this.#publishedAtMs = this.#host.system.now()))
    this.#publishedAtMs = 'now'
    const audience = this.#audienceOf(topic)
    if (audience.routes.length === 0 && !audience.isLocal) return undefined
    this.#writer ??= new TopicWriter(FRAME_BYTES)
    const sizeBytes = (headers?.length ?? 0) + bytes.length
    let batch = this.#open
    if (batch && isSameAudience(batch.audience, audience) && this.#writer.write(topic, format, headers, bytes))
      batch.audience = audience
    else {
      this.flush()
      batch = new Batch(audience)
      if (this.#writer.write(topic, format, headers, bytes)) this.#begin(batch)
      else {
        const large = new TopicWriter(TopicWriter.capacityFor(sizeBytes))
        large.write(topic, format, headers, bytes)
        const promise = batch.promiseFor(topic)
        this.#send(batch, large.take())
        if (!audience.isPaused) return this.#whenAccepted(topic, sizeBytes, promise)
      }
    }
    const promise = batch.promiseFor(topic)
    return audience.isPaused ? this.#whenResumed(topic, sizeBytes, promise) : promise
  }

  /**
   * Sends the current batch. Must be called before any route changes, because the batch's recipients came from the
   * previous routes.
   */
  flush(): void {
    const batch = this.#open
    this.#open = undefined
    if (batch) this.#send(batch, this.#writer!.take())
  }

  /** Stops delivering later messages to local subscribers. */
  skipLocal(): void {
    this.#skipsLocal = true
    this.#lastAudience = undefined
  }

  close(error: MessagingError): void {
    for (const { outcomes } of this.#open ? [...this.#inFlight, this.#open] : this.#inFlight)
      for (const outcome of outcomes.values()) outcome.reject(error)
    this.#open = undefined
    this.#inFlight.clear()
    this.#local = []
  }

  #audienceOf(topic: string): Audience {
    const routes = this.#routes
    const last = this.#lastAudience
    if (last?.topic === topic && last.revision === routes.revision) return last
    this.#lastAudience = {
      topic,
      routes: routes.recipients(topic),
      revision: routes.revision,
      isLocal: !this.#skipsLocal && this.#subscriptions.has(topic),
      isPaused: routes.isPaused(topic),
    }
    return this.#lastAudience
  }

  /**
   * Follows the delivery of a large message, and then waits if the topic is paused and the call is subject to
   * {@link UNCHECKED_BYTES}. Small messages are never checked again, so that a batch needs only one promise.
   */
  #whenAccepted(topic: string, sizeBytes: number, promise: Promise<void>): Promise<void> {
    const origin = this.#subscriptions.contexts.current
    this.#largeBytes += sizeBytes
    const isChecked = this.#largeBytes > UNCHECKED_BYTES
    const accepted = promise.then(
      () => {
        this.#largeBytes -= sizeBytes
        return isChecked && this.#routes.isPaused(topic) ? this.#wait(topic, sizeBytes, origin) : undefined
      },
      (error: unknown) => {
        this.#largeBytes -= sizeBytes
        throw error
      },
    )
    return droppable(accepted)
  }

  #wait(topic: string, sizeBytes: number, origin: Origin | undefined): Promise<void> | undefined {
    // A caller with small messages publishes two before it waits again.
    const expectedBytes = sizeBytes > FRAME_BYTES ? sizeBytes : 2 * sizeBytes
    const resumed = this.#routes.waits.resumed(topic, expectedBytes, origin?.topic)
    if (resumed) origin?.waitBegan()
    return resumed
  }

  #whenResumed(topic: string, sizeBytes: number, promise: Promise<void>): Promise<void> {
    const resumed = this.#wait(topic, sizeBytes, this.#subscriptions.contexts.current)
    if (resumed === undefined) return promise
    return droppable(promise.then(() => resumed))
  }

  #begin(batch: Batch): void {
    this.#open = batch
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    void Promise.resolve().then(() => {
      this.#isFlushScheduled = false
      this.flush()
    })
  }

  #send(batch: Batch, frame: Uint8Array): void {
    const { routes, isLocal } = batch.audience
    let pending = routes.length + (isLocal ? 1 : 0)
    let isSending = true
    const doneBy =
      (member: string): Done =>
      (isDropped) => {
        if (isDropped) batch.dropped(member, isDropped)
        if (--pending > 0) return
        this.#inFlight.delete(batch)
        // The batch completed synchronously. Resolving after I/O keeps a loop of such calls from blocking the event
        // loop.
        if (isSending) this.#host.system.afterIo(() => batch.settle())
        else batch.settle()
      }
    this.#inFlight.add(batch)
    for (const route of routes) this.#routes.send(route, frame, doneBy(route.member))
    if (isLocal) this.#sendLocally(frame, doneBy(this.#host.name))
    isSending = false
  }

  /** The frames of all topics wait together, so they have the limit of all subscription queues. */
  #sendLocally(frame: Uint8Array, done: Done): void {
    if (this.#localGaps.size > 0 || this.#localBytes + frame.length > MAX_TOTAL_SUBSCRIPTION_QUEUE_BYTES) {
      for (const reader = new TopicReader(frame.subarray(FRAME_HEADER_BYTES)); reader.next();)
        this.#localGaps.add(reader.topic)
      this.#host.counters.drop('topic-messages-discarded')
      return done(everyTopic)
    }
    this.#localBytes += frame.length
    if (this.#local.push({ frame, done }) === 1) this.#host.system.afterIo(() => this.#deliverLocally())
  }

  #deliverLocally(): void {
    const { name } = this.#host
    const gaps = Array.from(this.#localGaps)
    this.#localGaps.clear()
    this.#localBytes = 0
    for (const { frame, done } of this.#local.splice(0)) {
      const dropped: string[] = []
      this.#subscriptions.receive(name, frame.subarray(FRAME_HEADER_BYTES), (topic) => dropped.push(topic))
      done(dropped.length > 0 ? (topic) => dropped.includes(topic) : undefined)
    }
    for (const topic of gaps) this.#subscriptions.gapIn(topic, name)
  }
}

const isSameAudience = (a: Audience, b: Audience): boolean =>
  a === b ||
  (a.isLocal === b.isLocal &&
    a.routes.length === b.routes.length &&
    a.routes.every((route, index) => route === b.routes[index]))
