/** Sends a defined request to the replicas of a key, of a batch of keys, or of all keys. */
import {
  abortSignal,
  callable,
  codeOf,
  droppableIf,
  messageOf,
  must,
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
import type { RingKey, RingView } from '../lookup/ring-view.ts'
import { type AskInstance, DEFAULT_TIMEOUT_MS, isMistake } from '../options/ask-instance.ts'
import { sendBatch } from './batch.ts'
import { doUntilQuorum } from './quorum.ts'
import { assertZonesAreComplete } from './replica-conditions.ts'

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

/** The items of a request whose body is an array. */
type ItemOf<Body> = unknown extends Body ? unknown : Body extends readonly (infer Item)[] ? Item : never

/**
 * The methods that send a request from `defineRequest` to replicas, with dskit's rules for quorums and zones. They
 * reject with {@link RingError} NO_QUORUM if too many replicas fail, and with EMPTY_RING or NOT_ENOUGH_REPLICAS if too
 * few are available, in which case nothing is sent.
 */
export interface ReplicaRpc<Definition extends RequestDefinition> {
  /** Sends the request to every replica of a key, and resolves with the responses of the first quorum. */
  quorum(
    key: RingKey,
    ...rest: RequestArguments<Definition, ReplicaRequestOptions>
  ): Promise<RequestTypes<Definition>['answer'][]>
  /**
   * Sends each instance one request, whose body is the array of the items that it replicates, in their order. Resolves
   * when every item has reached a quorum.
   */
  batch<Item extends ItemOf<RequestTypes<Definition>['bodyInput']>>(
    items: readonly Item[],
    options: BatchRequestOptions<Item>,
  ): Promise<void>
  /**
   * Sends the request to every instance, and resolves as soon as the responses include a quorum of every key. In a
   * zone-aware ring, these are the responses of a majority of whole zones.
   */
  all(...rest: RequestArguments<Definition, ReplicaRequestOptions>): Promise<RequestTypes<Definition>['answer'][]>
}

/** The ring or shard whose replicas are called. */
export interface ReplicaSource {
  /** Returns the current view, including dead instances: leaving them out would move keys to other replicas. */
  view(): RingView
  readonly ask: AskInstance
  readonly captureBody: ((body: unknown) => unknown) | undefined
  /** Whether an instance's entry may have arrived before the news of its member. */
  mayBeNew(instance: InstanceView): boolean
  readonly system: Timers
}

const OPTIONS = ['op', 'signal', 'timeoutMs', 'headers']
const BATCH_OPTIONS = ['key', ...OPTIONS]
const NO_OPTIONS = {}
const checks = {
  signal: abortSignal,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
}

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
    options: ReplicaRequestOptions,
    known: readonly string[],
    defaultOp: OperationName,
    work: (fanOut: FanOut) => Promise<Result>,
  ): Promise<Result> =>
    droppableIf(
      (error) => !isMistake(error),
      () => {
        assertKnownOptions(call, options, known)
        assertValues(call, options, checks)
        return new FanOut(source, definition, operationOf(call, options.op ?? defaultOp), options).run(work)
      },
    )
  return {
    quorum: (key, ...[body, options = NO_OPTIONS]) =>
      run('quorum()', options, OPTIONS, 'write-no-extend', (fanOut) =>
        fanOut.untilQuorum(fanOut.view.get(key, fanOut.operation), body),
      ),
    all: (...[body, options = NO_OPTIONS]) =>
      run('all()', options, OPTIONS, 'read', (fanOut) => {
        const replicas = fanOut.view.replicationSet(fanOut.operation)
        if (replicas.maxUnavailableZones !== undefined) assertZonesAreComplete(fanOut.view)
        return fanOut.untilQuorum(replicas, body)
      }),
    batch: (items, options = NO_OPTIONS as never) =>
      run('batch()', options, BATCH_OPTIONS, 'write-no-extend', (fanOut) => {
        if (!Array.isArray(items)) throw invalidCall('batch()', `takes an array of items, not ${shown(items)}`)
        assertValues('batch()', options, { key: required(callable) })
        return fanOut.batch(
          items,
          Array.from(items, (item) => options.key(item)),
        )
      }),
  }
}

