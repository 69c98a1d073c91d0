/** Calls the application's callbacks, so that nothing that they throw or return ends the process. */
import { detached } from './async-context.ts'
import { isThenable } from './thenable.ts'

/**
 * Calls a callback whose result nobody awaits, in an empty context. What it throws or rejects with goes to `onError`. Never throws, even if
 * `onError` does.
 */
export function guarded(call: () => unknown, onError?: (error: unknown) => unknown): void {
  detached(callAndCatch, call, onError)
}

function callAndCatch(call: () => unknown, onError: ((error: unknown) => unknown) | undefined): void {
  try {
    const result = call()
    if (isThenable(result)) void Promise.resolve(result).then(undefined, (error) => report(error, onError))
  } catch (error) {
    report(error, onError)
  }
}

function report(error: unknown, onError: ((error: unknown) => unknown) | undefined): void {
  if (onError) guarded(() => onError(error))
}
