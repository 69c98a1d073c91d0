/** Calls the application's callbacks, so that nothing that they throw or return ends the process. */
import { detached } from './async-context.ts'
import { isThenable } from './thenable.ts'

/**
 * Calls a callback whose result nobody awaits, in an empty context. What it throws or rejects with goes to `onError`. Never throws, even if
 * `onError` does. Returns the callback's result, or `undefined` if it threw.
 */
export function guarded<T>(call: () => T, onError?: (error: unknown) => unknown): T | undefined {
  return detached(callAndCatch<T>, call, onError)
}

function callAndCatch<T>(call: () => T, onError: ((error: unknown) => unknown) | undefined): T | undefined {
  try {
    const result = call()
    if (isThenable(result)) void Promise.resolve(result).then(undefined, (error) => report(error, onError))
    return result
  } catch (error) {
    report(error, onError)
    return undefined
  }
}

function report(error: unknown, onError: ((error: unknown) => unknown) | undefined): void {
  if (onError) guarded(() => onError(error))
}
