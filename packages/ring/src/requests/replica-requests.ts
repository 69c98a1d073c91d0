/** Sends a defined request to the replicas of a key, of a batch of keys, or of all keys. */
import {
  abortSignal,
  callable,
  droppableIf,
  flag,
  must,
  type RequestArguments,
  type RequestDefinition,
  type RequestTypes,
  required,
  shown,
} from '@hearsay/runtime/internal'
import { assertKnownOptions, assertValues, invalidCall } from '../arguments.ts'
import { RingError } from '../errors.ts'
import { type OperationName, operationOf } from '../lookup/operations.ts'
import type { RingKey } from '../lookup/ring-view.ts'
import { isMistake } from '../options/ask-instance.ts'
import type { FanOut } from './fan-out.ts'
import { type CallOptions, ReplicaCall, type ReplicaRequestOptions, type ReplicaSource } from './replica-call.ts'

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
        return new ReplicaCall(source, definition, operationOf(call, options.op ?? defaultOp), options).run(work)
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
