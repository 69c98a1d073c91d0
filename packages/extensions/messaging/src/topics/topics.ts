/**
 * Publish/subscribe for one node: validates the application's calls, and connects the topic components to messaging and
 * membership.
 */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import {
  abortSignal,
  assertOptions,
  type Checks,
  cancellable,
  droppable,
  isThenable,
  type Largest,
  must,
  pause,
  type StandardSchema,
  shown,
  type TopicActivity,
  type Validation,
  validate,
  whenAborted,
} from '@hearsay/runtime/internal'
import { abortedBy, tooLong } from '../calls/call-errors.ts'
import type { MessagingCore } from '../calls/core.ts'
import type { TopicsPort } from '../calls/options.ts'
import { invalidArgument, MessagingError } from '../errors.ts'
import { isLiveMember } from '../live-members.ts'
import type { MessagingSystem } from '../system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { registeredSdk } from '../telemetry/opentelemetry.ts'
import { type Body, encodePooledBody } from '../wire/bodies.ts'
import { Format, MAX_BODY_BYTES } from '../wire/frames.ts'
import { encodeHeaders } from '../wire/headers.ts'
import {
  assertValidTopicName,
  type PublishOptions,
  type SubscribeOptions,
  type Subscription,
  type Topic,
  type TopicDefinition,
  type TopicListener,
} from './definition.ts'
import type { TopicsHost } from './host.ts'
import { PendingValidations } from './pending-validations.ts'
import { Publisher } from './publisher.ts'
import { Routes } from './routes.ts'
import type { TopicReports } from './subscriber.ts'
import { Subscriptions } from './subscriptions.ts'
import { PublishSpan } from './tracing.ts'
import { decodeUpdate, encodeReply, encodeWaits, Interest, ReplyFlag, UPDATE_FORMAT, UpdateFlag } from './wire.ts'

/** Time for a restarted member's new address to follow the leave message that it sends for its previous process. */
const NEW_ADDRESS_MS = 1000

const publishChecks: Checks<PublishOptions> = {
  signal: abortSignal,
  headers: must('a plain object with string values', (value) => typeof value === 'object' && value !== null),
}
const subscribeChecks: Checks<SubscribeOptions> = {
  signal: abortSignal,
  onGap: must('a function', (value) => typeof value === 'function'),
}

export class Topics implements TopicsPort {
  readonly #memberlist: Memberlist
  readonly #messaging: MessagingCore
  readonly #system: MessagingSystem
  readonly #closing = new AbortController()
  readonly #subscriptions: Subscriptions
  readonly #routes: Routes
  readonly #publisher: Publisher
  /**
   * For each topic, the last message that waits for an asynchronous schema. Later ones queue behind it, to keep their
   * order.
   */
  readonly #validating = new Map<string, Promise<unknown>>()
  readonly #pendingValidations: PendingValidations
  readonly #reports: TopicReports
  #closed: MessagingError | undefined

