/** `MessagingCore` composes the parts of this folder, and routes calls, effects and received frames between them. */

import { cancellable, whenAborted } from '@hearsay/runtime/internal'
import { MessagingError } from '../errors.ts'
import type { Call, RetainedCall } from '../sessions/call.ts'
import { Connections } from '../sessions/connections.ts'
import type { MessagingHost } from '../sessions/host.ts'
import type { ConnectionsEffect, ConnectionsInput } from '../sessions/inputs-effects.ts'
import { REPLACE_AFTER_MS } from '../sessions/liveness.ts'
import { PacketCarrier } from '../sessions/packet-carrier.ts'
import type { RemoteProcess } from '../sessions/remote-process.ts'
import type { Session } from '../sessions/session.ts'
import { TransportStreams } from '../sessions/transport-streams.ts'
import type { WriteChannel } from '../sessions/write-order.ts'
import { type MessagingSystem, nodeSystem } from '../system.ts'
import { type BrokenLink, Counters, type MessagingMetrics } from '../telemetry/metrics.ts'
import type { Body } from '../wire/bodies.ts'
import type { ClockFrame } from '../wire/frames.ts'
import type { NoticeKind } from '../wire/handshake.ts'
import type { RingTarget } from '../wire/ring-target.ts'
import { BatchClock } from './batch-clock.ts'
import { assertValidRequestName, tooLarge } from './call-errors.ts'
import { Callbacks } from './callbacks.ts'
import { ConnectionsDriver } from './connections-driver.ts'
import { serveDisplacedMembers } from './displaced-members.ts'
import { Drain } from './drain.ts'
import {
  Handlers,
  type HandlersHost,
  type RequestBody,
  type RequestHandler,
  type RunningCalls,
  type UnfinishedCalls,
} from './handlers.ts'
import { LocalTurns } from './local-turns.ts'
import { MessageCall } from './message-call.ts'
import type { Broadcast, ClocksPort, CoreOptions, StalledConsumer, StorePort, TopicsPort } from './options.ts'
import { Receiver } from './receiver.ts'
import { type Caller, type RequestOptions, Requests } from './requests.ts'
import { isReleased, RetainedCalls } from './retained-calls.ts'
import { isRetained, Sender } from './sender.ts'

/** The work that closing would interrupt. */
interface Unfinished {
  readonly handlers: readonly UnfinishedCalls[]
  /** Members that have not acknowledged every call of the application. */
  readonly members: readonly string[]
  /** The number of the application's requests that are still in flight. */
  readonly requests: number
  /** Whether the application has received messages that it has not consumed. */
  readonly hasUnread: boolean
}

type FramesEffect = Extract<ConnectionsEffect<Call>, { readonly kind: 'frames' }>

/** The reserved name of system requests, which members exchange internally. Applications cannot use it. */
const SYSTEM_REQUEST = ''

/** The layer below `Messaging`: ordered, acknowledged calls with encoded bodies, over one connection per pair. */
export class MessagingCore {
  /** The drain stages that a node's `leave()` runs to finish pending work. */
  readonly drain: Drain
  /** Whether this member owns the key of a ring's request. A node sets it; without rings, every request is handled. */
  ownsKey: (key: RingTarget) => boolean = () => true
  /** @internal See `HandlersHost.handling`. */
  handling: HandlersHost<never>['handling'] = () => {}
  /** @internal Called when a message's call resolves without an acknowledgement. A node sets it. */
  onReleased: (member: string) => void = () => {}
  readonly #host: MessagingHost
  readonly #options: CoreOptions
  readonly #callbacks: Callbacks
  readonly #system: MessagingSystem
  readonly #counters = new Counters()
  readonly #machine = new Connections<Call>()
  readonly #driver: ConnectionsDriver
  readonly #streams: TransportStreams
  readonly #handlers: Handlers<Session<Call>>
  readonly #systemHandlers = new Map<number, RequestHandler>()
  readonly #sender: Sender
  readonly #receiver: Receiver<Session<Call>>
  readonly #requests: Requests
  readonly #localTurns: LocalTurns
  readonly #retained: RetainedCalls
  readonly #clock: BatchClock
  /** Carries membership packets, or is `undefined` if the transport sends them without connections. */
  readonly #packets: PacketCarrier | undefined
  /**
   * The frames of the current batch. They are delivered after the state machine returns, so that it can process the
   * application's sends.
   */
  #arrived: FramesEffect | undefined
  #topics: TopicsPort | undefined
  #clocks: ClocksPort | undefined
  #store: StorePort | undefined
  #hasAnswered = false
  /** The incarnation with which this process started, once membership has reported it. */
  #firstIncarnation: number | undefined
  readonly #ackWaiters = new Set<() => void>()

