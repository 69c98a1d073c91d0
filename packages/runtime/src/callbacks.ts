/** Calls application callbacks so that their exceptions and rejections cannot crash the process. */
import { detached } from './async-context.ts'
import { isThenable } from './thenable.ts'

/**
 * Calls a callback in an empty async context without awaiting it. Exceptions and rejections are passed to `onError`. Never throws, even
 * if `onError` does. Returns the callback's result, or `undefined` if it threw.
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

const FILTER: unique symbol = Symbol.for('hearsay.listener.filter')

/**
 * Declares which events a listener needs, so that an emitter can skip the others without entering an async context. An emitter may
 * ignore the filter. `filter` must not throw.
 */
export const filtered = <Event>(
  filter: (event: Event) => boolean,
  listener: (event: Event) => void,
): ((event: Event) => void) => Object.assign(listener, { [FILTER]: filter })

/** Returns false if the listener is {@link filtered} and does not need the event. */
export const isInterested = (listener: object, event: unknown): boolean =>
  (listener as { readonly [FILTER]?: (event: unknown) => boolean })[FILTER]?.(event) ?? true
