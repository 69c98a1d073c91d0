/** Sends a defined request to the replicas of a key, of a batch of keys, or of all keys. */
import {
  abortSignal,
  Cancellation,
  callable,
  codeOf,
  droppableIf,
  flag,
  isThenable,
  messageOf,
  must,
  NOT_NEEDED,
  pause,
  type RequestArguments,
  type RequestDefinition,
  type RequestTypes,
  required,
  shown,
  type Timers,
  whenAborted,
} from '@hearsay/runtime/internal'
import { assertKnownOptions, assertValues, invalidCall } from '../arguments.ts'
import { type ReplicaFailure, RingError } from '../errors.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { type Operation, type OperationName, operationOf, operations } from '../lookup/operations.ts'
import type { ReplicationSet } from '../lookup/replicas.ts'
import { type RingKey, type RingView, tokenOf } from '../lookup/ring-view.ts'
import {
  type AskInstance,
  DEFAULT_TIMEOUT_MS,
  isMistake,
  READ_TERMS,
  type RequestTime,
} from '../options/ask-instance.ts'
import { sendBatch } from './batch.ts'
import { futureReplicas, replicasOf } from './call-replicas.ts'
import type { PlacedCalls, PlacedRequest, PlacedResponse, PlacedTarget } from './placed.ts'
import { untilQuorum } from './quorum.ts'
import { assertInstancesStay, assertZonesAreComplete } from './replica-conditions.ts'
import { MonitoredCall, type ReplicaMonitor } from './replica-monitor.ts'
import type { SurveyedRing } from './ring-survey.ts'