/** The requests of one call. */
class FanOut {
  readonly view: RingView
  readonly operation: Operation
  readonly #source: ReplicaSource
  readonly #definition: RequestDefinition
  readonly #options: ReplicaRequestOptions
  /** Cancels the requests. The caller's signal is not passed on, because it must not cancel a write that succeeded. */
  readonly #requests = new AbortController()
  readonly #failures: ReplicaFailure[] = []
  #isSettled = false

  constructor(
    source: ReplicaSource,
    definition: RequestDefinition,
    operation: Operation,
    options: ReplicaRequestOptions,
  ) {
    this.view = source.view()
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
      return await work(this)
    } catch (error) {
      throw this.#explained(error)
    } finally {
      this.#isSettled = true
      stopListening?.()
      if (this.operation === operations.read) this.#requests.abort()
    }
  }

  untilQuorum(replicas: ReplicationSet, body: unknown): Promise<unknown[]> {
    const captured = this.#capture(body)
    return doUntilQuorum({ replicas, call: (instance) => this.#ask(instance, captured), signal: this.#requests.signal })
  }

  batch(items: readonly unknown[], keys: readonly RingKey[]): Promise<void> {
    const send = (instance: InstanceView, indexes: readonly number[]) =>
      this.#ask(instance, this.#capture(indexes.map((index) => items[index])))
    const { view: ring, operation } = this
    // Instances of one member may have the same address, and each needs its own items.
    return sendBatch({ ring, keys, operation, send, signal: this.#requests.signal }, ({ id }) => id)
  }

  #capture(body: unknown): unknown {
    return this.#source.captureBody ? this.#source.captureBody(body) : body
  }

  async #ask(instance: InstanceView, body: unknown): Promise<unknown> {
    try {
      return await this.#definition.parseAnswer(await this.#send(instance, body), instance.id)
    } catch (error) {
      this.#failures.push({ instance: instance.id, error })
      throw error
    }
  }

  async #send(instance: InstanceView, body: unknown): Promise<unknown> {
    const { ask, mayBeNew, system } = this.#source
    const { timeoutMs = DEFAULT_TIMEOUT_MS, headers } = this.#options
    const { signal } = this.#requests
    const until = system.now() + timeoutMs
    for (let leftMs = timeoutMs; ; leftMs = until - system.now()) {
      try {
        return await ask(instance, this.#definition.name, body, { timeoutMs: Math.max(0, leftMs), signal, headers })
      } catch (error) {
        if (codeOf(error) !== 'INSTANCE_UNREACHABLE' || leftMs <= RETRY_MS || !mayBeNew(instance)) throw error
        await pause(system, RETRY_MS, signal)
        // Once the call has settled, the caller may have modified the body.
        if (this.#isSettled) throw error
      }
    }
  }

  /** Adds the ids of the instances that failed or were unavailable to the error that ended the call. */
  #explained(error: unknown): unknown {
    const failures = [...this.#failures]
    if (this.#requests.signal.aborted || isMistake(error) || codeOf(error) === 'CLOSED') return error
    if (failures.length === 0 && codeOf(error) !== 'NOT_ENOUGH_REPLICAS') return error
    const unavailable = this.view.instances
      .filter((instance) => !instance.serves(this.operation))
      .map(({ id, state, isHeartbeatHealthy }) => `${id} (${isHeartbeatHealthy ? state : 'no recent heartbeat'})`)
    const skipped = unavailable.length === 0 ? '' : ` Unavailable instances: ${listed(unavailable)}.`
    const subject = `${shown(this.#definition.name)} to the ring ${this.view.key}`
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
