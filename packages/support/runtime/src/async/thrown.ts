/**
 * Reads thrown values. An application can throw anything, and `String(value)`, `value.code` and even `instanceof` throw
 * for some values, such as an object without a prototype or a revoked proxy. These functions never throw.
 */

const UNREADABLE = 'a value that cannot be converted to text'

function attempt<T>(read: () => T, fallback: T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}

/** Like `value instanceof type`, but returns false instead of throwing. */
export const isInstance = <T>(value: unknown, type: abstract new (...args: never[]) => T): value is T =>
  attempt(() => value instanceof type, false)

/** A property of a thrown value, if it is a string. */
export function textProperty(error: unknown, name: 'code' | 'name' | 'message' | 'stack'): string | undefined {
  const value = attempt<unknown>(() => Object(error)[name], undefined)
  return typeof value === 'string' ? value : undefined
}

/** The `code` of a thrown value, if it is a string. */
export const codeOf = (error: unknown): string | undefined => textProperty(error, 'code')

/** The `cause` of an error. */
export const causeOf = (error: Error): unknown => attempt(() => error.cause, undefined)

/** Like `String(value)`, but returns a placeholder instead of throwing. */
export const stringOf = (value: unknown): string => attempt(() => String(value), UNREADABLE)

/** The message of an error, or any other thrown value as text. */
export const messageOf = (error: unknown): string =>
  (isInstance(error, Error) ? textProperty(error, 'message') : undefined) ?? stringOf(error)

/** The stack of an error, or any other thrown value as text. */
export const stackOf = (error: unknown): string => textProperty(error, 'stack') ?? stringOf(error)