/** Options of a request to replicas. */
export interface ReplicaRequestOptions {
  /**
   * Selects the replicas, as in `ring.replicas`. With `read`, requests that are no longer needed are cancelled.
   * Otherwise they continue after the call has settled, so that every replica receives a write. Default `read` for
   * `all`, and otherwise `write-no-extend`, with which a whole zone can restart.
   */
  readonly op?: OperationName | Operation | undefined
  /** Cancels the requests, and rejects the call with its reason. It has no effect once the call has settled. */
  readonly signal?: AbortSignal | undefined
  /** How long each replica has to respond. Default 30 s. */
  readonly timeoutMs?: number | undefined
  /** Metadata for each handler's `context.headers`. Default: none. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/** Options of {@link ReplicaRpc.batch}. */
export interface BatchRequestOptions<Item> extends ReplicaRequestOptions {
  /** Returns the key of an item. */
  readonly key: (item: Item) => RingKey
}

/** A response, and the instance that gave it. */
export interface ReplicaResponse<Answer = unknown> {
  /** The instance's id. */
  readonly instance: string
  readonly answer: Answer
}

type WithoutInstance = ReplicaRequestOptions & { readonly withInstance?: false | undefined }
type CallOptions = ReplicaRequestOptions & { readonly withInstance?: boolean | undefined }

/** The items of a request whose body is an array. */
type ItemOf<Body> = unknown extends Body ? unknown : Body extends readonly (infer Item)[] ? Item : never

/**
 * The methods that send a request from `defineRequest` to replicas, with dskit's rules for quorums and zones. They
 * reject with {@link RingError} NO_QUORUM if too many replicas fail, and with EMPTY_RING or NOT_ENOUGH_REPLICAS if too
 * few are available, in which case nothing is sent.
 */
export interface ReplicaRpc<Definition extends RequestDefinition> {
  /** With `withInstance: true`, each response names the instance that gave it. */
  quorum(
    key: RingKey,
    body: RequestTypes<Definition>['bodyInput'],
    options: ReplicaRequestOptions & { readonly withInstance: true },
  ): Promise<ReplicaResponse<RequestTypes<Definition>['answer']>[]>
  /** Sends the request to every replica of a key, and resolves with the responses of the first quorum. */
  quorum(
    key: RingKey,
    ...rest: RequestArguments<Definition, WithoutInstance>
  ): Promise<RequestTypes<Definition>['answer'][]>
  /**
   * Sends each instance one request, whose body is the array of the items that it replicates, in their order. Resolves
   * when every item has reached a quorum.
   */
  batch<Item extends ItemOf<RequestTypes<Definition>['bodyInput']>>(
    items: readonly Item[],
    options: BatchRequestOptions<Item>,
  ): Promise<void>
  /** With `withInstance: true`, each response names the instance that gave it. */
  all(
    body: RequestTypes<Definition>['bodyInput'],
    options: ReplicaRequestOptions & { readonly withInstance: true },
  ): Promise<ReplicaResponse<RequestTypes<Definition>['answer']>[]>
  /**
   * Sends the request to every instance, and resolves as soon as the responses include a quorum of every key. In a
   * zone-aware ring, these are the responses of a majority of whole zones.
   */
  all(...rest: RequestArguments<Definition, WithoutInstance>): Promise<RequestTypes<Definition>['answer'][]>
  /**
   * Sends the request to one instance of the ring, in any state unless `op` is `read`, and resolves with its response.
   * Rejects with the request's own error, or with {@link RingError} INSTANCE_UNKNOWN.
   */
  instance(
    id: string,
    ...rest: RequestArguments<Definition, ReplicaRequestOptions>
  ): Promise<RequestTypes<Definition>['answer']>
}

/** The ring or shard whose replicas are called. */
export interface ReplicaSource {
  /** Returns the ring as it is now. Throws if its replicas must not be called. */
  ring(): SurveyedRing
  /** Returns the shard within a view of the ring, or the view itself. */
  select(view: RingView, hasReadOnly: boolean): RingView
  /** Returns how to call the replicas if the ring has `handover`, whose layout then replaces `ring` and `select`. */
  placed(): PlacedCalls | undefined
  readonly monitor: ReplicaMonitor
  readonly ask: AskInstance
  readonly captureBody: ((body: unknown) => unknown) | undefined
  /** Whether an instance's entry may have arrived before the news of its member. */
  mayBeNew(instance: InstanceView): boolean
  readonly system: Timers
}

const OPTIONS = ['op', 'signal', 'timeoutMs', 'headers']
const BATCH_OPTIONS = ['key', ...OPTIONS]
const RESPONSE_OPTIONS = ['withInstance', ...OPTIONS]
const NO_OPTIONS = {}
const checks = {
  signal: abortSignal,
  withInstance: flag,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
}
const batchChecks = { key: required(callable) }

/** Interval at which a request checks whether the member of a new instance has become known. */
const RETRY_MS = 50
/** Maximum number of instances in each list of an error message. */
const MAX_LISTED_REPLICAS = 10

export function replicaRpc<Definition extends RequestDefinition>(
  source: ReplicaSource,
  definition: Definition,
): ReplicaRpc<Definition> {
  const run = <Result>(
    call: string,
    options: CallOptions,
    known: readonly string[],
    defaultOp: OperationName,
    work: (fanOut: FanOut) => Promise<Result>,
  ): Promise<Result> =>
    droppableIf(
      (error) => !isMistake(error),
      () => {
        if (options !== NO_OPTIONS) {
          assertKnownOptions(call, options, known)
          assertValues(call, options, checks)
        }
        return new FanOut(source, definition, operationOf(call, options.op ?? defaultOp), options).run(work)
      },
    )
  return {
    quorum: (key: RingKey, body?: unknown, options: CallOptions = NO_OPTIONS) =>
      run('quorum()', options, RESPONSE_OPTIONS, 'write-no-extend', (fanOut) => fanOut.quorum(key, body)),
    all: (body?: unknown, options: CallOptions = NO_OPTIONS) =>
      run('all()', options, RESPONSE_OPTIONS, 'read', (fanOut) => fanOut.all(body)),
    instance: (id, ...[body, options = NO_OPTIONS]) =>
      run('instance()', options, OPTIONS, 'reporting', (fanOut) => fanOut.instance(id, body)),
    batch: (items, options = NO_OPTIONS as never) =>
      run('batch()', options, BATCH_OPTIONS, 'write-no-extend', (fanOut) => {
        if (!Array.isArray(items)) throw invalidCall('batch()', `takes an array of items, not ${shown(items)}`)
        assertValues('batch()', options, batchChecks)
        const keys: RingKey[] = []
        for (const item of items) keys.push(options.key(item))
        return fanOut.batch(items, keys)
      }),
  } as ReplicaRpc<Definition>
}

/** A ring with `handover` has only the second kind, and any other only the first. */
type Target = InstanceView | PlacedTarget

const answersOf = (responses: readonly PlacedResponse[]): unknown[] => responses.map(({ answer }) => answer)

/** The requests of one call. */
class FanOut {
  readonly operation: Operation
  // Invariant: `#ring` is set unless `#placed` is.
  readonly #placed: PlacedCalls | undefined
  readonly #ring!: SurveyedRing
  /** The ring or shard in which the call needs a quorum. A call to one instance has none. */
  #view: RingView | undefined
  readonly #monitored: MonitoredCall
  readonly #source: ReplicaSource
  readonly #definition: RequestDefinition
  readonly #options: CallOptions
  /** Cancels the requests. The caller's signal is not passed on, because it must not cancel a write that succeeded. */
  readonly #requests = new Cancellation()
  readonly #failures: ReplicaFailure[] = []
  #isSettled = false

