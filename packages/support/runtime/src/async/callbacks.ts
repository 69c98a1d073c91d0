/** Calls application callbacks so that their exceptions and rejections cannot crash the process. */
import { detached } from './async-context.ts'
import { isThenable } from './thenable.ts'

/**
 * Calls a callback in an empty async context without awaiting it. Exceptions and rejections are passed to `onError`.
 * Never throws, even if `onError` does. Returns the callback's result, or `undefined` if it threw.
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
