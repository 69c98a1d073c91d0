/**
 * The messages and requests of a member, sent over one persistent connection per member. Members that support only the
 * memberlist protocol receive bytes, on a separate stream for each message.
 */

import type { Duplex } from 'node:stream'
import type { SizeLimit } from '@hearsay/encoding/plain-data'
import {
  type Member,
  type Memberlist,
  MemberlistError,
  type MemberlistErrorCode,
  type MemberProblem,
} from '@hearsay/membership'
import { assertKnownOptions, assertNoSurplus, invalidCall } from '@hearsay/membership/internal'
import {
  abortSignal,
  assertOptions,
  type Checks,
  cancellable,
  checkedLater,
  detached,
  droppable,
  droppableFailure,
  droppableIf,
  flag,
  isStreamDefinition,
  isThenable,
  must,
  NOT_NEEDED,
  type NodeActivity,
  type RequestDefinition,
  type StandardSchema,
  type StreamDefinition,
  shown,
} from '@hearsay/runtime/internal'
import { Announcements } from '../announcements/announcements.ts'
import { assertValidRequestName, notNeeded, tooLarge } from '../calls/call-errors.ts'
import type {
  Abortable,
  BroadcastResult,
  NodeMessage,
  NotifyOptions,
  RequestHandler,
  RequestOptions,
} from '../calls/call-types.ts'
import { MessagingCore } from '../calls/core.ts'
import type { Answering } from '../calls/handlers.ts'
import type { StorePort } from '../calls/options.ts'
import { Reports } from '../calls/reports.ts'
import { OutgoingCall, tracedHandler } from '../calls/request-tracing.ts'
import type { Caller } from '../calls/requests.ts'
import { ClockMonitor } from '../clocks/clock-monitor.ts'
import { invalidArgument, MessagingError, type MessagingErrorCode } from '../errors.ts'
import { Continuity } from '../gaps/continuity.ts'
import { Goodbye } from '../gaps/goodbye.ts'
import { Replacements } from '../gaps/replacements.ts'
import { Undelivered } from '../gaps/undelivered.ts'
import { Witness } from '../gaps/witness.ts'
import { Presences } from '../presence/presences.ts'
import type { Presence } from '../presence/types.ts'
import type { Call } from '../sessions/call.ts'
import type { StreamMethods } from '../streams/definition.ts'
import { Streams, type StreamTarget } from '../streams/streams.ts'
import { nodeSystem } from '../system.ts'
import type { MessagingMetrics } from '../telemetry/metrics.ts'
import type { OpenSpan } from '../telemetry/opentelemetry.ts'
import type { Topic, TopicDefinition } from '../topics/definition.ts'
import { Topics } from '../topics/topics.ts'
import {
  BODY_TOO_LARGE,
  type Body,
  CapturedBody,
  consumeBody,
  encodeDisposableBody,
  encodePooledBody,
  isBytes,
} from '../wire/bodies.ts'
import { Format, MAX_BODY_BYTES, type RingKey } from '../wire/frames.ts'
import type { ReceivedMessages } from '../wire/received-messages.ts'
import { type RequestHeaders, requestHeaders } from '../wire/request-headers.ts'
import { InstanceHeaders } from '../wire/ring-target.ts'
import { serveActivity } from './activity.ts'
import { discardAnswer, encodeAnswer } from './answers.ts'
import { BodyValidation } from './body-validation.ts'
import { BroadcastOutcome } from './broadcast-outcome.ts'
import { type MessagingEvents, MessagingListeners } from './listeners.ts'
import { MessageReaders } from './message-readers.ts'
import type { BroadcastOptions, GossipOptions, MessagingMethods, SendOptions } from './messaging-methods.ts'
import { assertValidArguments, type MessagingOptions, type NodeRole } from './messaging-options.ts'
import { afterMessages, deliverToListeners, isBehind } from './node-message.ts'
import { type NodeMethods, nodeMethods } from './node-methods.ts'
import { assertStillOwner, type OwnsTarget, ownerRequests, type RequestOwner, withRingKey } from './ring-requests.ts'
import { bindRpc, nameOf, type Rpc } from './rpc.ts'
import { leaveSteps } from './shutdown.ts'
import { type StoreConnections, storeConnections } from './store-peers.ts'

