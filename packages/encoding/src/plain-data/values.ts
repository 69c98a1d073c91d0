/** What plain data is, and its limits. */

/**
 * Plain data, as it can be stored and sent. Whole numbers beyond 2^53 are `bigint`, up to 64 bits.
 * Properties that are `undefined` are left out, and half a surrogate pair becomes U+FFFD.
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

/** Makes the error for a value that is not plain data, so that each package throws its own class. */
export type InvalidData = (message: string) => Error

/** The deepest nesting of arrays and maps. */
export const MAX_VALUE_DEPTH = 64

/** The most items, property names included, that every release decodes. The entries of a map, set or counter stay within it. */
export const MAX_VALUE_ITEMS = 1_048_576

/** The most properties and list elements in one value or message, at all depths together. Each takes memory when it is decoded. */
export const MAX_VALUE_FIELDS = 4_194_304

/** The most objects, lists, dates and byte arrays in one value or message. Each takes up to 200 bytes when it is decoded. */
export const MAX_VALUE_OBJECTS = 1_048_576

/** The timestamp extension of the MessagePack specification, -1, and the only one accepted. */
export const TIMESTAMP_TYPE = 0xff

const LONE_SURROGATE = /\p{Surrogate}/u
const LONE_SURROGATES = /\p{Surrogate}/gu

/** A string as it is after encoding and decoding: UTF-8 cannot hold half a surrogate pair, so that becomes U+FFFD. */
export const wellFormed = (text: string): string =>
  LONE_SURROGATE.test(text) ? text.replace(LONE_SURROGATES, '\ufffd') : text
