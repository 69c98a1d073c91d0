/** Detects a function of `key.update` that returns the result of an edit, as `(list) => list.pop()` does. */
import { shown } from '@hearsay/runtime/internal'
import { KvError } from '../types/errors.ts'
import { hasChanged } from '../values/own-copies.ts'

/** The arrays that `splice`, `sort` or `reverse` has returned for an array in the argument of an update function. */
const resultsOfEdits = new WeakSet<object>()

const marking = (method: (this: unknown[], ...args: never[]) => unknown[]): PropertyDescriptor => ({
  value(this: unknown[], ...args: never[]): unknown[] {
    const result = method.apply(this, args)
    resultsOfEdits.add(result)
    return result
  },
})

/** A hidden method for the arrays of an argument, because what `splice` returns looks like a result of `slice`. */
const SPLICE = marking(Array.prototype.splice)

/** More hidden methods, because a list that is in order already looks unchanged after them. */
const REORDERING: PropertyDescriptorMap = {
  sort: marking(Array.prototype.sort),
  reverse: marking(Array.prototype.reverse),
}

/**
 * Number of arrays, outermost first, that get {@link REORDERING}, which costs more than decoding a short array. In the
 * others, only a change of order is noticed.
 */
const REORDERING_ARRAYS = 64

/** Lists the objects in a function's argument, outermost first, and gives its arrays the hidden methods. */
export function trackParts(argument: unknown): object[] {
  const parts: object[] = []
  const add = (value: unknown): void => void (typeof value === 'object' && value !== null && parts.push(value))
  let arrayCount = 0
  add(argument)
  for (const part of parts)
    if (Array.isArray(part)) {
      if (arrayCount++ < REORDERING_ARRAYS) Object.defineProperties(part, REORDERING)
      for (const item of Object.defineProperty(part, 'splice', SPLICE)) add(item)
    } else if (!(part instanceof Uint8Array)) for (const name in part) add((part as never)[name])
  return parts
}

/** Like `Object.values(part).includes(child)`, without an array for each part of a large value. */
function hasChild(part: object, child: unknown): boolean {
  if (Array.isArray(part)) return part.includes(child)
  if (!(part instanceof Uint8Array)) for (const name in part) if ((part as never)[name] === child) return true
  return false
}

/** Whether a function has edited its argument, the first of `parts`, and returned a piece of it or a primitive. */
function isResultOfEdit(result: unknown, stored: Uint8Array, parts: readonly object[]): boolean {
  if (parts.length === 0 || result === parts[0]) return false
  if (typeof result !== 'object' || result === null) return hasChanged(parts[0]!, stored)
  if (resultsOfEdits.has(result)) return true
  // A new object is in the argument only if the function has assigned it.
  return parts.includes(result) ? hasChanged(parts[0]!, stored) : parts.some((part) => hasChild(part, result))
}

/** Throws VALUE_INVALID if a function has returned the result of an edit instead of the edited value. */
export function assertChangeReturned(
  name: string,
  stored: Uint8Array,
  parts: readonly object[],
  result: unknown,
): void {
  if (!isResultOfEdit(result, stored, parts)) return
  throw new KvError(
    'VALUE_INVALID',
    `${shown(name)}: nothing was written, because the update function edited its argument, and returned a primitive, a part of it or what it removed. Return the changed value: (list) => { list.splice(1, 1); return list }. To store only that part, return a copy of it.`,
  )
}
