/** Compile-time checks that state, arguments and results can be sent. */
import type { PlainData } from '@hearsay/encoding/plain-data'

/** No actual type gets the verdict `generic`, but the compiler considers it while `T` has type parameters. */
type Verdict<T, Plain, Other> = unknown extends PlainData<T> ? Plain : unknown extends PlainData<T> ? 'generic' : Other

/** An `Iterable` may be an array. */
type Unlisted<T> = T extends readonly unknown[] ? T : never[] extends T ? null : T

type Sent<M> = {
  [Name in keyof M]: M[Name] extends (state: never, ...args: infer A) => infer R
    ? [Unlisted<A[number]>, Unlisted<Awaited<R>>]
    : never
}

/** The state, unless it has another way to move or the member holds none. `Given` are the names of the options. */
type Moved<State, Given> = [Given & ('snapshot' | 'save' | 'host')] extends [never] ? State : null

/**
 * `string`, unless something is not plain data. The check is on the name, because on the options it would disturb the
 * inference of parameter types. It is a lookup, because a conditional type would reject all generic code.
 */
export type CheckedName<State, M, Given> = {
  plain: string
  state: { readonly 'a state that is not plain data needs snapshot and restore': never }
  methods: { readonly 'arguments and results of methods must be plain data': never }
  // biome-ignore lint/suspicious/noExplicitAny: an undecided key requires the intersection of all properties
  generic: any
}[Verdict<Sent<M>, Verdict<Moved<State, Given>, 'plain', 'state'>, 'methods'>]
