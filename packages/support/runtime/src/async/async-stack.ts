/** Maximum depth of the async stack trace that is searched for a callback that awaits `leave()` or a sharded call. */
const MAX_AWAIT_DEPTH = 200

/**
 * Returns a stack trace that names the async functions awaiting the caller. Must be called after an `await`. V8 follows
 * only promises with a single consumer, so the absence of a name is inconclusive.
 */
export function asyncStack(): string {
  const { stackTraceLimit, prepareStackTrace } = Error
  // `Reflect.set` does not throw if `Error` is frozen.
  Reflect.set(Error, 'stackTraceLimit', MAX_AWAIT_DEPTH)
  Reflect.set(Error, 'prepareStackTrace', undefined)
  const stack = String(new Error().stack)
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  Reflect.set(Error, 'prepareStackTrace', prepareStackTrace)
  return stack
}
