/** Checks for the arguments that plain JavaScript can pass, and that a call does not take. */
import { noSuchOption, shown } from './options.ts'

/** Built-in objects that have no enumerable properties, and would therefore pass for empty options. */
const NOT_OPTIONS = [
  [AbortSignal, 'an AbortSignal'],
  [Date, 'a Date'],
  [Map, 'a Map'],
  [Set, 'a Set'],
  [Promise, 'a promise'],
  [Uint8Array, 'bytes'],
] as const

/**
 * Names the kind of a value that cannot hold options, or returns `undefined` if it can. The value itself is left out,
 * because it may be a secret.
 */
export function kindUnlessOptions(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined
  if (typeof value !== 'object') return `a ${typeof value}`
  if (value.constructor === Object) return undefined
  return Array.isArray(value) ? 'a list' : NOT_OPTIONS.find(([type]) => value instanceof type)?.[1]
}

/** Returns whether these are the arguments that a method of an array or a set, such as `forEach`, gives a callback. */
export const isIteration = (item: unknown, index: unknown, collection: unknown): boolean =>
  Array.isArray(collection) || ArrayBuffer.isView(collection)
    ? typeof index === 'number' && Object.is(Reflect.get(collection, index), item)
    : collection instanceof Set && Object.is(index, item)

/** In each check, `call` is the call as a user writes it, such as `key.watch()`. */
export interface ArgumentChecks {
  /** Returns the package's error. `problem` completes a sentence that begins with `call`, and gives the right call. */
  invalidCall(call: string, problem: string): Error
  /** Throws unless `options` is absent or can hold options. `usage` is the right call. */
  assertOptionsObject(call: string, options: unknown, usage: string): void
  /** Like `assertOptionsObject`, and also throws if an option is set that is not in `known`. */
  assertKnownOptions(call: string, options: unknown, known: readonly string[], usage?: string): void
  /** Throws unless `surplus`, the argument after the last one that the call takes, is `undefined`. */
  assertNoSurplus(call: string, surplus: unknown, remedy: string): void
}

/** Returns the checks of a package, which throw the errors that `toError` creates. */
export function argumentChecks(toError: (message: string) => Error): ArgumentChecks {
  const invalidCall = (call: string, problem: string): Error => toError(`${call} ${problem}`)
  const notOptions = (call: string, kind: string, usage: string): Error =>
    invalidCall(call, `got ${kind} in the place of its options: use ${usage}`)
  return {
    invalidCall,
    assertOptionsObject(call, options, usage) {
      const kind = kindUnlessOptions(options)
      if (kind) throw notOptions(call, kind, usage)
    },
    assertKnownOptions(call, options, known, usage) {
      const kind = kindUnlessOptions(options)
      if (kind) throw notOptions(call, kind, usage ?? `{ ${known.join(', ')} }`)
      for (const name in options as object)
        if (!known.includes(name) && Object.hasOwn(options as object, name) && Object(options)[name] !== undefined)
          throw invalidCall(call, `got ${shown(name)}: ${noSuchOption(name, known)}`)
    },
    assertNoSurplus(call, surplus, remedy) {
      if (surplus !== undefined) throw invalidCall(call, `got an argument that it does not take: ${remedy}`)
    },
  }
}

/**
 * Returns why a call of `definition.for()` would give two different ids the same name, or `undefined` if it would not.
 *
 * @param previousId The id from which the definition itself was derived, if any.
 */
export function idProblem(previousId: unknown, id: unknown, surplus: unknown, collection: unknown): string | undefined {
  if (surplus !== undefined && !isIteration(id, surplus, collection)) return 'takes one id: use `.for(a).for(b)`'
  // Otherwise `.for('a/b').for('c')` and `.for('a').for('b/c')` would be the same.
  if (typeof previousId === 'string' && previousId.includes('/'))
    return `cannot follow the id ${shown(previousId)}, because only the last id may contain a slash: use \`.for(encodeURIComponent(a)).for(b)\``
  if (Number.isInteger(id) && !Number.isSafeInteger(id))
    return `got the id ${id}, which may have been rounded: keep large ids as strings`
  return undefined
}
