/** Validates the bodies of requests before their handlers run, without changing the order in which the handlers start. */
import { whenAborted } from '@hearsay/runtime'
import { type StandardSchema, type Validation, validate } from '@hearsay/runtime/internal'
import { InvalidBody } from '../calls/call-errors.ts'
import type { RequestContext, RequestHandler } from '../calls/call-types.ts'

type Result = Validation<unknown> | Promise<Validation<unknown>>

export class BodyValidation {
  /** For each sender with a call that waits for an asynchronous schema: resolves when its latest call has started or failed. */
  readonly #lastStarts = new Map<string, Promise<unknown>>()

  /** Calls the handler with the validated body. A call without a schema also waits for the earlier calls of its sender. */
  call(handler: RequestHandler, schema: StandardSchema | undefined, body: unknown, context: RequestContext): unknown {
    const earlier = this.#lastStarts.get(context.from)
    if (!schema && !earlier) return handler(body, context)
    const result: Result = schema ? validate(schema, body) : { ok: true, value: body }
    if (!earlier && !(result instanceof Promise)) return handler(outputOf(result), context)
    // The answer is wrapped, so that the next call waits only for this handler to start, not to finish.
    const start = Promise.all([unlessAborted(result, context.signal), earlier]).then(([validated]) => ({
      answer: handler(outputOf(validated), context),
    }))
    const last = Promise.allSettled([earlier, start]).then(() => {
      if (this.#lastStarts.get(context.from) === last) this.#lastStarts.delete(context.from)
    })
    this.#lastStarts.set(context.from, last)
    return start.then(({ answer }) => answer)
  }
}

function outputOf(result: Validation<unknown>): unknown {
  if (result.ok) return result.value
  throw new InvalidBody(`the body is invalid: ${result.problem}`)
}

/** A schema that hangs stops holding up later calls when its request is cancelled or times out. */
function unlessAborted(result: Result, signal: AbortSignal): Result {
  if (!(result instanceof Promise)) return result
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    const stopListening = signal.aborted ? void abort() : whenAborted(signal, abort)
    void result.then(resolve, reject).finally(stopListening)
  })
}
