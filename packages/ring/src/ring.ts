/** A hash ring as an application uses it: join, leave, look keys up, follow changes. */
import type { UnixMs } from '@hearsay/kv/contract'
import { whenAborted } from '@hearsay/runtime'
import { RingError } from './errors.ts'
import { InstanceState, stateNumber } from './instances/instance-desc.ts'
import { ringDesc } from './instances/merge-and-tombstones.ts'
import { RingDesc } from './instances/ring-desc.ts'
import {
  type EntryRequest,
  type LifecyclerMetrics,
  notLeaving,
  Registration,
  type ShutdownStep,
} from './lifecycler/registration.ts'
import { type Operation, type OperationName, operations, type ReplicationSet, takesWork } from './lookup/replicas.ts'
import {
  DEFAULT_HEARTBEAT_TIMEOUT_MS,
  type InstanceView,
  RingView,
  type RingViewOptions,
  type ViewOptions,
} from './lookup/ring-view.ts'
import { askOwner, type OwnerRequestOptions } from './requests/owner-request.ts'
import { changeBetween, changeStream, DeadInstances, type RingChange, type RingMoment } from './ring-changes.ts'
import {
  checkJoinOptions,
  checkRingOptions,
  type JoinOptions,
  type LeaveOptions,
  type RingInstanceOptions,
  type RingOptions,
  ringLoggerOf,
} from './ring-options.ts'
import { type Disarm, nodeSystem, type RingSystem } from './system.ts'

/** How to look replicas up. */
export interface ReplicaOptions {
  /** What the lookup is for. Default `write`. */
  readonly op?: OperationName | Operation | undefined
  /** Replicas for this lookup; the strategy has to support more than the ring's own. */
  readonly replicationFactor?: number | undefined
  /** Read the ring as processes with these options do. Default: with our own. */
  readonly reading?: Reading | undefined
}

/** Options of another reader of the same ring. */
export interface Reading extends Pick<RingViewOptions, 'replicationFactor' | 'zoneAwareness' | 'heartbeatTimeoutMs'> {
  /**
   * An instance whose process membership has found dead counts at once as one without a recent heartbeat. Default false: heartbeats alone
   * decide, as for dskit's clients.
   */
  readonly followsMembership?: boolean | undefined
}

/** The owner of a key. */
export interface KeyOwner {
  /** The first healthy ACTIVE instance in ring order from the key: it does the work. */
  readonly instance: InstanceView
  /** Whether that is this instance. */
  readonly isLocal: boolean
  /** The owner and the instances after it, as many as the replication factor, or all there are. */
  readonly replicas: readonly InstanceView[]
}

/**
 * A hash ring in a gossip store. Reading needs no registration; {@link join} registers this instance. String keys are always hashed with
 * 32-bit FNV-1a over UTF-8.
 */
export class Ring {
  /** The store's key. */
  readonly key: string
  /** This instance. */
  readonly instance: RingInstanceOptions
  readonly #options: RingOptions
  /** Heartbeats alone decide, unless a reader asks for more. */
  readonly #viewOptions: ViewOptions
  readonly #system: RingSystem
  readonly #closing = new AbortController()
  readonly #dead: DeadInstances
  #last: Registration | undefined
  /** Calls of {@link leave}. */
  #leaves = 0
  #viewed: { readonly ring: RingDesc; readonly version: number; readonly view: RingView } | undefined

  /** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
  constructor(options: RingOptions) {
    checkRingOptions(options)
    this.#options = options
    this.#viewOptions = { ...options, deaths: undefined }
    this.key = options.key
    this.instance = options.instance
    this.#dead = new DeadInstances(options.deaths)
    this.#system = options.system ?? nodeSystem
    options.store.declare?.(ringDesc)
    const { heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS } = options
    if (heartbeatTimeoutMs < 1000)
      ringLoggerOf(options).warn(
        'the heartbeat timeout is below one second, in which heartbeats are counted: give it in milliseconds',
        {
          ring: options.key,
          heartbeatTimeoutMs,
          code: 'HEARSAY_RING_TIMEOUT_SHORT',
        },
      )
  }

  /** Whether our entry is in the ring, or will be soon. */
  get isJoined(): boolean {
    return this.#registration !== undefined && !this.#registration.isLeaving
  }