  constructor(source: ReplicaSource, definition: RequestDefinition, operation: Operation, options: CallOptions) {
    this.#placed = source.placed()
    if (!this.#placed) this.#ring = source.ring()
    this.#monitored = new MonitoredCall(source.monitor, definition.name)
    this.operation = operation
    this.#source = source
    this.#definition = definition
    this.#options = options
  }

  async run<Result>(work: (fanOut: FanOut) => Promise<Result>): Promise<Result> {
    const { signal } = this.#options
    signal?.throwIfAborted()
    const stopListening = signal && whenAborted(signal, () => this.#requests.abort(signal.reason))
    try {
      const result = await work(this)
      this.#monitored.settle(true)
      return result
    } catch (error) {
      this.#monitored.settle(false)
      throw this.#explained(error)
    } finally {
      this.#isSettled = true
      stopListening?.()
      if (this.operation === operations.read) this.#requests.abort(NOT_NEEDED)
    }
  }

  quorum(key: RingKey, body: unknown): Promise<unknown[]> {
    if (this.#placed) return this.#callPlaced([tokenOf(key)], this.#same(body)).then(this.#results)
    return this.#untilQuorum(replicasOf(this.#select(false), key, this.operation), body, key)
  }

  all(body: unknown): Promise<unknown[]> {
    if (this.#placed) return this.#callPlaced(undefined, this.#same(body)).then(this.#results)
    const view = this.#select(true)
    const replicas = view.replicationSet(this.operation)
    if (replicas.maxUnavailableZones !== undefined) assertZonesAreComplete(view)
    return this.#untilQuorum(replicas, body, undefined)
  }

  instance(id: string, body: unknown): Promise<unknown> {
    if (this.#placed) return this.#callPlaced(undefined, this.#same(body), id).then(([only]) => only!.answer)
    const { whole } = this.#ring
    const instance = whole.instance(id)
    if (instance === undefined)
      throw new RingError('INSTANCE_UNKNOWN', `there is no instance ${shown(id)} in the ring ${whole.key}`)
    return this.#ask(instance, this.#capture(body))
  }

  batch(items: readonly unknown[], keys: readonly RingKey[]): Promise<void> {
    // A replica may be sent its items after the call has settled, and the caller has reused the array.
    if (this.#placed) return this.#callPlaced(keys.map(tokenOf), this.#partsOf([...items])).then(() => {})
    const view = this.#select(false)
    const { operation } = this
    let bodyOf = this.#partsOf(items)
    let hasSent = false
    const send = (instance: InstanceView, indexes: readonly number[]) => {
      hasSent = true
      return this.#ask(instance, bodyOf(indexes))
    }
    const ring = { key: view.key, instances: view.instances, get: (key: RingKey) => replicasOf(view, key, operation) }
    // Instances of one member may have the same address, and each needs its own items.
    const sent = sendBatch({ ring, keys, operation, send, signal: this.#options.signal }, ({ id }) => id)
    const future = hasSent ? this.#future() : undefined
    if (future) {
      const parts = new Map<InstanceView, number[]>()
      for (const [index, key] of keys.entries())
        for (const instance of futureReplicas(future, key))
          if (!parts.get(instance)?.push(index)) parts.set(instance, [index])
      for (const [instance, indexes] of parts) void this.#copy(instance, () => bodyOf(indexes))
    }
    // A request that waits for a slow replica must not retain the items of the others.
    bodyOf = this.#partsOf([])
    return sent
  }

  /** Calls the replicas that a layout names. `bodyOf` returns the body for the keys with these indexes. */
  #callPlaced(
    tokens: PlacedRequest['tokens'],
    bodyOf: (indexes: readonly number[]) => unknown,
    instance?: string,
  ): Promise<PlacedResponse[]> {
    return this.#placed!.call({
      name: this.#definition.name,
      tokens,
      instance,
      isRead: this.operation === operations.read,
      startedAtMs: this.#monitored.startedAtMs,
      timeoutMs: this.#timeoutMs,
      cancellation: this.#requests,
      send: (to, indexes, leftMs) => this.#ask(to, bodyOf(indexes), true, leftMs),
    })
  }

  /** Returns the function that makes the body of some items. Replicas that get all items share one encoding. */
  #partsOf(items: readonly unknown[]): (indexes: readonly number[]) => unknown {
    let whole: unknown
    return (indexes) => {
      const isWhole = indexes.length === items.length && this.#source.captureBody !== undefined
      if (isWhole && whole) return whole
      const body = this.#capture(indexes.map((index) => items[index]))
      if (isWhole) whole = body
      return body
    }
  }

  #same(body: unknown): () => unknown {
    const captured = this.#capture(body)
    return () => captured
  }

  get #results(): (responses: PlacedResponse[]) => unknown[] {
    return this.#options.withInstance ? (responses) => responses : answersOf
  }

  get #timeoutMs(): number {
    return this.#options.timeoutMs === undefined ? DEFAULT_TIMEOUT_MS : this.#options.timeoutMs
  }

  /** Returns the ring or shard without its new instances. */
  #select(hasReadOnly: boolean): RingView {
    const { whole, current } = this.#ring
    const view = this.#source.select(current, hasReadOnly)
    this.#view = view
    assertInstancesStay(view)
    if (current !== whole && current.tokenCount === 0) {
      this.#view = whole
      throw new RingError('NOT_ENOUGH_REPLICAS', 'no instance has been ACTIVE yet')
    }
    return view
  }

