/** One call of a stream handler, for as long as it holds a connection, unread data or a pending promise. */
import type { MemberProblem } from '@hearsay/membership'
import { detached, isThenable, shown, textProperty } from '@hearsay/runtime/internal'
import type { HandlerFailure, RunningCalls } from '../calls/handlers.ts'
import { hungStreamProblem } from '../calls/reports.ts'
import { MessagingError } from '../errors.ts'
import type { MessagingSystem } from '../system.ts'
import type { AcceptedStream } from './accepted-stream.ts'
import type { StreamContext, StreamHandler } from './definition.ts'

/** How long a handler may go on after its stream was cut, before it is reported. */
const HUNG_MS = 60_000

export interface HandlerRunHost {
  readonly system: MessagingSystem
  /** Awaits the promise of a handler, so that a leave waits for it like that of a request. */
  track(calls: RunningCalls, result: PromiseLike<unknown>): Promise<void>
  handlerFailed(failure: HandlerFailure): void
  warn(problem: MemberProblem): void
}

export interface RunOptions {
  readonly calls: RunningCalls
  readonly handler: StreamHandler
  readonly stream: AcceptedStream
  readonly context: Omit<StreamContext, 'moved' | 'signal'>
  /** Calls `moved` when the stream should move. Returns a function that ends the watch. */
  watch(moved: () => void): (() => void) | undefined
}

export class HandlerRun {
  readonly stream: AcceptedStream
  readonly name: string
  isPending = false
  isHung = false
  readonly #host: HandlerRunHost
  readonly #options: RunOptions
  readonly #moved = new AbortController()
  readonly #cut = new AbortController()
  #isConnected = true
  #onReleased: (() => void) | undefined
  #unwatch: (() => void) | undefined
  #disarm: (() => void) | undefined

  /** `onReleased` is called once, when the call holds nothing any more. */
  constructor(host: HandlerRunHost, options: RunOptions, onReleased: () => void) {
    this.#host = host
    this.#options = options
    this.#onReleased = onReleased
    this.stream = options.stream
    this.name = options.calls.name
  }

  /** Throws if the handler does. */
  start(): void {
    const { calls, handler, stream, context, watch } = this.#options
    stream.onCut = (error) => this.#cut.abort(error)
    stream.once('close', () => this.#review())
    this.#unwatch = watch(() => this.move())
    const result = handler(stream, { ...context, moved: this.#moved.signal, signal: this.#cut.signal })
    if (!isThenable(result)) return stream.handlerReturned(false)
    this.isPending = true
    void this.#host
      .track(calls, result)
      .then(
        () => stream.handlerReturned(true),
        (error) => this.#failed(error),
      )
      .finally(() => {
        this.isPending = false
        this.#review()
      })
  }

  move(): void {
    detached(() => this.#moved.abort())
  }

  disconnected(): void {
    this.#isConnected = false
    this.#review()
    if (this.#onReleased) this.#disarm = this.#host.system.arm(HUNG_MS, () => this.#checkHung())
  }

  release(): void {
    this.#disarm?.()
    this.#unwatch?.()
    this.#onReleased?.()
    this.#unwatch = this.#onReleased = undefined
  }

  #review(): void {
    if (this.#isConnected || this.isPending) return
    if (this.stream.destroyed || !this.stream.hasUnread) this.release()
    else this.stream.expectReader()
  }

  #checkHung(): void {
    const { stream } = this
    const hasReader = stream.readableFlowing !== null
    // Work that follows a complete stream may take any time.
    const isComplete = !this.#cut.signal.aborted && !stream.hasLostPeer && (hasReader || !stream.hasUnread)
    // A stream that has neither a promise nor a reader is closed instead.
    if (isComplete || (!this.isPending && !hasReader)) return
    this.isHung = true
    this.#host.warn(hungStreamProblem(this.name))
  }

  #failed(error: unknown): void {
    const { stream, name } = this
    // An error with a code is meant for the opener, which may not read it once its upload has arrived.
    const mayGoUnseen =
      stream.hasPeerEnded &&
      (!this.#cut.signal.aborted || (stream.errored === error && !(error instanceof MessagingError)))
    if (textProperty(error, 'code') === undefined || mayGoUnseen) {
      this.#host.handlerFailed({ name, from: this.#options.context.from, error })
      stream.onDiscard = () => {}
    }
    stream.destroy(error instanceof Error ? error : new Error(`the handler threw ${shown(error)}`))
  }
}
