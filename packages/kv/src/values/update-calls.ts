/**
 * Observes the function of an update, for two things that its result does not show:
 *
 * - An unused edit, as in `map.set('a', 1); return map`: values are immutable, so that edit is lost. An edit counts as
 *   unused if its result is neither returned nor read.
 * - A rewrite: `set` returns the same state for the value that is already stored, but the write needs a new timestamp,
 *   to win against an earlier concurrent one.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { types } from 'node:util'

/** Adds a pending edit that writes a stored value again. */
type Rewrite = (state: never) => object

/** One call of an update function. */
interface Call {
  readonly number: number
  /** Number of edit results that have not been read yet. */
  unusedCount: number
  /** The rewrites so far, each under the latest state of its chain of edits. */
  rewrites: Map<unknown, Rewrite[]> | undefined
  isFinished: boolean
}

let callCount = 0

/** The number of the latest call. A value that was read at this number or later may have been read by that call. */
export const latestCallNumber = (): number => callCount

/** The call that is executing synchronously. */
let running: Call | undefined

/** The call of an `async` function, also after an `await`. */
const context = new AsyncLocalStorage<Call>()
let followedCount = 0

/** The asynchronous calls in progress, by their input value. Used to attribute edits that follow an `await`. */
const suspended = new WeakMap<object, Set<Call>>()

/** The property under which an edit result returns its originating call. */
const ORIGIN = Symbol('origin')

function callEditing(value: object): Call | undefined {
  if (running) return running
  const origin = (value as { readonly [ORIGIN]?: Call })[ORIGIN]
  if (origin && !origin.isFinished) return origin
  // Concurrent updates share their input value. If the edit could belong to several of them, ignore it to avoid a false
  // warning, or a write that another update has declined.
  const calls = suspended.get(value)
  const followed = calls && context.getStore()
  if (followed && calls.has(followed)) return followed
  return calls?.size === 1 ? calls.values().next().value : undefined
}

/**
 * A proxy handler that records the first property read. Defining accessors on the result instead would double the cost
 * of an update.
 */
class FirstRead<Value extends object> implements ProxyHandler<Value> {
  readonly #call: Call
  #isRead = false

  constructor(call: Call) {
    this.#call = call
    call.unusedCount++
  }

  get(result: Value, property: string | symbol): unknown {
    if (property === ORIGIN) return this.#call
    if (!this.#isRead) this.#call.unusedCount--
    this.#isRead = true
    return result[property as keyof Value]
  }
}

/**
 * Returns the result of an edit of `from`. Within an update, it is wrapped in a transparent proxy that detects reads.
 */
export function editResult<Value extends object>(from: object, result: Value): Value {
  const call = callEditing(from)
  if (call === undefined) return result
  const watched = new Proxy(result, new FirstRead<Value>(call))
  // The rewrites move, so that a function that inspects the result and returns `from` writes nothing.
  const rewrites = call.rewrites?.get(from)
  if (rewrites) call.rewrites!.set(watched, rewrites).delete(from)
  return watched
}

/**
 * Notes a rewrite in the update that is editing `state`, and returns `state`. A value that is read while
 * the update runs is not rewritten: `set(Math.max(stored, 1))` only keeps what it found, and must not undo a
 * concurrent write.
 */
export function noteRewrite<State extends object>(
  state: State,
  value: { readonly readAtCall: number },
  rewrite: (state: State) => State,
): State {
  const call = callEditing(state)
  if (call === undefined) return state
  call.rewrites ??= new Map()
  const rewrites = call.rewrites.get(state) ?? []
  call.rewrites.set(state, rewrites)
  // A value from another copy of this package has no `readAtCall`.
  rewrites.push((result: State) => (value.readAtCall < call.number ? rewrite(result) : result))
  return state
}

/**
 * Detects promises by their `then` method, because those from other realms and libraries are not instances of
 * `Promise`.
 */
const isThenable = <T>(value: T | PromiseLike<T>): value is PromiseLike<T> =>
  typeof (value as PromiseLike<T> | undefined)?.then === 'function'

async function follow<Output>(call: Call, run: () => Output | PromiseLike<Output>): Promise<Output> {
  followedCount++
  try {
    return await context.run(call, run)
  } finally {
    // Before Node.js 24, an enabled `AsyncLocalStorage` slows down every promise in the process.
    if (--followedCount === 0) context.disable()
  }
}

/**
 * Returns `fn(input)`, as a native promise if it is asynchronous.
 *
 * @param onUnused Called if `fn` succeeded and left an edit unused. Without it, edits are not observed.
 * @param appliesRewrites Whether the result includes its rewrites as pending edits.
 */
export function observeUpdate<Input, Output>(
  fn: (input: Input) => Output | PromiseLike<Output>,
  input: Input,
  onUnused: (() => void) | undefined,
  appliesRewrites: boolean,
): Output | Promise<Output> {
  const call: Call = { number: ++callCount, unusedCount: 0, rewrites: undefined, isFinished: false }
  const finish = (output: Output): Output => {
    call.isFinished = true
    // The output already counts as read, because its `then` property was accessed, either below or by promise
    // resolution.
    if (call.unusedCount > 0) onUnused?.()
    let result: unknown = output
    // mutant: apply-rewrites
    if (appliesRewrites) for (const rewrite of call.rewrites?.get(output) ?? []) result = rewrite(result as never)
    return result as Output
  }
  const outer = running
  let output: Output | PromiseLike<Output>
  running = onUnused && call
  try {
    output = appliesRewrites && types.isAsyncFunction(fn) ? follow(call, () => fn(input)) : fn(input)
  } finally {
    running = outer
  }
  if (!isThenable(output)) return finish(output)
  if (!onUnused || typeof input !== 'object' || input === null) return Promise.resolve(output).then(finish)
  const calls = suspended.get(input) ?? new Set<Call>()
  suspended.set(input, calls.add(call))
  return Promise.resolve(output)
    .finally(() => calls.delete(call))
    .then(finish)
}
