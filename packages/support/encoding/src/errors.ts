/**
 * Makes `instanceof` recognize the errors of a class from every copy of this package in the process. Subclasses keep
 * the default behaviour. This duplicates the helper in `@hearsay/runtime`, because this package has no dependencies.
 */
function brandError(target: { readonly prototype: object }, name: string): void {
  const key = Symbol.for(`hearsay.error.${name}`)
  Object.defineProperty(target.prototype, key, { value: true })
  Object.defineProperty(target, Symbol.hasInstance, {
    configurable: true,
    value(this: unknown, candidate: unknown): boolean {
      if (Function.prototype[Symbol.hasInstance].call(this, candidate)) return true
      return (
        this === target &&
        typeof candidate === 'object' &&
        candidate !== null &&
        key in candidate &&
        !Object.hasOwn(candidate, key)
      )
    },
  })
}

/** Why bytes could not be decoded. */
export type DecodeReason =
  | 'truncated' // the input is shorter than its length fields declare
  | 'malformed' // a type or value that is not allowed here
  | 'too-large' // a declared or actual size exceeds its limit
  | 'too-deep' // the nesting depth exceeds its limit

/** Invalid input to a decoder. It has no stack trace, so that rejecting input stays cheap. */
export class DecodeError extends Error {
  static {
    brandError(DecodeError, 'DecodeError')
  }

  readonly reason: DecodeReason
  /** Offset in the bytes given to the decoder. */
  readonly offset: number

  constructor(reason: DecodeReason, offset: number, detail: string) {
    const limit = Error.stackTraceLimit
    Error.stackTraceLimit = 0
    super(detail)
    Error.stackTraceLimit = limit
    this.name = 'DecodeError'
    this.reason = reason
    this.offset = offset
  }
}

/** Stable codes of {@link EncodingError}. */
export type EncodingErrorCode =
  /** Text was given for bytes, or the reverse. Fix: convert with `encodeText` or `decodeText`. */
  | 'INVALID_ARGUMENT'
  /** A string does not consist of pairs of hexadecimal digits. Fix: correct the string. */
  | 'INVALID_HEX'
  /** A number is out of range for the format. Fix: correct the number. */
  | 'OUT_OF_RANGE'

/** The caller passed a value that cannot be encoded, or a string that is not hex. */
export class EncodingError extends Error {
  static {
    brandError(EncodingError, 'EncodingError')
  }

  readonly code: EncodingErrorCode

  constructor(code: EncodingErrorCode, message: string) {
    super(message)
    this.name = 'EncodingError'
    this.code = code
  }
}