const abortChecks: Checks<Abortable> = { signal: abortSignal }
const sendChecks: Checks<SendOptions> = { signal: abortSignal, reliable: flag }
const notifyChecks: Checks<NotifyOptions> = { signal: abortSignal, retain: flag, headers: checkedLater }
const broadcastChecks: Checks<BroadcastOptions> = {
  signal: abortSignal,
  to: must("'all', or omitted", (value) => value === 'all'),
  reliable: flag,
}
const gossipChecks: Checks<GossipOptions> = {
  reliable: flag,
  key: must('a string', (value) => typeof value === 'string'),
}
const requestChecks: Checks<RequestOptions> = {
  signal: abortSignal,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
  headers: checkedLater,
}

/**
 * Messages, requests, topics and presence for one member, over one persistent connection to each other member. Create
 * it before `memberlist.start()`. Bodies are bytes or plain data, and the methods are those of a node.
 */
export class Messaging implements MessagingMethods {
  readonly #core: MessagingCore
  readonly #reports: Reports
  readonly #readers: MessageReaders
  readonly #presences: Presences
  readonly #topics: Topics
  readonly #streams: Streams
  /** @internal The application's figures for the live page. */
  readonly activity: NodeActivity
  /** @internal What messaging adds to a node. */
  readonly methods: NodeMethods
  readonly #clocks: ClockMonitor
  readonly #witness: Witness
  readonly #memberlist: Memberlist
  readonly #store: StoreConnections
  readonly #announcements: Announcements
  readonly #continuity: Continuity
  readonly #undelivered: Undelivered
  readonly #validation: BodyValidation
  readonly #listeners: MessagingListeners
  readonly #node: NodeRole | undefined
  /** The name of the object that the application calls, for error messages. */
  readonly #receiver: 'node' | 'messaging'
  /** Distinguishes the processes that use the same member name. */
  readonly #bootId: string
  #gossipCount = 0
  /** The last incarnation at which this member is known to have been declared dead. */
  #deadIncarnation = -1
  /** Caches wrapped errors, so that calls that fail with the same cause share one error object. */
  readonly #sendErrors = new WeakMap<MessagingError, MemberlistError>()