  constructor(memberlist: Memberlist, messaging: MessagingCore, system: MessagingSystem, reports: TopicReports) {
    const host = hostOf(memberlist, messaging, system, messaging.attachTopics(this))
    this.#memberlist = memberlist
    this.#messaging = messaging
    this.#system = system
    this.#reports = reports
    this.#pendingValidations = new PendingValidations(system)
    this.#subscriptions = new Subscriptions(host, reports, (topic) => this.#routes.changed(topic), {
      blockersOf: (topic) =>
        this.#routes.waits.hiddenBlockersOf(topic) ?? (messaging.awaitsAnswers ? { ownPublishes: 0 } : undefined),
      expectedBytes: (topic) => this.#routes.waits.expectedBytes(topic),
      hasHiddenWait: (exceptTopic, sinceMs) => this.#routes.waits.hasHiddenWait(exceptTopic, sinceMs),
    })
    this.#routes = new Routes(host, {
      pausesLocalPublishers: (topic) => this.#subscriptions.pausesLocalPublishers(topic),
      pausesRemotePublishers: (topic) => this.#subscriptions.interestIn(topic) === Interest.paused,
      waitExpired: (topic) => reports.topicWaitExpired(topic),
    })
    this.#publisher = new Publisher(host, this.#routes, this.#subscriptions)
    messaging.handleSystem(
      ({ bytes }, { from }) => ({ format: Format.bytes, bytes: this.#answer(from, bytes) }),
      UPDATE_FORMAT,
    )
    memberlist.on('member', (event) => this.#memberChanged(event))
  }

  /** Returns the handle of a topic. Throws INVALID_ARGUMENT for an invalid name. */
  topic<Received, Input>(topic: string | TopicDefinition<Received, Input>): Topic<Received, Input> {
    const isDefinition = typeof topic === 'object' && topic?.kind === 'topic'
    const name = isDefinition ? topic.name : topic
    const schema = isDefinition ? topic.body : undefined
    assertValidTopicName(name)
    return {
      name,
      publish: (body, options) => this.#publish(name, schema, body, options),
      subscribe: (listener, options) =>
        // mutant: subscribe-unawaited
        cancellable(undefined, () => this.#subscribe(name, schema, listener as TopicListener, options)),
    }
  }

  /** Signals a gap to all subscriptions, because messages from the member may have been lost on any topic. */
  gap(member: string): void {
    this.#subscriptions.gap(member)
  }

  /** Called when a new connection shows that a member's process has been replaced. */
  replaced(member: string): void {
    this.#publisher.flush()
    this.#routes.replaced(member)
  }

  connected(member: string): void {
    this.#subscriptions.feeds.connected(member)
  }

  /** See {@link Routes.unsentCount}. */
  unsentCount(member: string): number {
    return this.#routes.unsentCount(member)
  }

  /** Members with topic messages that were held or discarded before they reached the send queue. */
  owed(): string[] {
    return this.#routes.owed()
  }

  /**
   * Ends all subscriptions, for a member that is leaving. Listeners still get what has arrived or was published here,
   * unless that would take longer than `flushTimeoutMs`.
   */
  drain(flushTimeoutMs: number): void {
    this.#subscriptions.drain(flushTimeoutMs)
    if (this.#validating.size === 0) this.#publisher.skipLocal()
    else void Promise.all(this.#validating.values()).then(() => this.#publisher.skipLocal())
  }

  stalled(): string[] {
    const stalled = Array.from(this.#subscriptions.busy).filter(({ isStalled }) => isStalled)
    return Array.from(new Set(stalled.map(({ topic }) => topic)))
  }

  get isFlushed(): boolean {
    return this.#publisher.isIdle && this.#validating.size === 0 && this.awaited().length === 0
  }

  awaited(): string[] {
    return this.#routes.awaited()
  }

  get hasDiscarded(): boolean {
    return this.#subscriptions.hasDiscarded
  }

  get hasUnread(): boolean {
    return this.hasListenersBeyond(0)
  }

  hasListenersBeyond(count: number): boolean {
    const { runningCalls, busy } = this.#subscriptions
    return runningCalls > count || Array.from(busy).some(({ runningSinceMs }) => runningSinceMs === undefined)
  }

  activity(maxRows: number): Largest<TopicActivity> {
    return this.#subscriptions.activity(maxRows)
  }

  gauges(): ReturnType<TopicsPort['gauges']> {
    return { subscriptions: this.#subscriptions.count, remoteSubscriptions: this.#routes.topicCount }
  }

  receive(member: string, content: Uint8Array): void {
    this.#subscriptions.receive(member, content)
  }

  #answer(member: string, bytes: Uint8Array): Uint8Array {
    const update = decodeUpdate(bytes)
    if (update === undefined) throw invalidArgument(`${member} sent a malformed update of its subscriptions`)
    if (update.flags & UpdateFlag.wantsWaits) return encodeWaits(this.#routes.waits.localWaits())
    if (update.flags & UpdateFlag.wantsSnapshot) {
      this.#messaging.noteSender(member)
      this.#subscriptions.feeds.requested(member)
      return Uint8Array.of(0)
    }
    this.#publisher.flush()
    const flags = this.#routes.update(member, update)
    const owesMessages = this.#routes.hasFullQueue(member) && this.#messaging.releasedFrames(member).length > 0
    return encodeReply(owesMessages ? flags | ReplyFlag.owesMessages : flags, this.#publisher.silenceMs)
  }

  close(error: MessagingError): void {
    this.#closed = error
    this.#closing.abort()
    this.#pendingValidations.close(error)
    this.#publisher.close(error)
    this.#routes.close()
    this.#subscriptions.close()
  }

  #publish(topic: string, schema: StandardSchema | undefined, body: unknown, options?: PublishOptions): Promise<void> {
    try {
      if (options !== undefined) assertOptions(options, publishChecks, invalidArgument)
      const signal = options?.signal
      if (signal?.aborted) return failure(abortedBy(signal))
      if (schema && this.#closed) return failure(this.#closed)
      const headers = options?.headers && encodeHeaders(options.headers)
      const validation = schema && this.#validate(topic, schema, body)
      const isAsync = isThenable(validation)
      // Marks the validation promise as handled, because encoding may throw before it is awaited.
      if (isAsync) droppable(validation)
      else assertValid(topic, validation)
      const encoded = encodePooledBody(body)
      const sizeBytes = encoded.bytes.length + (headers?.length ?? 0)
      if (sizeBytes > MAX_BODY_BYTES) throw new MessagingError('TOO_LARGE', tooLong({ length: sizeBytes }))
      const mustQueue = isAsync || (this.#validating.size > 0 && this.#validating.has(topic))
      const sdk = registeredSdk()
      const span = sdk && new PublishSpan(sdk, topic)
      const traced = span?.headers(options?.headers, MAX_BODY_BYTES - encoded.bytes.length)
      if (span && !traced) this.#messaging.refuse('trace-headers-invalid')
      const sent = mustQueue
        ? this.#sendLater(topic, encoded, traced ?? headers, validation)
        : this.#send(topic, encoded, traced ?? headers)
      const result = signal ? abortable(sent, signal) : sent
      const returned = span ? span.endWith(result) : result
      if (isAsync) this.#reportSchemaFailure(validation, returned)
      return returned
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  /**
   * Validates a body against the topic's schema. A synchronous exception from the schema becomes a rejected promise.
   */
  #validate(topic: string, schema: StandardSchema, body: unknown): Validation<unknown> | Promise<Validation<unknown>> {
    try {
      const validation = validate(schema, body)
      if (!isThenable(validation)) return validation
      return this.#pendingValidations.bounded(topic, validation)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /**
   * Logs an exception from a schema, such as a database outage. It is not the caller's mistake, so it causes no
   * unhandled rejection.
   */
  #reportSchemaFailure(validation: Promise<unknown>, call: Promise<void>): void {
    validation.catch((error: unknown) => {
      droppable(call)
      if (error !== this.#closed) this.#reports.listenerFailed(error)
    })
  }

  #send(topic: string, body: Body, headers: Uint8Array | undefined): Promise<void> {
    if (this.#closed) return failure(this.#closed)
    return this.#publisher.publish(topic, body, headers) ?? this.#messaging.yieldIfBusy()
  }

  #sendLater(
    topic: string,
    { format, bytes }: Body,
    headers: Uint8Array | undefined,
    validation: Validation<unknown> | Promise<Validation<unknown>> | undefined,
  ): Promise<void> {
    const body = { format, bytes: new Uint8Array(bytes) }
    const queued = Promise.resolve(this.#validating.get(topic)).then(async () => {
      assertValid(topic, await validation)
      return { sent: this.#send(topic, body, headers) }
    })
    const forget = (): void => void (this.#validating.get(topic) === turn && this.#validating.delete(topic))
    const turn: Promise<void> = queued.then(forget, forget)
    this.#validating.set(topic, turn)
    return follow(queued.then(({ sent }) => sent))
  }

  async #subscribe(
    topic: string,
    schema: StandardSchema | undefined,
    listener: TopicListener,
    options: SubscribeOptions = {},
  ): Promise<Subscription> {
    if (typeof listener !== 'function') throw invalidArgument(`the listener must be a function, not ${shown(listener)}`)
    assertOptions(options, subscribeChecks, invalidArgument)
    const { signal, onGap } = options
    if (this.#closed) throw this.#closed
    if (signal?.aborted) throw abortedBy(signal)
    const { subscriber, established } = this.#subscriptions.add(topic, listener, schema, onGap)
    const unsubscribe = (): void => {
      stopListening?.()
      this.#subscriptions.remove(subscriber)
    }
    const stopListening = signal && whenAborted(signal, unsubscribe)
    await (signal ? abortable(established, signal) : established)
    if (this.#closed) throw this.#closed
    return { unsubscribe, [Symbol.dispose]: unsubscribe }
  }

  #memberChanged({ type, member: { name, address, isSelf } }: MemberEvent): void {
    const { feeds } = this.#subscriptions
    // Stops sending subscription updates. Publishers drop the topics of a member that left, and an update would restore
    // them and cause a gap.
    if (isSelf && type === 'leave') feeds.close()
    if (isSelf || this.#closed) return
    this.#publisher.flush()
    if (type === 'join') {
      this.#routes.joined(name)
      feeds.joined(name)
    } else if (type === 'fail') {
      this.#routes.died(name)
      feeds.died(name)
    } else if (type === 'leave') {
      this.#routes.remove(name)
      feeds.left(name, (signalGap) => void this.#unlessCrashed(name, address, signalGap))
    }
  }

  /**
   * A process that restarts at a new address sends a leave message for its predecessor, whose crash `Continuity`
   * judges. A closed connection alone does not prove a crash, since a publisher may outlive its proxy and then leave.
   */
  async #unlessCrashed(member: string, address: string, then: () => void): Promise<void> {
    const { signal } = this.#closing
    await pause(this.#system, NEW_ADDRESS_MS, signal, false)
    await this.#memberlist.finishMoves(signal)
    if (!signal.aborted && (this.#memberlist.member(member)?.address ?? address) === address) then()
  }
}

function hostOf(
  memberlist: Memberlist,
  messaging: MessagingCore,
  system: MessagingSystem,
  counters: Counters,
): TopicsHost {
  return {
    name: memberlist.name,
    system,
    counters,
    liveMembers: () => memberlist.peerNames(),
    isLive: (member) => isLiveMember(memberlist, member),
    ask: (member, bytes, timeoutMs, done) => {
      const caller = { answered: (reply: Body): void => done(reply.bytes[0] ?? 0, reply.bytes), failed: done }
      messaging.ask(member, undefined, { format: UPDATE_FORMAT, bytes }, { timeoutMs }, caller)
    },
    released: (member) => messaging.onReleased(member),
    toleranceMs: (member) => messaging.toleranceMs(member),
    send: (member, frame, call) => messaging.sendTopicFrame(member, frame, call),
  }
}

function assertValid(topic: string, validation: Validation<unknown> | undefined): void {
  if (validation?.ok === false)
    throw new MessagingError(
      'BODY_INVALID',
      `the body does not match the schema of the topic ${shown(topic)}: ${validation.problem}`,
    )
}

/** Returns a rejected promise that causes no unhandled rejection. */
const failure = (error: MessagingError): Promise<never> => droppable(Promise.reject(error))

/** Wraps a promise so that an abort, a close or a dropped message causes no unhandled rejection. */
const follow = (promise: Promise<void>): Promise<void> => cancellable(undefined, () => promise, 'MEMBER_SLOW')

function abortable(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  return follow(
    new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => reject(abortedBy(signal)))
      promise.then(resolve, reject).finally(stopListening)
    }),
  )
}
