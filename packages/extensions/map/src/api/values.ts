/** Encodes and checks the values of a map. Replicas store only the bytes. */
import { decodeData, encodePooledData } from '@hearsay/encoding/plain-data'
import { messageOf, type StandardSchema, validate } from '@hearsay/runtime/internal'
import { MapError } from '../errors.ts'

/** Maximum size of an encoded value of a replicated map. @limit */
export const MAX_MAP_VALUE_BYTES = 1024 * 1024

const invalid = (message: string, options?: ErrorOptions): MapError => new MapError('VALUE_INVALID', message, options)

const limit = {
  maxBytes: MAX_MAP_VALUE_BYTES,
  tooLarge: (): MapError =>
    new MapError(
      'VALUE_TOO_LARGE',
      `the value has more than ${MAX_MAP_VALUE_BYTES} bytes. Store it elsewhere, or divide it among keys`,
    ),
}

export function encodeValue(value: unknown): Uint8Array {
  if (value === undefined) throw invalid('the value is undefined. To remove a key, call delete()')
  const bytes = encodePooledData(value, 'the value', invalid, limit)
  if (bytes.length > MAX_MAP_VALUE_BYTES) throw limit.tooLarge()
  return bytes
}

/** Returns the schema's output, if there is one. Messages do not name the key, which may be the id of a session. */
export async function decodeValue(
  bytes: Uint8Array,
  schema: StandardSchema | undefined,
  what: string,
): Promise<unknown> {
  const value = decodeData(bytes, invalid)
  if (schema === undefined) return value
  const result = await Promise.try(() => validate(schema, value)).catch((cause: unknown) => {
    throw invalid(`the schema threw for ${what}: ${messageOf(cause)}`, { cause })
  })
  if (result.ok) return result.value
  throw invalid(`the schema rejects ${what}: ${result.problem}`)
}
