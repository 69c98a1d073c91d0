/** The request handlers of one member, and the memory limits on their unfinished calls. */

import { asReceived } from '@hearsay/encoding/internal'
import { detached, isInstance, isThenable, shown, stringOf, textProperty } from '@hearsay/runtime/internal'
import { invalidArgument, MessagingError, type MessagingErrorCode } from '../errors.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { OTHER_REQUESTS, type RequestHistogram } from '../telemetry/request-metrics.ts'
import type { Body } from '../wire/bodies.ts'
import { type AnswerFrame, type FailureFrame, MAX_BODY_BYTES, type RequestFrame, type RingKey } from '../wire/frames.ts'
import { type MessageHeaders, noHeaders } from '../wire/headers.ts'
import type { RequestHeaders } from '../wire/request-headers.ts'
import { type RingTarget, splitInstance } from '../wire/ring-target.ts'
import type { BatchClock } from './batch-clock.ts'
import {
  AnswerTooLarge,
  InvalidBody,
  KeyMoved,
  leavingRefusal,
  notOwnerRefusal,
  notRunningRefusal,
  Refusal,
  tooLong,
} from './call-errors.ts'
import type { RequestContext } from './call-types.ts'

/** The body of a request or notification, with its headers. */
export interface RequestBody extends Body {
  readonly headers?: RequestHeaders | undefined
  readonly ringKey?: RingKey | undefined
}

export type RequestHandler = (body: Body, context: RequestContext) => Body | Promise<Body>

/** A request or notification that could not be handled. */
export interface HandlerFailure {
  /** The request name. */
  readonly name: string
  /** The name of the calling member. */
  readonly from: string
  /** The error that the handler threw, or a `MessagingError` if the handler was not called. */
  readonly error: unknown
}

/** The calls of one handler that have not finished. */
export interface UnfinishedCalls {
  readonly name: string
  readonly count: number
}

/**
 * Memory limit for the unfinished calls of all handlers, including aborted calls. One handler may use only as much as
 * remains free (at most half), so a stuck handler leaves capacity for the others. Its further requests are rejected.
 * @limit
 */
export const MAX_HANDLED_BYTES = 256 * 1024 * 1024
/** Memory limit for a handler's unfinished calls, above which notifications for it are queued. */
export const MAX_NOTIFIED_BYTES = 32 * 1024 * 1024
/** Estimated memory overhead of an unfinished call, excluding its body. */
const CALL_BYTES = 1024

/** A request that is being answered. */
export class Answering implements RequestContext {
  readonly from: string
  readonly headers: MessageHeaders
  declare readonly instance?: string
  /** The encoded size of the headers. */
  readonly #headersBytes: number
  readonly #sender: object | undefined
  readonly #isNotification: boolean
  readonly #ringTarget: RingTarget | undefined
  #abort: AbortController | undefined
  #isAborted = false
  #isRevoked = false

  constructor(from: string, headers?: RequestHeaders, sender?: object, isNotification = false, ringKey?: RingKey) {
    const addressed = headers && splitInstance(headers.values, from)
    this.#ringTarget = addressed?.target ?? ringKey
    if (addressed) this.instance = addressed.target.instance
    this.from = from
    this.#sender = sender
    this.#isNotification = isNotification
    this.headers = addressed?.headers ?? headers?.values ?? noHeaders
    this.#headersBytes = headers?.bytes.length ?? 0
  }

  get headersBytes(): number {
    return this.#headersBytes
  }

  /** Identifies the calling process. `undefined` for the local member. */
  get sender(): object | undefined {
    return this.#sender
  }

  get isNotification(): boolean {
    return this.#isNotification
  }

  /** The key that this member must own, or the instance that it must run, when the handler starts. */
  get ringTarget(): RingTarget | undefined {
    return this.#ringTarget
  }

