/**
 * Lossless JSON. JSON shows dates, bytes, large integers and `NaN` as strings, so the original encoding is kept to
 * restore them.
 */
import { decodeValue, encodeJsonAt, encodeValue, type PlainValue, toJsonValue } from './msgpack.ts'

const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(value instanceof Date) && !(value instanceof Uint8Array)

/** Whether the JSON form of a value reads back as that value. */
export const isExactInJson = (value: unknown): boolean =>
  isContainer(value) ? Object.values(value).every(isExactInJson) : toJsonValue(value as PlainValue) === value

/** Returns the JSON value with each unedited string replaced by the original value that it represents. */
function withOriginals(json: unknown, original: unknown): unknown {
  if (!isContainer(original)) return toJsonValue(original as PlainValue) === json ? original : json
  if (!isContainer(json)) return json
  if (Array.isArray(json)) return json.map((item, index) => withOriginals(item, original[index]))
  return Object.fromEntries(Object.entries(json).map(([name, item]) => [name, withOriginals(item, original[name])]))
}

/**
 * Encodes a JSON value. `base64` is the encoding of the value that it was made from, if known. Throws VALUE_INVALID.
 */
export function encodeExactJson(json: unknown, base64: string | undefined, path: string): Uint8Array {
  const bytes = encodeJsonAt(json, path)
  if (base64 === undefined) return bytes
  return encodeValue(withOriginals(json, decodeValue(Buffer.from(base64, 'base64'))) as PlainValue)
}