  /** Throws a `MessagingError` with INVALID_ARGUMENT for invalid arguments. */
  constructor(memberlist: Memberlist, options: MessagingOptions = {}) {
    assertValidArguments(memberlist, options)
    const support = memberlist.storeSupport()
    const { logger } = support
    const { node, system = support.hasInjectedSystem ? support.system : nodeSystem } = options
    const { bootId } = memberlist
    const reports = new Reports(memberlist, system, logger)
    const declaredDead = (by: string, incarnation: number): void => this.#declaredDead(by, incarnation)
    const gap = (member: string, isCertain: boolean): void => {
      this.#announcements.gapRaised(member)
      this.#topics.gap(member)
      reports.gap(member, isCertain)
    }
    this.#memberlist = memberlist
    this.#node = node
    this.#receiver = node ? 'node' : 'messaging'
    this.#bootId = bootId
    this.#reports = reports
    this.#validation = new BodyValidation({
      system,
      isClosed: () => messaging.isClosed,
      stalled: (name) => reports.schemaStalled(name),
    })
    this.#readers = new MessageReaders({
      resume: () => messaging.resume(),
      dropped: () => {
        messaging.refuse('reader-full')
        reports.readerDropped()
      },
    })
    const messaging: MessagingCore = new MessagingCore(memberlist, {
      ...reports.callbacks(),
      watchesProcesses: true,
      system,
      onMessages: (messages) => this.#deliver(messages),
      isBehind: () => isBehind(memberlist),
      acceptsMessages: () => this.#readers.accepts(),
      onGap: (member) => gap(member, true),
      onDeclaredDead: declaredDead,
      onConnected: (member, isConnected) => {
        if (!isConnected) {
          replacements.disconnected(member)
          return void this.#continuity.disconnected(member)
        }
        this.#continuity.connected(member)
        replacements.connected(member)
        goodbye.connected(member)
        this.#topics.connected(member)
        this.#presences.connected(member)
      },
      onProcessReplaced: (member, previous) => {
        this.#witness.replaced(member)
        this.#continuity.replaced(member, previous)
        this.#announcements.replaced(member, previous.lacksBroadcasts)
        this.#topics.replaced(member)
        this.#streams.replaced(member)
      },
      onMaybeReplaced: (member) => this.#announcements.replaced(member, true),
    })
    this.#core = messaging
    this.#topics = new Topics(memberlist, messaging, system, reports)
    this.#streams = new Streams({
      memberlist,
      system,
      request: (to, name, claim, options, key) => this.call(to, name, claim, options, undefined, key),
      serve: (name, handler) => this.serve(name, handler, undefined),
      handlerFailed: (failure) => reports.callbacks().onHandlerFailed?.(failure),
      track: (calls, result) => messaging.trackHandler(calls, result),
      warn: (problem) => reports.warn(problem),
      discarded: (name, member, discard) => reports.streamDataDiscarded(name, member, discard),
    })
    this.#clocks = new ClockMonitor({ memberlist, messaging, system, logger })
    this.#presences = new Presences({ memberlist, messaging, system, logger, run: bootId })
    this.activity = serveActivity(messaging, this.#topics, this.#presences)
    this.#announcements = new Announcements({
      memberlist,
      messaging,
      system,
      presences: this.#presences,
      senderGone: (member, run) => this.#continuity.senderGone(member, run),
      skipped: (member) => gap(member, false),
      receiveNotice: (from, notice) => this.#continuity.receive(from, notice),
    })
    const tell: Announcements['tell'] = (member, notice, signal) => this.#announcements.tell(member, notice, signal)
    const topics = this.#topics
    const witness = new Witness({ memberlist, system, tell })
    const parts = { memberlist, messaging, system, witness, tell }
    this.#witness = witness
    this.#continuity = new Continuity({ ...parts, gap: (member) => gap(member, false) })
    const goodbye = new Goodbye({ ...parts, owed: () => [...messaging.owed(), ...topics.owed()] })
    const replacements = new Replacements(memberlist, messaging)
    this.#undelivered = new Undelivered({ ...parts, reports, topics, goodbye, replacements })
    messaging.onReleased = (member) => this.#undelivered.released(member)
    memberlist.onDeclaredDead(declaredDead)
    this.#store = storeConnections({ ...parts, logger, clocks: this.#clocks, replacements })
    this.#listeners = new MessagingListeners(memberlist, reports, this.#readers, node)
    this.methods = nodeMethods(this)
    memberlist.parts.messaging = {
      ...leaveSteps({ ...parts, reports, topics, presences: this.#presences, streams: this.#streams, goodbye }),
      api: this,
      methods: this.methods,
      problems: () => this.problems(),
      metrics: () => ({ messaging: this.metrics() }),
      hold: () => messaging.hold(),
      announce: (signal) => this.#announcements.announceStart(signal),
      // Waits for the next event loop turn, so that the application can add its listeners and handlers first.
      release: () => system.afterIo(() => messaging.release()),
      close: () => this.close(),
      closeListeners: () => this.#listeners.close(),
    }
  }

  /** Whether this object, or its member, was closed. */
  get isClosed(): boolean {
    return this.#core.isClosed
  }

  /** @internal Called by `replicate`. */
  connectStore(receive: StorePort['receive'], isGossipOnly: boolean, writes?: StorePort['writes']): StoreConnections {
    this.#core.attachStore({ receive, isGossipOnly, writes })
    return this.#store
  }

  /** @internal Called by `MemberRings`. */
  connectRings(ownsKey: OwnsTarget, handling?: MessagingCore['handling']): RequestOwner {
    this.#core.ownsKey = ownsKey
    if (handling) this.#core.handling = handling
    const instanceHeaders = new InstanceHeaders(this.#memberlist.name)
    const requestOwner = ownerRequests(this.#memberlist, (member, name, body, options, key) =>
      this.call(member, name, body, options, undefined, key),
    )
    return (member, name, body, options, target) => {
      if (!('instance' in target)) return requestOwner(member, name, body, options, target)
      // The ring has checked the name and the options, once for all replicas.
      try {
        return this.#ask(member, name, body, instanceHeaders.of(target, options.headers), options)
      } catch (mistake) {
        return Promise.reject(mistake)
      }
    }
  }

  /** @internal Called by `MemberRings`. Returns the function that opens a stream to a key's owner. */
  connectRingStreams(watchKey: Streams['watchKey']): RequestOwner<RingKey> {
    this.#streams.watchKey = watchKey
    return ownerRequests(this.#memberlist, (member, name, key, options, ringKey) =>
      this.#openStream(member, name, options, { key: key as StreamTarget['key'], ringKey }),
    )
  }

  /** @internal Returns a stand-in for a body, which the requests of rings can send several times. */
  captureBody(body: unknown): { decode(): unknown } {
    return body instanceof CapturedBody ? body : new CapturedBody(body)
  }

  rpc<Definition extends RequestDefinition>(definition: Definition): Rpc<Definition>
  rpc<Definition extends RequestDefinition>(definition: Definition, extra?: unknown): Rpc<Definition> {
    this.#assertOneArgument('rpc', extra, 'call handle() or request() on its result')
    return bindRpc(this, definition)
  }

  stream(definition: StreamDefinition): StreamMethods
  stream(definition: StreamDefinition, extra?: unknown): StreamMethods {
    this.#assertOneArgument('stream', extra, 'call handle() or open() on its result')
    if (!isStreamDefinition(definition))
      throw invalidArgument(`stream() takes the result of defineStream(), not ${shown(definition)}`)
    return {
      handle: (handler) => this.#streams.handle(definition.name, handler),
      open: (to, options = {}) =>
        droppableIf(
          (error) => this.#isRemoteFailure(error, nameOf(to)),
          () => this.#openStream(nameOf(to), definition.name, options),
        ),
    }
  }

  async #openStream(to: string, name: string, options: RequestOptions, target?: StreamTarget): Promise<Duplex> {
    this.#assertValidCall(to, options, requestChecks)
    try {
      return await this.#streams.open(to, name, options, target)
    } catch (error) {
      // Many failures need no I/O, and a loop that retries them must not block the event loop.
      await this.#core.yieldIfBusy()
      throw error
    }
  }

  topic<Body = unknown, Input = Body>(topic: string | TopicDefinition<Body, Input>): Topic<Body, Input>
  topic<Body, Input>(topic: string | TopicDefinition<Body, Input>, extra?: unknown): Topic<Body, Input> {
    const remedy = 'call subscribe() or publish() on its result, and give schemas to defineTopic()'
    this.#assertOneArgument('topic', extra, remedy)
    return this.#topics.topic(topic)
  }

  presence<Meta = unknown>(name: string): Presence<Meta>
  presence<Meta>(name: string, extra?: unknown): Presence<Meta> {
    this.#assertOneArgument('presence', extra, 'call track() or watch() on its result')
    return this.#presences.get(name)
  }

  /** Adds a listener for one of the {@link MessagingEvents}. Errors thrown by the listener are logged. */
  on<Type extends keyof MessagingEvents>(type: Type, listener: (event: MessagingEvents[Type]) => void): this
  on<Type extends keyof MessagingEvents>(
    type: Type,
    listener: (event: MessagingEvents[Type]) => void,
    extra?: unknown,
  ): this {
    assertNoSurplus(`${this.#receiver}.on()`, extra, 'use once() or off() to remove a listener')
    this.#listeners.add(type, listener)
    return this
  }

  /** Like `on`, but removes the listener after the first event. */
  once<Type extends keyof MessagingEvents>(type: Type, listener: (event: MessagingEvents[Type]) => void): this
  once<Type extends keyof MessagingEvents>(
    type: Type,
    listener: (event: MessagingEvents[Type]) => void,
    extra?: unknown,
  ): this {
    assertNoSurplus(`${this.#receiver}.once()`, extra, 'use off() to remove a listener')
    this.#listeners.add(type, listener, true)
    return this
  }

  /** Removes a listener that was added with `on` or `once`. */
  off<Type extends keyof MessagingEvents>(type: Type, listener: (event: MessagingEvents[Type]) => void): this {
    if (listener === undefined)
      throw invalidCall(`${this.#receiver}.off()`, 'needs the listener: pass the function that on() got')
    this.#listeners.remove(type, listener)
    return this
  }

  /**
   * @internal `once` and `on` of `node:events` call this when they are aborted, and end the process if it is missing.
   */
  removeListener<Type extends keyof MessagingEvents>(
    type: Type,
    listener: (event: MessagingEvents[Type]) => void,
  ): this {
    return this.off(type, listener)
  }

  /**
   * Yields subsequent messages, like `on('message')`, until the member closes or `signal` aborts. A slow reader applies
   * backpressure to senders.
   */
  messages(options?: Abortable): AsyncIterableIterator<NodeMessage> {
    const receiver = this.#receiver
    const usage = `\`for await (const message of ${receiver}.messages())\` or \`${receiver}.on('message', listener)\``
    assertKnownOptions(`${receiver}.messages()`, options, ['signal'], usage)
    return this.#listeners.messages(options?.signal)
  }

  /** Returns the known problems of handlers, links and clocks. Empty if there are none. */
  problems(): readonly MemberProblem[] {
    return [...this.#reports.problems(this.#core), ...this.#streams.problems(), ...this.#clocks.problems()]
  }

  /** Returns cumulative counters and current gauges. */
  metrics(): MessagingMetrics {
    return { ...this.#core.metrics(), openStreams: this.#streams.count }
  }

  /** Reports the messages that can no longer be delivered, and closes all connections. */
  close(): void {
    this.#streams.close()
    this.#presences.close()
    this.#undelivered.close()
    this.#continuity.close()
    this.#witness.stop()
    this.#core.close()
    this.#announcements.close()
    // The iterators first receive the messages that are queued for them.
    this.#memberlist.inTurn(() => this.#listeners.close())
  }

  send(recipient: string | Pick<Member, 'name'>, body: unknown, options?: SendOptions): Promise<void> {
    const to = nameOf(recipient)
    if (options?.reliable === false) return this.#sendPacket(to, body, options)
    try {
      this.#assertValidCall(to, options, sendChecks)
      const encoded = this.#encodeMessage(body, sendLimit)
      const signal = options?.signal
      const batched = signal ? undefined : this.#core.addToBatch(to, encoded)
      if (batched) return batched
      const sending = new PendingSend(to, this.#sendFailed, this.#fallbackBytes([to], encoded), signal)
      this.#core.post(to, encoded, sending, signal)
      return sending.promise
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  broadcast(payload: Uint8Array, options: GossipOptions): void
  broadcast(body: unknown, options?: BroadcastOptions): Promise<BroadcastResult>
  broadcast(body: unknown, options?: BroadcastOptions | GossipOptions): undefined | Promise<BroadcastResult> {
    if (options?.reliable === false) return void this.#gossip(body, options)
    if ((options as Partial<GossipOptions> | undefined)?.key !== undefined)
      throw invalidArgument(
        'a key applies only to gossip, which may miss members. Use broadcast(body) to reach every member, or broadcast(bytes, { reliable: false, key }).',
      )
    return this.#sendToAll(body, options)
  }

  #gossip(body: unknown, options: GossipOptions): void {
    assertOptions(options, gossipChecks, invalidArgument)
    if (!isBytes(body))
      throw invalidArgument(
        `a gossip broadcast must be bytes, such as new TextEncoder().encode(text), not ${shown(body)}. Omit \`reliable: false\` to send plain data.`,
      )
    const problem = this.#node?.payloadError(body, false)
    if (problem) throw problem
    this.#memberlist.broadcast(options.key ?? `${this.#bootId}/${++this.#gossipCount}`, body)
  }

  /** Sends to every live member, and to recently dead members, which may only be paused. */
  #sendToAll(body: unknown, options: BroadcastOptions = {}): Promise<BroadcastResult> {
    try {
      assertOptions(options, broadcastChecks, invalidArgument)
      if (this.#core.isClosed) return droppable(Promise.reject(new MessagingError('CLOSED', 'this member was closed')))
      const encoded = this.#encodeMessage(body)
      const batched = options.signal ? undefined : this.#core.addBroadcastToBatch(encoded)
      return (batched as Promise<BroadcastResult> | undefined) ?? this.#broadcast(encoded, options.signal)
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  request<Answer = unknown>(
    to: string | Pick<Member, 'name'>,
    name: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<Answer> {
    return this.call(nameOf(to), name, body, options)
  }

  /** @internal {@link request}, with the definition that validates the answer and the key that the receiver checks. */
  call<Answer>(
    to: string,
    name: string,
    body: unknown,
    options?: RequestOptions,
    definition?: RequestDefinition,
    ringKey?: RingKey,
  ): Promise<Answer> {
    try {
      this.#assertValidCall(to, options, requestChecks)
      assertValidRequestName(name)
      return this.#ask(to, name, body, requestHeaders(options?.headers), options, definition, ringKey)
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  #ask<Answer>(
    to: string,
    name: string,
    body: unknown,
    headers: RequestHeaders | undefined,
    options: RequestOptions | undefined,
    definition?: RequestDefinition,
    ringKey?: RingKey,
  ): Promise<Answer> {
    const encoded = body instanceof CapturedBody ? body.encoded : encodeDisposableBody(body)
    const asking = new PendingRequest<Answer>(to, this.#failed, definition)
    const outgoing = OutgoingCall.start(to, name, encoded, headers, this.#core)
    asking.span = outgoing?.span
    this.#core.ask(to, name, withRingKey(outgoing?.body ?? encoded, ringKey), options, asking)
    return asking.promise
  }

  notify(
    recipient: string | Pick<Member, 'name'>,
    name: string,
    body?: unknown,
    options?: NotifyOptions,
  ): Promise<void> {
    const to = nameOf(recipient)
    try {
      this.#assertValidCall(to, options, notifyChecks)
      assertValidRequestName(name)
      const encoded = encodePooledBody(body)
      const signal = options?.signal
      const retains = options?.retain === true
      if (retains) this.#announcements.notified(to)
      const outgoing = OutgoingCall.start(to, name, encoded, requestHeaders(options?.headers), this.#core)
      const batched = signal || outgoing ? undefined : this.#core.addNotificationToBatch(to, name, encoded, retains)
      if (batched) return batched
      const sending = retains ? new PendingRetainedSend(to, this.#failed) : new PendingSend(to, this.#failed)
      this.#core.postNotification(to, name, outgoing?.body ?? encoded, outgoing?.call(sending) ?? sending, signal)
      return sending.promise
    } catch (mistake) {
      return Promise.reject(mistake)
    }
  }

  handle<Asked = unknown>(name: string, handler: RequestHandler<Asked>): () => void
  handle<Asked>(name: string, handler: RequestHandler<Asked>, extra?: unknown): () => void {
    const remedy = 'to remove the handler, call the function that handle() returns'
    assertNoSurplus(`${this.#receiver}.handle()`, extra, remedy)
    return this.serve(name, handler, undefined)
  }

  /** @internal {@link handle}, with the schema that validates the body. */
  serve<Asked>(name: string, handler: RequestHandler<Asked>, schema: StandardSchema | undefined): () => void {
    const runIfOwner: RequestHandler = (body, context) => {
      assertStillOwner(this.#core, context as Answering)
      return handler(body as Asked, context)
    }
    const validated = { name, handler: runIfOwner, schema }
    const run = tracedHandler(name, (body, context) => {
      const answer = this.#validation.call(validated, consumeBody(body), context as Answering)
      const encode = (context as Answering).isNotification ? discardAnswer : encodeAnswer
      return isThenable(answer) ? Promise.resolve(answer).then(encode) : encode(answer)
    })
    return this.#core.handle(name, typeof handler === 'function' ? afterMessages(this.#memberlist, run) : handler)
  }

  announce(options: Abortable = {}): Promise<BroadcastResult> {
    return cancellable(options?.signal, async () => {
      assertOptions(options, abortChecks, invalidArgument)
      return this.#announcements.announce(options.signal)
    })
  }

  #assertOneArgument(method: string, extra: unknown, remedy: string): void {
    if (isExtra(extra)) throw invalidCall(`${this.#receiver}.${method}()`, `takes one argument: ${remedy}`)
  }

  #assertValidCall<Options extends object>(to: unknown, options: Options | undefined, checks: Checks<Options>): void {
    if (typeof to !== 'string') throw invalidRecipient(to)
    if (options === undefined) return
    assertOptions(options, checks, invalidArgument)
  }

  #declaredDead(by: string, incarnation: number): void {
    const { self } = this.#memberlist
    if (incarnation <= this.#deadIncarnation || incarnation > self.incarnation || self.status === 'left') return
    this.#deadIncarnation = incarnation
    this.#reports.rejoin(by)
    void this.#announcements.returned()
    this.#continuity.returned()
  }

  #deliver(messages: ReceivedMessages): void {
    const { count, sizeBytes } = messages
    const delivered = this.#readers.isEmpty ? undefined : this.#readers.expect(count, sizeBytes)
    deliverToListeners(this.#memberlist, this.#core, messages)
    if (delivered) this.#memberlist.inTurn(delivered)
  }

  #broadcast(encoded: Body, signal: AbortSignal | undefined): Promise<BroadcastResult> {
    const problem = tooLarge(encoded.bytes)
    if (problem) throw problem
    const live = this.#announcements.recipients()
    if (signal?.aborted) return Promise.resolve({ reached: [], missed: live })
    const absent = this.#core.absent().filter((name) => !live.includes(name))
    const bytes = this.#fallbackBytes(live, encoded)
    const fallBack = (member: string): Promise<void> => this.#sendOnStream(member, bytes, signal)
    const isAlone = live.length + absent.length === 0
    const discarded = this.#core.onReleased
    const outcome = new BroadcastOutcome({ live, absent, signal: isAlone ? undefined : signal, fallBack, discarded })
    // The broadcast is counted even without recipients, so that members whose retention period has expired receive a
    // gap on rejoining.
    this.#core.broadcast(encoded, isAlone ? { members: [], callFor: outcome.callFor } : outcome)
    return isAlone ? this.#core.yieldIfBusy().then(() => ({ reached: [], missed: [] })) : outcome.result
  }

  /**
   * Copies a byte message if a recipient may support only memberlist's protocol, because the caller may modify the
   * original.
   */
  #fallbackBytes(members: readonly string[], { format, bytes }: Body): Uint8Array | undefined {
    const isNeeded = format === Format.bytes && !members.every((member) => this.#core.isHearsay(member))
    return isNeeded ? new Uint8Array(bytes) : undefined
  }

  /** Rejects a call. A remote failure never causes an unhandled rejection, but a caller's mistake does. */
  readonly #failed = <T>({ to, promise, settle }: Pending<T>, error: Error): void =>
    // Many failures need no I/O, and a loop that retries them must not block the event loop.
    void this.#core.yieldIfBusy().then(() => settle(droppableFailure(error, this.#isRemoteFailure(error, to), promise)))

  readonly #sendFailed = (sending: PendingSend, error: MessagingError): void => {
    const { to, bytes, signal } = sending
    if (error.code === 'NOT_SUPPORTED')
      return void this.#sendOnStream(to, bytes, signal).then(
        () => sending.resolve(),
        (failure: Error) => this.#failed(sending, failure),
      )
    const failure = this.#sendErrors.getOrInsertComputed(
      error,
      () => new MemberlistError(sendCodes[error.code] ?? 'SEND_FAILED', error.message, { cause: error }),
    )
    this.#failed(sending, failure)
  }

  #isRemoteFailure(error: unknown, to: string): boolean {
    const { code } = error as { readonly code?: string }
    return code === 'UNKNOWN_MEMBER' ? this.#announcements.wasMember(to) : !mistakes.has(code)
  }

  #sendPacket(to: string, body: unknown, options: SendOptions): Promise<void> {
    return droppableIf(
      (error) => this.#isRemoteFailure(error, to),
      () => {
        this.#assertValidCall(to, options, sendChecks)
        const { format, bytes } = this.#encodeMessage(body, sendLimit)
        return this.#memberlist.send(
          to,
          this.#memberlistPayload(to, format === Format.bytes ? bytes : undefined),
          options,
        )
      },
    )
  }

  /** Sends bytes on a new stream, for members that support only the memberlist protocol. */
  async #sendOnStream(to: string, bytes: Uint8Array | undefined, signal: AbortSignal | undefined): Promise<void> {
    await this.#memberlist.send(to, this.#memberlistPayload(to, bytes), signal ? { signal } : {})
  }

  #memberlistPayload(to: string, bytes: Uint8Array | undefined): Uint8Array {
    if (bytes === undefined)
      throw new MessagingError(
        'NOT_SUPPORTED',
        `only bytes can be sent to ${to}, because it is a Go program, or because \`reliable\` is false`,
      )
    const problem = this.#node?.payloadError(bytes, false)
    if (problem) throw problem
    return bytes
  }

  #encodeMessage(body: unknown, limit?: SizeLimit): Body {
    const encoded = encodePooledBody(body, 'body', limit)
    if (encoded.format !== Format.bytes) return encoded
    const { bytes } = encoded
    const problem =
      bytes.length === 0
        ? new MemberlistError('EMPTY', 'cannot send an empty message')
        : this.#node?.payloadError(bytes, true)
    if (problem) throw problem
    return encoded
  }
}

/** A call in flight. There may be many thousands, so each has one promise and allocates no closures. */
class Pending<T> {
  readonly to: string
  readonly promise: Promise<T>
  readonly settle: (outcome: T | Promise<never>) => void

  constructor(to: string) {
    this.to = to
    const { promise, resolve } = Promise.withResolvers<T>()
    this.promise = promise
    this.settle = resolve
  }
}

/** A message or a notification. */
class PendingSend extends Pending<void> implements Call {
  readonly isMessage = true
  count = 1
  /** A copy of the payload, in case the member supports only the memberlist protocol. */
  readonly bytes: Uint8Array | undefined
  readonly signal: AbortSignal | undefined
  readonly #failed: (sending: PendingSend, error: MessagingError) => void

  constructor(
    to: string,
    failed: (sending: PendingSend, error: MessagingError) => void,
    bytes?: Uint8Array,
    signal?: AbortSignal,
  ) {
    super(to)
    this.#failed = failed
    this.bytes = bytes
    this.signal = signal
  }

  resolve(): void {
    this.settle()
  }

  reject(error: MessagingError): void {
    this.#failed(this, error)
  }
}

class PendingRetainedSend extends PendingSend {
  retained(): void {
    this.resolve()
  }
}

class PendingRequest<Answer> extends Pending<Answer> implements Caller {
  readonly #failed: (asking: PendingRequest<Answer>, error: MessagingError) => void
  readonly #definition: RequestDefinition | undefined
  span: OpenSpan | undefined

  constructor(
    to: string,
    failed: (asking: PendingRequest<Answer>, error: MessagingError) => void,
    definition: RequestDefinition | undefined,
  ) {
    super(to)
    this.#definition = definition
    this.#failed = failed
  }

  answered(answer: Body): void {
    try {
      const decoded = consumeBody(answer)
      if (this.#definition) void this.#parse(this.#definition, decoded)
      else this.#succeed(decoded)
    } catch (cause) {
      this.failed(new MessagingError('ANSWER_INVALID', `cannot decode the answer from ${this.to}`, { cause }))
    }
  }

  failed(error: MessagingError): void {
    if (error === notNeeded) return this.#succeed(NOT_NEEDED)
    this.span?.fail(error)
    this.#failed(this, error)
  }

  #succeed(answer: unknown): void {
    this.span?.end()
    this.settle(answer as Answer)
  }

  async #parse({ parseAnswer }: RequestDefinition, answer: unknown): Promise<void> {
    try {
      const parsed = detached(parseAnswer, answer, this.to)
      this.#succeed(isThenable(parsed) ? await parsed : parsed)
    } catch (error) {
      this.failed(error as MessagingError)
    }
  }
}

