/** What the requests of one call share in any kind of ring: options, cancellation, body encoding and monitoring. */
import { Cancellation, isThenable, NOT_NEEDED, type RequestDefinition, whenAborted } from '@hearsay/runtime/internal'
import type { ReplicaFailure } from '../errors.ts'
import { type Operation, type OperationName, operations } from '../lookup/operations.ts'
import { type CaptureBody, DEFAULT_TIMEOUT_MS, type RequestTime } from '../options/ask-instance.ts'
import type { CallQueue } from './call-queue.ts'
import type { FanOut } from './fan-out.ts'
import { MonitoredCall, type ReplicaMonitor } from './replica-monitor.ts'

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
  /**
   * How long each replica has to respond, including any wait for the member's earlier calls. Default 30 s, from the end
   * of that wait.
   */
  readonly timeoutMs?: number | undefined
  /**
   * In a ring with `handover`, wait for all replicas instead of a majority, during a move also for the future ones. The
   * call then rejects while any of them is stopped. Default false.
   */
  readonly everyReplica?: boolean | undefined
  /** Metadata for each handler's `context.headers`. Default: none. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/** A response, and the instance that gave it. */
export interface ReplicaResponse<Answer = unknown> {
  /** The instance's id. */
  readonly instance: string
  readonly answer: Answer
}

/** The response to a request of a batch, for one of its items. */
export interface ItemResponse<Answer = unknown> extends ReplicaResponse<Answer> {
  /** The item's index in the body that this instance received. */
  readonly index: number
}

export type OnQuorum<Answer = unknown> = (index: number, responses: ItemResponse<Answer>[]) => void

export interface CallOptions extends ReplicaRequestOptions {
  readonly withInstance?: boolean | undefined
  readonly onQuorum?: OnQuorum | undefined
  readonly hedgeAfterMs?: number | undefined
}

/** The ring or shard whose replicas are called. */
export interface ReplicaSource {
  /** Returns the fan-out for the ring as it is now. Throws if its replicas must not be called. */
  fanOut(call: ReplicaCall): FanOut
  readonly monitor: ReplicaMonitor
  readonly captureBody: CaptureBody | undefined
  /** Set only with `captureBody`. An application's own `ask` gets each call at once, while its body is unchanged. */
  readonly queue: CallQueue | undefined
  readonly replicationFactor: number
  instanceCount(): number
  /** Throws if the ring accepts no more calls. Those that it has accepted continue. */
  assertOpen(): void
}

/** How a fan-out reaches an instance. Its methods take the place of closures, which every request would allocate. */
export interface Sender<Target> {
  send(to: Target, body: unknown, leftMs: number): Promise<unknown>
  /** Repeats a request that has failed, or rejects with its error. */
  retry?(to: Target, body: unknown, counts: boolean, error: unknown): Promise<unknown>
}

export class ReplicaCall {
  readonly name: string
  readonly operation: Operation
  readonly options: CallOptions
  /** Cancels the requests. The caller's signal is not passed on, because it must not cancel a write that succeeded. */
  readonly cancellation: Cancellation = new Cancellation()
  readonly failures: ReplicaFailure[] = []
  isSettled = false
  readonly #source: ReplicaSource
  readonly #definition: RequestDefinition
  readonly #fanOut: FanOut
  readonly #monitored: MonitoredCall

  constructor(source: ReplicaSource, definition: RequestDefinition, operation: Operation, options: CallOptions) {
    this.name = definition.name
    this.operation = operation
    this.options = options
    this.#source = source
    this.#definition = definition
    this.#fanOut = source.fanOut(this)
    this.#monitored = new MonitoredCall(source.monitor, definition.name)
  }

  get isRead(): boolean {
    return this.operation === operations.read
  }

  get startedAtMs(): number {
    return this.#monitored.startedAtMs
  }

  get timeoutMs(): number {
    return this.options.timeoutMs ?? DEFAULT_TIMEOUT_MS
  }

  async run<Result>(
    work: (fanOut: FanOut) => Promise<Result>,
    onSettled?: (hasSucceeded: boolean) => void,
  ): Promise<Result> {
    const { signal } = this.options
    if (signal?.aborted) {
      onSettled?.(false)
      throw signal.reason
    }
    const stopListening = signal && whenAborted(signal, () => this.cancellation.abort(signal.reason))
    let hasSucceeded = false
    try {
      const result = await work(this.#fanOut)
      hasSucceeded = true
      this.#monitored.settle(true)
      return result
    } catch (error) {
      this.#monitored.settle(false)
      throw this.#fanOut.explained?.(error) ?? error
    } finally {
      this.isSettled = true
      stopListening?.()
      if (this.isRead) this.cancellation.abort(NOT_NEEDED)
      onSettled?.(hasSucceeded)
    }
  }

  /** Returns a stand-in for a body, which can be sent several times and ignores later changes by the caller. */
  capture(body: unknown): unknown {
    return this.#source.captureBody ? this.#source.captureBody(body) : body
  }

  /** Returns the function that makes the body of some items. Replicas that get all items share one encoding. */
  partsOf(items: readonly unknown[]): (indexes: readonly number[]) => unknown {
    let whole: unknown
    return (indexes) => {
      const isWhole = indexes.length === items.length && this.#source.captureBody !== undefined
      if (isWhole && whole) return whole
      const body = this.capture(indexes.map((index) => items[index]))
      if (isWhole) whole = body
      return body
    }
  }

  /** Returns the options of a request that may take `leftMs`. */
  timeOf(leftMs: number): RequestTime {
    return { timeoutMs: Math.max(0, leftMs), signal: this.#signal, headers: this.options.headers } as RequestTime
  }

  /**
   * Sends one request unless its replica is too slow, and records the outcome. With `counts`, a failure is listed in
   * {@link failures}.
   */
  async ask<Target extends { readonly id: string }>(
    sender: Sender<Target>,
    to: Target,
    body: unknown,
    leftMs: number,
    counts: boolean,
  ): Promise<unknown> {
    const { id } = to
    const request = this.#monitored.start(id, body)
    try {
      this.#source.monitor.assertKeepsUp(id)
      let response: unknown
      try {
        response = await sender.send(to, body, leftMs)
      } catch (error) {
        if (!sender.retry) throw error
        response = await sender.retry(to, body, counts, error)
      }
      if (response === NOT_NEEDED) return this.#monitored.cancelled(request)
      const parsed = this.#definition.parseAnswer(response, id)
      const answer = isThenable(parsed) ? await parsed : parsed
      this.#monitored.succeeded(request)
      return answer
    } catch (error) {
      this.#monitored.failed(request, error)
      if (counts) this.failures.push({ instance: id, error })
      throw error
    }
  }

  /** What cancels a request, if anything can. Only an application's own `ask` needs a real signal. */
  get #signal(): AbortSignal | Cancellation | undefined {
    if (!this.options.signal && !this.isRead) return undefined
    return this.#source.captureBody ? this.cancellation : this.cancellation.signal
  }
}
