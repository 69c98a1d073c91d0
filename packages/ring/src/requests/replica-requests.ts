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
import { type Operation, type OperationName, operationOf, operations } from '../lookup/operations.ts'
import { type RingKey, tokenOf } from '../lookup/ring-view.ts'
import { type CaptureBody, DEFAULT_TIMEOUT_MS, isMistake } from '../options/ask-instance.ts'
import type { Lane } from './call-queue.ts'
import type { FanOut } from './fan-out.ts'
import {
  type CallOptions,
  type OnQuorum,
  ReplicaCall,
  type ReplicaRequestOptions,
  type ReplicaResponse,
  type ReplicaSource,
} from './replica-call.ts'

/** Options of {@link ReplicaRpc.batch}. */
export interface BatchRequestOptions<Item, Answer = unknown> extends ReplicaRequestOptions {
  /** Returns the key of an item. */
  readonly key: (item: Item) => RingKey
  /**
   * In a ring with `handover`, called with an item's index and its responses as soon as it has reached a quorum. An item
   * that cannot reach one then fails the call only after the others. What it throws rejects the call. A promise is not
   * awaited, and its rejection becomes a process warning. Default: none.
   */
  readonly onQuorum?: OnQuorum<Answer> | undefined
  /**
   * In a ring with `handover`, ask only a majority of each item's replicas at first, and the others after this many
   * milliseconds or a failure. It requires `op: 'read'`, and cannot be used with `everyReplica`. Default: ask all at once.
   */
  readonly hedgeAfterMs?: number | undefined
}

type WithoutInstance = ReplicaRequestOptions & { readonly withInstance?: false | undefined }

/** The items of a request whose body is an array. */
type ItemOf<Body> = unknown extends Body ? unknown : Body extends readonly (infer Item)[] ? Item : never

/**
 * The methods that send a request from `defineRequest` to replicas, with dskit's rules for quorums and zones. They
 * reject with {@link RingError} NO_QUORUM if too many replicas fail, and with EMPTY_RING or NOT_ENOUGH_REPLICAS if too
 * few are available, in which case nothing is sent. A member runs some thousands of calls at a time. Further ones wait
 * in order. They reject with WAIT_TIMED_OUT when their `timeoutMs` ends, or without one when no call has succeeded for
 * 30 s.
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
    options: BatchRequestOptions<Item, RequestTypes<Definition>['answer']>,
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

const OPTIONS = ['op', 'signal', 'timeoutMs', 'headers', 'everyReplica']
const BATCH_OPTIONS = ['key', 'onQuorum', 'hedgeAfterMs', ...OPTIONS]
const RESPONSE_OPTIONS = ['withInstance', ...OPTIONS]
const NO_OPTIONS = {}
const checks = {
  signal: abortSignal,
  withInstance: flag,
  everyReplica: flag,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
}
const batchChecks = { key: required(callable), onQuorum: callable, hedgeAfterMs: checks.timeoutMs }

type Work = (fanOut: FanOut) => Promise<unknown>

/** What a call sends, and where. */
interface CallKind<Target, Body> {
  readonly call: string
  readonly known: readonly string[]
  readonly defaultOp: OperationName
  /** Returns the most instances that the call needs. */
  width(source: ReplicaSource, target: Target): number
  send(fanOut: FanOut, target: Target, body: Body): Promise<unknown>
  /** Returns a `send` that ignores later changes to the arguments. */
  defer(capture: CaptureBody, target: Target, body: Body): Work
}

const QUORUM: CallKind<RingKey, unknown> = {
  call: 'quorum()',
  known: RESPONSE_OPTIONS,
  defaultOp: 'write-no-extend',
  width: (source) => source.replicationFactor,
  send: (fanOut, key, body) => fanOut.quorum(key, body),
  defer(capture, key, body) {
    const [token, captured] = [tokenOf(key), capture(body)]
    return (fanOut) => fanOut.quorum({ token }, captured)
  },
}

const ALL: CallKind<undefined, unknown> = {
  call: 'all()',
  known: RESPONSE_OPTIONS,
  defaultOp: 'read',
  width: (source) => source.instanceCount(),
  send: (fanOut, _, body) => fanOut.all(body),
  defer(capture, _, body) {
    const captured = capture(body)
    return (fanOut) => fanOut.all(captured)
  },
}

const INSTANCE: CallKind<string, unknown> = {
  call: 'instance()',
  known: OPTIONS,
  defaultOp: 'reporting',
  width: () => 1,
  send: (fanOut, id, body) => fanOut.instance(id, body),
  defer(capture, id, body) {
    const captured = capture(body)
    return (fanOut) => fanOut.instance(id, captured)
  },
}

