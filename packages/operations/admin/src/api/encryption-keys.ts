/** `/api/v1/keys`: lists and changes the encryption keys by fingerprint. Responses never contain key material. */

import type { AdminKeyring, AdminNode } from '../admin-node.ts'
import { asProblem, ProblemError, readJson } from '../http/requests.ts'
import type { AdminOptions } from '../options.ts'

export interface KeysJson {
  /** The primary key, which encrypts, followed by the other keys in the order they are tried for decryption. */
  readonly keys: readonly {
    /** The first 16 hex digits of the key's SHA-256. */
    readonly fingerprint: string
    readonly primary: boolean
  }[]
  /** Whether unencrypted messages are rejected once a key is installed. */
  readonly verifyIncoming: boolean
  /** Whether outgoing messages are encrypted once a key is installed. */
  readonly verifyOutgoing: boolean
}

export type KeyAction = 'add' | 'use' | 'remove'
const actions: readonly KeyAction[] = ['add', 'use', 'remove']

/** Lists the key fingerprints, with the primary first. An empty list means that encryption is disabled. */
export function encryptionKeysJson({ keyring, encryption }: AdminNode): KeysJson {
  return {
    keys: keyring.fingerprints().map((fingerprint, index) => ({ fingerprint, primary: index === 0 })),
    verifyIncoming: encryption.verifyIncoming,
    verifyOutgoing: encryption.verifyOutgoing,
  }
}

/**
 * Adds a key, makes an installed key the primary, or removes a key, on this node only. The body has exactly one of
 * `add`, `use` and `remove`; the last two also accept a fingerprint. Removing an unknown key has no effect. Throws a
 * {@link ProblemError}, which never quotes the body, if the change is invalid or cannot be saved.
 */
export async function changeKeys(
  editKeys: AdminOptions['editKeys'],
  request: Request,
  maxBodyBytes: number,
): Promise<KeyAction> {
  const body = await readJson(request, maxBodyBytes).catch(withoutExcerpt)
  const { action, text } = parseAction(body)
  const refusal = editKeys ? editKeys((keyring) => change(keyring, action, text)) : KEYS_OF_PROGRAM
  if (refusal !== undefined) throw new ProblemError('encryption-keys-not-saved', refusal)
  return action
}

const KEYS_OF_PROGRAM =
  "the keys come from the program's encryptionKeys option, so a restart would undo the change; change that option and restart the program"

function parseAction(body: unknown): { readonly action: KeyAction; readonly text: string } {
  const entries = typeof body === 'object' && body !== null && !Array.isArray(body) ? Object.entries(body) : []
  const [name, text] = entries[0] ?? []
  const action = actions.find((each) => each === name)
  if (entries.length !== 1 || action === undefined || typeof text !== 'string')
    throw new ProblemError(
      'request-invalid',
      'send an object with exactly one of "add", "use" and "remove"; its value is a base64 key or, for "use" and "remove", a fingerprint',
      { path: '$' },
    )
  return { action, text }
}

/** Resolves a base64 key or a fingerprint to the key's bytes. Returns `undefined` for an unknown fingerprint. */
function keyOf(keyring: AdminKeyring, action: KeyAction, text: string): Uint8Array | undefined {
  // Sixteen hex digits are also base64 of twelve bytes, but no key has twelve bytes.
  if (/^[0-9a-f]{16}$/.test(text)) {
    if (action === 'add') throw invalidKey(action, 'this is a fingerprint; adding needs the key itself')
    return keyring.keys()[keyring.fingerprints().indexOf(text)]
  }
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(text) || text.length % 4 !== 0)
    throw invalidKey(action, `this is not base64${action === 'add' ? '' : ', and not a fingerprint of 16 hex digits'}`)
  const key = Uint8Array.from(Buffer.from(text, 'base64'))
  // The key sizes are duplicated from the wire package, because this package may import only its types.
  if (![16, 24, 32].includes(key.length))
    throw invalidKey(action, `a key must be 16, 24 or 32 bytes long, got ${key.length}`)
  return key
}

function change(keyring: AdminKeyring, action: KeyAction, text: string): void {
  const key = keyOf(keyring, action, text)
  if (!key && action === 'use')
    throw new ProblemError('encryption-key-unknown', 'this node has no key with that fingerprint')
  try {
    if (key) keyring[action](key)
  } catch (error) {
    throw asProblem(error, {
      UNKNOWN_KEY: 'encryption-key-unknown',
      PRIMARY_KEY: 'encryption-key-primary',
      TOO_MANY_KEYS: 'keyring-full',
    })
  }
}

const invalidKey = (action: KeyAction, detail: string) =>
  new ProblemError('encryption-key-invalid', detail, { path: `$.${action}` })

/** Replaces JSON parse errors, because their messages quote the body, which may contain a key. */
function withoutExcerpt(error: unknown): never {
  if (error instanceof ProblemError && (error.kind === 'json-malformed' || error.kind === 'value-invalid'))
    throw new ProblemError('json-malformed', 'the body is not valid UTF-8 JSON', { path: '$' })
  throw error
}
