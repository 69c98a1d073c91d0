/**
 * Compile-time checks that state, arguments and results can be sent. A type is rejected only if none of its values is
 * plain data. The values themselves are checked at run time.
 */
import type { PlainValue } from '@hearsay/encoding/plain-data'

/** Nesting depth from which every type is accepted, which ends the check of a recursive type. */
type MaxDepth = 8

/** Plain data with built-in methods, which satisfies interfaces such as `Iterable` and `ArrayBufferView`. */
type BuiltIn = never[] | string | number | bigint | Date | ReturnType<typeof Buffer.alloc>

/** The properties that a value must have itself. The others are inherited by every object, or by arrays. */
type OwnName<T> = Exclude<keyof T, keyof typeof Object.prototype | typeof Symbol.iterator>

/** Those of the properties `Name` that are required and cannot be plain data. */
type InvalidNames<T, Name extends keyof T, Path extends unknown[]> = Name extends unknown
  ? Record<never, never> extends Pick<T, Name>
    ? never
    : true extends MayBePlain<T[Name], [...Path, unknown]>
      ? never
      : Name
  : never

type IsNever<T> = [T] extends [never] ? true : false

/** Includes `true` if some member of the union `T` has a plain value. Any array does, because it can be empty. */
type MayBePlain<T, Path extends unknown[] = []> = Path['length'] extends MaxDepth
  ? true
  : [T] extends [PlainValue]
    ? true
    : // biome-ignore lint/complexity/noBannedTypes: covers functions and constructors of every signature
      T extends Function | symbol
      ? false
      : T extends readonly unknown[]
        ? IsNever<InvalidNames<T, keyof T & `${number}`, Path>>
        : T extends PlainValue
          ? true
          : [Extract<BuiltIn, T>] extends [never]
            ? IsNever<InvalidNames<T, OwnName<T>, Path>>
            : true

/** No actual type gets the verdict `generic`, but the compiler considers it while `T` has type parameters. */
type Verdict<T, Plain, Other> = true extends MayBePlain<T> ? Plain : true extends MayBePlain<T> ? 'generic' : Other

/** The arguments and result of each method. */
type Sent<M> = {
  [Name in keyof M]: M[Name] extends (state: never, ...args: infer A) => infer R ? [A, Awaited<R>] : never
}

/** `State` if it must be plain data, or `null` if the option names in `Given` include `snapshot`, `save` or `host`. */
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
