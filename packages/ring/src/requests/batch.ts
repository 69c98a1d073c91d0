/** Sends each key of a batch to its replicas, with one call per instance. */
import { cancellable, guarded, hasMethods, warnOfCallback, whenAborted } from '@hearsay/runtime/internal'
import { assertKnownOptions } from '../arguments.ts'
import { emptyRing, RingError } from '../errors.ts'
import { type Operation, operations } from '../lookup/operations.ts'
import type { RingKey } from '../lookup/ring-view.ts'
import type { Replicas } from './quorum.ts'

/** Finds the replicas of keys: a `RingView`, or the result of `activePartitionBatchRing`. */
export interface BatchRing<Instance> {
  readonly instances: readonly Instance[]
  /** Returns a key's replicas. An error fails the whole batch. */
  get(key: RingKey, operation: Operation): Replicas<Instance>
}

/** Options of {@link doBatch}. */
export interface BatchOptions<Instance> {
  /** Finds the replicas of the keys: a ring, a shard, or a view of one. */
  readonly ring: BatchRing<Instance> | { readonly view: BatchRing<Instance> | (() => BatchRing<Instance>) }
  /** The keys, or a `Uint32Array` of their hashes. */
  readonly keys: Uint32Array | readonly RingKey[]
  /**
   * Sends an instance its keys, given as ascending indexes into `keys`. Called once per address. An error counts as a
   * failure of that instance.
   */
  readonly send: (instance: Instance, indexes: readonly number[]) => Promise<unknown> | unknown
  /** The operation to look up replicas for. Default `write`. */
  readonly operation?: Operation | undefined
  /**
   * Rejects the batch with the signal's reason. Calls in flight continue; pass a signal to them in `send` to cancel
   * them.
   */
  readonly signal?: AbortSignal | undefined
  /** Whether an error was caused by the request rather than the server. Default {@link isClientError}. */
  readonly isClientError?: ((error: unknown) => boolean) | undefined
  /**
   * Runs once after the last call has finished, which may be long after the batch has settled. What it throws becomes a
   * process warning.
   */
  readonly cleanup?: (() => void) | undefined
}

const BATCH_OPTIONS = ['ring', 'keys', 'send', 'operation', 'signal', 'isClientError', 'cleanup']

/**
 * Sends each key to its replicas, and resolves as soon as every key has reached a quorum. Rejects with the deciding
 * error as soon as any key cannot reach one. Also rejects with the signal's reason, with a lookup error, or with
 * {@link RingError} EMPTY_RING if the ring has no instances.
 */
export function doBatch<Instance extends { readonly address: string }>(options: BatchOptions<Instance>): Promise<void> {
  return cancellable(options?.signal, async () => {
    assertKnownOptions('doBatch()', options, BATCH_OPTIONS)
    return sendBatch(options, ({ address }) => address)
  })
}

/**
 * Implements {@link doBatch}, and throws if nothing can be sent. Instances for which `serverOf` returns the same value
 * share one call.
 */
export function sendBatch<Instance>(
  options: BatchOptions<Instance>,
  serverOf: (instance: Instance) => string,
): Promise<void> {
  const { keys, signal, cleanup, send, isClientError: isClient = isClientError } = options
  const cleanUp = (): void => void (cleanup && guarded(cleanup, (error) => warnOfCallback('cleanup', error)))
  const tracker = new BatchTracker()
  let calls: readonly Call<Instance>[]
  try {
    const view: BatchRing<Instance> & { readonly key?: string } = viewOf(options.ring)
    if (view.instances.length === 0) throw emptyRing(view.key, 'no instances')
    // Otherwise the batch would succeed without sending anything, or take each character for a key.
    if (keys.length === undefined || typeof keys === 'string')
      throw new RingError('OPTION_INVALID', 'keys: must be a list, such as [key] or [...keys]')
    signal?.throwIfAborted()
    calls = callsOf(view, options, serverOf, tracker)
  } catch (error) {
    cleanUp()
    throw error
  }
  if (calls.length === 0) return Promise.resolve(cleanUp())
  return new Promise((resolve, reject) => {
    let inFlight = calls.length
    const stopListening = signal && whenAborted(signal, () => reject(signal.reason))
    const settle = (outcome: BatchOutcome): void => {
      if (outcome !== undefined) stopListening?.()
      if (outcome === 'succeeded') resolve()
      else if (outcome !== undefined) reject(outcome.error)
      if (--inFlight === 0) cleanUp()
    }
    const call = async ({ instance, indexes }: Call<Instance>): Promise<void> => {
      try {
        await send(instance, indexes)
      } catch (error) {
        return settle(tracker.failed(indexes, error, isClient))
      }
      settle(tracker.succeeded(indexes))
    }
    for (const each of calls) void call(each)
  })
}

