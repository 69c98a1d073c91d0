/** Helpers for promises that callers need not await, and for abort signals with many callbacks. */
import { brandValue } from '../host/copies.ts'
import { textProperty } from './thrown.ts'

/**
 * Marks a promise as handled, so that it causes no unhandled rejection if nobody awaits it. Returns the same promise.
 */
export function droppable<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {})
  return promise
}

/**
 * The reason with which a call that has settled cancels its surplus requests. They resolve with it, because an error
 * that nobody sees would cost more than the request.
 */
export const NOT_NEEDED: unique symbol = Symbol.for('hearsay.notNeeded')

/** Cancels the requests of one call. Creating an `AbortSignal` and listening to it costs more than a request. */
export class Cancellation {
  static {
    brandValue(Cancellation, 'Cancellation')
  }

  aborted = false
  reason: unknown
  readonly #callbacks: ((() => void) | undefined)[] = []
  #controller: AbortController | undefined

  /** A signal that follows this object, for code that needs a real one. Its reason is never {@link NOT_NEEDED}. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.aborted) this.#abortSignal()
    return this.#controller.signal
  }

  abort(reason: unknown): void {
    if (this.aborted) return
    this.aborted = true
    this.reason = reason
    for (const callback of this.#callbacks) callback?.()
    this.#abortSignal()
  }

  /** See {@link whenAborted}. */
  listen(callback: () => void): () => void {
    const index = this.#callbacks.push(callback) - 1
    return () => {
      this.#callbacks[index] = undefined
    }
  }

  #abortSignal(): void {
    this.#controller?.abort(this.reason === NOT_NEEDED ? 'the response is no longer needed' : this.reason)
  }
}

/** The callbacks of each signal. They share one listener, since Node.js warns when a signal has more than ten. */
const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>()

/**
 * Calls `callback` when `signal` aborts; the signal must not be aborted yet. Returns a function that removes the
 * callback.
 */
export function whenAborted(signal: AbortSignal | Cancellation, callback: () => void): () => void {
  if (signal instanceof Cancellation) return signal.listen(callback)
  const callbacks = callbacksOf.get(signal) ?? new Set()
  if (callbacks.size === 0) {
    callbacksOf.set(signal, callbacks)
    signal.addEventListener('abort', callAll, { once: true })
  }
  callbacks.add(callback)
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) signal.removeEventListener('abort', callAll)
  }
}

/**
 * Settles like `promise`, unless one of the signals aborts first. In that case it rejects with the signal's reason, and
 * a later rejection of `promise` is ignored. Without a promise, it waits until a signal aborts.
 */
export function unlessAborted<T>(promise: Promise<T> | undefined, ...signals: readonly AbortSignal[]): Promise<T> {
  return new Promise((resolve, reject) => {
    const stops: (() => void)[] = []
    const stop = (): void => {
      for (const remove of stops) remove()
    }
    const abort = (signal: AbortSignal): void => {
      stop()
      reject(signal.reason)
    }
    const aborted = signals.find((signal) => signal.aborted)
    if (aborted) abort(aborted)
    else for (const signal of signals) stops.push(whenAborted(signal, () => abort(signal)))
    promise?.then(resolve, reject).finally(stop)
  })
}

function callAll(this: AbortSignal): void {
  const callbacks = callbacksOf.get(this)
  for (const callback of [...(callbacks ?? [])]) callback()
  callbacks?.clear()
}

/**
 * Runs an operation, and suppresses the unhandled rejection for errors that `mayDrop` accepts. The error's stack is
 * replaced with that of the caller. A synchronous exception from `run` indicates a programming error.
 */
export function droppableIf<T>(mayDrop: (error: unknown) => boolean, run: () => Promise<T>): Promise<T> {
  let running: Promise<T> | undefined
  running = (async () => {
    try {
      return await run()
    } catch (error) {
      // Capture the stack before adding a handler: V8 builds async stack traces only through promises with a single
      // reaction.
      restack(error)
      if (running && mayDrop(error)) droppable(running)
      throw error
    }
  })()
  return running
}

/** The codes with which calls reject because their signal aborted, or because their owner was closed. */
const CANCELLATION_CODES: readonly unknown[] = ['ABORTED', 'CLOSED', 'STOPPED']

/**
 * Runs an operation that may be started without being awaited. An abort or a close then causes no unhandled rejection,
 * and any other failure does. The error is passed on unchanged, since it may be the application's own abort reason.
 *
 * @param ownCode A further code that means cancellation for this operation.
 */
export function cancellable<T>(signal: AbortSignal | undefined, run: () => Promise<T>, ownCode?: string): Promise<T> {
  const result = run().catch((error: unknown) => {
    const code = textProperty(error, 'code') ?? ''
    if ((signal?.aborted && error === signal.reason) || CANCELLATION_CODES.includes(code) || code === ownCode)
      droppable(result)
    throw error
  })
  return result
}

/** Replaces the stack of an error with that of the caller. */
function restack(error: unknown): void {
  try {
    if (error instanceof Error) Error.captureStackTrace?.(error, restack)
  } catch {
    // An application can throw a frozen error, or a revoked proxy.
  }
}

/**
 * Returns a rejected promise with which to resolve an operation's `promise`. Behaves like {@link droppableIf}, but
 * allocates nothing for operations that succeed.
 */
export async function droppableFailure(error: Error, mayDrop: boolean, promise: Promise<unknown>): Promise<never> {
  // V8 needs two microtask turns to link `promise` to this one, so that the async stack trace includes the awaiting
  // caller.
  await undefined
  await undefined
  restack(error)
  if (mayDrop) droppable(promise)
  throw error
}
