/**
 * `Memberlist`, the local cluster member: runs the state machine and connects it to the network and the application.
 */

import { advertisedVersion, droppable, hasMethods, pause, textProperty, uuid } from '@hearsay/runtime/internal'
import type { Listening, PortRange } from '@hearsay/transport'
import { type Encryption, type Keyring, parseAddress } from '@hearsay/wire'
import { MAX_STREAM_USER_BYTES, mappedIp } from '@hearsay/wire/internal'
import { closed, MemberlistError, notStarted } from '../errors.ts'
import {
  assertDelegate,
  assertDuration,
  assertSignal,
  bytes,
  Calls,
  memberName,
  payloadWithin,
  type SpreadResult,
  seedList,
} from '../io/calls.ts'
import { CarriedPackets, type PacketCarrier, type PacketEndpoint } from '../io/carried-packets.ts'
import { type ConnectionHandler, Connections, type HelloField, type MemberConnection } from '../io/connections.ts'
import { callGuarded, type Delegate, delegateHost } from '../io/delegates.ts'
import { MembershipDriver } from '../io/driver.ts'
import { EventListeners, type Events, type Message } from '../io/events.ts'
import { IncarnationKeeper } from '../io/incarnation.ts'
import { LinkHints, type LinkMonitor } from '../io/link-hints.ts'
import { livePeerAt, solePeerAt } from '../io/live-peers.ts'
import { MergeDecisions } from '../io/merge-decisions.ts'
import { Counters, type MemberlistMetrics } from '../io/metrics.ts'
import { Network } from '../io/network.ts'
import type { StateTransferStatus } from '../io/state-transfers.ts'
import { Machine } from '../machine/machine.ts'
import type { TaggedMember, TaggedMemberEvent } from '../options/member-tags.ts'
import {
  checkOptions,
  MemberlistConfigError,
  type MemberlistInit,
  type MemberlistSettings,
} from '../options/options.ts'
import type { JoinResult } from '../seeds/join-seeds.ts'
import { invalidSeeds } from '../seeds/resolve-seed.ts'
import { Seeds } from '../seeds/seeds.ts'
import { ownEndpoints } from '../status/local-member.ts'
import type { BroadcastEnd } from '../types/broadcast.ts'
import { clockIncarnation } from '../types/clock-incarnation.ts'
import type { Effect, Input, JoinCommand, SeedOutcome } from '../types/inputs-effects.ts'
import type { Member } from '../types/members.ts'
import type { Parts } from '../types/parts.ts'
import { extendsHeardSuspicions } from '../types/policy.ts'
import type { MemberProblem } from '../types/problems.ts'
import { MAX_PING_PAYLOAD_BYTES } from '../types/tuning.ts'
import {
  assertHooks,
  assertKnownOptions,
  assertNoMemberFilter,
  assertNoSurplus,
  invalidCall,
  type Receiver,
} from './arguments.ts'
import { MemberProblems } from './member-problems.ts'
import { NodeView } from './node-view.ts'
import { Shutdown } from './shutdown.ts'
import { type StoreSupport, storeSupport } from './store-support.ts'
import { withTags } from './tagged-members.ts'

const DEFAULT_META_TIMEOUT_MS = 10_000
/** How long a refused connection may take to fail. Windows retries for 2 s first. */
const REFUSAL_TIMEOUT_MS = 3000
/** Minimum event loop lag that counts as a pause. It is below the 3 s for which senders wait for an acknowledgement. */
const MIN_PAUSE_MS = 2000

/** Timeout and cancellation options for a call. */
export interface WaitOptions {
  /** Maximum time to wait, 0 or more. `Infinity` disables the timeout. */
  readonly timeoutMs?: number | undefined
  /** Aborts the call. */
  readonly signal?: AbortSignal | undefined
}
export type SignalOption = Pick<WaitOptions, 'signal'>

/** A `SeedJoiner` from `@hearsay/discovery`. */
export interface SeedSource {
  joinFirst(): Promise<{ readonly code: 'JOIN_FAILED' | 'NAME_IN_USE'; readonly message: string } | undefined>
  start(): void
}

/** Options of `memberlist.start`. */
export interface StartOptions {
  /**
   * The seeds to join, as for `join`, or a `SeedJoiner`. An empty list starts a new cluster. Default: the member only
   * listens, and you call `join` yourself.
   */
  readonly join?: readonly string[] | SeedSource | undefined
}

/** Validates the seeds of `start`. Empty strings are dropped, because splitting an empty variable yields one. */
function startSeeds(join: unknown): readonly string[] {
  const seeds = seedList(join).filter((seed) => seed !== '')
  const problems = invalidSeeds('join', seeds)
  if (problems.length > 0) throw new MemberlistConfigError(problems)
  return seeds
}

const SIGNAL_OPTION = ['signal']
const WAIT_OPTIONS = ['timeoutMs', 'signal']
const SEND_OPTIONS = ['reliable', 'signal']

/**
 * One member of a cluster. Construct it and its parts, then call `start({ join })`. To shut down, call
 * `leave` and then `close`, or declare it with `await using`.
 */
