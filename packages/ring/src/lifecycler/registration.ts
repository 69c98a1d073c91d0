/**
 * One registration of an instance in a ring, from join to leave. Runs the lifecycler and settles its callers' promises.
 */

import { type ProblemFields, type ProblemLogger, type Some, ThrottledLogger } from '@hearsay/runtime'
import {
  codeOf,
  type Deferred,
  type Driver,
  deferred,
  detached,
  droppable,
  stringOf,
  watchClockJumps,
  whenAborted,
} from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { HEARTBEAT_PERIOD_MS, pauseOf } from '../instances/heartbeat-pause.ts'
import { type InstanceDesc, InstanceState, stateNumber } from '../instances/instance-desc.ts'
import { isNew, type MemberMarks, withKept, withMark, withNoData } from '../instances/marks.ts'
import { isPlausible, ringDesc } from '../instances/merge-and-tombstones.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { asksForReplicas, DEFAULT_HEARTBEAT_TIMEOUT_MS, withSettings } from '../instances/stated-settings.ts'
import { operations, servesIn } from '../lookup/operations.ts'
import {
  DEFAULT_TOKENS,
  heartbeatPeriodOf,
  type JoinOptions,
  type LeaveOptions,
  type RingOptions,
  ringLoggerOf,
} from '../options/ring-options.ts'
import { nodeSystem } from '../system.ts'
import { TokenSaver } from '../tokens/token-saver.ts'
import { randomTokens, type SavedTokens } from '../tokens/tokens.ts'
import { ClassicLifecycler } from './classic-lifecycler.ts'
import { defaultIdConflict } from './default-id.ts'
import { driveLifecycler, joinAdvice } from './driver.ts'
import { Forgetter } from './forgetter.ts'
import { HookLimit } from './hook-limit.ts'
import { BasicLifecycler, type Lifecycler, type LifecyclerEffect, type LifecyclerInput } from './lifecycler.ts'
import {
  atMostTokens,
  instanceRegister,
  type LifecyclerDelegate,
  leaveOnStopping,
  type OwnEntryOptions,
  tokensPersistency,
  withTombstoneOf,
} from './own-entry.ts'
import { Predecessors } from './predecessors.ts'

/** Counters since the instance joined. */
export interface LifecyclerMetrics {
  readonly lifecycler: 'basic' | 'classic'
  /** Successful writes of the instance's entry. */
  readonly heartbeats: number
  readonly heartbeatFailures: number
  readonly tokensOwned: number
  readonly tokensToOwn: number
  readonly isReadOnly: boolean
}

/** The duration of a shutdown hook. `onLeaving` is reported as a transfer, and `onFlush` as a flush. */
export interface ShutdownStep {
  readonly op: 'transfer' | 'flush'
  readonly status: 'success' | 'fail'
  readonly seconds: number
}

type HookName = 'onDrain' | 'onLeaving' | 'onFlush'

/** What a registration uses of an instance with `handover`. `MovingInstance` describes these members. */
export interface InstanceMoves extends NonNullable<OwnEntryOptions['moves']> {
  readonly hasKeys: boolean
  readonly isSeated: boolean
  join(entry: { show(state: number): Promise<void> }): Promise<void>
  moveOut(signal: AbortSignal): Promise<void>
  dropSurplus(): Promise<void>
  stop(): Promise<void>
  close(): Promise<void>
}

