/** The encryption options of a node. */
import type { Check } from '@hearsay/runtime/internal'
import { type Encryption, Keyring } from '@hearsay/wire'
import { KEY_LENGTHS_BYTES, MAX_KEYS } from '@hearsay/wire/internal'

interface EncryptionOptions {
  readonly encryptionKeys?: readonly Uint8Array[] | undefined
  readonly gossipVerifyIncoming?: boolean | undefined
  readonly gossipVerifyOutgoing?: boolean | undefined
}

/** Validates `encryptionKeys`. Error messages never include key material. */
export const checkEncryptionKeys: Check = (problems, keys, path) => {
  if (!problems.require(Array.isArray(keys), path, 'must be a list of keys, each a Uint8Array')) return
  const { length } = keys as unknown[]
  if (!problems.require(length <= MAX_KEYS, path, `must be at most ${MAX_KEYS} keys, not ${length}`)) return
  for (const [index, key] of (keys as unknown[]).entries()) {
    const length = key instanceof Uint8Array ? key.length : undefined
    const isKey = length !== undefined && KEY_LENGTHS_BYTES.includes(length)
    const found = length === undefined ? `a ${typeof key}` : length
    const wanted = "must be a Uint8Array of 16, 24 or 32 bytes, such as randomBytes(32) or Buffer.from(text, 'base64')"
    problems.require(isKey, `${path}[${index}]`, `${wanted}, not ${found}`)
  }
}

/** Builds the keyring and the enforcement flags from the options. */
export const encryptionOf = ({
  encryptionKeys = [],
  gossipVerifyIncoming = true,
  gossipVerifyOutgoing = true,
}: EncryptionOptions): Omit<Encryption, 'version'> => ({
  keyring: new Keyring(encryptionKeys),
  verifyIncoming: gossipVerifyIncoming,
  verifyOutgoing: gossipVerifyOutgoing,
})