  /**
   * Registers this instance and keeps it registered; if it is leaving, after that. Resolves when the ring has the entry in its final
   * state. Throws {@link RingError}: ALREADY_JOINED; OPTION_INVALID; JOIN_FAILED when the store never took it; NOT_JOINED when
   * {@link leave} was called first; CLOSED.
   */
  async join(options: JoinOptions = {}): Promise<void> {
    checkJoinOptions(options, this.instance.id)
    const { signal } = options
    const leaves = this.#leaves
    if (this.#registration?.isLeaving) await this.#registration.leave({}).catch(() => {})
    this.#demandOpen()
    if (this.#registration !== undefined)
      throw new RingError('ALREADY_JOINED', `${this.instance.id} has joined ${this.key} already`)
    if (signal?.aborted || this.#leaves > leaves)
      throw new RingError('NOT_JOINED', `the join of ${this.instance.id} to ${this.key} was cancelled`)
    const registration = new Registration(this.#options, options)
    this.#last = registration
    const cancel = () => void registration.leave({}).catch(() => {})
    await registration.joined.finally(signal && whenAborted(signal, cancel))
  }

  /**
   * Removes this instance from the ring, if it has joined. First `onDrain` of {@link JoinOptions} runs, while we still own our keys; then
   * other instances own them and `onLeaving` runs. Throws {@link RingError} LEAVE_FAILED when the store never took the removal, CLOSED
   * when the ring was closed first.
   */
  async leave(options: LeaveOptions = {}): Promise<void> {
    this.#leaves++
    await this.#registration?.leave(options)
  }

  /**
   * Changes the state of our entry, for instance to ACTIVE when an instance that joined as JOINING has loaded its data. Resolves when the
   * ring has it. Throws {@link RingError}: NOT_JOINED; STATE_CHANGE_REFUSED for an ingester (see `lifecycler` of {@link JoinOptions}).
   */
  async setState(state: 'ACTIVE' | 'JOINING' | 'PENDING' | 'LEAVING'): Promise<void> {
    const number = stateNumber(state)
    if (number === undefined || number === InstanceState.LEFT)
      throw new RingError(
        'OPTION_INVALID',
        `state: not a state of an instance: ${state} (instance ${this.instance.id})`,
      )
    await this.#request({ kind: 'set-state', state: number })
  }

  /**
   * A read-only instance gets no new data: shuffle shards pass it over, except for readers that look back. Resolves when the ring has the
   * flag. Throws {@link RingError} NOT_JOINED.
   */
  async setReadOnly(readOnly: boolean): Promise<void> {
    await this.#request({ kind: 'set-read-only', readOnly })
  }

  /**
   * Takes over the tokens, and so the keys, of an instance that is LEAVING and has handed its data to us. Resolves when the ring has it.
   * Throws {@link RingError}: NOT_JOINED; INSTANCE_UNKNOWN; INSTANCE_HEALTHY when it is not LEAVING.
   */
  async claimTokens(from: string): Promise<void> {
    this.#demandRegistration()
    if (this.#demandInstance(from).stateNumber !== InstanceState.LEAVING) throw notLeaving(from, this.key)
    await this.#request({ kind: 'claim-tokens', from })
  }

  /** Counters of our lifecycler; `undefined` when we have not joined. */
  lifecyclerMetrics(): LifecyclerMetrics | undefined {
    return this.#registration?.metrics
  }

  /** @deprecated The former name of {@link lifecyclerMetrics}. */
  participation(): LifecyclerMetrics | undefined {
    return this.lifecyclerMetrics()
  }

  /** The hooks that ran when we left, and how long each took; empty before. */
  shutdown(): readonly ShutdownStep[] {
    return this.#last?.shutdown ?? []
  }

  /** The ring as it is now, for any number of lookups that have to agree. `reading`: as another reader sees it. */
  view(reading?: Reading): RingView {
    const ring = this.#options.store.get(this.key, ringDesc) ?? RingDesc.empty
    const wallNow = this.#system.wallNow()
    const viewed = this.#viewed
    const marks = this.#options.deaths?.marks
    const version = marks ? this.#options.deaths!.version : 0
    const isSame = viewed?.ring === ring && viewed.version === version
    const isCurrent = isSame && wallNow >= viewed.view.wallNow && wallNow < viewed.view.validUntil
    const view = isCurrent ? viewed.view : new RingView(ring, wallNow, { ...this.#viewOptions, marks }, viewed?.view)
    if (!isCurrent) this.#viewed = { ring, version, view }
    if (reading === undefined) return view
    const { followsMembership, ...rules } = reading
    const deaths = followsMembership ? this.#options.deaths : undefined
    return new RingView(ring, wallNow, { ...this.#viewOptions, ...rules, deaths, marks: deaths?.marks }, view)
  }

  /**
   * Removes an instance that will not come back; a running one returns with its next heartbeat. Throws {@link RingError}:
   * INSTANCE_UNKNOWN; INSTANCE_HEALTHY when its heartbeat is recent and its process not known to be dead, unless `evenIfHealthy`. Rejects
   * with the store's error as well.
   */
  async forget(
    id: string,
    { evenIfHealthy = false }: { readonly evenIfHealthy?: boolean | undefined } = {},
  ): Promise<void> {
    this.#demandOpen()
    const { isHeartbeatHealthy, state } = this.#demandInstance(id, { followsMembership: true })
    if (isHeartbeatHealthy && !evenIfHealthy)
      throw new RingError('INSTANCE_HEALTHY', `instance ${id} of ${this.key} is ${state} and has a recent heartbeat`)
    await this.#options.store.update(this.key, ringDesc, (ring) => ring.with([[id, undefined]]))
  }

  /** Every instance of the ring, in byte order of the ids. */
  instances(): readonly InstanceView[] {
    return this.view().instances
  }

  /** The instances that get work: ACTIVE, with a recent heartbeat, not known to be dead. In byte order of the ids. */
  working(): readonly InstanceView[] {
    return this.#alive().instances.filter((instance) => instance.serves(takesWork))
  }

  /**
   * The owner of a key, which does its work. An instance that is not ACTIVE, or whose heartbeat is too old, is passed over in favour of
   * the next one. `undefined` when there is none.
   */
  owner(key: string | number, options: { readonly replicationFactor?: number | undefined } = {}): KeyOwner | undefined {
    return keyOwner(this.#alive(), this.instance.id, key, options.replicationFactor)
  }

  /**
   * Whether this instance is the {@link owner} of a key. Each process goes by the gossip that it has received: while the network is
   * split, two instances may both own a key.
   */
  owns(key: string | number): boolean {
    return this.#alive().preferred(key, 1)[0]?.id === this.instance.id
  }

  /**
   * Asks the {@link owner} of a key, here or elsewhere, and resolves with the answer of its handler of this name. When the request did not reach
   * it, the ring is asked again; with `repeatable`, also when that is not certain. Rejects with the error of the last attempt, or with
   * {@link RingError} EMPTY_RING.
   */
  request<Answer = unknown>(
    key: string | number,
    name: string,
    body?: unknown,
    options: OwnerRequestOptions = {},
  ): Promise<Answer> {
    const { ask } = this.#options
    if (!ask)
      return Promise.reject(new RingError('OPTION_INVALID', 'ask: needed for requests; the rings of a node have it'))
    const owner = (): InstanceView | undefined => {
      this.#demandOpen()
      return this.#alive().preferred(key, 1)[0]
    }
    return askOwner(
      owner,
      (instance, time) => ask(instance, name, body, time),
      options,
      this.#system,
    ) as Promise<Answer>
  }

  /**
   * The replicas of a key with a quorum, exactly as dskit finds them. Throws {@link RingError}: EMPTY_RING, NOT_ENOUGH_REPLICAS,
   * REPLICATION_FACTOR_UNSUPPORTED.
   */
  replicas(key: string | number, options: ReplicaOptions = {}): ReplicationSet {
    const { op = 'write', replicationFactor, reading } = options
    return this.view(reading).get(key, typeof op === 'string' ? operations[op] : op, { replicationFactor })
  }

  /**
   * The shuffle shard of a tenant: `size` instances, the same for every caller, so that a tenant that breaks its instances breaks them for
   * few others. As of now; cheap enough for every key. With `since`, Unix milliseconds, also the instances that were in the shard since
   * then, to read what was written to them.
   */
  shard(tenant: string, size: number, options: { readonly since?: number | undefined } = {}): TenantShard {
    if (typeof tenant !== 'string') throw new RingError('OPTION_INVALID', `tenant: must be a string, not ${tenant}`)
    if (!Number.isInteger(size) || size < 0)
      throw new RingError('OPTION_INVALID', `size: must be a whole number from 0 on, not ${size}`)
    const view = this.view().shard(tenant, size, { since: options.since as UnixMs | undefined })
    return new TenantShard({ view, alive: this.#dead.leftOut(view) }, this.instance.id)
  }

  /** A fingerprint of the ring; see {@link RingView.hash}. */
  hash(): string {
    return this.view().hash()
  }

  /**
   * Changes from this call on: instances that join, leave or lose their heartbeat, and the keys that move with that. Several changes may
   * come as one. Ends with the signal and when the ring is closed.
   */
  changes({ signal }: { readonly signal?: AbortSignal | undefined } = {}): AsyncIterableIterator<RingChange> {
    this.#demandOpen()
    const { deaths, store } = this.#options
    let before = this.#moment()
    let disarm: Disarm = () => {}
    const read = (): RingChange | undefined => {
      const now = this.#moment()
      const change = changeBetween(before, now, this.instance.id)
      before = now
      disarm()
      // Heartbeats time out without any news from the store.
      const { validUntil } = now.view
      if (validUntil < Number.POSITIVE_INFINITY)
        disarm = this.#system.arm(validUntil - this.#system.wallNow() + 1, notify)
      return change
    }
    const notify = () => stream.push(undefined)
    const stream = changeStream({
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

  /** Stops heartbeats and rejects pending calls, without leaving: the entry will time out. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#closing.abort()
    await this.#last?.close()
  }

  /** The same as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #alive(): RingView {
    return this.#dead.leftOut(this.view())
  }

  #moment(): RingMoment {
    const view = this.view()
    return { view, alive: this.#dead.leftOut(view) }
  }

  /** Our registration, until it is over. */
  get #registration(): Registration | undefined {
    return this.#last?.isOver ? undefined : this.#last
  }

  #request(request: EntryRequest): Promise<void> {
    return this.#demandRegistration().request(request)
  }

  #demandRegistration(): Registration {
    this.#demandOpen()
    const registration = this.#registration
    if (registration === undefined) throw new RingError('NOT_JOINED', `${this.instance.id} has not joined ${this.key}`)
    return registration
  }

  #demandInstance(id: string, reading?: Reading): InstanceView {
    const instance = this.view(reading).instance(id)
    if (instance === undefined) throw new RingError('INSTANCE_UNKNOWN', `there is no instance ${id} in ${this.key}`)
    return instance
  }

  #demandOpen(): void {
    if (this.#closing.signal.aborted) throw new RingError('CLOSED', `the ring ${this.key} was closed`)
  }
}

/** The owner of a key in a view, as the instance `self` sees it; `undefined` when there is none. */
function keyOwner(
  view: RingView,
  self: string,
  key: string | number,
  replicationFactor?: number,
): KeyOwner | undefined {
  const replicas = view.preferred(key, replicationFactor)
  const instance = replicas[0]
  return instance && { instance, isLocal: instance.id === self, replicas }
}

/** The instances that work for one tenant, at one moment. */
export class TenantShard {
  /** For further questions, such as replicas with a quorum. */
  readonly view: RingView
  readonly #alive: RingView
  readonly #self: string

  /** `self` is the instance that asks. */
  constructor({ view, alive }: RingMoment, self: string) {
    this.view = view
    this.#alive = alive
    this.#self = self
  }

  /** In byte order of their ids. */
  get instances(): readonly InstanceView[] {
    return this.view.instances
  }

  /** Whether this instance works for the tenant. */
  get isOurs(): boolean {
    return this.view.instance(this.#self) !== undefined
  }

  /** The owner of a key of the tenant; see `Ring.owner`. */
  owner(key: string | number): KeyOwner | undefined {
    return keyOwner(this.#alive, this.#self, key)
  }

  /** Whether this instance owns a key of the tenant. */
  owns(key: string | number): boolean {
    return this.#alive.preferred(key, 1)[0]?.id === this.#self
  }
}