  /** Returns the ring or shard with its new instances, if there are any and the call is a write. */
  #future(): RingView | undefined {
    const { future } = this.#ring
    return future && this.operation !== operations.read ? this.#source.select(future, false) : undefined
  }

  #untilQuorum(replicas: ReplicationSet, body: unknown, key: RingKey | undefined): Promise<unknown[]> {
    const captured = this.#capture(body)
    const call = (instance: InstanceView): Promise<unknown> => {
      const asked = this.#ask(instance, captured)
      return this.#options.withInstance ? asked.then((answer) => ({ instance: instance.id, answer })) : asked
    }
    const responses = untilQuorum(replicas, { call, signal: this.#options.signal })
    const future = this.#future()
    if (future) for (const instance of futureReplicas(future, key)) void this.#copy(instance, () => captured)
    return responses
  }

  /** Sends a write to a new instance, whose response and failure do not count. */
  async #copy(instance: InstanceView, body: () => unknown): Promise<void> {
    try {
      await this.#ask(instance, body(), false)
    } catch {}
  }

  #capture(body: unknown): unknown {
    return this.#source.captureBody ? this.#source.captureBody(body) : body
  }

  /** Sends one request unless its replica is too slow, and records the outcome. */
  async #ask(to: Target, body: unknown, counts = true, leftMs = this.#timeoutMs): Promise<unknown> {
    const { id } = to
    const request = this.#monitored.start(id, body)
    try {
      this.#source.monitor.assertKeepsUp(id)
      let response: unknown
      try {
        response = await this.#send(to, body, leftMs)
      } catch (error) {
        if (this.#placed) throw error
        response = await this.#retry(to as InstanceView, body, counts, error)
      }
      if (response === NOT_NEEDED) return this.#monitored.cancelled(request)
      const parsed = this.#definition.parseAnswer(response, id)
      const answer = isThenable(parsed) ? await parsed : parsed
      this.#monitored.succeeded(request)
      return answer
    } catch (error) {
      this.#monitored.failed(request, error)
      if (counts) this.#failures.push({ instance: id, error })
      throw error
    }
  }

  #send(to: Target, body: unknown, leftMs: number): Promise<unknown> {
    const { name } = this.#definition
    const time = { timeoutMs: Math.max(0, leftMs), signal: this.#signal, headers: this.#options.headers } as RequestTime
    if (this.#placed) return this.#placed.ask(to as PlacedTarget, name, body, time)
    const terms = this.operation === operations.read ? READ_TERMS : undefined
    const { ask } = this.#source
    return ask(to as InstanceView, name, body, time, undefined, terms)
  }

  /** What cancels a request, if anything can. Only an application's own `ask` needs a real signal. */
  get #signal(): AbortSignal | Cancellation | undefined {
    if (!this.#options.signal && this.operation !== operations.read) return undefined
    return this.#source.captureBody ? this.#requests : this.#requests.signal
  }

  /** Repeats a request for as long as it fails because the member of a new instance is not known yet. */
  async #retry(instance: InstanceView, body: unknown, counts: boolean, firstError: unknown): Promise<unknown> {
    const { mayBeNew, system } = this.#source
    const until = this.#monitored.startedAtMs + this.#timeoutMs
    for (let error = firstError; ;) {
      if (codeOf(error) !== 'INSTANCE_UNREACHABLE' || until - system.now() <= RETRY_MS || !mayBeNew(instance))
        throw error
      await pause(system, RETRY_MS, this.#requests.signal)
      // No call waits for a new instance, so its request has to outlast the call.
      if (this.#isSettled && counts) throw error
      try {
        return await this.#send(instance, body, until - system.now())
      } catch (next) {
        error = next
      }
    }
  }

  /** Adds the ids of the instances that failed or were unavailable to the error that ended the call. */
  #explained(error: unknown): unknown {
    const failures = [...this.#failures]
    const view = this.#view
    if (!view || this.#requests.aborted || isMistake(error) || codeOf(error) === 'CLOSED') return error
    if (failures.length === 0 && codeOf(error) !== 'NOT_ENOUGH_REPLICAS') return error
    const unavailable = view.instances
      .filter((instance) => !instance.serves(this.operation))
      .map(({ id, state, isHeartbeatHealthy }) => `${id} (${isHeartbeatHealthy ? state : 'no recent heartbeat'})`)
    const skipped = unavailable.length === 0 ? '' : ` Unavailable instances: ${listed(unavailable)}.`
    const subject = `${shown(this.#definition.name)} to the ring ${view.key}`
    if (failures.length === 0)
      return new RingError('NOT_ENOUGH_REPLICAS', `${subject} was not sent: ${messageOf(error)}.${skipped}`)
    const reasons = listed(failures.map(({ instance, error }) => `${instance} (${messageOf(error)})`))
    const message = `${subject} did not reach a quorum. Failed instances: ${reasons}.${skipped}`
    return Object.assign(new RingError('NO_QUORUM', message, { cause: error }), { failures })
  }
}

function listed(texts: readonly string[]): string {
  const more = texts.length - MAX_LISTED_REPLICAS
  return texts.slice(0, MAX_LISTED_REPLICAS).join(', ') + (more > 0 ? ` and ${more} more` : '')
}