/** Runs one instance's lifecycler and shutdown hooks, from join to leave. */
export class Registration {
  /** Resolves when the instance has joined, or rejects with a {@link RingError} if the join fails. */
  readonly joined: Promise<void>
  /** The shutdown hooks that ran during the leave. */
  readonly shutdown: ShutdownStep[] = []
  readonly hookLimit: HookLimit
  /**
   * Whether the instance's state serves reads. A leave does not change it, since it may interrupt the loading of data.
   */
  servesReads: boolean
  readonly #options: RingOptions
  readonly #join: JoinOptions
  readonly #onWritten: () => void
  readonly #joining = handledDeferred()
  readonly #leaving = handledDeferred()
  // Invariant: every call settles, whatever the order of calls, and no timer remains once `#ended` is set.
  readonly #requests = new PendingRequests()
  /** Aborted when the time for shutdown hooks runs out. */
  #outOfTime = new AbortController()
  /** Ends the waits for other members, on a leave and at the end. */
  readonly #stopping = new AbortController()
  readonly #moves: InstanceMoves | undefined
  /** Set while the data is moved out, which precedes the leave of the entry. */
  #movingOut: Promise<void> | undefined
  readonly #started: Promise<void>
  readonly #logger: Pick<ProblemLogger, 'warn'>
  readonly #warnings: ThrottledLogger
  readonly #tokenSaver: TokenSaver | undefined
  readonly #forgetter: Forgetter
  readonly #claim: ReturnType<MemberMarks['claim']> | undefined
  #predecessors: Predecessors | undefined
  /** Functions that end the watches which cause an early heartbeat. */
  #unwatch: readonly ((() => void) | undefined)[] = []
  #stopWatchingFirstMerge: (() => void) | undefined
  #driver: Driver<LifecyclerInput, LifecyclerEffect> | undefined
  #entry: InstanceDesc | undefined
  /** The id conflict that rejected the latest edit. Kept here because stores wrap errors thrown by an edit. */
  #idConflict: RingError | undefined
  /** The first failure of a shutdown hook that no other hook has made up for. */
  #hookFailure: RingError | undefined
  #isLeaving = false
  /** The error that later calls reject with, once the registration has ended. */
  #ended: RingError | undefined
  #heartbeats = 0
  #heartbeatFailures = 0

  /** `onWritten` is called after each write of the entry. */
  constructor(options: RingOptions, join: JoinOptions, onWritten: () => void, moves?: InstanceMoves) {
    this.#moves = moves
    this.#onWritten = onWritten
    this.#options = options
    this.#join = join
    this.servesReads = (join.state ?? 'ACTIVE') === 'ACTIVE'
    this.#logger = ringLoggerOf(options)
    this.#warnings = new ThrottledLogger(options.system ?? nodeSystem, this.#logger)
    this.#tokenSaver =
      options.tokenStore &&
      new TokenSaver(options.tokenStore, options.system ?? nodeSystem, (error) =>
        this.#warn('failed to save the tokens', { error: stringOf(error), code: 'HEARSAY_TOKENS_UNSAVED' }),
      )
    this.hookLimit = new HookLimit(options.system ?? nodeSystem)
    this.#forgetter = new Forgetter(options)
    this.#claim = options.deaths?.marks?.claim(options.key, options.instance.id)
    this.joined = this.#joining.promise
    this.#started = this.#start()
  }

  /** Whether `leave` has been called. */
  get isLeaving(): boolean {
    return this.#isLeaving || this.#movingOut !== undefined
  }

  /** Whether the registration has ended by leaving, failing or being closed. */
  get isOver(): boolean {
    return this.#ended !== undefined
  }

  get metrics(): LifecyclerMetrics {
    return {
      lifecycler: this.#join.lifecycler ?? 'basic',
      heartbeats: this.#heartbeats,
      heartbeatFailures: this.#heartbeatFailures,
      tokensOwned: this.#entry?.tokens.length ?? 0,
      tokensToOwn: this.#join.tokens ?? DEFAULT_TOKENS,
      isReadOnly: this.#entry?.readOnly ?? false,
    }
  }

