/** The application-facing hash ring: joining, leaving, key lookups and change notifications. */

import type { Disarm } from '@hearsay/runtime'
import {
  cancellable,
  type Duplex,
  flag,
  isIteration,
  isRequestDefinition,
  isStreamDefinition,
  type MemberClient,
  oneOf,
  type RequestArguments,
  type RequestDefinition,
  type RequestTypes,
  required,
  type StreamDefinition,
  shown,
  type WithPlainClock,
  whenAborted,
} from '@hearsay/runtime/internal'
import { assertKnownOptions, assertValues, invalidCall } from '../arguments.ts'
import { RingError } from '../errors.ts'
import { type InstanceDesc, InstanceState, stateNumber } from '../instances/instance-desc.ts'
import { lineageIn } from '../instances/marks.ts'
import { ringDesc, tombstone } from '../instances/merge-and-tombstones.ts'
import { MAX_BACKDATING_MS, removalDate } from '../instances/removal-date.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { asksForReplicas, DEFAULT_REPLICATION_FACTOR } from '../instances/stated-settings.ts'
import { isWildcard } from '../instances/wildcard.ts'
import {
  type EntryRequest,
  type LifecyclerMetrics,
  notLeaving,
  Registration,
  type ShutdownStep,
} from '../lifecycler/registration.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { type Operation, type OperationName, operationOf, takesWork } from '../lookup/operations.ts'
import type { ReplicationSet } from '../lookup/replicas.ts'
import {
  changeBetween,
  changeStream,
  DeadInstances,
  followRanges,
  initialChange,
  type RingChange,
  type RingMoment,
} from '../lookup/ring-changes.ts'
import { type RingKey, RingView, tokenOf } from '../lookup/ring-view.ts'
import { RecentMap } from '../lookup/shard-cache.ts'
import type { RingViewOptions, ViewOptions } from '../lookup/view-options.ts'
import { silencesFor } from '../members/watch-deaths.ts'
import type { MoveMetrics, MoveStatus, RingMoves } from '../moves/ring-moves.ts'
import { missingAsk, READ_TERMS, type RequestTime } from '../options/ask-instance.ts'
import {
  assertCanJoin,
  checkJoinOptions,
  checkLeaveOptions,
  checkRingOptions,
  type JoinOptions,
  type LeaveOptions,
  type RingInstanceOptions,
  type RingOptions,
} from '../options/ring-options.ts'
import type { EntrySource } from '../requests/entry-fan-out.ts'
import { EntryFanOut } from '../requests/entry-fan-out.ts'
import type { FanOut } from '../requests/fan-out.ts'
import { type OwnerRequestOptions, requestFromOwner } from '../requests/owner-request.ts'
import type { ReplicaCall, ReplicaSource } from '../requests/replica-call.ts'
import { assertCanCallReplicas } from '../requests/replica-conditions.ts'
import { ReplicaMonitor } from '../requests/replica-monitor.ts'
import { type ReplicaRpc, replicaRpc } from '../requests/replica-requests.ts'
import { RingSurvey } from '../requests/ring-survey.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import { type InstanceSlot, InstanceSlots, type RingHandles } from './instance-slots.ts'
import { leaveOnDisposal, leaveRing } from './leave-within.ts'
import { SettingsWatch } from './settings-watch.ts'

/** The options of a call to replicas that need the layout of a ring with `handover`. */
const PLACED_OPTIONS = ['everyReplica', 'onQuorum', 'hedgeAfterMs'] as const

/** Options of {@link Ring.replicas}. */
export interface ReplicaOptions {
  /** The operation to look up replicas for. Default `write`. */
  readonly op?: OperationName | Operation | undefined
  /** Replication factor for this lookup. A value above the ring's requires a strategy that supports it. */
  readonly replicationFactor?: number | undefined
  /** Read the ring as a process with these options would. Default: this ring's options. */
  readonly reading?: Reading | undefined
}

/** Options for a separate view of the same ring. */
export interface Reading extends Pick<RingViewOptions, 'replicationFactor' | 'zoneAwareness' | 'heartbeatTimeoutMs'> {
  /**
   * Treat an instance as unhealthy as soon as membership declares its process dead. Otherwise only heartbeats are used,
   * as in dskit's clients. Default false.
   */
  readonly followsMembership?: boolean | undefined
  /** @internal Evaluates heartbeats as of an earlier view, so that both views share one clock reading. */
  readonly wallNow?: RingView['wallNow'] | undefined
  /** @internal Determines how many replicas must be healthy. */
  readonly strategy?: RingViewOptions['strategy']
}

const NO_OPTIONS = {}
const OWNER_OPTIONS = ['replicationFactor']
const REPLICA_OPTIONS = ['op', 'replicationFactor', 'reading']
const READING_OPTIONS = ['replicationFactor', 'zoneAwareness', 'heartbeatTimeoutMs', 'followsMembership']
/** The options that `view` applies although {@link Reading} does not offer them. */
const UNLISTED_READING_OPTIONS = ['wallNow', 'strategy', 'excludedZones']

/** Maximum number of different `reading` options whose latest views a ring keeps. */
const MAX_CACHED_READINGS = 16