  /** The signal is created lazily, because most handlers never read it. */
  get signal(): AbortSignal {
    this.#abort ??= new AbortController()
    if (this.#isAborted) this.#abort.abort()
    return this.#abort.signal
  }

  get isRevoked(): boolean {
    return this.#isRevoked
  }

  /** Makes the request fail even if its handler succeeds. */
  revoke(): void {
    this.#isRevoked = true
  }

  abort(): void {
    this.#isAborted = true
    const controller = this.#abort
    if (controller) detached(() => controller.abort())
  }
}

type Outcome = Body | Refusal

interface Registered {
  readonly name: string
  readonly handler: RequestHandler
  count: number
  finishedCount: number
  sizeBytes: number
  /** Whether the handler has rejected a request for lack of memory and has finished no call since. */
  isOverloaded: boolean
  /** The handler's latency histogram, created on the first call. */
  histogram: RequestHistogram | undefined
}

/** The interface that handlers use to reach the connections. `Source` is the session in which a request arrived. */
export interface HandlersHost<Source> {
  answer(source: Source, frame: AnswerFrame | FailureFrame): void
  /**
   * Reports a failure that the caller cannot see in full: a failed notification, or an unexpected exception with its
   * stack.
   */
  failed(failure: HandlerFailure): void
  /** Called when a handler starts rejecting requests. */
  overloaded(calls: UnfinishedCalls): void
  /** Called when an asynchronous call finishes, which may free capacity for a queued notification. */
  finished(): void
  /** Whether the member is leaving and rejects further requests from other members. */
  refusesRequests(): boolean
  ownsKey(key: RingTarget): boolean
  /** Called when a handler has started for a key or an instance, with its promise unless it has finished too. */
  handling(key: RingTarget, handler: Promise<unknown> | undefined, request: Pick<Answering, 'revoke'>): void
  readonly counters: Pick<Counters, 'drop' | 'handled'>
  readonly clock: BatchClock
}

/** The unfinished calls of one handler, as {@link Handlers} counts them. */
export interface RunningCalls {
  readonly name: string
  count: number
}

export class Handlers<Source extends { readonly member: string; readonly sender?: object }> {
  readonly #host: HandlersHost<Source>
  readonly #registered = new Map<string, Registered>()
  /** Handlers with unfinished calls, including handlers that have been removed. */
  readonly #busy = new Set<RunningCalls>()
  readonly #answering = new Map<Source, Map<number, Answering>>()
  #sizeBytes = 0
  #runningCount = 0
  /** A generation number, incremented by each call of {@link markRunning}. */
  #mark = 0
  /** The number of unfinished calls that started before the last call of {@link markRunning}. */
  #markedCount = 0

  constructor(host: HandlersHost<Source>) {
    this.#host = host
  }

  /** Whether every request from another member has been answered. */
  get isIdle(): boolean {
    return this.#answering.size === 0
  }

  /** The unfinished calls of all handlers, including notifications and aborted requests. */
  get runningCount(): number {
    return this.#runningCount
  }

  /**
   * Returns a function that counts how many of the currently running calls are still unfinished. Calling this again
   * invalidates it.
   */
  markRunning(): () => number {
    this.#mark++
    this.#markedCount = this.#runningCount
    return () => this.#markedCount
  }