  constructor(host: MessagingHost, options: CoreOptions = {}) {
    const system = options.system ?? nodeSystem
    const counters = this.#counters
    const callbacks = new Callbacks(options, counters)
    const { name } = host
    this.#host = host
    this.#options = options
    this.#callbacks = callbacks
    this.#machine.watchesProcesses = options.watchesProcesses === true
    this.#system = system
    this.#localTurns = new LocalTurns(system)
    this.#retained = new RetainedCalls({
      system,
      overdueMs: (member) => this.#machine.overdueMs(member, system.now()),
      toleranceMs: (member) => this.toleranceMs(member),
      usesBlackHole: (member) => this.#streams.router.usesBlackHole(member),
      released: (member) => this.onReleased(member),
      yieldIfBusy: () => this.yieldIfBusy(),
    })
    this.#clock = new BatchClock(system)
    const driver = new ConnectionsDriver({
      system,
      machine: this.#machine,
      perform: (effect) => this.#perform(effect),
      isBehind: () => callbacks.call('isBehind') === true,
    })
    this.#driver = driver
    const handlers: Handlers<Session<Call>> = new Handlers({
      counters,
      clock: this.#clock,
      answer: (session, frame) => {
        this.#hasAnswered = true
        driver.input({ kind: 'answer', session, frame: driver.copyIfQueued(frame) })
      },
      failed: (failure) => callbacks.call('onHandlerFailed', failure),
      overloaded: (calls) => callbacks.call('onOverloaded', calls),
      finished: () => this.#receiver.resume(),
      refusesRequests: () => this.drain.refusesRequests,
      ownsKey: (key) => callbacks.guard(() => this.ownsKey(key)) === true,
      handling: (key, handler, request) => this.handling(key, handler, request),
    })
    this.#handlers = handlers
    const shared = { name, system, counters, driver, handlers, localTurns: this.#localTurns }
    this.#receiver = new Receiver({
      ...shared,
      callbacks,
      isPaused: () => this.#machine.isPaused,
      isInternal: (frame) => frame.kind === 'request' && frame.name === SYSTEM_REQUEST,
      isSuccessorOf: (incarnation) => incarnation < (this.#firstIncarnation ?? 0),
    })
    this.#requests = new Requests({
      ...shared,
      clock: this.#clock,
      send: (member, frame, call) => this.#sender.queue(member, frame, call),
    })
    this.drain = new Drain({
      ...shared,
      requests: this.#requests,
      receiver: this.#receiver,
      connections: this.#machine,
      topics: () => this.#topics,
    })
    this.#sender = new Sender(driver, {
      ...shared,
      local: host,
      machine: this.#machine,
      receiver: this.#receiver,
      drain: this.drain,
      retained: this.#retained,
    })
    const endpoint = host.carryPackets?.({
      send: (member, to, packet, lane) => this.#packets?.send(member, to, packet, lane) ?? false,
    })
    this.#packets = endpoint && new PacketCarrier({ ...shared, machine: this.#machine }, endpoint)
    host.on?.('member', ({ type, member }) => {
      if (type === 'join' && member.name === name) this.#firstIncarnation ??= member.incarnation
      if (type === 'fail') this.memberGone(member.name, { incarnation: member.incarnation })
      else if (type === 'leave') this.memberGone(member.name, { hasLeft: true })
      else if (type === 'join') this.memberJoined(member.name)
    })
    this.#streams = new TransportStreams({
      host,
      system,
      counters,
      carriesPackets: this.#packets !== undefined,
      lacksStore: options.onStore === undefined,
      input: (input) => {
        driver.input(input as ConnectionsInput<Call>)
        if (input.kind === 'opened') this.#clocks?.opened(input.member, input.hasClocks ?? false)
      },
      onBatch: (connection, bytes, remote) => this.#read(connection, bytes, remote),
      onUnsupported: (member) => this.#packets?.unsupported(member),
      isConnected: (member) => this.isConnected(member),
      isDirect: (member) => this.#machine.isDirect(member),
      isHearsay: (member) => this.#machine.isKnown(member),
      onIncompatible: (member) => callbacks.call('onIncompatible', member),
      onLinkChange: (link, isBroken) => callbacks.call('onLinkChange', link, isBroken),
    })
    serveDisplacedMembers(host, this)
  }

  /** Sends a message, and resolves when the member acknowledges it. Messages to the same member arrive in order. */
  send(member: string, body: Body, signal?: AbortSignal): Promise<void> {
    const batched = signal ? undefined : this.addToBatch(member, body)
    if (batched) return batched
    const call = new MessageCall()
    this.post(member, body, call, signal)
    return call.promise
  }

  /** Like {@link send}, but reports the result to `call` instead of allocating a promise. */
  post(member: string, body: Body, call: Call, signal?: AbortSignal): void {
    this.#counters.messagesSent++
    this.#sender.post(member, undefined, body, call, signal)
  }

  /**
   * Adds a message to the pending batch, if that batch is for the same member. Returns the batch's promise, or
   * `undefined` if the message was not added and must be sent separately.
   */
  addToBatch(member: string, body: Body): Promise<void> | undefined {
    const promise = this.#driver.batcher.add('send', member, undefined, body)
    if (promise) this.#counters.messagesSent++
    return promise as Promise<void> | undefined
  }

  /**
   * Calls a handler on a member, which may be the local one, without waiting for the answer. Ordered with {@link send}.
   */
  notify(member: string, name: string, body: Body, signal?: AbortSignal): Promise<void> {
    return cancellable(signal, async () => {
      assertValidRequestName(name)
      const call = new MessageCall()
      this.postNotification(member, name, body, call, signal)
      return call.promise
    })
  }

  /**
   * Like {@link notify}, but reports the result to `call`. With a {@link RetainedCall}, it has the delivery guarantees
   * of a broadcast.
   */
  postNotification(
    member: string,
    name: string,
    body: RequestBody,
    call: Call | RetainedCall,
    signal?: AbortSignal,
  ): void {
    this.#counters.requestsSent++
    if (isRetained(call)) this.#machine.countBroadcast()
    this.#sender.post(member, name, body, call, signal)
  }

  /** Like {@link addToBatch}, for a notification. */
  addNotificationToBatch(member: string, name: string, body: Body, retains: boolean): Promise<void> | undefined {
    const promise = this.#driver.batcher.add(retains ? 'retained' : 'notify', member, name, body)
    if (promise) this.#counters.requestsSent++
    return promise as Promise<void> | undefined
  }

  /**
   * Sends a message to several members, ordered with {@link send}. It is retained for members that are unreachable or
   * declared dead, and they receive a gap event if it is discarded. `members` should include those returned by
   * {@link absent}.
   */
  broadcast(body: Body, broadcast: Broadcast): void {
    this.#sender.broadcast(body, broadcast)
  }

  /** Like {@link addToBatch}, for a broadcast. */
  addBroadcastToBatch(body: Body): Promise<unknown> | undefined {
    return this.#driver.batcher.add('broadcast', '', undefined, body)
  }

  /** Routes topic frames and updates to `topics`. Returns the counters that topics share with messaging. */
  attachTopics(topics: TopicsPort): Counters {
    this.#topics = topics
    return this.#counters
  }

  /** @internal Routes store frames to `store`. */
  attachStore(store: StorePort): void {
    this.#store = store
    if (!store.isGossipOnly) this.#streams.handshake.offerStore()
    const { writes } = store
    if (!writes) return
    this.#streams.handshake.offerWriteOrder()
    this.#machine.writes = {
      count: writes.count,
      open: (member) => writes.open(member, () => this.#driver.input({ kind: 'writes-ready', member })),
    }
  }

  /** Offers clock frames on later connections, and routes them to `clocks`. */
  attachClocks(clocks: ClocksPort): void {
    this.#clocks = clocks
    this.#streams.handshake.offerClocks()
  }

  /** Writes a clock frame immediately, or drops it if the member has no suitable connection. */
  sendClock(member: string, frame: ClockFrame): void {
    this.#driver.input({ kind: 'clock', member, frame })
  }

  /** Opens a connection to a member, unless one is open or being opened. */
  open(member: string): void {
    this.#driver.input({ kind: 'open', member })
  }

  /**
   * Queues an encoded frame of topic messages, with the same retention as a broadcast. The frame must not be modified
   * afterwards.
   */
  sendTopicFrame(member: string, body: Uint8Array, call: RetainedCall): void {
    const frame = { kind: 'messages', count: 1, body } as const
    this.#sender.sendRetained(member, frame, call, 'topic')
  }

  /**
   * Sends bytes to the store of another member. Rejects with NOT_SUPPORTED if that member has no `onStore`, so that the
   * store gossips instead.
   */
  sendToStore(member: string, bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      const acknowledged = (): void => {
        if (!this.#machine.lacksStore(member)) return resolve()
        reject(
          new MessagingError('NOT_SUPPORTED', `${member} does not replicate a store over connections. Use gossip.`),
        )
      }
      const problem = this.#driver.closed ?? tooLarge(bytes)
      if (problem) reject(problem)
      else this.#sender.queue(member, { kind: 'store', body: bytes }, { resolve: acknowledged, reject })
    })
  }

  /** Calls a handler on a member, which may be the local one, and resolves with its answer. */
  request(member: string, name: string, body: Body, options?: RequestOptions): Promise<Body> {
    const ask = (answered: Caller['answered'], failed: Caller['failed']): void => {
      assertValidRequestName(name)
      this.ask(member, name, body, options, { answered, failed })
    }
    return cancellable(undefined, () => new Promise(ask))
  }

  /**
   * Like {@link request}, but reports the result to `caller`. Without a name, it calls the {@link handleSystem}
   * handler. Throws for invalid options.
   */
  ask(
    member: string,
    name: string | undefined,
    body: RequestBody,
    options: RequestOptions | undefined,
    caller: Caller,
  ): void {
    const problem = this.#sender.refusalFor(member) ?? tooLarge(body.bytes)
    if (problem) return this.#requests.refuse(name ?? SYSTEM_REQUEST, caller, problem)
    if (name !== undefined) this.#counters.requestsSent++
    this.#requests.ask(member, name ?? SYSTEM_REQUEST, body, options, caller)
  }

  /** Registers the handler for a request name. Returns a function that removes it. */
  handle(name: string, handler: RequestHandler): () => void {
    assertValidRequestName(name)
    return this.#handlers.handle(name, handler)
  }

  /** @internal See `Handlers.awaitHearsayHandlerOfStream`. */
  trackHandler(calls: RunningCalls, result: PromiseLike<unknown>): Promise<void> {
    return this.#handlers.awaitHearsayHandlerOfStream(calls, result)
  }

  /**
   * Registers a handler for system requests, the unnamed requests that members exchange internally. The body's format
   * selects the handler. The handler without a `format` is the fallback, and must be registered first.
   */
  handleSystem(handler: RequestHandler, format?: number): void {
    if (format !== undefined) this.#systemHandlers.set(format, handler)
    else
      this.#handlers.handle(SYSTEM_REQUEST, (body, context) =>
        (this.#systemHandlers.get(body.format) ?? handler)(body, context),
      )
  }

  /**
   * Buffers incoming messages and requests until {@link release}, so that the application can add its listeners and
   * handlers first.
   */
  hold(): void {
    this.#receiver.hold()
  }

  /** Starts delivering the messages and requests buffered since {@link hold}. */
  release(): void {
    this.#receiver.release()
  }

  /** Signals that the application has consumed a message and may accept more. See the `acceptsMessages` option. */
  resume(): void {
    this.#receiver.read()
  }

  /**
   * Reports that a member died or left, which rejects its pending calls. Broadcasts are retained for a dead member, but
   * not for one that left.
   */
  memberGone(
    member: string,
    how: { readonly hasLeft?: boolean; readonly incarnation?: number | undefined } = {},
  ): void {
    this.#packets?.forget(member)
    this.#driver.input({ kind: 'gone', member, ...how })
    this.#retained.reset(member)
    this.#streams.router.gone(member)
  }

  /** Reports that a member joined. It may now be another program. */
  memberJoined(member: string): void {
    this.#packets?.forget(member)
    this.#streams.router.joined(member)
    this.#retained.reset(member)
    this.#driver.input({ kind: 'joined', member })
  }

  /**
   * Reports that a member has returned after being declared dead. It receives a gap event if this member never included
   * it in broadcasts.
   */
  memberReturned(member: string, isListed = true): void {
    this.#driver.input({ kind: 'returned', member, isListed })
  }

  /** Counts a dropped message that the application could not decode. */
  refuse(reason: string): void {
    this.#counters.drop(reason)
  }

  get isClosed(): boolean {
    return this.#driver.closed !== undefined
  }

  /** Whether a connection to a member is open. */
  isConnected(member: string): boolean {
    return this.#machine.isConnected(member)
  }

  /** Identifies the open connection to a member. It changes when the connection is replaced. */
  connectionId(member: string): number | undefined {
    return this.#machine.connectionId(member)
  }

  /** @internal Returns the store's channel to the member's most recently connected process. */
  writeChannel(member: string): WriteChannel | undefined {
    return this.#machine.peer(member)?.session.writes
  }

  /** Whether a handshake has shown that the member supports hearsay's extensions to the memberlist protocol. */
  isHearsay(member: string): boolean {
    return member === this.#host.name || this.#machine.isKnown(member)
  }

  /** Returns the state of the member's most recently connected process. */
  process(member: string): RemoteProcess | undefined {
    return this.#machine.peer(member)?.process
  }

  /** @internal Whether a member is known to lack messaging, like a Go program, and so cannot report lost messages. */
  isMemberlistOnly(member: string): boolean {
    return this.#machine.peer(member)?.isMemberlistOnly ?? false
  }

  /** @internal Whether no connection attempt to a member has succeeded or failed yet. */
  isUntried(member: string): boolean {
    return !this.#machine.isKnown(member) && !this.#machine.peer(member)?.hasFailedDial
  }

  /** Marks a member as a sender of messages, even if none is addressed to this member. */
  noteSender(member: string): void {
    const session = this.#machine.peer(member)?.session
    if (session) session.hasSent = true
  }

  /** Members that have not acknowledged a broadcast, a topic message or a gap notice. */
  owed(): readonly string[] {
    return this.#machine.owed()
  }

  /** @internal Returns the encoded frames for a member that are unacknowledged although their calls have resolved. */
  releasedFrames(member: string): Uint8Array[] {
    const segments = this.#machine.peer(member)?.session.segments() ?? []
    return segments
      .filter(({ traffic, isStale, calls }) => traffic === 'retained' && (isStale || calls.some(isReleased)))
      .map(({ bytes }) => bytes)
  }

  /** @internal Returns the notice that tells a member, without a connection, that it lacks messages of this process. */
  notice(kind: NoticeKind): Uint8Array {
    return this.#streams.handshake.notice(kind)
  }

  /** @internal Returns the members with an open connection on which no acknowledgement is long overdue. */
  promptMembers(): string[] {
    const now = this.#system.now()
    return this.connected().filter((member) => (this.#machine.overdueMs(member, now) ?? Infinity) < REPLACE_AFTER_MS)
  }

  /** @internal Returns the time to add to a timeout for a member, based on its link's latency and congestion. */
  toleranceMs(member: string): number {
    return this.#machine.toleranceMs(member, this.#system.now())
  }

  /** Members with an open connection. */
  connected(): readonly string[] {
    return this.#machine.connected()
  }

  /** Members that were declared dead within the last minute, and for which broadcasts are retained. */
  absent(): readonly string[] {
    return this.#machine.absent()
  }

  /**
   * Returns the stalled consumers and overloaded handlers that prevent this member from accepting messages or requests.
   */
  overload(): { readonly stalled: readonly StalledConsumer[]; readonly handlers: readonly UnfinishedCalls[] } {
    return { stalled: this.#receiver.stalled(), handlers: this.#handlers.overloaded() }
  }

  /** Returns the live members that this one cannot connect to directly. */
  brokenLinks(): readonly BrokenLink[] {
    return this.#streams.router.gauges().brokenLinks
  }

  /** Returns the topics that have a stalled listener. */
  stalledTopics(): readonly string[] {
    return this.#topics?.stalled() ?? []
  }

  /** Whether a request of the application is unanswered. */
  get awaitsAnswers(): boolean {
    return this.#requests.namedCount > 0
  }

  /** Returns the work that closing now would interrupt. */
  unfinished(): Unfinished {
    const members = this.#machine.awaited(({ name }) => name !== SYSTEM_REQUEST)
    return {
      handlers: this.#handlers.unfinished().filter(({ name }) => name !== SYSTEM_REQUEST),
      members: Array.from(new Set([...members, ...(this.#topics?.awaited() ?? [])])),
      requests: this.#requests.namedCount,
      hasUnread: !this.#receiver.isEmpty || (this.#topics?.hasUnread || this.#topics?.hasDiscarded) === true,
    }
  }

  /** Resolves immediately, or after pending I/O if local calls have kept the event loop busy. */
  yieldIfBusy(): Promise<void> {
    return this.#localTurns.next()
  }

  /**
   * Resolves when all sent messages are acknowledged, all received ones are consumed and all requests are answered, or
   * when `signal` aborts.
   */
  async idle(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !this.#driver.closed && !this.#isIdle)
      await new Promise<void>((resolve) => {
        const done = (): void => {
          this.#ackWaiters.delete(done)
          stopListening()
          disarm()
          resolve()
        }
        const disarm = this.#system.arm(IDLE_CHECK_MS, done)
        const stopListening = whenAborted(signal, done)
        this.#ackWaiters.add(done)
      })
  }

  get #isIdle(): boolean {
    if (this.#topics && (!this.#topics.isFlushed || this.#topics.hasUnread)) return false
    const isAnswered = this.#requests.count === 0 && this.#handlers.isIdle
    return (
      isAnswered &&
      this.#driver.batcher.isEmpty &&
      this.#receiver.isEmpty &&
      this.#machine.unacknowledged().length === 0
    )
  }

  metrics(): MessagingMetrics {
    const clocks = this.#clocks && { clockSkewsMs: this.#clocks.skewsMs() }
    const gauges = { ...this.#streams.router.gauges(), ...this.#topics?.gauges(), ...clocks }
    return { ...this.#counters.all(this.#machine.openCount), ...gauges }
  }

  /** Closes all connections and rejects pending calls with CLOSED. */
  close(): void {
    if (this.#driver.closed) return
    const error = new MessagingError('CLOSED', 'this member was closed')
    this.#driver.close(error, () => {
      this.#topics?.close(error)
      this.#clocks?.close()
      this.#packets?.close()
      this.#streams.close()
    })
  }

  #perform(effect: ConnectionsEffect<Call>): void {
    switch (effect.kind) {
      case 'flush-soon':
        return this.#driver.flushSoon()
      case 'write':
        return this.#streams.write(effect.connection, effect.batches)
      case 'frames':
        this.#arrived = effect
        return
      case 'taken':
        for (const call of effect.calls) call.resolve()
        if (this.#ackWaiters.size > 0) for (const resolve of this.#ackWaiters) resolve()
        return
      case 'not-taken':
        return this.#sender.failCalls(effect)
      case 'packets':
        return this.#receivePackets(effect)
      case 'clock':
        return this.#clocks?.receive(effect.member, effect.frame)
      case 'connect':
        return this.#streams.connect(effect)
      case 'close':
        return this.#streams.end(effect.connection, effect.reason)
      case 'lost': {
        const { session, asked, isGone } = effect
        if (asked.length > 0)
          this.#requests.lost(asked, this.#sender.errorFor(session.member, isGone ? 'gone' : 'connection-lost', ''))
        return this.#receiver.lost(session)
      }
      case 'connected':
        if (effect.isConnected) this.#retained.reset(effect.member)
        else this.#host.disconnected?.(effect.member)
        return this.#callbacks.call('onConnected', effect.member, effect.isConnected)
      case 'flow-changed':
        return this.#receiver.resume()
      case 'test-path':
        return this.#streams.router.stalled(effect.member)
      case 'reconnected':
        return this.#callbacks.call('onReconnected', effect.member, effect.silentMs)
      case 'process-replaced':
        // No `connected` effect follows if the previous process's connection was still open.
        this.#retained.reset(effect.member)
        return this.#callbacks.call('onProcessReplaced', effect.member, effect.previous)
      case 'maybe-replaced':
        return this.#callbacks.call('onMaybeReplaced', effect.member)
      case 'declared-dead':
        return this.#callbacks.call('onDeclaredDead', effect.member, effect.incarnation)
      case 'shut-down':
        this.#requests.close(this.#driver.closed!)
        this.#receiver.close()
        return this.#retained.close()
      case 'ignored':
        return this.#counters.drop(effect.reason, effect.count)
    }
  }

  #read(connection: number, bytes: Uint8Array, remote: string): void {
    this.#driver.input({ kind: 'batch', connection, bytes })
    const arrived = this.#arrived
    if (arrived === undefined) return
    this.#arrived = undefined
    const { session, frames } = arrived
    session.address = remote
    this.#hasAnswered = false
    this.#clock.setInBatch(true)
    for (const frame of frames) {
      if (this.#driver.closed) return
      if (frame.kind !== 'request' && frame.kind !== 'answer') this.#clock.invalidate()
      if (frame.kind === 'answer' || frame.kind === 'failure') this.#requests.received(frame)
      else if (frame.kind === 'topic') this.#topics?.receive(session.member, frame.body)
      else if (frame.kind === 'store') this.#callbacks.guard(() => this.#receiveStoreFrame(frame.body, session))
      else {
        if (frame.kind === 'messages') this.#counters.messagesReceived += frame.count
        else if (frame.kind === 'request' && frame.name !== SYSTEM_REQUEST) this.#counters.requestsReceived++
        this.#receiver.receive(session, frame)
      }
    }
    this.#clock.setInBatch(false)
    // Flushes early, so that the peer can process these answers while the next batch is read.
    if (this.#hasAnswered) this.#driver.input({ kind: 'flush' })
  }

  #receiveStoreFrame(bytes: Uint8Array, { member, writes }: Session<Call>): void {
    if (writes?.receive(bytes)) return
    return this.#store ? this.#store.receive(bytes, member) : this.#options.onStore?.(bytes, member)
  }

  #receivePackets({ from, packets, wantsAck }: Extract<ConnectionsEffect<Call>, { kind: 'packets' }>): void {
    for (const packet of packets) if (!this.#driver.closed) this.#packets?.receive(from, packet)
    // Flushes now, because a slow event loop turn would delay the acknowledgement. It is piggybacked on any queued
    // reply to a ping.
    if (wantsAck) this.#driver.input({ kind: 'flush' })
  }
}

/** Polling interval of {@link MessagingCore.idle}. */
const IDLE_CHECK_MS = 50