/**
 * Whether an error has an HTTP 4xx `status`, `statusCode` or `code`. Some servers also return these as gRPC statuses.
 */
export function isClientError(error: unknown): boolean {
  const { status, statusCode, code } = (error ?? {}) as Record<string, unknown>
  return [status, statusCode, code].some((number) => typeof number === 'number' && number >= 400 && number < 500)
}

interface Call<Instance> {
  /** The last instance found for this call's server. */
  instance: Instance
  readonly indexes: number[]
}

function viewOf<Instance>(ring: BatchOptions<Instance>['ring']): BatchRing<Instance> {
  if (hasMethods(ring, 'get')) return ring as BatchRing<Instance>
  const { view } = Object(ring)
  const current: unknown = typeof view === 'function' ? view.call(ring) : view
  if (hasMethods(current, 'get')) return current as BatchRing<Instance>
  throw new RingError(
    'OPTION_INVALID',
    'ring: must be a ring, a shard or a view. For a partition ring, pass activePartitionBatchRing(ring.view()).',
  )
}

/** Groups the keys into one call per server. */
function callsOf<Instance>(
  ring: BatchRing<Instance>,
  { keys, operation = operations.write }: BatchOptions<Instance>,
  serverOf: (instance: Instance) => string,
  tracker: BatchTracker,
): Call<Instance>[] {
  const calls = new Map<string, Call<Instance>>()
  for (let index = 0; index < keys.length; index++) {
    const key = keys instanceof Uint32Array ? { token: keys[index]! } : keys[index]!
    const { instances, maxErrors } = ring.get(key, operation)
    if (instances.length === 0) throw new RingError('NOT_ENOUGH_REPLICAS', `key ${keys[index]} has no replica`)
    tracker.add(instances.length, maxErrors)
    for (const instance of instances) {
      const call = calls.get(serverOf(instance))
      if (call === undefined) calls.set(serverOf(instance), { instance, indexes: [index] })
      else {
        call.instance = instance
        call.indexes.push(index)
      }
    }
  }
  return [...calls.values()]
}

/** The result of a batch, or `undefined` while it is undecided. */
type BatchOutcome = { readonly error: unknown } | 'succeeded' | undefined

/** The responses of one key's replicas. */
interface Tally {
  readonly needed: number
  readonly mayFail: number
  /** The number of replicas whose response is outstanding. */
  remaining: number
  succeeded: number
  clientErrors: number
  serverErrors: number
  lastError: unknown
}

/**
 * Counts the successful and failed replicas of each key in a batch. Client and server errors are counted separately: if
 * a quorum rejects the request as invalid, that is the result, even if another replica was down.
 */
class BatchTracker {
  // Invariant: until there is an outcome, `#pending` is the number of keys whose `succeeded` is below `needed`. The
  // first response that determines the outcome returns it.
  readonly #tallies: Tally[] = []
  #pending = 0

  /** Adds the next key. */
  add(replicas: number, maxErrors: number): void {
    this.#pending = this.#tallies.push({
      needed: replicas - maxErrors,
      mayFail: maxErrors,
      remaining: replicas,
      succeeded: 0,
      clientErrors: 0,
      serverErrors: 0,
      lastError: undefined,
    })
  }

  /** Records that a replica accepted these keys. */
  succeeded(keys: readonly number[]): BatchOutcome {
    let outcome: BatchOutcome
    for (const key of keys) {
      const tally = this.#tallies[key]!
      const count = ++tally.succeeded
      if (count === tally.needed && --this.#pending === 0) outcome ??= 'succeeded'
      else if (count < tally.needed && --tally.remaining === 0) outcome ??= { error: tally.lastError }
    }
    return outcome
  }

  /** Records that a replica failed for these keys. If `isClient` throws, that is the outcome. */
  failed(keys: readonly number[], error: unknown, isClient: (error: unknown) => boolean): BatchOutcome {
    let family: 'clientErrors' | 'serverErrors'
    try {
      family = isClient(error) ? 'clientErrors' : 'serverErrors'
    } catch (thrown) {
      return { error: thrown }
    }
    let outcome: BatchOutcome
    for (const key of keys) {
      const tally = this.#tallies[key]!
      tally.lastError = error
      if (++tally[family] > tally.mayFail || --tally.remaining === 0) outcome ??= { error }
    }
    return outcome
  }
}
