/** The encryption options of a node. */
import type { Check, OptionProblems } from '@hearsay/runtime/internal'
import { type Encryption, Keyring } from './encryption.ts'
import { type EncryptionKeys, KEY_REMEDY, keyProblem, listKeys } from './key-text.ts'
import { MAX_KEYS } from './limits.ts'

interface EncryptionOptions {
  readonly encryptionKeys?: EncryptionKeys | undefined
  readonly gossipVerifyIncoming?: boolean | undefined
  readonly gossipVerifyOutgoing?: boolean | undefined
}

function checkKey(problems: OptionProblems, key: unknown, path: string): void {
  const isKey = typeof key === 'string' || key instanceof Uint8Array
  if (!problems.require(isKey || key === undefined, path, `must be base64 text or a Uint8Array, not a ${typeof key}`))
    return
  for (const each of listKeys([key as string | Uint8Array | undefined])) {
    const problem = keyProblem(each)
    if (!problems.require(problem === undefined, path, `${problem}; ${KEY_REMEDY}`)) return
  }
}

/** Validates `encryptionKeys`. Error messages never include key material. */
export const checkEncryptionKeys: Check = (problems, keys, path) => {
  const isList = Array.isArray(keys)
  if (!problems.require(isList || typeof keys === 'string', path, 'must be base64 text, or a list of keys')) return
  const { length } = listKeys(keys as EncryptionKeys)
  if (!problems.require(length <= MAX_KEYS, path, `must be at most ${MAX_KEYS} keys, not ${length}`)) return
  if (!isList) checkKey(problems, keys, path)
  else for (const [index, key] of keys.entries()) checkKey(problems, key, `${path}[${index}]`)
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