export class Memberlist {
  /** @internal */
  readonly seeds: Seeds
  /** @internal */
  readonly parts: Parts = {}
  /** @internal */
  readonly shutdown: Shutdown
  /** @internal Whether `start` is in progress. */
  isStarting = false
  #view: NodeView | undefined
  #bootId: string | undefined
  #hasBegun = false
  #hasLoadedState = false
  readonly #settings: MemberlistSettings
  readonly #counters = new Counters()
  readonly #input = (input: Input): void => this.#driver?.input(input)
  readonly #calls = new Calls(this.#input)
  readonly #network: Network
  readonly #connections: Connections
  readonly #listeners: EventListeners
  #incarnations: IncarnationKeeper | undefined
  readonly #mergeDecisions: MergeDecisions
  #isConnected: (member: string) => boolean = () => false
  #machine: Machine | undefined
  #driver: MembershipDriver | undefined
  #listening: Listening | undefined
  #problems: MemberProblems | undefined
  /**
   * Whether this member listens on the transport. A transport passed to two members is closed only by the one that
   * listens.
   */
  #ownsTransport = false
  #onDeclaredDead: ((by: string, incarnation: number) => void) | undefined
  #resumedAtMs = Number.NEGATIVE_INFINITY
  #starting: Promise<void> | undefined
  #closing: Promise<void> | undefined

