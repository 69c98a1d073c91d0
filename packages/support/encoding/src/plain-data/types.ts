/**
 * Compile-time checks for plain data. Unlike `PlainValue` itself, they accept types that are declared as interfaces.
 */
import type { PlainValue } from './values.ts'

/**
 * `T` with `never` in place of each function and symbol in it. Maps, sets and class instances are caught by their
 * methods.
 */
type PlainParts<T> = unknown extends T
  ? T
  : // biome-ignore lint/suspicious/noConfusingVoidType: a request without a body or an answer is declared with void
    T extends PlainValue | undefined | void
    ? T
    : // biome-ignore lint/complexity/noBannedTypes: covers functions and constructors of every signature
      T extends Function | symbol
      ? never
      : T extends readonly (infer Item)[]
        ? readonly PlainParts<Item>[]
        : { readonly [Name in keyof T]: PlainParts<T[Name]> }

/** An uninhabited marker type whose name appears in the compiler error for a type that is not plain data. */
interface MustBePlainData {
  readonly 'functions, Map, Set and class instances are not plain data': never
}

/**
 * A constraint that accepts plain data, including types declared as interfaces: `<T extends PlainData<T>>`. It rejects
 * a type that contains a function, a `Map`, a `Set` or a class instance with methods. Parts of type `unknown` are only
 * checked at run time.
 */
export type PlainData<T> = [T] extends [PlainParts<T>] ? unknown : MustBePlainData

/** The type of an argument that must be plain data, and so not `undefined`. */
export type PlainArgument<T> = T & PlainData<T> & (NonNullable<unknown> | null)
