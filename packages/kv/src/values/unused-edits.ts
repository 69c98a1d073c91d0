/**
 * Detects `map.set('a', 1); return map` in the function of an update: values are immutable, so that edit is lost. An edit counts as unused
 * if its result is neither returned nor read. A function that inspects a result and then decides against it has used it.
 */

/** One call of an update's function. */
interface Call {
  /** Results of its edits that nothing has read yet. */
  readonly unused: Set<object>
}

/** The call that is executing synchronously. */
let running: Call | undefined

/** The asynchronous calls in progress, by the value that they were given. It attributes the edits that follow an `await`. */
const suspended = new WeakMap<object, Set<Call>>()

/** The call in which each result was made. */
const origins = new WeakMap<object, Call>()

function callEditing(value: object): Call | undefined {
  const call = running ?? origins.get(value)
  if (call) return call
  // Concurrent updates share their input. Missing an edit is better than blaming the wrong update.
  const calls = suspended.get(value)
  return calls?.size === 1 ? calls.values().next().value : undefined
}

/**
 * Registers the result of an edit of `from`, and returns it. Outside of an update it does nothing.
 *
 * @param fields Every use of the result reads at least one of these.
 */
export function editResult<Value extends object>(from: object, result: Value, fields: readonly (keyof Value)[]): Value {
  const call = callEditing(from)
  if (call === undefined) return result
  call.unused.add(result)
  if (running === undefined) origins.set(result, call)
  for (const field of fields) {
    const value = result[field]
    const get = (): unknown => {
      call.unused.delete(result)
      return value
    }
    Object.defineProperty(result, field, { get })
  }
  return result
}

/** Promises of other realms and libraries are not instances of `Promise`. */
const isThenable = <T>(value: T | PromiseLike<T>): value is PromiseLike<T> =>
  typeof (value as PromiseLike<T> | undefined)?.then === 'function'

/** Returns `fn(input)`, as a native promise if it is asynchronous. Calls `onUnused` if `fn` succeeded and left an edit unused. */
export function checkingEdits<Input, Output>(
  fn: (input: Input) => Output | PromiseLike<Output>,
  input: Input,
  onUnused: () => void,
): Output | Promise<Output> {
  const call: Call = { unused: new Set() }
  const finish = (output: Output): Output => {
    call.unused.delete(output as object)
    if (call.unused.size > 0) onUnused()
    return output
  }
  const outer = running
  let output: Output | PromiseLike<Output>
  running = call
  try {
    output = fn(input)
  } finally {
    running = outer
  }
  if (!isThenable(output)) return finish(output)
  if (typeof input !== 'object' || input === null) return Promise.resolve(output).then(finish)
  const calls = suspended.get(input) ?? new Set<Call>()
  suspended.set(input, calls.add(call))
  return Promise.resolve(output)
    .finally(() => calls.delete(call))
    .then(finish)
}