  /** Waits briefly until the live members have the entry as it is now. Resolves at once if the instance stops. */
  async whenKnown(signal?: AbortSignal): Promise<void> {
    const { store, key } = this.#options
    const signals = [this.#stopping.signal, signal]
    if (signals.some((each) => each?.aborted)) return
    const ended = new AbortController()
    const stops = signals.map((each) => each && whenAborted(each, () => ended.abort()))
    await store.whenDelivered?.(key, ended.signal)
    for (const stop of stops) stop?.()
  }

  /** Resolves when the entry is removed, or LEAVING if it is kept. Rejects at that point if a hook has failed. */
  async leave({ signal, keepEntry, forgetTokens }: LeaveOptions): Promise<void> {
    this.#stopping.abort()
    const outOfTime = () => detached(() => this.#outOfTime.abort())
    if (signal?.aborted) outOfTime()
    const stopListening = signal && whenAborted(signal, outOfTime)
    if (this.#moves && !this.#isLeaving && !this.isOver) this.#movingOut ??= this.#moveOut(this.#moves, keepEntry)
    else if (!this.isLeaving) void this.#leave(keepEntry)
    await Promise.all([this.#movingOut, this.#leaving.promise]).finally(stopListening)
    if (forgetTokens) await this.#options.tokenStore?.remove()
    if (this.#hookFailure) throw this.#hookFailure
  }

  /** Submits a change of the entry to the lifecycler. Resolves when the ring contains the change. */
  async request(request: EntryRequest): Promise<void> {
    if (this.#driver === undefined) await this.#started
    if (this.#ended !== undefined) throw this.#ended
    this.#driver?.input(request)
    const done = this.#requests.add(request)
    if (this.#entry !== undefined) this.#requests.entryWritten(this.#entry)
    return done
  }

  /** Stops without leaving, so the entry will time out. Resolves when the tokens file is written. */
  close(): Promise<void> {
    this.#end(new RingError('CLOSED', `the ring ${this.#options.key} was closed`))
    detached(() => this.#outOfTime.abort())
    return this.#closeFiles()
  }

  async #closeFiles(): Promise<void> {
    await Promise.all([this.#tokenSaver?.close(), this.#moves?.close()])
  }

  async #start(): Promise<void> {
    const { key, store, system = nodeSystem, instance, hasRandomId, isNamedAfterHost, deaths } = this.#options
    let saved: Some<SavedTokens> | undefined
    try {
      // Without a tokens file nothing is awaited, so the first write is already in flight when `join` returns.
      if (this.#tokenSaver && isNamedAfterHost) saved = await this.#tokenSaver.loadOfAnyId(instance.id)
      else if (this.#tokenSaver) saved = { tokens: await this.#tokenSaver.load() }
    } catch (cause) {
      // Fail the join if the tokens file cannot be loaded, because joining would overwrite a file that may still be
      // needed.
      this.#end(new RingError('JOIN_FAILED', `${instance.id}: ${stringOf(cause)}`, { cause }))
    }
    const tokens = saved?.tokens ?? new Uint32Array(0)
    const cluster = hasRandomId || (isNamedAfterHost && tokens.length > 0) ? deaths?.marks?.cluster : undefined
    // A predecessor with data is removed by a move.
    if (cluster && !this.#moves && !this.isOver) {
      this.#predecessors = new Predecessors(this.#options, this.#join, cluster, tokens, saved?.instance)
      const hasNewId = hasRandomId || saved?.instance !== instance.id
      if (hasNewId && cluster.sharesAddress()) await this.#predecessors.awaitVerdict(this.#outOfTime.signal)
    }
    if (this.isOver) return
    this.#driver = driveLifecycler({
      key,
      type: ringDesc,
      store,
      ownName: instance.id,
      system,
      machine: lifecyclerOf(
        this.#options,
        this.#join,
        // `Predecessors` supplies them instead, unless a running instance has them.
        this.#predecessors ? new Uint32Array(0) : tokens,
        this.#claim?.mark,
        this.#forgetter,
        this.#moves,
      ),
      withOwnTombstones: (ring, stored) => {
        // Id conflicts are checked inside the edit, because a remote store may not have been read before the first
        // edit.
        if (this.#entry === undefined) this.#idConflict = defaultIdConflict(this.#options, ring, tokens)
        if (this.#idConflict) throw this.#idConflict
        let current = withTombstoneOf(instance.id, ring, stored)
        if (this.#isLeaving) return current
        if (this.#entry === undefined) current = withSavedEntry(this.#options, current)
        return this.#predecessors?.replaceIn(current, this.#entry === undefined) ?? current
      },
      onEffect: (effect) => this.#handle(effect),
      isAwaited: () => this.#isLeaving || !this.#joining.isSettled,
    })
    const heartbeatNow = (): void => this.#driver?.input({ kind: 'clock-jumped' })
    const isPaused = (): boolean => this.#entry !== undefined && pauseOf(this.#entry) > 0
    this.#unwatch = [
      watchClockJumps(system, heartbeatNow),
      this.#predecessors?.watch(heartbeatNow),
      deaths?.marks?.cluster?.watchReaders(() => {
        if (isPaused()) heartbeatNow()
      }),
      // A removal from the other side of a healed partition wins against a paused heartbeat, but not against a new one.
      deaths?.marks?.cluster?.watch(key, (hasRingChanged) => {
        if (hasRingChanged && isPaused() && store.get(key, ringDesc)?.get(instance.id) === undefined) heartbeatNow()
      }),
    ]
    this.#watchFirstMerge(heartbeatNow)
    this.#driver.input({ kind: this.#isLeaving ? 'leave' : 'start' })
  }

  /**
   * An instance that registers alone cannot see its previous process's tombstone, which wins if it is from the same
   * second. Calls `onRemoved` if the change that brings the first other instance removes this one.
   */
  #watchFirstMerge(onRemoved: () => void): void {
    const { key, store, instance, deaths } = this.#options
    this.#stopWatchingFirstMerge = deaths?.marks?.cluster?.watch(key, (hasRingChanged) => {
      const ring = hasRingChanged ? store.get(key, ringDesc) : undefined
      if (ring === undefined) return
      const isListed = ring.get(instance.id) !== undefined
      if (ring.size === Number(isListed)) return
      this.#stopWatchingFirstMerge?.()
      if (!isListed && this.#entry !== undefined) onRemoved()
    })
  }

  /** Rejects a pending join, and returns whether there was none. */
  #endJoin(): boolean {
    const { instance, key } = this.#options
    const hadJoined = this.#joining.isSettled
    this.#joining.reject(new RingError('NOT_JOINED', `${instance.id} left ${key} before its join completed`))
    return hadJoined
  }

  async #getData(moves: InstanceMoves): Promise<void> {
    try {
      await moves.join({ show: (state) => this.request({ kind: 'set-state', state }) })
      this.#joining.resolve()
    } catch (error) {
      if (this.#joining.isSettled) return
      this.#joining.reject(error as Error)
      await this.#leave(moves.isSeated)
    }
  }

  /** If it rejects, an instance that had joined goes on running, since its process may have the only copy. */
  async #moveOut(moves: InstanceMoves, isKept = this.#join.keepOnLeave ?? false): Promise<void> {
    const hadJoined = this.#endJoin()
    if (hadJoined) await this.#run('onDrain')
    const failure = await (isKept ? moves.stop() : moves.moveOut(this.#outOfTime.signal)).catch((error: Error) => error)
    this.#movingOut = undefined
    if (failure && hadJoined) {
      this.#outOfTime = new AbortController()
      throw this.#ended ?? failure
    }
    this.#isLeaving = true
    await moves.dropSurplus().catch((error: RingError) => (this.#hookFailure ??= error))
    if (!isKept) await moves.stop()
    await this.#leave(moves.isSeated)
    if (failure) throw failure
  }

  async #leave(keepEntry: boolean | undefined): Promise<void> {
    this.#isLeaving = true
    if (this.#endJoin() && !this.#moves) await this.#run('onDrain')
    this.#driver?.input(keepEntry === undefined ? { kind: 'leave' } : { kind: 'leave', keepEntry })
  }

  /** Runs the transfer hook once other instances own the keys, and falls back to the flush hook. */
  async #handOver(): Promise<void> {
    const isHandedOver = await this.#measure('transfer', 'onLeaving')
    if (!isHandedOver && !this.#outOfTime.signal.aborted) await this.#measure('flush', 'onFlush')
    this.#driver?.input({ kind: 'handed-over' })
  }

  async #measure(op: ShutdownStep['op'], name: HookName): Promise<boolean> {
    if (this.#join[name] === undefined) return false
    const { system = nodeSystem } = this.#options
    const since = system.now()
    const isDone = await this.#run(name)
    this.shutdown.push({ op, status: isDone ? 'success' : 'fail', seconds: (system.now() - since) / 1000 })
    return isDone
  }

  /**
   * Runs a hook until it settles or time runs out, and returns whether it succeeded. The leave continues after an
   * error.
   */
  async #run(name: HookName): Promise<boolean> {
    const hook = this.#join[name]
    if (hook === undefined) return true
    const { signal } = this.#outOfTime
    const outOfTime = new Promise<false>((resolve) => {
      if (signal.aborted) resolve(false)
      else whenAborted(signal, () => resolve(false))
    })
    try {
      return await Promise.race([this.hookLimit.run(signal, hook).then(() => true), outOfTime])
    } catch (error) {
      if (name === 'onLeaving' && this.#join.onFlush && !signal.aborted)
        this.#warn('onLeaving failed', { error: stringOf(error), code: 'HEARSAY_LEAVING_HOOK_FAILED' })
      else this.#failed(name, error)
      return false
    }
  }

  #failed(hook: HookName, cause: unknown): void {
    const { instance, key } = this.#options
    const message = `${instance.id} left ${key}, but ${hook} failed: ${stringOf(cause)}`
    this.#hookFailure ??= new RingError('HOOK_FAILED', message, { cause })
  }

  #handle(effect: Exclude<LifecyclerEffect, { kind: 'edit' }>): void {
    const { instance, key } = this.#options
    switch (effect.kind) {
      case 'joined':
        if (!this.#moves) this.#joining.resolve()
        else if (!this.isLeaving) void this.#getData(this.#moves)
        break
      case 'written':
        this.#heartbeats++
        this.#entry = effect.entry
        if (effect.entry.state !== InstanceState.LEAVING)
          this.servesReads = servesIn(operations.read, effect.entry.state) && !isNew(effect.entry.versions)
        if (!this.#predecessors?.mayInheritSavedTokens) this.#tokenSaver?.save(effect.entry.tokens)
        this.#requests.entryWritten(effect.entry)
        this.#forgetter.heartbeatWritten()
        this.#onWritten()
        break
      case 'claimed':
        this.#requests.claimed(effect.from, effect.isGranted ? undefined : notLeaving(effect.from, key))
        break
      case 'leaving':
        void this.#handOver()
        break
      case 'left':
        this.#end(undefined)
        break
      case 'failed': {
        const [code, message] =
          effect.during === 'join'
            ? (['JOIN_FAILED', `could not join ${key}${joinAdvice(effect.cause)}`] as const)
            : (['LEAVE_FAILED', `could not be removed from ${key}${leaveAdvice(effect.cause)}`] as const)
        this.#end(this.#idConflict ?? new RingError(code, `${instance.id} ${message}`, { cause: effect.cause }))
        break
      }
      case 'heartbeat-failed':
        this.#heartbeatFailures++
        this.#warn('failed to write a heartbeat to the ring', {
          error: stringOf(effect.cause),
          code: 'HEARSAY_RING_HEARTBEAT_FAILED',
        })
        break
      case 'tokens-lost':
        if (this.#predecessors?.hasSwappedTokens || this.#moves?.tokens) break
        this.#warn('this instance lost tokens to another instance', {
          count: effect.count,
          code: 'HEARSAY_RING_TOKENS_TAKEN',
        })
        break
      case 'id-in-use':
        this.#warnings.warn(
          'id-in-use',
          `another instance uses the same id, so both share one ring entry. Give each a unique id (${this.#options.isPartOfNode ? 'instanceId, -ring.instance-id' : 'instance.id'})`,
          {
            ring: key,
            instance: instance.id,
            address: instance.address,
            otherAddress: effect.address,
            code: 'HEARSAY_RING_ID_IN_USE',
          },
        )
        break
      case 'repaired':
        this.#warn("this instance's ring entry was invalid and has been repaired", {
          what: effect.what,
          code: 'HEARSAY_RING_ENTRY_REPAIRED',
        })
        break
    }
  }

  #end(error: RingError | undefined): void {
    if (this.isOver) return
    this.#driver?.stop()
    this.#stopping.abort()
    for (const unwatch of this.#unwatch) unwatch?.()
    this.#stopWatchingFirstMerge?.()
    this.#claim?.release()
    this.#ended = error ?? new RingError('NOT_JOINED', `${this.#options.instance.id} left ${this.#options.key}`)
    this.#joining.reject(this.#ended)
    this.#requests.end(this.#ended)
    const saved = this.#closeFiles()
    if (error === undefined) void saved.then(() => this.#leaving.resolve())
    else this.#leaving.reject(error)
  }

  #warn(message: string, fields: ProblemFields): void {
    const { key, instance } = this.#options
    this.#logger.warn(message, { ring: key, instance: instance.id, ...fields })
  }
}

/** Creates the error for an attempt to take over the tokens of an instance that is not LEAVING. */
export const notLeaving = (id: string, key: string): RingError =>
  new RingError('INSTANCE_HEALTHY', `instance ${id} of ${key} is not LEAVING, so its tokens cannot be claimed`)

/**
 * Adds the instance's own entry from the member's snapshot, unless the ring has a version of it. Its read-only flag,
 * tokens and registration time thus survive a crash of every member.
 */
function withSavedEntry({ key, store, instance: { id }, system = nodeSystem }: RingOptions, ring: RingDesc): RingDesc {
  const saved = ring.get(id) === undefined ? store.saved?.(key, ringDesc)?.get(id) : undefined
  return saved && isPlausible(saved.timestamp, system.wallNow()) ? ring.with([[id, saved]]) : ring
}

function lifecyclerOf(
  options: RingOptions,
  join: JoinOptions,
  savedTokens: Uint32Array,
  mark: number | undefined,
  forgetter: Forgetter,
  moves: InstanceMoves | undefined,
): Lifecycler {
  const { instance, system = nodeSystem, heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS } = options
  const { tokens: tokenCount = DEFAULT_TOKENS, state = moves?.hasKeys === false ? 'PENDING' : 'ACTIVE' } = join
  const stated = withSettings(mark === undefined ? instance.versions : withMark(instance.versions, mark), options)
  // Callers of replicas must be able to tell `keepOnLeave: false` from an instance that has made no choice.
  const versions =
    stated && join.keepOnLeave === false && asksForReplicas(options)
      ? withKept(join.onLeaving || moves ? stated : withNoData(stated), false, true)
      : stated
  const heartbeatPeriodMs = heartbeatPeriodOf(options)
  const cluster = options.deaths?.marks?.cluster
  const mayPause = mark !== undefined && cluster !== undefined && heartbeatPeriodMs >= HEARTBEAT_PERIOD_MS
  const common = {
    ...join,
    moves,
    instance: { ...instance, versions },
    tokenCount,
    heartbeatPeriodMs,
    maxSkewMs: () => options.store.maxRingSkewMs?.(options.key),
    allowsPause: mayPause ? () => cluster.allowsPause(heartbeatTimeoutMs) : undefined,
    generator: join.generator ?? randomTokens(() => system.random()),
  }
  const wrap = (next: LifecyclerDelegate) => forgetter.wrap(next)
  if (join.lifecycler === 'classic') return new ClassicLifecycler({ ...common, savedTokens, wrap })
  const register = tokensPersistency(savedTokens, InstanceState.ACTIVE, instanceRegister(stateNumber(state)!))
  return new BasicLifecycler({ ...common, delegate: leaveOnStopping(wrap(atMostTokens(tokenCount, register))) })
}

/** A change of the local instance's entry that a caller can request. */
export type EntryRequest = Extract<LifecyclerInput, { kind: 'set-state' | 'set-read-only' | 'claim-tokens' }>

/** The requested changes that the ring does not contain yet. */
export class PendingRequests {
  // Invariant: none is settled, and all requests for a state are the same, as are all for the read-only flag.
  readonly #pending: { request: EntryRequest; readonly done: Deferred }[] = []

  /**
   * Resolves when the ring contains the change. A newer state or read-only request supersedes an older one, and both
   * settle together.
   */
  add(request: EntryRequest): Promise<void> {
    if (request.kind !== 'claim-tokens')
      for (const older of this.#pending) if (older.request.kind === request.kind) older.request = request
    const done = handledDeferred()
    this.#pending.push({ request, done })
    return done.promise
  }

  /** Resolves the requests that the written entry satisfies. */
  entryWritten({ state, readOnly }: InstanceDesc): void {
    this.#settle(
      (request) =>
        (request.kind === 'set-state' && request.state === state) ||
        (request.kind === 'set-read-only' && request.readOnly === readOnly),
    )
  }

  /** Settles the `claimTokens` calls for instance `from`, rejecting them if `error` is set. */
  claimed(from: string, error: Error | undefined): void {
    this.#settle((request) => request.kind === 'claim-tokens' && request.from === from, error)
  }

  end(error: Error): void {
    this.#settle(() => true, error)
  }

  #settle(isMeant: (request: EntryRequest) => boolean, error?: Error): void {
    for (const one of this.#pending.filter(({ request }) => isMeant(request))) {
      this.#pending.splice(this.#pending.indexOf(one), 1)
      if (error === undefined) one.done.resolve()
      else one.done.reject(error)
    }
  }
}

/** A {@link Deferred} whose rejection need not be handled. */
export function handledDeferred(): Deferred {
  const result = deferred()
  droppable(result.promise)
  return result
}

const leaveAdvice = (cause: unknown): string =>
  codeOf(cause) === 'CLOSED' ? '. Leave the ring before closing its store.' : ''
