/**
 * Validates the bodies of requests before their handlers run, without changing the order in which the handlers start.
 */
import { type StandardSchema, shown, type Validation, validate, whenAborted } from '@hearsay/runtime/internal'
import { InvalidBody } from '../calls/call-errors.ts'
import type { RequestHandler } from '../calls/call-types.ts'
import type { Answering } from '../calls/handlers.ts'
import type { MessagingSystem } from '../system.ts'

/**
 * How long an asynchronous schema validation may delay later requests from the same sender. After that, they run ahead
 * of it.
 */
export const MAX_SCHEMA_DELAY_MS = 3000
/**
 * Timeout of an asynchronous schema validation, after which the call fails. Later notifications stay in order, so they
 * wait this long.
 */
export const MAX_SCHEMA_WAIT_MS = 30_000

export interface ValidationHost {
  readonly system: Pick<MessagingSystem, 'arm'>
  isClosed(): boolean
  /** Reports that a schema has exceeded {@link MAX_SCHEMA_DELAY_MS}. Returns a function to call when the stall ends. */
  stalled(name: string): () => void
}

/** A handler with its request name and schema. */
export interface ValidatedHandler {
  readonly name: string
  readonly handler: RequestHandler
  readonly schema: StandardSchema | undefined
}

/** The queued calls of one sender. A queue exists only while an asynchronous schema validation delays one of them. */
interface Queue {
  /** Resolves when the latest call has started or failed. */
  last: Promise<unknown> | undefined
  /** The number of schemas that have exceeded {@link MAX_SCHEMA_DELAY_MS}. */
  stalledCount: number
  /** For each queued request, a callback that starts it without waiting for the earlier calls. */
  readonly overtakers: Set<() => void>
}

export class BodyValidation {
  readonly #host: ValidationHost
  /**
   * Queues are keyed by process, so that a restarted sender does not wait for its former process. The local member's
   * key is `undefined`.
   */
  readonly #queues = new Map<object | undefined, Queue>()

  constructor(host: ValidationHost) {
    this.#host = host
  }

  /**
   * Calls the handler with the validated body. A call without a schema also waits for the earlier calls of its sender.
   */
  call(validated: ValidatedHandler, body: unknown, context: Answering): unknown {
    const { handler, schema } = validated
    const known = this.#queues.size > 0 ? this.#queues.get(context.sender) : undefined
    if (!schema && !known) return handler(body, context)
    const result = schema ? validate(schema, body) : ({ ok: true, value: body } as const)
    if (!known && !(result instanceof Promise)) return handler(outputOf(result), context)
    return this.#enqueue(
      known ?? { last: undefined, stalledCount: 0, overtakers: new Set() },
      validated,
      result,
      context,
    )
  }

  /**
   * Queues a call after the sender's earlier ones. It is a separate method so that {@link call} allocates no closures
   * on its fast path.
   */
  #enqueue(
    queue: Queue,
    { name, handler }: ValidatedHandler,
    result: Validation<unknown> | Promise<Validation<unknown>>,
    context: Answering,
  ): Promise<unknown> {
    const { sender } = context
    const validation = result instanceof Promise ? this.#bounded(result, name, queue, context.signal) : result
    // The answer is wrapped, so that the next call waits only for this handler to start, not to finish.
    const start = Promise.all([validation, context.isNotification ? queue.last : turnOfRequest(queue)]).then(
      ([validated]) => ({ answer: this.#host.isClosed() ? undefined : handler(outputOf(validated), context) }),
    )
    const last = Promise.allSettled([queue.last, start]).then(() => {
      if (queue.last === last) this.#queues.delete(sender)
    })
    queue.last = last
    this.#queues.set(sender, queue)
    return start.then(({ answer }) => answer)
  }

  /** Awaits an asynchronous validation. Rejects after {@link MAX_SCHEMA_WAIT_MS}, or when the request is cancelled. */
  #bounded<T>(result: Promise<T>, name: string, queue: Queue, signal: AbortSignal): Promise<T> {
    const { system, stalled, isClosed } = this.#host
    let stopListening: (() => void) | undefined
    let endStall: (() => void) | undefined
    let disarm: () => void
    return new Promise<T>((resolve, reject) => {
      const timeOut = (): void => {
        if (!isClosed())
          reject(new Error(`the schema of ${shown(name)} did not finish within ${MAX_SCHEMA_WAIT_MS / 1000} s`))
      }
      disarm = system.arm(MAX_SCHEMA_DELAY_MS, () => {
        if (isClosed()) return
        disarm = system.arm(MAX_SCHEMA_WAIT_MS - MAX_SCHEMA_DELAY_MS, timeOut)
        endStall = stalled(name)
        queue.stalledCount++
        for (const overtake of queue.overtakers) overtake()
      })
      if (signal.aborted) reject(signal.reason)
      else stopListening = whenAborted(signal, () => reject(signal.reason))
      result.then(resolve, reject)
    }).finally(() => {
      disarm()
      stopListening?.()
      if (endStall) queue.stalledCount--
      endStall?.()
    })
  }
}

/** Resolves when the earlier calls have started, or when one of their schemas has stalled. */
function turnOfRequest({ last, stalledCount, overtakers }: Queue): Promise<void> | undefined {
  if (last === undefined || stalledCount > 0) return undefined
  return new Promise((resolve) => {
    const go = (): void => {
      overtakers.delete(go)
      resolve()
    }
    overtakers.add(go)
    void last.then(go)
  })
}

function outputOf(result: Validation<unknown>): unknown {
  if (result.ok) return result.value
  throw new InvalidBody(`the body is invalid: ${result.problem}`)
}
