/** The encryption options of a node. */
import type { Check, OptionProblems } from '@hearsay/runtime/internal'
import { type Encryption, Keyring } from '@hearsay/wire'
import { KEY_LENGTHS_BYTES, MAX_KEYS } from '@hearsay/wire/internal'

/** Base64 text may list several keys, separated by commas or white space, so that one variable can hold them. */
type Keys = string | readonly (string | Uint8Array | undefined)[]

interface EncryptionOptions {
  readonly encryptionKeys?: Keys | undefined
  readonly gossipVerifyIncoming?: boolean | undefined
  readonly gossipVerifyOutgoing?: boolean | undefined
}

const GENERATE = 'generate a key with `openssl rand -base64 32`'

/** Validates a base64 key. Returns an error phrase that never contains the key, or `undefined` if the key is valid. */
export function keyProblem(given: string): string | undefined {
  if (given === '') return 'is empty'
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(given) || given.length % 4 !== 0) return 'is not base64'
  return lengthProblem(decodeKey(given))
}

const lengthProblem = ({ length }: Uint8Array): string | undefined =>
  KEY_LENGTHS_BYTES.includes(length) ? undefined : `has ${length} bytes, not 16, 24 or 32`

/** Decodes a key that {@link keyProblem} has accepted. */
export const decodeKey = (given: string): Uint8Array => Uint8Array.from(Buffer.from(given, 'base64'))

const splitKeys = (text: string): readonly string[] => text.match(/[^\s,]+/g) ?? []

/** Lists the keys one by one. An unset or empty variable contributes none. */
const listed = (keys: Keys): readonly (string | Uint8Array)[] =>
  [keys].flat().flatMap<string | Uint8Array>((key) => (typeof key === 'string' ? splitKeys(key) : (key ?? [])))

function checkKey(problems: OptionProblems, key: unknown, path: string): void {
  const isKey = typeof key === 'string' || key instanceof Uint8Array
  if (!problems.require(isKey || key === undefined, path, `must be base64 text or a Uint8Array, not a ${typeof key}`))
    return
  for (const each of listed([key as string | Uint8Array | undefined])) {
    const problem = typeof each === 'string' ? keyProblem(each) : lengthProblem(each)
    if (!problems.require(problem === undefined, path, `${problem}; ${GENERATE}`)) return
  }
}

/** Validates `encryptionKeys`. Error messages never include key material. */
export const checkEncryptionKeys: Check = (problems, keys, path) => {
  const isList = Array.isArray(keys)
  if (!problems.require(isList || typeof keys === 'string', path, 'must be base64 text, or a list of keys')) return
  const { length } = listed(keys as Keys)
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
  keyring: new Keyring(listed(encryptionKeys).map((key) => (typeof key === 'string' ? decodeKey(key) : key))),
  verifyIncoming: gossipVerifyIncoming,
  verifyOutgoing: gossipVerifyOutgoing,
})