/** Identifies the view that a {@link Reading} selects. An option that is `undefined` overrides the ring's. */
function keyOf(reading: Reading): string {
  let key = ''
  for (const [name, value] of Object.entries(reading)) key += `${name} ${typeof value} ${String(value)},`
  return key
}

/** Options of {@link Ring.changes}. */
export interface RingChangesOptions {
  /** Ends the iteration when it aborts. */
  readonly signal?: AbortSignal | undefined
  /**
   * First yield the ring at the time of the call as a change from an empty one: every instance has joined, and this
   * instance has gained the ranges that it owns. Default true.
   */
  readonly initial?: boolean | undefined
  /**
   * Which keys an instance gains and loses: those that it is the `owner` of, or those that it is one of the `replicas`
   * of, which it keeps while it is stopped. A ring that asks for replicas reports none without it. Default `owner`.
   */
  readonly of?: 'owner' | 'replicas' | undefined
}

/** The owner of a key. */
export interface KeyOwner {
  /** The first healthy ACTIVE instance in ring order from the key. */
  readonly instance: InstanceView
  /** Whether the owner is this instance. */
  readonly isLocal: boolean
  /** The owner and its successors, up to the replication factor. */
  readonly replicas: readonly InstanceView[]
}

/** The methods of a ring for one request from `defineRequest`. */
export interface RingRpc<Definition extends RequestDefinition> extends ReplicaRpc<Definition> {
  /**
   * Sends the request to the owner of a key, like {@link Ring.request}. With schemas, it may also reject with
   * BODY_INVALID or ANSWER_INVALID.
   */
  request(
    key: RingKey,
    ...rest: RequestArguments<Definition, OwnerRequestOptions>
  ): Promise<RequestTypes<Definition>['answer']>
}

type OwnerCall = (owner: InstanceView, time: RequestTime, token: number) => Promise<unknown>

/** The method of a ring for one stream from `defineStream`. */
export interface RingStream {
  /**
   * Opens a stream to the owner of a key, by the rules of {@link Ring.request}. Resolves when the handler has started.
   * `timeoutMs` limits only the opening, and `signal` also cuts the stream.
   */
  open(key: RingKey, options?: OwnerRequestOptions): Promise<Duplex>
}

/**
 * A consistent hash ring kept in a store. Lookups need no registration; {@link join} registers this instance.
 */
