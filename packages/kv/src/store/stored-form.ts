/**
 * An update function gets the output of the key's schema, but its result is stored as the schema's input. The parts
 * that it has not changed must therefore keep their stored form, or transforms would apply again, and the fields that
 * the schema omits would be lost.
 */
import { inspect, isDeepStrictEqual } from 'node:util'

type Fields = Readonly<Record<string, unknown>>

const hasFields = (value: unknown): value is Fields => Object.prototype.toString.call(value) === '[object Object]'

const contentsOf = (value: unknown): string =>
  inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null })

/** Returns `stored` with the changes that turn `output`, the schema's output for it, into `result`. */
export function withChanges(stored: unknown, output: unknown, result: unknown): unknown {
  if (isDeepStrictEqual(output, result)) return stored
  if (hasFields(stored) && hasFields(output) && hasFields(result)) return withChangedFields(stored, output, result)
  if (Array.isArray(stored) && Array.isArray(output) && Array.isArray(result) && stored.length === output.length)
    return withChangedElements(stored, output, result)
  return result
}

function withChangedFields(stored: Fields, output: Fields, result: Fields): Fields {
  const storedFields = new Map(Object.entries(stored))
  const omitted = [...storedFields].filter(([name]) => !Object.hasOwn(output, name))
  const shown = Object.entries(result).map(([name, value]) => [
    name,
    Object.hasOwn(output, name) ? withChanges(storedFields.get(name), output[name], value) : value,
  ])
  return Object.fromEntries([...omitted, ...shown])
}

/**
 * An element continues an equal one, or else the one at its index, if the list has kept its length and that is gone.
 */
function withChangedElements(stored: unknown[], output: unknown[], result: unknown[]): unknown[] {
  const unclaimed = new Map<string, number[]>()
  for (let index = output.length - 1; index >= 0; index--) {
    const contents = contentsOf(output[index])
    const indexes = unclaimed.get(contents) ?? []
    indexes.push(index)
    unclaimed.set(contents, indexes)
  }
  const origins = result.map((element) => unclaimed.get(contentsOf(element))?.pop())
  const claimed = new Set(origins)
  return result.map((element, index) => {
    const origin = origins[index] ?? (result.length === output.length && !claimed.has(index) ? index : undefined)
    return origin === undefined ? element : withChanges(stored[origin], output[origin], element)
  })
}
