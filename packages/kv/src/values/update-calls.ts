/**
 * Observes the function of an update, for three things that its result does not show:
 *
 * - An unused edit, as in `map.set('a', 1); return map`: values are immutable, so that edit is lost. An edit counts as
 *   unused if its result is neither returned nor read.
 * - A rewrite: `set` with the stored value returns the same state, but needs a new timestamp to win against an earlier
 *   concurrent write. It gets one unless the function itself has read that value, as in `set(Math.max(stored, 1))`.
 * - An edit of a copy instead of the function's argument: see `edited-copies.ts`.
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import type { ProblemLogger } from '@hearsay/runtime'
import { isThenable } from '@hearsay/runtime/internal'
import { type CopyEdits, editedCopies, NO_PARTS } from './edited-copies.ts'

/** Receives the findings about a call of an update function that has succeeded. */
export interface UpdateObserver {
  readonly logger: Pick<ProblemLogger, 'warn'>
  /** The function left an edit unused. */
  onUnused(): void
  /** The function returned its argument without writing any value again. */
  onUnchanged(input: object): void
  /** The function returned an edit of a copy. */
  onEditedCopy(input: object, output: object, edits: CopyEdits): void
}

/** Adds a pending edit that writes a stored value again. */
type Rewrite = (state: never) => object

/** One call of an update function. */
interface Call {
  /** The call that started this one, if it was still in progress. */
  parent: Call | undefined
  observer: UpdateObserver | undefined
  input: unknown
  /** The latest copy that an edit returned as it was, because the edit changed nothing in it. */
  unchangedCopy: object | undefined
  /** The stored values that the function has read. */
  reads: Set<object> | undefined
  /** Number of edit results that have not been read yet. */
  unusedCount: number
  /** The rewrites so far, each under the latest state of its chain of edits. */
  rewrites: Map<unknown, Rewrite[]> | undefined
  isFinished: boolean
}

/** The call that is executing synchronously. */
let running: Call | undefined

/** The call that the executing code belongs to, also after an `await`. Set only for calls that can rewrite. */
const context = new AsyncLocalStorage<Call>()
/** Number of calls in progress that use {@link context}. */
let contextCount = 0
let isDisableScheduled = false

function currentCall(): Call | undefined {
  const call = running ?? (contextCount > 0 ? context.getStore() : undefined)
  return call?.isFinished ? undefined : call
}

/** Records that the executing update function, if any, has read a stored value. */
export function noteRead(value: object): void {
  for (let call = currentCall(); call && !call.isFinished; call = call.parent) {
    call.reads ??= new Set()
    call.reads.add(value)
  }
}

/** Runs code that an update function may trigger but that is not part of it, such as the listeners of another key. */
export function outsideUpdates(run: () => void): void {
  const outer = running
  running = undefined
  try {
    run()
  } finally {
    running = outer
  }
}

/** The asynchronous calls in progress, by their input value. Used to attribute edits that follow an `await`. */
const suspended = new WeakMap<object, Set<Call>>()

/** The property under which an edit result returns its originating call. */
const ORIGIN = Symbol('origin')

const originOf = (value: object): Call | undefined => (value as { readonly [ORIGIN]?: Call })[ORIGIN]

