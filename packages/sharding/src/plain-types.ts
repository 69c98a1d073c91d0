/**
 * Compile-time checks that state, arguments and results can be sent. They constrain the name parameter, because on the
 * options they would disturb the inference of parameter types.
 */
import type { PlainData } from '@hearsay/encoding/plain-data'

/** No actual type gets the verdict `generic`, but the compiler considers it while `T` has type parameters. */
type Verdict<T> = unknown extends PlainData<T> ? 'plain' : unknown extends PlainData<T> ? 'generic' : 'other'

/**
 * `Otherwise` unless `T` is plain data. A conditional type would reject all generic code. A lookup with an undecided
 * key requires the intersection of the properties instead, which is `any`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` absorbs the other properties in an intersection
type Unless<T, Otherwise> = { plain: unknown; other: Otherwise; generic: any }[Verdict<T>]

type Sent<M> = {
  [Name in keyof M]: M[Name] extends (state: never, ...args: infer A) => infer R ? [A, Awaited<R>] : never
}

/** A state that is not plain data needs another way to move. `Given` are the names of the options. */
export type PlainState<State, Given> = Unless<
  [Given & ('snapshot' | 'save' | 'host')] extends [never] ? State : null,
  { readonly 'a state that is not plain data needs snapshot and restore': never }
>

export type PlainMethods<M> = Unless<Sent<M>, { readonly 'arguments and results of methods must be plain data': never }>
