/**
 * Detects `map.set('a', 1); return map` in the function of an update: values are immutable, so that edit is lost. An
 * edit counts as unused if its result is neither returned nor read. A function that inspects a result and then decides
 * against it has used it.
 */
import { forgetRewrites, inheritRewrites, withRewrites } from './rewrites.ts'

/** One call of an update function. */
interface Call {
  /** Number of edit results that have not been read yet. */
  unusedCount: number
}

/** The call that is executing synchronously. */
let running: Call | undefined

/** The asynchronous calls in progress, by their input value. Used to attribute edits that follow an `await`. */
const suspended = new WeakMap<object, Set<Call>>()

/** The originating call of each edit result that was created after an `await`. */
const origins = new WeakMap<object, Call>()

function callEditing(value: object): Call | undefined {
  const call = running ?? origins.get(value)
  if (call) return call
  // Concurrent updates share their input value. If the edit could belong to several of them, ignore it to avoid a false
  // warning.
  const calls = suspended.get(value)
  return calls?.size === 1 ? calls.values().next().value : undefined
}

/**
 * A proxy handler that records the first property read. Defining accessors on the result instead would double the cost
 * of an update.
 */
class FirstRead<Value extends object> implements ProxyHandler<Value> {
  #call: Call | undefined

  constructor(call: Call) {
    this.#call = call
    call.unusedCount++
  }

  get(result: Value, property: string | symbol): unknown {
    if (this.#call) this.#call.unusedCount--
    this.#call = undefined
    return result[property as keyof Value]
  }
}

/**
 * Returns the result of an edit of `from`. Within an update, it is wrapped in a transparent proxy that detects reads.
 */
export function editResult<Value extends object>(from: object, result: Value): Value {
  const call = callEditing(from)
  if (call === undefined) return inheritRewrites(from, result)
  const watched = new Proxy(result, new FirstRead<Value>(call))
  if (running === undefined) origins.set(watched, call)
  return inheritRewrites(from, watched)
}

/**
 * Detects promises by their `then` method, because those from other realms and libraries are not instances of
 * `Promise`.
 */
const isThenable = <T>(value: T | PromiseLike<T>): value is PromiseLike<T> =>
  typeof (value as PromiseLike<T> | undefined)?.then === 'function'

/**
 * Returns `fn(input)`, with its rewrites applied, as a native promise if it is asynchronous.
 *
 * @param onUnused Called if `fn` succeeded and left an edit unused. Without it, edits are not tracked.
 */
export function checkingEdits<Input, Output>(
  fn: (input: Input) => Output | PromiseLike<Output>,
  input: Input,
  onUnused: (() => void) | undefined,
): Output | Promise<Output> {
  const call: Call = { unusedCount: 0 }
  const finish = (output: Output): Output => {
    // The output already counts as read, because its `then` property was accessed, either below or by promise
    // resolution.
    if (call.unusedCount > 0) onUnused?.()
    return withRewrites(output)
  }
  const outer = running
  forgetUnlessInUse(input)
  running = onUnused && call
  try {
    const output = fn(input)
    if (!isThenable(output)) return finish(output)
    if (!onUnused || typeof input !== 'object' || input === null) return Promise.resolve(output).then(finish)
    const calls = suspended.get(input) ?? new Set<Call>()
    suspended.set(input, calls.add(call))
    return Promise.resolve(output)
      .then(finish)
      .finally(() => {
        calls.delete(call)
        forgetUnlessInUse(input)
      })
  } finally {
    running = outer
    forgetUnlessInUse(input)
  }
}

/** Readers and later updates share the input of an update, and must not repeat its rewrites. */
export function forgetUnlessInUse(input: unknown): void {
  if (!suspended.get(input as object)?.size) forgetRewrites(input)
}