  unfinished(): UnfinishedCalls[] {
    return Array.from(this.#busy, ({ name, count }) => ({ name, count }))
  }

  finishedCount(name: string): number {
    return this.#registered.get(name)?.finishedCount ?? 0
  }

  /** Returns the handlers that are rejecting requests because of overload. */
  overloaded(): UnfinishedCalls[] {
    return Array.from(this.#registered.values()).flatMap(({ name, count, isOverloaded }) =>
      isOverloaded ? [{ name, count }] : [],
    )
  }

  /** Registers the handler for a request name. Returns a function that removes it. */
  handle(name: string, handler: RequestHandler): () => void {
    if (typeof handler !== 'function') throw invalidArgument(`the handler must be a function, not ${shown(handler)}`)
    const key = asReceived(name)
    if (this.#registered.has(key))
      throw new MessagingError(
        'HANDLER_EXISTS',
        `a handler for ${shown(name)} is already registered. Remove it first by calling the function that handle() returned.`,
      )
    const registered = {
      name,
      handler,
      count: 0,
      finishedCount: 0,
      sizeBytes: 0,
      isOverloaded: false,
      histogram: undefined,
    }
    this.#registered.set(key, registered)
    return () => {
      if (this.#registered.get(key) !== registered) return
      this.#registered.delete(key)
      this.#host.finished()
    }
  }

  /**
   * Calls the handler of a notification. Returns false without calling it if the handler is busy with earlier calls.
   */
  notify(from: string, { name, format, body, headers }: RequestFrame, sender?: object): boolean {
    const registered = this.#registered.get(name)
    if (registered && (registered.sizeBytes >= MAX_NOTIFIED_BYTES || this.#isFull(registered, body))) return false
    this.call(name, { format, bytes: body }, new Answering(from, headers, sender, true))
    return true
  }

  /** Answers the request of another member. */
  answer(source: Source, { id, name, format, body, headers, ringKey }: RequestFrame): void {
    if (name !== '' && this.#host.refusesRequests()) {
      this.#host.counters.drop('leaving')
      return this.#send(source, id, leavingRefusal)
    }
    const context = new Answering(source.member, headers, source.sender, false, ringKey)
    const outcome = this.call(name, { format, bytes: body }, context)
    if (!(outcome instanceof Promise)) return this.#send(source, id, outcome)
    const running = this.#answering.getOrInsertComputed(source, () => new Map<number, Answering>())
    running.set(id, context)
    void outcome.then((answer) => {
      // No answer is sent if the request was cancelled or its session has failed.
      if (this.#end(source, id, context)) this.#send(source, id, answer)
    })
  }

  cancel(source: Source, id: number): void {
    const context = this.#answering.get(source)?.get(id)
    if (!context) return
    this.#end(source, id, context)
    context.abort()
    this.#send(source, id, new Refusal('ABORTED', '', 'the request was cancelled'))
  }

  /** Aborts the requests of a session whose caller is gone. */
  lost(source: Source): void {
    const running = this.#answering.get(source)
    this.#answering.delete(source)
    for (const context of running?.values() ?? []) context.abort()
  }

  close(): void {
    for (const source of Array.from(this.#answering.keys())) this.lost(source)
  }

  /**
   * Invokes a handler, and never throws or rejects. `name` must be normalized as if it had been decoded from the wire.
   */
  call(name: string, body: Body, context: Answering): Outcome | Promise<Outcome> {
    if (context.ringTarget && !this.#host.ownsKey(context.ringTarget)) return this.#notOwner(context)
    const registered = this.#registered.get(name)
    const { counters, clock } = this.#host
    if (registered) registered.histogram ??= counters.handled.of(name)
    const histogram = registered ? registered.histogram : counters.handled.of(name && OTHER_REQUESTS)
    const call = { name, context, histogram, startMs: clock.recent() }
    if (!registered)
      return this.#refuse(call, 'NO_HANDLER', `there is no handler for ${shown(name)}: call handle() with this name`)
    if (this.#isFull(registered, body.bytes)) {
      if (!registered.isOverloaded) this.#host.overloaded({ name, count: registered.count })
      registered.isOverloaded = true
      return this.#refuse(call, 'TOO_MANY_REQUESTS', `${registered.count} earlier calls have not finished`)
    }
    // The handler may call other local handlers, which must not reuse the cached clock reading.
    clock.invalidate()
    // The handler may free the body.
    const sizeBytes = CALL_BYTES + body.bytes.length + context.headersBytes
    try {
      const answer = detached(registered.handler, body, context)
      const { ringTarget } = context
      if (!isThenable(answer)) {
        if (ringTarget) this.#host.handling(ringTarget, undefined, context)
        return this.#checked(call, answer)
      }
      clock.invalidate()
      const outcome = this.awaitHearsayHandler(call, registered, answer, sizeBytes)
      if (ringTarget) this.#host.handling(ringTarget, outcome, context)
      return outcome
    } catch (error) {
      return this.#threw(call, error)
    }
  }

  #isFull({ count, sizeBytes }: Registered, { length }: Uint8Array): boolean {
    return count > 0 && sizeBytes + CALL_BYTES + length > MAX_HANDLED_BYTES - this.#sizeBytes
  }

  /** `awaitingCallback` looks for this name in stack traces. */
  private async awaitHearsayHandler(
    call: Call,
    registered: Registered,
    answer: PromiseLike<Body>,
    sizeBytes: number,
  ): Promise<Outcome> {
    const mark = this.#started(registered)
    registered.sizeBytes += sizeBytes
    this.#sizeBytes += sizeBytes
    try {
      const body = await answer
      if (!call.context.isRevoked) return this.#checked(call, body)
      return this.#refuse(call, 'HANDLER_FAILED', 'the handler took so long that its keys were copied without it')
    } catch (error) {
      return this.#threw(call, error)
    } finally {
      this.#settled(registered, mark)
      registered.sizeBytes -= sizeBytes
      registered.finishedCount++
      registered.isOverloaded = false
      this.#sizeBytes -= sizeBytes
      this.#host.finished()
    }
  }

  /** Counts a stream's handler as running, which outlives the request that has started it. Its name matters as above. */
  async awaitHearsayHandlerOfStream(calls: RunningCalls, result: PromiseLike<unknown>): Promise<void> {
    const mark = this.#started(calls)
    try {
      await result
    } finally {
      this.#settled(calls, mark)
    }
  }

  /** Returns the argument for `#settled`. */
  #started(calls: RunningCalls): number {
    this.#runningCount++
    if (calls.count++ === 0) this.#busy.add(calls)
    return this.#mark
  }

  #settled(calls: RunningCalls, mark: number): void {
    this.#runningCount--
    if (mark !== this.#mark) this.#markedCount--
    if (--calls.count === 0) this.#busy.delete(calls)
  }

  #checked(call: Call, answer: Body): Outcome {
    // The result of a notification is never sent.
    if (call.context.isNotification) {
      this.#measure(call, false)
      return answer
    }
    if (!(answer?.bytes instanceof Uint8Array))
      return this.#refuse(call, 'HANDLER_FAILED', `the handler must return a format and bytes, not ${shown(answer)}`)
    if (answer.bytes.length > MAX_BODY_BYTES) return this.#refuse(call, 'TOO_LARGE', tooLong(answer.bytes))
    this.#measure(call, false)
    return answer
  }

  #measure({ histogram, startMs }: Call, hasFailed: boolean): void {
    histogram?.record(this.#host.clock.now() - startMs, hasFailed)
  }

  #threw(call: Call, error: unknown): Refusal {
    if (isInstance(error, KeyMoved)) return this.#notOwner(call.context)
    if (isInstance(error, InvalidBody)) return this.#refuse(call, 'BODY_INVALID', error.message)
    if (isInstance(error, AnswerTooLarge)) return this.#refuse(call, 'TOO_LARGE', error.message)
    const [code, name, message] = (['code', 'name', 'message'] as const).map((key) => textProperty(error, key))
    // The handler stopped in response to its abort signal.
    if (name === 'AbortError' && call.context.signal.aborted) {
      this.#measure(call, true)
      return new Refusal('ABORTED', '', String(message))
    }
    const cause = [code, name].find((text) => text !== undefined && text !== 'Error') ?? ''
    const text = message ?? (Object(error) === error ? stringOf(error) : shown(error))
    // An error with a code is intended for the caller, so it is logged only for a notification, which has no response.
    const fault =
      call.context.isNotification || code === undefined ? error || new Error(`the handler threw ${text}`) : undefined
    return this.#refuse(call, 'HANDLER_FAILED', text, cause, fault)
  }

  /**
   * Returns the NOT_OWNER failure. It is excluded from the handler's metrics, because the caller retries the request on
   * the owner.
   */
  #notOwner({ instance }: Answering): Refusal {
    this.#host.counters.drop('not-owner')
    return instance === undefined ? notOwnerRefusal : notRunningRefusal
  }

  #refuse(call: Call, code: MessagingErrorCode, message: string, cause = '', fault?: unknown): Refusal {
    this.#host.counters.drop(code)
    this.#measure(call, true)
    if (call.context.isNotification || fault)
      this.#host.failed({ name: call.name, from: call.context.from, error: fault ?? new MessagingError(code, message) })
    return new Refusal(code, cause, message)
  }

  #end(source: Source, id: number, context: Answering): boolean {
    const running = this.#answering.get(source)
    if (running?.get(id) !== context) return false
    running.delete(id)
    if (running.size === 0) this.#answering.delete(source)
    return true
  }

  #send(source: Source, id: number, outcome: Outcome): void {
    if (outcome instanceof Refusal) this.#host.answer(source, { kind: 'failure', id, ...outcome })
    else this.#host.answer(source, { kind: 'answer', id, format: outcome.format, body: outcome.bytes })
  }
}

interface Call {
  readonly name: string
  readonly context: Answering
  /** The latency histogram, or `undefined` for a system request. */
  readonly histogram: RequestHistogram | undefined
  readonly startMs: number
}
