/**
 * Finds out whether a handler or a topic listener awaits the current async function, from V8's async stack trace. An
 * `AsyncLocalStorage` could not tell a callback that awaits a call from one that has only started it.
 */
import { asyncStack } from '@hearsay/runtime/internal'

export type CallbackKind = 'handler' | 'listener'

/**
 * Returns the kind of callback that awaits the caller. Must be called after an `await`. V8 follows only promises with a
 * single consumer, so a result of `undefined` is inconclusive.
 */
export function awaitingCallback(): CallbackKind | undefined {
  const stack = asyncStack()
  // The methods of `Handlers` and `Subscriber` that await the application. Minifiers keep the names of methods, unless
  // they begin with `#`.
  if (stack.includes('awaitHearsayHandler')) return 'handler'
  return stack.includes('awaitHearsayListener') ? 'listener' : undefined
}