  /** Throws a `MemberlistConfigError` that lists every invalid option. */
  constructor(options: MemberlistInit) {
    const settings = checkOptions(options)
    const { system, tuning, policy } = settings
    const counters = this.#counters
    this.#settings = settings
    this.shutdown = new Shutdown(this, {
      announce: (timeoutMs) => this.#announceLeave({ timeoutMs }),
      close: () => (this.#closing = this.#close()),
    })
    this.#network = new Network(settings, counters, (input) => {
      if (input.kind === 'stream-request') this.#problems?.advertised.connectedFrom(input.from)
      this.#input(input)
    })
    this.seeds = new Seeds(this)
    this.#network.unjoined = () => this.seeds.unjoined
    this.#listeners = new EventListeners(settings, counters, () => this.#machine?.recordCount ?? 1)
    this.#network.isMemberAt = (address) => livePeerAt(this.#machine?.table, address) !== undefined
    this.#connections = new Connections(this.#network, () => this.#running(), this.#listeners.failed, policy)
    this.#connections.onData = (name) => {
      if (extendsHeardSuspicions(policy) && this.#machine?.hasSuspects) this.#input({ kind: 'heard', name })
    }
    this.#connections.onIgnored = (name) => this.seeds.findSuccessor(this.member(name)?.address)
    this.#mergeDecisions = new MergeDecisions({
      delegates: this.#listeners.delegates,
      counters,
      system,
      timeoutMs: tuning.streamTimeoutMs,
      answer: (ask, accept) => this.#input({ kind: 'merge-answer', ask, accept }),
    })
  }

  /** @internal */
  assertInvariants(): void {
    this.#machine?.assertInvariants()
    this.#network.assertInvariants()
    this.#driver?.assertInvariants()
    this.#listeners.notifications.assertInvariants()
  }

  /** Adds a delegate. Throws `ALREADY_STARTED` after `start`. */
  use(delegate: Delegate): this {
    if (this.#hasBegun) throw new MemberlistError('ALREADY_STARTED', 'use() must be called before start()')
    assertHooks(assertDelegate(delegate))
    this.#listeners.delegates.add(delegate)
    return this
  }

  /**
   * Opens the store's `DataDir`, starts listening and runs the protocol. Rejects with the transport's error if
   * listening fails, with `INCARNATION_STORE` if the incarnation store fails, and with `META_TOO_LONG` if a delegate's
   * metadata is too long. Rejects with `CONFIG_INVALID` if the transport has an address beyond loopback and no option
   * says who may join. No listener is called before the member listens.
   *
   * With `join`, it also joins those seeds, and resolves when the member is ready: its store has the seeds' state, and
   * every live member knows it. Messages and requests wait until the next event loop turn, so that you can add
   * handlers first. Rejects with `NAME_IN_USE` if a running member has this name, and with `JOIN_FAILED` if most
   * seeds answer with another encryption key, or fail the check of a TLS certificate.
   *
   * If the start fails, the member is closed.
   */
  start(options?: StartOptions): Promise<void> {
    if (this.shutdown.isClosing) return droppable(Promise.reject(closed()))
    if (this.phase !== 'new')
      return Promise.reject(new MemberlistError('ALREADY_STARTED', 'start() was already called'))
    // As a callback, this receives the result of an earlier promise.
    this.#starting = this.#start(Object(options) === options ? options! : {})
    return this.#starting
  }

  async #start(options: StartOptions): Promise<void> {
    const { join } = this.#checked('start()', options, ['join'], 'start({ join: seeds })')
    const seeds = join === undefined || hasMethods(join, 'joinFirst') ? join : startSeeds(join)
    const { messaging, store, rings } = this.parts
    try {
      store?.connect()
      rings?.connect()
      this.#hasBegun = this.isStarting = true
      if (seeds) messaging?.hold()
      if (store?.files) await store.files.open()
      await this.#listen()
      if (seeds === undefined) return
      await this.#joinAtStart(seeds)
      await this.#becomeReady(undefined)
      this.#running()
      if ('joinFirst' in seeds) seeds.start()
    } catch (error) {
      // Otherwise `close()` would mark this failure as handled.
      this.#starting = undefined
      await this.close()
      throw error
    } finally {
      this.isStarting = false
      if (seeds) messaging?.release()
    }
  }

  /** Follows each join of a member that was alone. An abort ends the waiting, and is no error. */
  async #becomeReady(signal: AbortSignal | undefined): Promise<void> {
    if (!this.#hasLoadedState) await this.parts.store?.loadState(signal)
    this.#hasLoadedState ||= !signal?.aborted
    await this.parts.messaging?.announce(signal)
  }

  async #joinAtStart(seeds: readonly string[] | SeedSource): Promise<void> {
    const failure = await ('joinFirst' in seeds ? seeds.joinFirst() : this.seeds.startWith(seeds))
    if (this.#settings.routing) this.#settings.routing.hasJoined = true
    if (failure) throw new MemberlistError(failure.code, failure.message, { cause: failure })
  }

  /** @internal This member and its parts, for the packages that take a node. */
  get asNode(): NodeView {
    const { messaging, store, rings } = this.parts
    this.#view ??= new NodeView(this)
    return Object.assign(this.#view, messaging?.methods, store?.methods, rings?.methods)
  }

  /** @internal An ID that changes on every start. */
  get bootId(): string {
    this.#bootId ??= uuid(this.#settings.system)
    return this.#bootId
  }

  /** @internal */
  get settings(): MemberlistSettings {
    return this.#settings
  }

  /** @internal */
  get phase(): 'new' | 'starting' | 'running' | 'closed' {
    if (this.#closing) return 'closed'
    return this.#machine ? 'running' : this.#hasBegun ? 'starting' : 'new'
  }

  /** @internal */
  storeSupport(): StoreSupport {
    return storeSupport(this.#settings)
  }

  /** @internal Probes the named members immediately, and suspects those that do not respond. */
  probeMembers(names: readonly string[]): void {
    this.#input({ kind: 'check-members', names })
  }

  /** @internal Returns the members through which probes have recently crossed a broken link. */
  knownRelays(): readonly string[] {
    return this.#machine?.knownRelays(this.#settings.system.now()) ?? []
  }

  /** @internal */
  get probeIntervalMs(): number {
    return this.#settings.tuning.probe.intervalMs
  }

  /** @internal When the latest pause of this process ended, on the monotonic clock. */
  get resumedAtMs(): number {
    return this.#resumedAtMs
  }

  /** @internal Sends 1 to 64 bytes to a known member in one packet, without an acknowledgement. */
  sendNotice(name: string, notice: Uint8Array): void {
    const to = this.member(name)?.address
    if (to !== undefined && !this.#closing) this.#network.sendNotice(to, notice, this.name, name)
  }

  /** @internal Returns the open push/pulls that carry a large state. */
  stateTransfers(): readonly StateTransferStatus[] {
    const { system, tuning } = this.#settings
    return this.#network.streams.transfers.statuses(system.now(), tuning.streamTimeoutMs, ({ peer, isInbound }) =>
      isInbound ? (this.#machine?.memberCount() ?? 1) > 1 : livePeerAt(this.#machine?.table, peer) !== undefined,
    )
  }

  /** @internal Whether a connection has been accepted that may come from a joining member. */
  get mayBeJoined(): boolean {
    return this.#network.streams.transfers.hasPendingRequest
  }

  /** @internal Sets the callback for {@link sendNotice}. The bytes are borrowed, and the callback must not throw. */
  onNotice(callback: (from: string, notice: Uint8Array) => void): void {
    this.#network.onNotice = (from, to, notice) => {
      if (to === this.name && this.#machine && !this.#closing) callback(from, notice)
    }
  }

  /** @internal See {@link Network.hasMetFarClock}. */
  get hasMetFarClock(): boolean {
    return this.#network.hasMetFarClock
  }

  get name(): string {
    return this.#settings.name
  }

  /** The advertised address, as `ip:port`. */
  get address(): string {
    if (!this.#listening) throw notStarted()
    return this.#listening.advertised
  }

  /**
   * @internal The port range from which the transport chose its port, if any. {@link join} then also contacts that
   * range on this host.
   */
  get portRange(): PortRange | undefined {
    return this.#listening?.portRange
  }

  /**
   * The encryption keys, which can be changed at any time. Traffic is unencrypted while the keyring is empty; adding
   * the first key enables encryption.
   */
  get keyring(): Keyring {
    return this.#settings.encryption.keyring
  }

  /** The cluster label, or an empty string if there is none. */
  get label(): string {
    return this.#settings.label
  }

  /** The cluster's encryption settings. The object reflects later key changes. */
  get encryption(): Encryption {
    return this.#settings.encryption
  }

  /** The local member. */
  get self(): TaggedMember {
    return this.#tagged(this.#running().self)
  }

  /** Returns a frozen snapshot of every known member, including dead and left members until they are reaped. */
  members(): readonly TaggedMember[]
  members(filter?: unknown): readonly TaggedMember[] {
    if (filter !== undefined) assertNoMemberFilter(this.#receiver, filter)
    return this.#machine?.members().map(this.#tagged) ?? []
  }

  /** Returns a snapshot of the named member, or `undefined` if it is unknown. */
  member(name: string): TaggedMember | undefined {
    const member = typeof name === 'string' ? this.#machine?.member(name) : undefined
    if (member) return this.#tagged(member)
    const advice = 'and other lookups take a name: pass member.name'
    if (Object(name) === name) throw invalidCall(`${this.#receiver}.member()`, advice)
    return undefined
  }

  /** @internal What `console.log` shows. */
  summary(): object {
    const members = this.members().map(({ name, status }) => `${name} (${status})`)
    return { name: this.name, address: this.#listening?.advertised, phase: this.phase, members }
  }

  /** @internal */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.summary()
  }

  /** Returns the known problems that keep peers from seeing this member and need an operator's attention. */
  problems(): readonly MemberProblem[] {
    return this.#problems?.list() ?? []
  }

  /** @internal The largest payload that {@link send} accepts with `reliable: false`. */
  get maxPacketPayloadBytes(): number {
    return this.#running().maxPacketPayloadBytes
  }

  /** Lifeguard's local health score. 0 is healthy; higher values mean that this member is degraded. */
  get healthScore(): number {
    return this.#machine?.healthScore ?? 0
  }

  /** Returns the depth of the gossip queue for each broadcast class. */
  queueDepths(): ReturnType<Machine['queueDepths']> {
    return this.#running().queueDepths()
  }

  /**
   * Performs one push/pull with every address of every seed. Resolves with the result for each seed, even if the signal
   * aborts after a seed was joined. A member that has yet to join a cluster logs `HEARSAY_SEED_UNREACHABLE` if all
   * seeds fail: at once if a seed is invalid or rejects it, and otherwise if it is still alone after a minute, or
   * when it closes. After a join, a member that was alone waits until it is ready, as in {@link start}.
   *
   * Seeds are remembered. While a seed is not among the live members, it is resolved and retried: frequently at first,
   * then every `tuning.rejoin.intervalMs`.
   *
   * Rejects with `LEFT`, `CLOSED`, or `ABORTED` if the signal aborts before the first reply. Rejects with
   * `CONFIG_INVALID` if a seed is beyond loopback and no option says who may join.
   */
  join(seeds: readonly string[], options: SignalOption = {}): Promise<JoinResult> {
    return this.#call(async (machine) => {
      const { signal } = this.#checked('join()', options, SIGNAL_OPTION)
      const wasAlone = machine.peerNames().length === 0
      const result = await this.#calls.during(this.seeds.join(seedList(seeds), signal, this.parts.store !== undefined))
      if (wasAlone) await this.#becomeReady(signal)
      return result
    })
  }

  /** Returns whether a seed from an earlier join resolves to at least one other live member. */
  isSeedAlive(seed: string): boolean {
    return this.seeds.isSeedAlive(seed)
  }

  /**
   * Returns whether this member has received the state of a seed's cluster, even if the join with that seed failed: a
   * retry may have succeeded since, or the seed may have joined this member.
   */
  hasJoinedSeed(seed: string): boolean {
    return this.seeds.hasJoinedSeed(seed)
  }

  /**
   * @internal Whether this member has received the state of another one. Until it has joined, that counts only while no
   * other address may have its name.
   */
  get hasMerged(): boolean {
    return this.#machine?.hasMerged === true && (!this.#machine.mayShareName || this.seeds.hasEverJoined)
  }

  /** @internal Whether a member with a `dataDir` had just left when this one joined. */
  get hasMissedSaver(): boolean {
    return this.#machine?.hasMissedSaver === true
  }

  /** @internal Called when the start has outlasted the previous holder of this member's name. */
  forgetNameConflict(): void {
    this.#problems?.forgetNameConflict()
  }

  /** @internal Whether a member has answered a join, and its application state has yet to arrive. */
  get isFetchingState(): boolean {
    return this.#machine !== undefined && (this.#machine.isFetchingState || this.#network.streams.isReceivingState)
  }

  /** @internal Whether a member has returned at a new address, and is not listed until its old one has been checked. */
  get hasPendingMoves(): boolean {
    return this.#machine?.hasPendingMoves ?? false
  }

  /** @internal Resolves when {@link hasPendingMoves} is false, or the signal aborts. */
  async finishMoves(signal: AbortSignal): Promise<void> {
    const { system, tuning } = this.#settings
    while (this.hasPendingMoves && !signal.aborted) await pause(system, tuning.probe.timeoutMs / 10, signal)
  }

  /**
   * Performs a push/pull with a live member immediately, and resolves with whether it replied. Rejects with `ABORTED`,
   * `LEFT` or `CLOSED`.
   */
  exchangeWith(name: string, options: SignalOption = {}): Promise<boolean> {
    return this.#call(async () => {
      const { signal } = this.#checked('exchangeWith()', options, SIGNAL_OPTION)
      const member = this.member(name)
      const isLive = member?.status === 'alive' || member?.status === 'suspect'
      if (!isLive || this.#problems!.advertised.isOutOfReachFrom(member.address)) return false
      return (await this.#contact(member.address, signal)).ok
    })
  }

  /** @internal Dials an address, and resolves with whether it refuses the connection. */
  refuses(address: string): Promise<boolean> {
    return this.#settings.transport.dial(address, { timeoutMs: REFUSAL_TIMEOUT_MS }).then(
      (stream) => {
        stream.destroy()
        return false
      },
      (error: unknown) => textProperty(error, 'code') === 'DIAL_REFUSED',
    )
  }

  /** @internal Like {@link exchangeWith}, for a member that has left. */
  async exchangeAfterLeave(name: string): Promise<boolean> {
    const member = this.#running().member(name)
    if (member === undefined) return false
    const command = { kind: 'join', addresses: [member.address], isExchangeOnly: true } as const
    return (await this.#calls.ask(command, undefined)).seeds[0]!.ok
  }

  /**
   * @internal Sets the callback for gossip reporting that the member `by` declared this member dead. Replaces any
   * previous callback. The callback must not throw.
   */
  onDeclaredDead(callback: (by: string, incarnation: number) => void): void {
    this.#onDeclaredDead = callback
  }

  /** Returns an iterator over future membership events. It ends when `signal` aborts or the member closes. */
  events(options: SignalOption = {}): AsyncIterableIterator<TaggedMemberEvent> {
    const usage = `\`for await (const event of ${this.#receiver}.events())\` or \`${this.#receiver}.on('member', listener)\``
    const { signal } = this.#checked('events()', options, SIGNAL_OPTION, usage)
    return this.#listeners.stream(signal)
  }

  /** Adds a listener for user messages or membership events. Errors thrown by a listener are logged and counted. */
  on(type: 'message', listener: (message: Message) => void): this
  on(type: 'member', listener: (event: TaggedMemberEvent) => void): this
  on<Type extends keyof Events>(type: Type, listener: (event: Events[Type]) => void, extra?: unknown): this {
    assertNoSurplus('memberlist.on()', extra, 'use off() to remove a listener')
    this.#listeners.add(type, listener)
    return this
  }

  /** Removes a listener. */
  off(type: 'message', listener: (message: Message) => void): this
  off(type: 'member', listener: (event: TaggedMemberEvent) => void): this
  off<Type extends keyof Events>(type: Type, listener: (event: Events[Type]) => void): this {
    if (listener === undefined)
      throw invalidCall('memberlist.off()', 'needs the listener: pass the function that on() got')
    this.#listeners.remove(type, listener)
    return this
  }

  /**
   * Sends bytes to the named member over a stream, or as a single packet with `reliable: false`. Resolves once the data
   * has been handed to the operating system. Rejects with `UNKNOWN_MEMBER`, `TOO_LARGE`, `EMPTY`, `SEND_FAILED` or
   * `ABORTED`.
   */
  send(
    to: string | Pick<Member, 'name'>,
    payload: Uint8Array,
    options: SignalOption & {
      /** With `false`, the bytes are sent in one packet, which may be lost. Default true. */
      readonly reliable?: boolean | undefined
    } = {},
  ): Promise<void> {
    return this.#call(async () => {
      // A node has validated the options already.
      if (!this.#settings.isPartOfNode) assertKnownOptions('memberlist.send()', options, SEND_OPTIONS)
      const { reliable = true, signal } = options
      const name = memberName(to)
      const own = bytes(payload, 'payload').slice()
      // Peers silently drop an empty or oversized stream message, so both are rejected here.
      if (reliable && own.length === 0) throw new MemberlistError('EMPTY', 'cannot send an empty message')
      if (reliable) payloadWithin(own, MAX_STREAM_USER_BYTES)
      this.#assertUnclaimed(own)
      const { result, reason } = await this.#calls.ask({ kind: 'send', to: name, payload: own, reliable }, signal)
      if (result === 'sent') return
      const codes = { 'unknown-member': 'UNKNOWN_MEMBER', 'too-large': 'TOO_LARGE', failed: 'SEND_FAILED' } as const
      throw new MemberlistError(codes[result], reason ?? `sending to ${name} failed`)
    })
  }

  /**
   * @internal Queues `count` messages for the `message` listeners, in order with membership events.
   *
   * @param sizeBytes Total size of the messages.
   * @param next Decodes one message when it is due. Returns `undefined` to skip it. Must not throw.
   */
  deliver(count: number, sizeBytes: number, next: () => Message | undefined): void {
    this.#listeners.deliver(count, sizeBytes, next)
  }

  /**
   * @internal Calls an application listener. Exceptions and rejections are logged and counted, as for listeners added
   * with {@link on}.
   */
  callListener<Event>(listener: (event: Event) => void, event: Event): void {
    callGuarded(listener, event, this.#listeners.failed)
  }

  /** @internal Whether any events or messages are queued for listeners. */
  get hasPendingEvents(): boolean {
    return !this.#listeners.notifications.isEmpty
  }

  /** @internal Total size of the messages queued for listeners. */
  get pendingMessageBytes(): number {
    return this.#listeners.notifications.sizeBytes
  }

  /**
   * @internal Calls `callback` after all queued events and messages have been delivered, or immediately if there are
   * none.
   */
  inTurn(callback: () => void): void {
    this.#listeners.notifications.afterQueued(callback)
  }

  /**
   * Best-effort gossip that may miss members, without an error. The bytes go to at most
   * `retransmitMultiplier × ceil(log10(n + 1))` of the `n` members. Recipients do not forward them. A
   * newer broadcast replaces a queued one with the same key. When the queue is full, the most transmitted broadcast is
   * dropped and counted as `broadcast-queue-full`. Throws `TOO_LARGE`, `NOT_STARTED` or `CLOSED`.
   */
  broadcast(key: string, payload: Uint8Array): void
  broadcast(key: string, payload: Uint8Array, extra?: unknown): void {
    this.#running()
    if (typeof key !== 'string' && payload === undefined)
      throw new MemberlistError('INVALID_ARGUMENT', 'the payload is missing: call broadcast(key, payload)')
    assertNoSurplus('memberlist.broadcast()', extra, 'to reach every member, call send() for each')
    const own = payloadWithin(payload, MAX_STREAM_USER_BYTES).slice()
    this.#assertUnclaimed(own)
    const onFinished = (end: BroadcastEnd): void => {
      if (end === 'pruned') this.#counters.drops.add('broadcast-queue-full')
    }
    this.#input({ kind: 'broadcast', item: { key, names: [], version: 0, class: 'user', payload: own, onFinished } })
  }

  /**
   * Announces new metadata. If none is passed, uses the delegates' `meta`, or else announces the current metadata
   * again. The change applies locally at once; the promise reports how far gossip got within `timeoutMs` (default 10
   * s). Rejects with `META_TOO_LONG`, `INCARNATION_EXHAUSTED`, `LEFT` or `ABORTED`.
   */
  updateMeta(meta?: Uint8Array, options: WaitOptions = {}): Promise<SpreadResult> {
    return this.#call(async (machine) => {
      const { timeoutMs = DEFAULT_META_TIMEOUT_MS, signal } = this.#checked('updateMeta()', options, WAIT_OPTIONS)
      if (meta !== undefined && this.#settings.hasTags)
        throw invalidCall(
          'memberlist.updateMeta()',
          'would erase the tags: use replication.publish() for data that changes',
        )
      const next = meta === undefined ? (this.#listeners.delegates.meta() ?? machine.self.meta) : bytes(meta, 'meta')
      return (await this.#calls.ask({ kind: 'update-meta', meta: next, timeoutMs }, signal)).result
    })
  }

  /**
   * Pings a member directly and resolves with the round-trip time in milliseconds. Rejects with `UNKNOWN_MEMBER` or
   * `NO_ANSWER`.
   */
  ping(name: string, options: SignalOption = {}): Promise<number> {
    return this.#call(async () => {
      const { signal } = this.#checked('ping()', options, SIGNAL_OPTION)
      const address = this.member(name)?.address
      if (!address) throw new MemberlistError('UNKNOWN_MEMBER', `no member is named ${name}`)
      const { result, rttMs = 0 } = await this.#calls.ask({ kind: 'ping', node: name, address }, signal)
      if (result !== 'answered') throw new MemberlistError('NO_ANSWER', `${name} did not answer`)
      return rttMs
    })
  }

  /** @internal Returns the names of the other members that are alive or suspect. */
  peerNames(): string[] {
    return this.#machine?.peerNames() ?? []
  }

  /** @internal Sends this member's status to another in one packet. Resolves with whether that was acknowledged. */
  introduceTo(name: string): Promise<boolean> {
    const address = this.member(name)?.address
    if (address === undefined || this.#closing) return Promise.resolve(false)
    return this.#calls.ask({ kind: 'ping', node: name, address, isIntroduction: true }, undefined).then(
      ({ result }) => result === 'answered',
      () => false,
    )
  }

  /** @internal Whether another member has listed this one's name at another address. */
  get hasMoved(): boolean {
    return this.#machine?.hasMoved ?? false
  }

  /**
   * @internal Opens a persistent stream to a live member and sends it `hello` (1 to 64 bytes). The caller encrypts what
   * follows. Resolves with `undefined` if the member declines or supports only memberlist's protocol. Rejects with
   * `UNKNOWN_MEMBER`, `CONNECT_FAILED` or `ABORTED`.
   */
  dialMember(
    name: string,
    hello: Uint8Array,
    { signal, field = 'connection' }: SignalOption & { readonly field?: HelloField } = {},
  ): Promise<MemberConnection | undefined> {
    return this.#call(() => this.#calls.during(this.#connections.open(name, hello, signal, field)))
  }

  /** @internal Starts accepting persistent streams from other members. */
  acceptMembers(handler: ConnectionHandler, field: HelloField = 'connection'): void {
    this.#connections.accept(handler, field)
  }

  /**
   * @internal Reports probe and dial results to `monitor`, and its list of broken links to observers. Failure detection
   * is not affected.
   */
  monitorLinks(monitor: LinkMonitor): void {
    this.#network.links = new LinkHints(monitor)
  }

  /** @internal Sends the result of `report` to observers such as `hearsay doctor`. */
  reportMoves(report: () => string): void {
    this.#network.moves = report
  }

  /**
   * @internal Offers every packet for a live member to `carrier` before falling back to the transport. Has no effect
   * and returns `undefined` unless the transport opens a connection per packet.
   */
  carryPackets(carrier: PacketCarrier): PacketEndpoint | undefined {
    const { transport, tuning } = this.#settings
    const { carriedPackets } = transport
    if (!carriedPackets) return undefined
    // The process may exit right after its leave message, and only the transport finishes its writes when it closes.
    this.#network.carried = new CarriedPackets(carrier, transport, (address) =>
      this.#machine?.hasLeft ? undefined : solePeerAt(this.#machine?.table, address),
    )
    return {
      probeTimeoutMs: tuning.probe.timeoutMs,
      memberCount: () => this.#machine?.memberCount() ?? 1,
      receive: (from, packet) => {
        carriedPackets.received(packet.length)
        this.#network.onPacket(from, packet)
      },
      resend: (to, packet) => transport.send(to, packet, 'probe'),
    }
  }

  /** @internal Lets packets reach a member whose address has passed to a successor, over its open connection. */
  useConnections(connections: {
    isConnected(member: string): boolean
    send(member: string, packet: Uint8Array): void
  }): void {
    this.#isConnected = connections.isConnected
    this.#network.copyPacket = (to, packet) => {
      for (const member of this.#machine?.displacedAt(to) ?? []) connections.send(member, packet)
    }
  }

  /** @internal Delivers a packet that a member has copied to its connection. */
  receivePacket(member: string, packet: Uint8Array): void {
    const from = this.member(member)?.address
    if (from !== undefined) this.#network.onPacket(from, packet)
  }

  /** @internal Reports that the last connection to a member has closed. */
  disconnected(name: string): void {
    if (this.#machine?.hasSuspects) this.#input({ kind: 'disconnected', name })
  }

  /**
   * Leaves the cluster, so that peers record this member as left rather than failed. A second call waits for the first.
   *
   * If parts are built on this member, such as a replicated store, `Messaging`, `MemberRings` or a `SeedJoiner`, it
   * stops them all as `node.leave` does: it leaves the rings, finishes pending calls, hands over the store, announces
   * the leave, and closes the parts and this member. `timeoutMs` and `signal` end the waiting; by default, each step
   * has its own timeout. Rejects, after closing, with `WRITES_UNCONFIRMED` if this member's writes end with it, or
   * with the error of a ring.
   *
   * A member without parts only announces the leave. It resolves when that has been gossiped, when there are no other
   * members, or after `timeoutMs` (default 20 s). It keeps listening and replying until `close`, and can `rejoin`.
   */
  leave(options: WaitOptions = {}): Promise<SpreadResult> {
    return this.shutdown.hasParts ? this.#leaveWithParts(options) : this.#announceLeave(options)
  }

  async #leaveWithParts(options: WaitOptions): Promise<SpreadResult> {
    if (!this.shutdown.isLeaving) this.#running()
    const { timeoutMs = 0, signal } = this.#checked('leave()', options, WAIT_OPTIONS)
    assertDuration(timeoutMs)
    assertSignal(signal)
    await this.shutdown.leave(options)
    return this.shutdown.spread
  }

  #announceLeave(options: WaitOptions): Promise<SpreadResult> {
    return this.#call(async () => {
      const { timeoutMs = this.shutdown.goodbyeTimeoutMs, signal } = this.#checked('leave()', options, WAIT_OPTIONS)
      return (await this.#calls.ask({ kind: 'leave', timeoutMs }, signal)).result
    })
  }

  /**
   * Rejoins after `leave` with a higher incarnation, so that peers accept the member immediately. Rejects with
   * `NOT_LEFT` or `INCARNATION_EXHAUSTED`, and with `CLOSED` if the leave has stopped this member's parts.
   */
  rejoin(options: SignalOption = {}): Promise<void> {
    if (this.shutdown.isLeaving)
      return Promise.reject(
        new MemberlistError('CLOSED', 'leave() has stopped this member and its parts. Create them anew to rejoin.'),
      )
    return this.#call(async () => {
      const { signal } = this.#checked('rejoin()', options, SIGNAL_OPTION)
      const { result } = await this.#calls.ask({ kind: 'rejoin' }, signal)
      if (result === 'not-left') throw new MemberlistError('NOT_LEFT', 'this member has not left')
    })
  }

  /**
   * Stops this member and its parts without notifying peers. Idempotent. Resolves when all timers are cancelled and all
   * sockets are closed.
   */
  close(): Promise<void> {
    return this.shutdown.close()
  }

  /**
   * Leaves for at most 5 s, and then closes, so that `await using` keeps the member's writes. It throws
   * `WRITES_UNCONFIRMED` like `leave`, and logs other failures. A member with the `system` option only closes.
   */
  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown.dispose()
  }

  /** Returns cumulative counters and current gauges. */
  metrics(): MemberlistMetrics {
    return this.#counters.snapshot(this.#machine)
  }

  async #listen(): Promise<void> {
    if (this.shutdown.isClosing) throw closed()
    const { system, transport, tuning, policy, waitingPackets, initialIncarnation } = this.#settings
    const network = this.#network
    this.#listeners.delegates.attach({
      ...delegateHost(() => this.#machine, this.#input, this.name),
      isReceivingState: () => network.streams.isReceivingState,
      dskitMembers: transport.carriedPackets && (() => this.#machine?.dskitGroups.servers() ?? []),
    })
    const meta = this.#listeners.delegates.meta() ?? this.#settings.meta
    const { incarnationStore = this.parts.store?.files?.incarnationStore } = this.#settings
    this.#incarnations = incarnationStore && new IncarnationKeeper(incarnationStore, this.#settings, this.#counters)
    const floor = initialIncarnation ?? clockIncarnation(system.wallNow())
    const incarnation = this.#incarnations ? await this.#calls.during(this.#incarnations.first(floor)) : floor
    if (this.#closing) throw closed()
    // Packets that arrive before the state machine exists are dropped, which the protocol treats as ordinary packet
    // loss.
    this.#ownsTransport = true
    const listening = await transport.listen(network).catch((error: unknown) => {
      this.#ownsTransport = false
      throw error
    })
    if (this.#closing) throw closed()
    try {
      listening.admitLate?.(network.admit)
    } catch (error) {
      await transport.close()
      throw error
    }
    this.#listening = listening
    network.identify(this.#settings.name, listening.advertised)
    const machine = this.#makeMachine(listening, incarnation, meta)
    this.#machine = machine
    this.#problems = new MemberProblems(this.#settings, machine, listening.advertised)
    const { advertised } = this.#problems
    const isOwnEndpoint = ownEndpoints(listening, system.hostAddresses)
    this.seeds.connect({
      machine,
      listening,
      streams: network.streams,
      admission: network.admission,
      counters: this.#counters,
      input: this.#input,
      join: (address, signal, reason) => this.#contact(address, signal, reason),
      ping: (name, signal) => this.ping(name, { signal }),
      exclusionOf: (address) => {
        const refusal = network.admission.seedRefusal(address)
        if (refusal && !isOwnEndpoint(address)) return refusal
        const isOutOfReach = advertised.isOutOfReachFrom(address)
        return isOutOfReach ? `${address} was not contacted: ${advertised.loopbackProblem}` : undefined
      },
      needsState: () => this.#listeners.delegates.needsState(),
    })
    const host = {
      perform: (effect: Effect) => this.#perform(effect),
      get activity() {
        return network.activity
      },
      get receivedBytes() {
        return network.receivedBytes
      },
      get hasBacklog() {
        return transport.hasBacklog?.() ?? false
      },
    }
    const watcher = {
      fault: (error: unknown, input: Input) => {
        this.#listeners.fault(error, input.kind)
        this.#calls.fail(input, error)
      },
      overload: () => this.#counters.drops.add('overload'),
      lag: (lagMs: number) => {
        this.#counters.late(lagMs)
        if (lagMs >= MIN_PAUSE_MS) this.#resumedAtMs = system.now()
      },
    }
    this.#driver = new MembershipDriver(machine, host, system, tuning.probe.timeoutMs, watcher, {
      drainsBeforeVerdicts: policy.lagAwareness,
      waitingPackets,
    })
    this.#input({ kind: 'start' })
    this.#incarnations?.follow(() => machine.self.incarnation)
    this.#listeners.notifications.open()
  }

  #makeMachine(listening: Listening, initialIncarnation: number, meta: Uint8Array): Machine {
    const { name, transport, tuning, encryption, versions, policy } = this.#settings
    const { allowed } = this.#network.admission
    const { routing, mapsAddress, system, packetSizeBytes } = this.#settings
    const { delegates } = this.#listeners
    const { ip, port } = parseAddress(listening.advertised)!
    const budgetBytes = transport.packetBudgetBytes
    const capabilities = [this.parts.store, this.parts.rings].flatMap((part) => part?.capabilities ?? [])
    const delegateMax = versions.delegateMax || advertisedVersion(capabilities)
    return new Machine({
      self: { name, address: mapsAddress ? mappedIp(ip) : ip, port, meta, versions: { ...versions, delegateMax } },
      bindPort: parseAddress(listening.bound)!.port,
      isOwnEndpoint: ownEndpoints(listening, system.hostAddresses),
      tuning,
      packet: { budgetBytes, fillBytes: packetSizeBytes, overheadBytes: () => this.#network.overheadBytes },
      ...(allowed.isEmpty ? {} : { isAllowed: (ip: Uint8Array) => allowed.contains(ip) }),
      isAuthenticated: () => encryption.keyring.size > 0 && encryption.verifyIncoming !== false,
      initialIncarnation,
      wallOffsetMs: () => system.wallNow() - system.now(),
      random: () => system.random(),
      localState: (join, recipient, peer) => delegates.localState(join, recipient, peer),
      isDskitTransport: transport.carriedPackets !== undefined,
      policy,
      ...(routing ? { routing } : {}),
      hooks: {
        ...delegates.hooks(Math.min(MAX_PING_PAYLOAD_BYTES, budgetBytes >> 1)),
        isConnected: (member) => this.#isConnected(member),
      },
    })
  }

  /**
   * Runs a call against the running state machine. The caller may ignore the promise without causing an unhandled
   * rejection.
   */
  #call<T>(ask: (machine: Machine) => Promise<T>): Promise<T> {
    return droppable((async () => ask(this.#running()))())
  }

  readonly #tagged = withTags((meta) => this.#settings.decodeTags(meta))

  get #receiver(): Receiver {
    return this.#settings.isPartOfNode ? 'node' : 'memberlist'
  }

  /** Returns the options, or throws if the call does not take them. */
  #checked<Options>(method: string, options: Options, known: readonly string[], usage?: string): Options {
    assertKnownOptions(`${this.#receiver}.${method}`, options, known, usage)
    return options
  }

  async #contact(
    address: string,
    signal: AbortSignal | undefined,
    reason: Partial<JoinCommand> = {},
  ): Promise<SeedOutcome> {
    this.#running()
    return (await this.#calls.ask({ ...reason, kind: 'join', addresses: [address] }, signal)).seeds[0]!
  }

  /** Rejects a payload that the receivers would take for a change of the store. */
  #assertUnclaimed(payload: Uint8Array): void {
    if (this.#listeners.delegates.ownerOf(payload))
      throw new MemberlistError(
        'INVALID_ARGUMENT',
        'the payload is also a valid key-value store update, so receivers would merge it. Prefix it with an extra byte.',
      )
  }

  async #close(): Promise<void> {
    // Closing during startup must not turn the failed start into an unhandled rejection.
    if (this.#starting) droppable(this.#starting)
    this.#input({ kind: 'stop' })
    this.#driver?.stop()
    this.#network.streams.stop()
    this.#connections.stop()
    this.seeds.close()
    this.#mergeDecisions.stop()
    // Flush notifications first, because calls that already have an outcome are queued after them.
    this.#listeners.end()
    this.#calls.end(closed())
    this.#problems?.stop()
    await Promise.all([this.#incarnations?.close(), this.#ownsTransport ? this.#settings.transport.close() : undefined])
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'send-packet':
        return this.#network.send(effect)
      case 'open-stream':
        return this.#network.streams.open(effect)
      case 'close-stream':
        return this.#network.streams.close(effect)
      case 'event':
        this.#problems?.memberEvent(effect.event)
        this.seeds.wake()
        return this.#listeners.event({ ...effect.event, member: this.#tagged(effect.event.member) })
      case 'clusters-merged':
        return this.#listeners.clustersMerged(effect.other)
      case 'declared-dead':
        return this.#listeners.notifications.afterQueued(() => this.#onDeclaredDead?.(effect.by, effect.incarnation))
      case 'reach':
        return this.#problems?.advertised.changed(effect.reach)
      case 'rejoin-declined':
        return this.#problems?.rejoinDeclined(effect)
      case 'name-in-use':
        this.#problems?.nameInUse(effect)
        return this.#listeners.nameInUse(effect)
      case 'user-message':
        return this.#listeners.message(effect.payload, effect.source)
      case 'remote-state':
        return this.#listeners.delegates.remoteState(effect.state, effect.join, effect.source)
      case 'ping-complete':
        return this.#listeners.pinged(effect.member, effect.rttMs, effect.payload)
      case 'merge-ask':
        return this.#mergeDecisions.ask(effect.ask, effect.members, effect.from)
      case 'settle':
        return this.#listeners.notifications.afterQueued(() => this.#calls.settle(effect.request, effect.outcome))
      case 'ignored':
        if (effect.claim && effect.from) this.#listeners.incarnationTooHigh(effect.claim, effect.from)
        if (effect.omitted) this.#network.warnOfNetwork(effect.omitted.address, effect.omitted.name)
        return this.#counters.ignored.add(effect.reason, effect.times)
      case 'health':
        if (effect.score > 0) this.#settings.logger?.debug('local health changed', { score: effect.score })
    }
  }

  /** Returns the state machine. Throws `NOT_STARTED` or `CLOSED`. */
  #running(): Machine {
    if (this.#closing) throw closed()
    if (!this.#machine) throw notStarted()
    return this.#machine
  }
}
