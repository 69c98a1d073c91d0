/** Which entries an update function has iterated over. Iteration is in sorted order, so the last name tells. */
import { KvError } from '../types/errors.ts'
import type { ChunkedMap } from './chunked-map.ts'
import { isBefore, type SortKey } from './sorted-slots.ts'

/** The progress of one iteration over a map or a set. */
export interface Iteration {
  readonly parts: ChunkedMap<{ readonly isVisible: boolean }>
  readonly keyOf: (name: string) => SortKey
  /** The name of the latest entry that the function has received. */
  last: string | undefined
}

interface Iterating {
  iterations: Iteration[] | undefined
}

/** Records an iteration in the order of `keyOf`. The caller advances `last`. */
export function beginIteration(
  call: Iterating,
  parts: Iteration['parts'],
  keyOf: Iteration['keyOf'] = String,
): Iteration {
  const iteration: Iteration = { parts, keyOf, last: undefined }
  call.iterations ??= []
  call.iterations.push(iteration)
  return iteration
}

/** Returns a matching version of an entry that an iteration has yielded, if there is one. */
export function findIterated<P>(call: Iterating, name: string, matches: (part: P) => boolean): P | undefined {
  for (const { parts, keyOf, last } of call.iterations ?? []) {
    if (last === undefined || isBefore(keyOf(last), keyOf(name))) continue
    const part = parts.get(name)
    if (part?.isVisible && matches(part as P)) return part as P
  }
  return undefined
}

/**
 * The error for a write without `ttlMs` of an expiring entry that was only iterated over. The function may have used the
 * entry's value, or merely counted it.
 */
export const unstatedDeadline = (write: string, toKeep: string, toClear: string): KvError =>
  new KvError(
    'VALUE_INVALID',
    `${write} expires, and the update function has only iterated over it, so it must say what becomes of the deadline. To keep it, ${toKeep}. To remove it, write ${toClear}. For a new one, pass { ttlMs }.`,
  )