/** Whether a second argument is a mistake. `names.map(messaging.topic, messaging)` passes an index. */
const isExtra = (value: unknown): boolean => value !== undefined && typeof value !== 'number'

function invalidRecipient(to: unknown): MessagingError {
  let remedy = ''
  if (Array.isArray(to)) remedy = '. Make one call for each member, or use broadcast(body).'
  else if (typeof to === 'object' && to !== null)
    remedy = " without a name. For a ring instance, pass instance.id if it is the member's name, or use ring.request()."
  return invalidArgument(`the recipient must be a member or a member name, not ${shown(to)}${remedy}`)
}

const sendLimit: SizeLimit = {
  maxBytes: MAX_BODY_BYTES,
  tooLarge: () => new MemberlistError('TOO_LARGE', BODY_TOO_LARGE),
}

/** Maps messaging error codes to those of `Memberlist.send`. All other codes become SEND_FAILED. */
const sendCodes: Partial<Readonly<Record<MessagingErrorCode, MemberlistErrorCode>>> = {
  UNKNOWN_MEMBER: 'UNKNOWN_MEMBER',
  TOO_LARGE: 'TOO_LARGE',
  ABORTED: 'ABORTED',
  CLOSED: 'CLOSED',
}

/** Error codes that indicate a mistake by the caller. */
const mistakes: ReadonlySet<string | undefined> = new Set([
  'INVALID_ARGUMENT',
  'TOO_LARGE',
  'EMPTY',
  'PAYLOAD_FOREIGN',
  'PAYLOAD_AMBIGUOUS',
])
