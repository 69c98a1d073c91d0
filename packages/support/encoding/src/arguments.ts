/** Checks of argument types. A typed array stores text as zeros, without an error. */
import { EncodingError } from './errors.ts'

/** Throws `EncodingError` INVALID_ARGUMENT unless `value` is an object with elements, which an `ArrayBuffer` is not. */
export function assertArray(value: ArrayLike<number>): void {
  if (typeof value !== 'object' || value?.length === undefined) throw notAnArray(value)
}

/** Throws `EncodingError` INVALID_ARGUMENT unless `value` is a string. */
export function assertText(value: string): void {
  if (typeof value !== 'string')
    throw new EncodingError('INVALID_ARGUMENT', `expected a string, not a value of type ${typeof value}`)
}

function notAnArray(value: unknown): EncodingError {
  const remedy = 'convert text with encodeText(text), and an ArrayBuffer with new Uint8Array(buffer)'
  return new EncodingError('INVALID_ARGUMENT', `expected a typed array, not a value of type ${typeof value}: ${remedy}`)
}