/** Returns the call to warn if an edit of `value` stays unused. */
function callEditing(value: object): Call | undefined {
  if (running) return running
  const origin = originOf(value)
  if (origin && !origin.isFinished) return origin
  // Concurrent updates share their input value. If the edit could belong to several of them, ignore it to avoid a false
  // warning.
  const calls = suspended.get(value)
  const current = currentCall()
  if (current && calls?.has(current)) return current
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

/** Returns the edits that lead from a copy to `value`, or `undefined` if it does not derive from a copy. */
function copyEditsOf(value: object, isFromStore: boolean): CopyEdits | undefined {
  if (value === running?.input) return undefined
  return editedCopies.get(value) ?? (isFromStore && originOf(value)?.isFinished !== false ? NO_PARTS : undefined)
}

/**
 * Like {@link editResult}, for a type whose parts an outdated copy can lack.
 *
 * @param isFromStore Whether `from` derives from a read, as opposed to `empty()`.
 * @param parts The stored parts of `from` that the edit replaces or removes.
 */
export function partsEditResult<Value extends object>(
  from: object,
  result: Value,
  isFromStore: boolean,
  parts?: CopyEdits['parts'],
): Value {
  const previous = copyEditsOf(from, isFromStore)
  const watched = editResult(from, result)
  if (previous) editedCopies.set(watched, parts === undefined ? previous : { parts, previous })
  return watched
}

/** Returns `value`, as the result of an edit that changes nothing in it. */
export function unchangedResult<Value extends object>(value: Value, isFromStore: boolean): Value {
  const call = currentCall()
  if (call && copyEditsOf(value, isFromStore)) call.unchangedCopy = value
  return value
}

/**
 * Returns the result of an edit of `from`. Within an update, it is wrapped in a transparent proxy that detects reads.
 */
export function editResult<Value extends object>(from: object, result: Value): Value {
  const call = callEditing(from)
  if (call === undefined) return result
  const watched = new Proxy(result, new FirstRead<Value>(call))
  // Move the rewrites to the result, so that a function that inspects the result and returns `from` writes nothing.
  const rewrites = call.rewrites && call === currentCall() ? call.rewrites.get(from) : undefined
  if (rewrites) call.rewrites!.set(watched, rewrites).delete(from)
  return watched
}

/** Records that the executing update function, if any, has set the stored `value` again. Returns `state`. */
export function noteRewrite<State extends object>(
  state: State,
  value: object,
  rewrite: (state: State) => State,
): State {
  const call = currentCall()
  if (call === undefined) return state
  call.rewrites ??= new Map()
  const rewrites = call.rewrites.get(state) ?? []
  call.rewrites.set(state, rewrites)
  rewrites.push((result: State) => (call.reads?.has(value) ? result : rewrite(result)))
  return state
}

/** Returns `fn(input)`, as a native promise if it is asynchronous. */
function invoke<Input, Output>(
  fn: (input: Input) => Output | PromiseLike<Output>,
  input: Input,
): Output | Promise<Output> {
  const output = fn(input)
  // Promises from other realms and libraries are not instances of `Promise`.
  return isThenable(output) ? Promise.resolve(output) : output
}

/**
 * Returns `fn(input)`, as a native promise if it is asynchronous.
 *
 * @param observer Without it, edits are not observed.
 * @param appliesRewrites Whether the result includes its rewrites as pending edits.
 */
export function observeUpdate<Input, Output>(
  fn: (input: Input) => Output | PromiseLike<Output>,
  input: Input,
  observer: UpdateObserver | undefined,
  appliesRewrites: boolean,
): Output | Promise<Output> {
  const call: Call = {
    parent: currentCall(),
    observer,
    input,
    unchangedCopy: undefined,
    reads: undefined,
    unusedCount: 0,
    rewrites: undefined,
    isFinished: false,
  }
  const finish = (output: Output): Output => {
    call.isFinished = true
    // The output already counts as read, because `invoke` or promise resolution has accessed its `then` property.
    if (observer) report(call, observer, output as object)
    let result: unknown = output
    // mutant: apply-rewrites
    if (appliesRewrites) for (const rewrite of call.rewrites?.get(output) ?? []) result = rewrite(result as never)
    return result as Output
  }
  const outer = running
  let output: Output | Promise<Output> | undefined
  running = observer && call
  if (appliesRewrites) contextCount++
  try {
    output = appliesRewrites ? context.run(call, invoke<Input, Output>, fn, input) : invoke(fn, input)
    if (!(output instanceof Promise)) return finish(output)
  } finally {
    running = outer
    if (!(output instanceof Promise)) release(call, appliesRewrites)
  }
  const isTracked = observer && typeof input === 'object' && input !== null
  if (isTracked) suspended.set(input, (suspended.get(input) ?? new Set<Call>()).add(call))
  return output.then(finish).finally(() => {
    if (isTracked) suspended.get(input)!.delete(call)
    release(call, appliesRewrites)
  })
}

function report(call: Call, observer: UpdateObserver, output: object): void {
  const { input, unchangedCopy } = call
  if (call.unusedCount > 0) observer.onUnused()
  if (input === undefined || output === undefined) return
  if (output === input) return call.rewrites ? undefined : observer.onUnchanged(output)
  const edits = output === unchangedCopy ? (editedCopies.get(output) ?? NO_PARTS) : editedCopies.get(output)
  if (edits) observer.onEditedCopy(input as object, output, edits)
}

/** Ends a call, and drops its references, because timers and sockets that its function created keep it alive. */
function release(call: Call, usesContext: boolean): void {
  call.isFinished = true
  call.parent = call.observer = call.input = call.unchangedCopy = call.reads = call.rewrites = undefined
  if (!usesContext || --contextCount > 0 || isDisableScheduled) return
  // Before Node.js 24, an enabled `AsyncLocalStorage` slows down every promise in the process. Switching it is slow
  // too, so it is disabled once after each run of updates.
  isDisableScheduled = true
  process.nextTick(() => {
    isDisableScheduled = false
    if (contextCount === 0) context.disable()
  })
}
