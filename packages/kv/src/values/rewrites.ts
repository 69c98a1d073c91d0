/**
 * Rewrites: writes of the value that is already stored. They need a new timestamp, to win against a concurrent write.
 * `set` returns the same state for them, so they are noted beside that state until the store receives it.
 */

type Rewrite = (state: never) => object

const noted = new WeakMap<object, Map<string, Rewrite>>()

/** Notes the rewrite of a part, and returns `state`. */
export function noteRewrite<State extends object>(state: State, part: string, rewrite: (state: State) => State): State {
  noted.set(state, (noted.get(state) ?? new Map<string, Rewrite>()).set(part, rewrite))
  return state
}

/** Carries the rewrites of a state over to the result of an edit, and returns that. */
export function inheritRewrites<State extends object>(from: object, result: State): State {
  const rewrites = noted.get(from)
  if (rewrites) noted.set(result, rewrites)
  return result
}

export const forgetRewrites = (state: unknown): void => void noted.delete(state as object)

/** Returns the state with its rewrites as pending edits. */
export function withRewrites<State>(state: State): State {
  let result: unknown = state
  // mutant: apply-rewrites
  for (const rewrite of noted.get(state as object)?.values() ?? []) result = rewrite(result as never)
  return result as State
}