export class Ring {
  /** The ring's key in the store. */
  readonly key: string
  readonly #options: RingOptions
  /**
   * Options for views. They omit `deaths`, so health depends on heartbeats unless a reader sets `followsMembership`.
   */
  readonly #viewOptions: ViewOptions
  readonly #system: RingSystem
  readonly #closing = new AbortController()
  readonly #dead: DeadInstances
  /** A separate cache for shards, so that shard lookups do not evict the latest result for the whole ring. */
  readonly #deadInShards: DeadInstances
  readonly #handles: RingHandles
  readonly #settingsWatch: SettingsWatch
  readonly #survey: RingSurvey
  readonly #monitor: ReplicaMonitor
  /** The slot of the instance id in this object's options. */
  readonly #ownSlot: InstanceSlot
  /** The latest registration that this object has created. It ends when this object is closed. */
  #created: Registration | undefined
  readonly #client: MemberClient = { leave: (limit) => leaveRing(this, limit), close: () => this.close() }
  /** The latest view for each `Reading`, and what it was derived from. */
  readonly #readings = new RecentMap<string, { view?: RingView; base?: RingView; deathsVersion?: number | undefined }>(
    MAX_CACHED_READINGS,
  )
  // Invariant: `#viewed` is used only while it equals a new view of the stored ring at the current time.
  #viewed: { readonly ring: RingDesc; readonly version: number; readonly view: RingView } | undefined

  /** Throws {@link RingError} OPTION_INVALID, listing every invalid option. */
  constructor(options: WithPlainClock<RingOptions>)
  /** @internal */
  constructor(options: WithPlainClock<RingOptions>, handles: RingHandles)
  constructor(options: WithPlainClock<RingOptions>, handles?: RingHandles) {
    const settings = options as RingOptions
    checkRingOptions(settings)
    this.#options = settings
    this.#handles = handles ?? { hasDefaultId: false, omitted: [], slots: new InstanceSlots() }
    this.#ownSlot = this.#handles.slots.of(settings.instance.id)
    this.#viewOptions = {
      ...settings,
      deaths: undefined,
      silences: silencesFor(settings.store),
      isZoneAwarenessMissing: settings.zoneAwareness === undefined,
    }
    this.#settingsWatch = new SettingsWatch(settings)
    this.#survey = new RingSurvey(settings)
    this.#monitor = new ReplicaMonitor(settings, (id) => this.view().instance(id))
    this.key = settings.key
    this.#dead = new DeadInstances(settings.deaths)
    this.#deadInShards = new DeadInstances(settings.deaths)
    this.#system = settings.system ?? nodeSystem
    settings.store.declare?.(ringDesc)
  }

  /** This instance. */
  get instance(): RingInstanceOptions {
    return this.#slot.instance ?? this.#options.instance
  }

  /** The read options passed to this ring. An option left at its default is `undefined`. */
  get reading(): Reading {
    const { replicationFactor, zoneAwareness, heartbeatTimeoutMs } = this.#viewOptions
    return { replicationFactor, zoneAwareness, heartbeatTimeoutMs }
  }

  /** Whether this instance has joined the ring or is joining it. */
  get isJoined(): boolean {
    return this.#registration !== undefined && !this.#registration.isLeaving
  }

  /** @internal Whether the instance has joined through this object, and therefore with its options. */
  get isJoiner(): boolean {
    return this.isJoined && this.#registration === this.#created
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /**
   * @internal Whether this ring's member has joined as this instance, has not finished leaving, and meets the terms.
   */
  runs(id: string, terms?: string): boolean {
    const slot = this.#handles.slots.find(id)
    const registration = slot && currentOf(slot)
    return registration !== undefined && (terms !== READ_TERMS || registration.servesReads)
  }

  /**
   * Registers this instance and sends heartbeats, after waiting for any leave in progress. Resolves when the entry is
   * in the ring in its final state, and the live members have it. It waits at most 3 s for a member that does not
   * respond, and not for those that learn by gossip, such as Go members, or from etcd or Consul.
   *
   * Rejects with {@link RingError} ALREADY_JOINED, OPTION_INVALID or CLOSED, with JOIN_FAILED if every write failed, or
   * with NOT_JOINED if {@link leave} is called first. With `handover`, it resolves when the instance serves its data,
   * or rejects with MOVE_BLOCKED, MOVE_FAILED or MOVE_UNSUPPORTED.
   */
  join(options: JoinOptions = {}): Promise<void> {
    return cancellable(
      options?.signal,
      async () => {
        const { deaths } = this.#options
        const slot = this.#ownSlot
        let { instance } = this.#options
        for (const field of this.#handles.omitted)
          if (slot.instance) instance = { ...instance, [field]: slot.instance[field] }
        const settings = { ...this.#options, instance }
        checkJoinOptions(options, instance.id)
        assertCanJoin(settings, options)
        const { signal } = options
        deaths?.assertReplicated?.()
        if (isWildcard(instance.address))
          throw new RingError(
            'OPTION_INVALID',
            `instance.address: must be an address that other hosts can connect to, not the wildcard ${instance.address}`,
          )
        const moves = this.#movesFor(options)
        const { leaves } = slot
        if (currentOf(slot)?.isLeaving) await slot.registration?.leave({}).catch(() => {})
        const record = moves && settings.tokenStore?.record ? await moves.load(settings) : undefined
        this.#assertOpen()
        if (currentOf(slot) !== undefined)
          throw new RingError('ALREADY_JOINED', `${instance.id} has already joined ${this.key}`)
        if (signal?.aborted || slot.leaves > leaves)
          throw new RingError('NOT_JOINED', `the join of ${instance.id} to ${this.key} was cancelled`)
        const onWritten = (): void => this.#settingsWatch.check(this.#stored(), this.#system.wallNow())
        const registration = new Registration(settings, options, onWritten, moves?.open(settings, options, record))
        this.#handles.slots.latest = Object.assign(slot, { instance, registration })
        this.#created = registration
        // `MemberRings` registers for its own rings, which may be in another store.
        if (!this.#options.isPartOfNode) this.#options.store.shutdown?.clients.add(this.#client)
        const cancel = () => void registration.leave({}).catch(() => {})
        await registration.joined.finally(signal && whenAborted(signal, cancel))
        if (!options.skipsDelivery) await registration.whenKnown(signal)
      },
      'NOT_JOINED',
    )
  }

  /** Returns what moves the data of a join, if it has `handover`. Throws if the join does not suit the ring. */
  #movesFor({ handover, tokens }: JoinOptions): RingMoves | undefined {
    const moves = this.#handles.handover?.moves
    if (handover && (!moves || !this.#options.isDefined))
      throw invalidCall(
        'ring.join()',
        'takes handover only for a ring from defineRing() that a node, or MemberRings with messaging, keeps in its gossip store with marks',
      )
    if (handover) return moves!()
    const ring = this.#options.store.entry?.(this.key)?.state
    if (!(ring instanceof RingDesc)) return undefined
    const isOfMoves = ([, { versions }]: readonly [string, InstanceDesc]): boolean => lineageIn(versions) !== undefined
    if (tokens !== 0 && [...ring].some(isOfMoves))
      throw new RingError(
        'MOVE_UNSUPPORTED',
        `the instances of the ring ${this.key} move their data, so this one would get no calls. Pass handover to join(), or move the data to a ring with another key`,
      )
    return undefined
  }

  /**
   * Removes this instance from the ring, if it has joined. The `onDrain` hook of {@link JoinOptions} runs while the
   * instance still owns its keys, and `onLeaving` runs after they have moved. Rejects with {@link RingError}
   * LEAVE_FAILED if the removal could not be written, CLOSED if the ring is closed first, or, once the instance has
   * left, HOOK_FAILED. With `handover`, it resolves when others have the data, unless the entry is kept. If the data
   * cannot be moved, it rejects with MOVE_BLOCKED or MOVE_FAILED, and the instance goes on running.
   */
  leave(options: LeaveOptions = {}): Promise<void> {
    return cancellable(options?.signal, async () => {
      checkLeaveOptions(options)
      this.#slot.leaves++
      await this.#registration?.leave(options)
    })
  }

  /**
   * Changes this instance's state, for example from JOINING to ACTIVE after it has loaded its data. Resolves when the
   * live members have the change, like {@link join}. Rejects with {@link RingError} NOT_JOINED, or STATE_CHANGE_REFUSED
   * if the `classic` lifecycler does not allow the transition.
   */
  setState(state: 'ACTIVE' | 'JOINING' | 'PENDING' | 'LEAVING'): Promise<void> {
    return cancellable(undefined, async () => {
      this.#assertHasNoMoves('ring.setState()')
      const number = stateNumber(state)
      if (number === undefined || number === InstanceState.LEFT)
        throw new RingError(
          'OPTION_INVALID',
          `state: must be ACTIVE, JOINING, PENDING or LEAVING, not ${shown(state)} (instance ${this.instance.id})`,
        )
      await this.#request({ kind: 'set-state', state: number })
    })
  }

  /**
   * Sets the read-only flag. Shuffle shards then skip the instance, except in `all()` and in lookups with `since`. On
   * the whole ring it keeps its keys and their writes. Resolves when the live members have the change, like
   * {@link join}. Rejects with {@link RingError} NOT_JOINED.
   */
  setReadOnly(readOnly: boolean): Promise<void> {
    return cancellable(undefined, async () => {
      this.#requireRegistration()
      assertValues('ring.setReadOnly()', { readOnly }, { readOnly: required(flag) })
      await this.#request({ kind: 'set-read-only', readOnly })
    })
  }

  /**
   * Takes over the tokens, and therefore the keys, of a LEAVING instance that has handed its data to this one. Resolves
   * when the live members have the change, like {@link join}. Rejects with {@link RingError} NOT_JOINED or
   * INSTANCE_UNKNOWN, or INSTANCE_HEALTHY if that instance is not LEAVING.
   */
  claimTokens(from: string): Promise<void> {
    return cancellable(undefined, async () => {
      this.#requireRegistration()
      this.#assertHasNoMoves('ring.claimTokens()')
      if (this.#requireInstance(from).stateNumber !== InstanceState.LEAVING) throw notLeaving(from, this.key)
      await this.#request({ kind: 'claim-tokens', from })
    })
  }

  /** Returns the lifecycler's counters, or `undefined` if this instance has not joined. */
  lifecyclerMetrics(): LifecyclerMetrics | undefined {
    return this.#registration?.metrics
  }

  /** Returns the shutdown hooks that have run, with their durations. Empty until the instance leaves. */
  shutdown(): readonly ShutdownStep[] {
    return this.#slot.registration?.shutdown ?? []
  }

  /**
   * Returns a snapshot of the ring, for a series of lookups that must be consistent. Pass `reading` to see the ring
   * with another reader's options.
   */
  view(reading?: Reading): RingView {
    this.#options.deaths?.assertReplicated?.()
    const ring = this.#stored()
    const wallNow = this.#system.wallNow()
    const viewed = this.#viewed
    const marks = this.#options.deaths?.marks
    const version = marks ? this.#options.deaths!.version : 0
    const isSame = viewed?.ring === ring && viewed.version === version
    const isCurrent = isSame && wallNow >= viewed.view.wallNow && wallNow < viewed.view.validUntil
    const view = isCurrent ? viewed.view : new RingView(ring, wallNow, { ...this.#viewOptions, marks }, viewed?.view)
    if (!isCurrent) this.#viewed = { ring, version, view }
    if (reading === undefined) {
      this.#settingsWatch.check(ring, wallNow)
      return view
    }
    for (const name in reading)
      if (!READING_OPTIONS.includes(name) && !UNLISTED_READING_OPTIONS.includes(name))
        assertKnownOptions('ring.view()', { [name]: Reflect.get(Object(reading), name) }, READING_OPTIONS)
    if (UNLISTED_READING_OPTIONS.some((name) => name in reading)) return this.#viewFor(reading, ring, wallNow, view)
    const last = this.#readings.get(keyOf(reading), () => ({}))
    const deathsVersion = this.#options.deaths?.version
    const isUnchanged = last.base === view && last.deathsVersion === deathsVersion
    if (isUnchanged && wallNow >= last.view!.wallNow && wallNow < last.view!.validUntil) return last.view!
    return Object.assign(last, { view: this.#viewFor(reading, ring, wallNow, view), base: view, deathsVersion }).view
  }

  #viewFor(reading: Reading, ring: RingDesc, wallNow: number, view: RingView): RingView {
    const { followsMembership, ...rules } = reading
    const deaths = followsMembership ? this.#options.deaths : undefined
    const options = { ...this.#viewOptions, ...rules, deaths, marks: deaths?.marks }
    options.isZoneAwarenessMissing = options.zoneAwareness === undefined
    return new RingView(ring, reading.wallNow ?? wallNow, options, view)
  }

  /**
   * Removes an instance that is permanently gone. A running instance reappears with its next heartbeat. Rejects with
   * the store's error or with {@link RingError} INSTANCE_UNKNOWN. Unless `evenIfHealthy` is set, also rejects with
   * INSTANCE_HEALTHY if the instance has a recent heartbeat and is not known to be dead. With `handover`, it resolves
   * when the instance's replicas are restored, or rejects with MOVE_BLOCKED or MOVE_FAILED.
   */
  forget(
    id: string,
    options: {
      /** Also remove an instance that has a recent heartbeat. Default false. */
      readonly evenIfHealthy?: boolean | undefined
      /**
       * With `handover`, go on although too few instances are running to restore every write, or to agree on the
       * removal. Use it only if the others will not return. Default false.
       */
      readonly acceptLoss?: boolean | undefined
    } = {},
  ): Promise<void> {
    const { evenIfHealthy = false, acceptLoss = false } = options
    return cancellable(undefined, async () => {
      assertKnownOptions('ring.forget()', options, ['evenIfHealthy', 'acceptLoss'])
      assertValues('ring.forget()', options, { evenIfHealthy: flag, acceptLoss: flag })
      this.#assertOpen()
      const moves = this.#handles.handover?.moves()
      const isPlaced = moves?.isPlaced(this.view())
      // An instance can have keys in the layout although its entry is gone.
      if (isPlaced && this.view().instance(id) === undefined && (await moves!.forget(id, acceptLoss))) return
      const { isHeartbeatHealthy, state, versions } = this.#requireInstance(id, { followsMembership: true })
      // An error advises `acceptLoss` for any instance that does not answer.
      const isGivenUp = isPlaced && acceptLoss && isHeartbeatHealthy && !(await moves!.answers(id))
      if (isHeartbeatHealthy && !evenIfHealthy && !isGivenUp)
        throw new RingError(
          'INSTANCE_HEALTHY',
          `instance ${id} of ${this.key} is ${state} and has a recent heartbeat. Stop its process first`,
        )
      if (!moves && lineageIn(versions) !== undefined)
        throw new RingError(
          'MOVE_UNSUPPORTED',
          `the data of ${id} in the ring ${this.key} has to be moved. Forget it on a node, or on a member with messaging`,
        )
      if (isPlaced) await moves!.forget(id, acceptLoss)
      await this.removeEntry(id)
    })
  }

  /**
   * Returns whose turn it is to move data, how far that move has come, and which instances wait or are unavailable.
   * Resolves with `undefined` unless the ring has `handover`.
   */
  async moveStatus(): Promise<MoveStatus | undefined> {
    const moves = this.#handles.handover?.moves()
    return moves?.isPlaced(this.view()) ? moves.status() : undefined
  }

  /**
   * Returns what this member has moved for the ring since it started, and what it knows of the current move. Sends no
   * request. Returns `undefined` unless the ring has `handover`.
   */
  moveMetrics(): MoveMetrics | undefined {
    const moves = this.#handles.handover?.moves()
    return moves?.isPlaced(this.view()) ? { ...moves.counters, status: moves.localStatus } : undefined
  }

  /** @internal Removes an entry without any check. */
  async removeEntry(id: string): Promise<void> {
    const { store } = this.#options
    let removed: InstanceDesc | undefined
    await store.update(this.key, ringDesc, (ring) => {
      removed = this.#backdatedTombstone(ring, id)
      return ring.with([[id, removed]])
    })
    const stored = store.entry?.(this.key)?.state
    if (removed === undefined || !(stored instanceof RingDesc) || stored.get(id) !== undefined) return
    // A store with a short tombstone timeout dropped the backdated tombstone without gossiping it, so a current one
    // is written.
    const renewed = tombstone(removed, this.#system.wallNow())
    await store.update(this.key, ringDesc, (ring) => ring.with([[id, renewed]]))
  }

  /** A tombstone dated by the heartbeats of other processes, or `undefined` to let the store date the removal. */
  #backdatedTombstone(ring: RingDesc, id: string): InstanceDesc | undefined {
    const entry = ring.get(id)
    // Only a store that implements `entry` keeps tombstones.
    if (entry === undefined || this.#options.store.entry?.(this.key) === undefined) return undefined
    const wallNow = this.#system.wallNow()
    const date = removalDate(entry, [ring.with([[this.instance.id, undefined]])], wallNow)
    return date < wallNow && wallNow - date <= MAX_BACKDATING_MS ? tombstone(entry, date) : undefined
  }

  /** Every instance of the ring, in byte order of the ids. */
  instances(): readonly InstanceView[]
  instances(filter?: unknown, index?: unknown): readonly InstanceView[] {
    if (filter !== undefined && index === undefined)
      throw invalidCall('ring.instances()', 'takes no argument: use instances().filter(…)')
    return this.view().instances
  }

  /**
   * Returns the instances that can own keys, in byte order of their ids: ACTIVE, with a recent heartbeat, and not known
   * to be dead.
   */
  working(): readonly InstanceView[] {
    return this.#alive().instances.filter((instance) => instance.serves(takesWork))
  }

  /**
   * Returns a key's owner, or `undefined` if there is none. Instances that are not ACTIVE or have no recent heartbeat
   * are skipped. Pass a numeric id as `String(id)`, and a hash as `{ token }`.
   */
  owner(key: RingKey, options?: { readonly replicationFactor?: number | undefined }): KeyOwner | undefined {
    // biome-ignore lint/complexity/noArguments: a further parameter would be part of the public signature
    if (options !== undefined && !isIteration(key, options, arguments[2]))
      assertKnownOptions('ring.owner()', options, OWNER_OPTIONS)
    const alive = this.#alive()
    if (asksForReplicas(this.#options)) alive.assertZoneAwarenessStated()
    return keyOwner(alive, this.instance.id, key, options?.replicationFactor)
  }

  /**
   * Whether this instance is the {@link owner} of a key. Ownership is eventually consistent: during a network
   * partition, two instances may both own a key.
   */
  owns(key: RingKey): boolean
  owns(key: RingKey, surplus?: unknown, collection?: unknown): boolean {
    // As a callback, this also receives an index or a collection.
    if (surplus !== undefined && typeof surplus !== 'number' && collection === undefined)
      throw invalidCall(
        'ring.owns()',
        'takes only a key, and checks this instance: for another, compare owner(key)?.instance.id',
      )
    return this.#alive().preferred(key, 1)[0]?.id === this.instance.id
  }

  /**
   * Sends a request to the named handler on a key's {@link owner}, local or remote, and resolves with the response. On
   * a node, the handler starts only if its member owns the key in its own copy of the ring, read with the caller's
   * options. If it does not, or if the request was not delivered, the owner is looked up again and the request is
   * retried. With `repeatable`, it is also retried when delivery is uncertain. Rejects with the last attempt's error,
   * such as NOT_OWNER, or with {@link RingError} EMPTY_RING.
   */
  request<Answer = unknown>(
    key: RingKey,
    name: string,
    body?: unknown,
    options: OwnerRequestOptions = {},
  ): Promise<Answer> {
    return this.#requestOwner(key, name, body, options)
  }

  /** Returns the typed methods that send a request from `defineRequest` to a key's owner or to replicas. */
  rpc<Definition extends RequestDefinition>(definition: Definition): RingRpc<Definition> {
    const { quorum, batch, all, instance } = this.#replicaRpc(definition, undefined)
    const request: RingRpc<Definition>['request'] = (key, ...[body, options = {}]) =>
      this.#requestOwner(key, definition.name, body, options, definition)
    return { quorum, batch, all, instance, request }
  }

  /** Returns the method that opens a stream from `defineStream` to a key's owner. */
  stream(definition: StreamDefinition): RingStream {
    const { openStream } = this.#handles
    if (!isStreamDefinition(definition))
      throw new RingError('OPTION_INVALID', `stream() takes the result of defineStream(), not ${shown(definition)}`)
    if (!openStream)
      throw new RingError('OPTION_INVALID', 'stream() needs a ring of a node, or of MemberRings with messaging')
    return {
      open: (key, options = {}) =>
        this.#callOwner(
          key,
          options,
          () => (owner, time, token) => openStream(owner, definition.name, key, time, token),
        ),
    }
  }

  #replicaRpc<Definition extends RequestDefinition>(
    definition: Definition,
    shard: EntrySource['select'] | undefined,
  ): ReplicaRpc<Definition> {
    if (!isRequestDefinition(definition))
      throw new RingError('OPTION_INVALID', `rpc() takes the result of defineRequest(), not ${shown(definition)}`)
    const { ask = missingAsk, captureBody, deaths } = this.#options
    const { handover } = this.#handles
    const mayBeNew = (instance: InstanceView): boolean =>
      instance.memberMark !== undefined && deaths?.isDead(instance) === false
    const entries: EntrySource = { select: shard ?? ((view) => view), ask, mayBeNew, system: this.#system }
    const fanOut = (call: ReplicaCall): FanOut => {
      const view = this.view()
      if (!this.#options.isDefined || !handover?.moves().isPlaced(view)) {
        assertCanCallReplicas(this.#options)
        const placedOnly = PLACED_OPTIONS.find((name) => (call.options[name] ?? false) !== false)
        if (placedOnly)
          throw invalidCall('rpc()', `takes ${placedOnly} only while the ring ${this.key} has instances with handover`)
        return new EntryFanOut(call, this.#survey.of(view), entries)
      }
      this.#survey.assertHoldersAgree(view)
      if (shard === undefined) return handover.moves().fanOut(call, handover.ask)
      throw invalidCall(
        'shard.rpc()',
        `cannot call the ring ${this.key}, whose data follows the whole ring: use ring.rpc()`,
      )
    }
    const source: ReplicaSource = {
      fanOut,
      captureBody,
      monitor: this.#monitor,
      queue: captureBody && this.#handles.calls,
      replicationFactor: this.#options.replicationFactor ?? DEFAULT_REPLICATION_FACTOR,
      instanceCount: () => this.view().instances.length,
      assertOpen: () => this.#assertOpen(),
    }
    return replicaRpc(source, definition)
  }

  #requestOwner<Answer>(
    key: RingKey,
    name: string,
    body: unknown,
    options: OwnerRequestOptions,
    definition?: RequestDefinition,
  ): Promise<Answer> {
    const { ask, captureBody } = this.#options
    if (!ask) return missingAsk()
    return this.#callOwner(key, options, () => {
      const captured = captureBody ? captureBody(body) : body
      return (owner, time, token) => {
        const answer = ask(owner, name, captured, time, token)
        return definition ? answer.then((value) => definition.parseAnswer(value, owner.id)) : answer
      }
    })
  }

  /** `prepare` returns the function that makes one attempt. It may throw for a mistake of the caller. */
  #callOwner<Answer>(key: RingKey, options: OwnerRequestOptions, prepare: () => OwnerCall): Promise<Answer> {
    let position: { readonly token: number }
    let call: OwnerCall
    try {
      position = { token: tokenOf(key) }
      call = prepare()
    } catch (mistake) {
      return Promise.reject(mistake)
    }
    const owner = (): InstanceView | undefined => {
      this.#assertOpen()
      return this.#alive().preferred(position, 1)[0]
    }
    return requestFromOwner(
      owner,
      (instance, time) => call(instance, time, position.token),
      options,
      this.#system,
      this.key,
    ) as Promise<Answer>
  }

  /**
   * Returns a key's replicas and quorum, exactly as dskit computes them. Throws {@link RingError} EMPTY_RING,
   * NOT_ENOUGH_REPLICAS or REPLICATION_FACTOR_UNSUPPORTED, or OPTION_INVALID if the ring has several zones and
   * `zoneAwareness` is not stated.
   */
  replicas(key: RingKey, options: ReplicaOptions = NO_OPTIONS): ReplicationSet {
    const { op = 'write', replicationFactor, reading } = options
    // biome-ignore lint/complexity/noArguments: a further parameter would be part of the public signature
    if (options !== NO_OPTIONS && !isIteration(key, options, arguments[2]))
      assertKnownOptions('ring.replicas()', options, REPLICA_OPTIONS)
    const operation = operationOf('ring.replicas()', op)
    return this.view(reading).get(key, operation, { replicationFactor })
  }

  /**
   * Returns a tenant's current shuffle shard: `size` instances, the same for every caller, so that a tenant that
   * overloads its instances affects few other tenants. Cheap enough to call for every key. With `since` (Unix
   * milliseconds), also includes instances that have been in the shard since then, in order to read data written to
   * them.
   */
  shard(tenant: string, size: number, options: { readonly since?: number | undefined } = NO_OPTIONS): TenantShard {
    if (options !== NO_OPTIONS) assertKnownOptions('ring.shard()', options, ['since'])
    if (typeof tenant !== 'string') throw new RingError('OPTION_INVALID', `tenant: must be a string, not ${tenant}`)
    if (!Number.isInteger(size) || size < 0)
      throw new RingError('OPTION_INVALID', `size: must be a non-negative integer, not ${size}`)
    const { since } = options
    const select: EntrySource['select'] = (ring, hasReadOnly) =>
      hasReadOnly ? ring.shardWithReadOnly(tenant, size, { since }) : ring.shard(tenant, size, { since })
    const view = select(this.view(), false)
    const rpc: TenantShard['rpc'] = (definition) => this.#replicaRpc(definition, select)
    return new TenantShard({ view, alive: this.#deadInShards.leftOut(view) }, this.instance.id, rpc)
  }

  /** A fingerprint of the ring; see {@link RingView.hash}. */
  hash(): string {
    return this.view().hash()
  }

  /**
   * Yields the present ring, and then its changes: instances that join, leave or stop sending heartbeats, and the keys
   * that move as a result. Changes may be coalesced. Ends when the signal aborts or the ring closes.
   */
  changes(options: RingChangesOptions = {}): AsyncIterableIterator<RingChange> {
    this.#assertOpen()
    const usage = 'for await (const change of ring.changes())'
    assertKnownOptions('ring.changes()', options, ['signal', 'initial', 'of'], usage)
    assertValues('ring.changes()', options, { initial: flag, of: oneOf('owner', 'replicas') })
    const { signal, initial = true, of = asksForReplicas(this.#options) ? 'unstated' : 'owner' } = options
    const { deaths, store, replicationFactor = DEFAULT_REPLICATION_FACTOR, zoneAwareness = false } = this.#options
    let before = this.#moment()
    const rangesOf = followRanges(of, { replicationFactor, zoneAwareness })
    const initialRanges = rangesOf(before.view)
    let disarm: Disarm = () => {}
    let timerAt = Number.POSITIVE_INFINITY
    const read = (): RingChange | undefined => {
      const now = this.#moment()
      const change = changeBetween(before, now, this.instance.id, rangesOf)
      before = now
      // A heartbeat timeout causes no store event, so it needs a timer. An earlier timer is kept, and sets the next.
      const delayMs = now.view.validUntil - this.#system.wallNow() + 1
      const dueAt = this.#system.now() + delayMs
      if (dueAt >= timerAt) return change
      disarm()
      timerAt = dueAt
      disarm = this.#system.arm(delayMs, () => {
        timerAt = Number.POSITIVE_INFINITY
        notify()
      })
      return change
    }
    const notify = () => stream.push(undefined)
    const stream = changeStream({
      first: initial ? initialChange(before, this.instance.id, initialRanges) : undefined,
      read,
      signals: [signal, this.#closing.signal],
      watch: (ended) => {
        const stopWatching = deaths?.watch(notify)
        whenAborted(ended, () => {
          disarm()
          stopWatching?.()
        })
        return store.watch(this.key, { signal: ended })
      },
    })
    return stream.reader()
  }

  /** Stops heartbeats and rejects pending calls without leaving the ring. The entry will time out. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#closing.abort()
    this.#options.store.shutdown?.clients.delete(this.#client)
    await this.#created?.close()
  }

  /**
   * Leaves the ring if the instance has joined through this object, and then closes the object. Each shutdown hook has
   * 5 s. Rejects like {@link leave}, and stays open if the instance goes on running because its data cannot be moved.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await (this.#created?.isOver === false ? leaveOnDisposal(this, this.#created, this.#system) : this.close())
  }

  #stored(): RingDesc {
    return this.#options.store.get(this.key, ringDesc) ?? RingDesc.empty
  }

  #alive(): RingView {
    return this.#dead.leftOut(this.view())
  }

  #moment(): RingMoment {
    const view = this.view()
    return { view, alive: this.#dead.leftOut(view) }
  }

  /** The current registration, or `undefined` once it has ended. */
  get #registration(): Registration | undefined {
    return currentOf(this.#slot)
  }

  /** The slot that this object acts on. Without an id of its own, that of the latest join, unless its id has joined. */
  get #slot(): InstanceSlot {
    const own = this.#ownSlot
    return own.registration === undefined && this.#handles.hasDefaultId ? (this.#handles.slots.latest ?? own) : own
  }

  async #request(request: EntryRequest): Promise<void> {
    const registration = this.#requireRegistration()
    await registration.request(request)
    await registration.whenKnown()
  }

  #requireRegistration(): Registration {
    this.#assertOpen()
    const registration = this.#registration
    if (registration === undefined) throw new RingError('NOT_JOINED', `${this.instance.id} has not joined ${this.key}`)
    return registration
  }

  #requireInstance(id: string, reading?: Reading): InstanceView {
    const instance = this.view(reading).instance(id)
    if (instance === undefined)
      throw new RingError(
        'INSTANCE_UNKNOWN',
        `there is no instance ${typeof id === 'string' ? id : `whose id is ${shown(id)}`} in ${this.key}`,
      )
    return instance
  }

  #assertHasNoMoves(call: string): void {
    if (this.#registration && this.#handles.handover?.moves().holder(this.instance.id))
      throw invalidCall(call, 'cannot be used with handover, whose moves decide the state and the tokens')
  }

  #assertOpen(): void {
    if (this.#closing.signal.aborted) throw new RingError('CLOSED', `the ring ${this.key} was closed`)
  }
}

const currentOf = ({ registration }: InstanceSlot): Registration | undefined =>
  registration?.isOver ? undefined : registration

/** Returns a key's owner in a view, or `undefined` if there is none. `self` is the id of the local instance. */
function keyOwner(view: RingView, self: string, key: RingKey, replicationFactor?: number): KeyOwner | undefined {
  const replicas = view.preferred(key, replicationFactor)
  const instance = replicas[0]
  return instance && { instance, isLocal: instance.id === self, replicas }
}

/** A snapshot of one tenant's shuffle shard. */
export class TenantShard {
  /** The shard as a ring view, for other lookups such as replicas with a quorum. */
  readonly view: RingView
  readonly #alive: RingView
  readonly #self: string
  readonly #rpc: TenantShard['rpc']

  /** `self` is the id of the local instance. */
  constructor({ view, alive }: RingMoment, self: string, rpc: TenantShard['rpc']) {
    this.#rpc = rpc
    this.view = view
    this.#alive = alive
    this.#self = self
  }

  /** The shard's instances, in byte order of their ids. */
  get instances(): readonly InstanceView[] {
    return this.view.instances
  }

  /** Whether this instance is in the shard. */
  get isOurs(): boolean {
    return this.view.instance(this.#self) !== undefined
  }

  /** Returns a key's owner within the shard; see `Ring.owner`. */
  owner(key: RingKey): KeyOwner | undefined {
    return keyOwner(this.#alive, this.#self, key)
  }

  /**
   * Returns the typed methods that send a request from `defineRequest` to replicas within the shard. Each call uses the
   * tenant's current shard, not this snapshot.
   */
  rpc<Definition extends RequestDefinition>(definition: Definition): ReplicaRpc<Definition> {
    return this.#rpc(definition)
  }

  /** Whether this instance owns a key within the shard. */
  owns(key: RingKey): boolean {
    return this.#alive.preferred(key, 1)[0]?.id === this.#self
  }
}