const BATCH: CallKind<readonly RingKey[], readonly unknown[]> = {
  call: 'batch()',
  known: BATCH_OPTIONS,
  defaultOp: 'write-no-extend',
  width: (source, keys) => Math.min(source.instanceCount(), keys.length * source.replicationFactor),
  send: (fanOut, keys, items) => fanOut.batch(items, keys),
  defer(capture, keys, items) {
    // Which items share a body is known only when the call starts.
    const [tokens, captured] = [keys.map((key) => tokenOf(key)), Array.from(items, (item) => capture(item))]
    return (fanOut) =>
      fanOut.batch(
        captured.map((item) => item.decode()),
        tokens.map((token) => ({ token })),
      )
  },
}

function keysOf<Item>(items: readonly Item[], options: BatchRequestOptions<Item>): RingKey[] {
  if (!Array.isArray(items)) throw invalidCall('batch()', `takes an array of items, not ${shown(items)}`)
  assertValues('batch()', options, batchChecks)
  const isRead = options.op === 'read' || options.op === operations.read
  if (options.hedgeAfterMs !== undefined && (!isRead || options.everyReplica))
    throw invalidCall('batch()', "takes hedgeAfterMs only with op: 'read' and without everyReplica")
  const keys: RingKey[] = []
  for (const item of items) keys.push(options.key(item))
  return keys
}

const mayDrop = (error: unknown): boolean => !isMistake(error)

export function replicaRpc<Definition extends RequestDefinition>(
  source: ReplicaSource,
  definition: Definition,
): ReplicaRpc<Definition> {
  const { queue, captureBody, monitor } = source

  /** Starts a call, which holds its place in a lane until it settles. */
  function start(operation: Operation, options: CallOptions, work: Work, lane?: Lane, weight = 0): Promise<unknown> {
    const release = lane && ((hasSucceeded: boolean) => queue!.release(lane, weight, hasSucceeded))
    try {
      return new ReplicaCall(source, definition, operation, options).run(work, release)
    } catch (error) {
      release?.(false)
      throw error
    }
  }

  function startLater(operation: Operation, given: CallOptions, work: Work, weight: number): Promise<unknown> {
    const { signal, withInstance, everyReplica, onQuorum, hedgeAfterMs, timeoutMs } = given
    const headers = given.headers?.constructor === Object ? { ...given.headers } : given.headers
    const untilMs = timeoutMs === undefined ? undefined : monitor.now() + timeoutMs
    signal?.throwIfAborted()
    return queue!.acquire(weight, timeoutMs, signal).then((lane) => {
      // The default timeout is for the replicas, which are not to blame for the length of a burst.
      const leftMs = untilMs === undefined ? DEFAULT_TIMEOUT_MS : Math.ceil(untilMs - monitor.now())
      const options = { signal, withInstance, everyReplica, onQuorum, hedgeAfterMs, headers, timeoutMs: leftMs }
      if (lane && leftMs > 0) return start(operation, options, work, lane, weight)
      if (lane) queue!.release(lane, weight, false)
      throw new RingError(
        'WAIT_TIMED_OUT',
        `${shown(definition.name)} was not sent: it waited ${timeoutMs ?? DEFAULT_TIMEOUT_MS} ms for earlier calls to replicas. Await some calls before making more, or raise timeoutMs`,
      )
    })
  }

  const run = <Target, Body>(kind: CallKind<Target, Body>, targetOf: () => Target, body: Body, options: CallOptions) =>
    droppableIf(mayDrop, () => {
      if (options !== NO_OPTIONS) {
        assertKnownOptions(kind.call, options, kind.known)
        assertValues(kind.call, options, checks)
      }
      const operation = operationOf(kind.call, options.op ?? kind.defaultOp)
      source.assertOpen()
      const target = targetOf()
      const weight = 1 + kind.width(source, target)
      const lane = queue?.tryAcquire(weight)
      if (queue && !lane) return startLater(operation, options, kind.defer(captureBody!, target, body), weight)
      return start(operation, options, (fanOut) => kind.send(fanOut, target, body), lane, weight)
    })

  return {
    quorum: (key: RingKey, body?: unknown, options: CallOptions = NO_OPTIONS) => run(QUORUM, () => key, body, options),
    all: (body?: unknown, options: CallOptions = NO_OPTIONS) => run(ALL, () => undefined, body, options),
    instance: (id, ...[body, options = NO_OPTIONS]) => run(INSTANCE, () => id, body, options),
    batch: (items, options = NO_OPTIONS as never) => run(BATCH, () => keysOf(items, options), items, options),
  } as ReplicaRpc<Definition>
}
