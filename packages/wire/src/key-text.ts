/** Encryption keys as base64 text. */

/**
 * Encryption keys, each as bytes or base64 text. Text may list several keys, separated by commas or white space, so
 * that one variable can hold them. An unset or empty variable counts as no key.
 */
export type EncryptionKeys = string | readonly (string | Uint8Array | undefined)[]

/** Valid key lengths, for AES-128, AES-192 and AES-256. */
const KEY_LENGTHS_BYTES: readonly number[] = [16, 24, 32]

export const KEY_REMEDY = 'generate a key with `openssl rand -base64 32`'

/** Returns an error phrase that never contains the key, or `undefined` if the key is valid. */
export function keyProblem(key: string | Uint8Array): string | undefined {
  if (key === '') return 'is empty'
  const isText = typeof key === 'string'
  if (isText && (!/^[A-Za-z0-9+/]+={0,2}$/.test(key) || key.length % 4 !== 0)) return 'is not base64'
  const { length } = isText ? decodeKey(key) : key
  return KEY_LENGTHS_BYTES.includes(length) ? undefined : `has ${length} bytes, not 16, 24 or 32`
}

/** Decodes a key that {@link keyProblem} has accepted. */
export const decodeKey = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'base64'))

/** Lists the keys one by one, without validating them. */
export const listKeys = (keys: EncryptionKeys): readonly (string | Uint8Array)[] =>
  (typeof keys === 'string' ? [keys] : [...keys]).flatMap<string | Uint8Array>((key) => {
    if (typeof key === 'string') return key.match(/[^\s,]+/g) ?? []
    return key === undefined ? [] : [key]
  })
