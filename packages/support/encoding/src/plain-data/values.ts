/** The plain data type and its limits. */

/**
 * Plain data that can be stored and sent. Integers beyond 2^53 are `bigint`, up to 64 bits. Properties set to
 * `undefined` are omitted, and lone surrogates become U+FFFD.
 */
export type PlainValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Date
  | readonly PlainValue[]
  | { readonly [name: string]: PlainValue | undefined }

/** Creates the error for a value that is not plain data, so that each package can throw its own error class. */
export type InvalidData = (message: string) => Error

/** Maximum nesting depth of arrays and maps. @limit */
export const MAX_VALUE_DEPTH = 64

/**
 * Maximum number of items, including property names, of a map, set or counter.
 * @limit
 */
export const MAX_VALUE_ITEMS = 1_048_576

/**
 * Maximum number of properties and array elements in one value or message, at all depths combined. Each takes memory
 * when decoded.
 * @limit
 */
export const MAX_VALUE_FIELDS = 4_194_304

/**
 * Maximum number of objects, arrays, dates and byte arrays in one value or message. Each takes up to 200 bytes when
 * decoded.
 * @limit
 */
export const MAX_VALUE_OBJECTS = 1_048_576

/** Maximum encoded size of one value. Messages, the store and sharded state have lower limits. */
export const MAX_VALUE_BYTES = 1024 * 1024 * 1024

/** A size at which encoding stops early. It is compared with a lower bound, so check the size of the result too. */
export interface SizeLimit {
  readonly maxBytes: number
  /** Creates the error for a larger value. */
  readonly tooLarge: () => Error
}

const tooLarge = (limit: string): string => `the value is too large: it has more than ${limit}`
const SPLIT = 'Split it, or pass it as a string or bytes.'
export const TOO_MANY_FIELDS: string = `${tooLarge(`${MAX_VALUE_FIELDS} properties and array elements (MAX_VALUE_FIELDS)`)}. ${SPLIT}`
export const TOO_MANY_OBJECTS: string = `${tooLarge(`${MAX_VALUE_OBJECTS} objects, arrays, dates and byte arrays (MAX_VALUE_OBJECTS)`)}. ${SPLIT}`
export const TOO_MANY_BYTES: string = `${tooLarge(`${MAX_VALUE_BYTES} bytes (MAX_VALUE_BYTES)`)}. Split it.`

/** Whether the message of an error reports the size of a value, rather than a part that is not plain data. */
export const isSizeProblem = (message: string): boolean =>
  message === TOO_MANY_FIELDS || message === TOO_MANY_OBJECTS || message === TOO_MANY_BYTES

/** The timestamp extension of the MessagePack specification, -1, and the only one accepted. */
export const TIMESTAMP_TYPE = 0xff

const LONE_SURROGATE = /\p{Surrogate}/u
const LONE_SURROGATES = /\p{Surrogate}/gu

/** Returns a string as it would be after a round trip: lone surrogates, which UTF-8 cannot represent, become U+FFFD. */
export const wellFormed = (text: string): string =>
  LONE_SURROGATE.test(text) ? text.replace(LONE_SURROGATES, '\ufffd') : text
