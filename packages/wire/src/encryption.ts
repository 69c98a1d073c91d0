/**
 * AES-GCM encryption of packets and streams: settings, the keyring, and encrypted bodies. A body consists of a version
 * byte, the nonce, the ciphertext and the authentication tag.
 */

import { type CipherGCMTypes, createCipheriv, createDecipheriv, createHash, type DecipherGCM } from 'node:crypto'
import { concatBytes, equalBytes } from '@hearsay/encoding/internal'
import { brandError, brandValue, isIteration } from '@hearsay/runtime/internal'
import { assertBytes, invalidCall, isArrayLike, kindOf } from './byte-arguments.ts'
import { decodeKey, type EncryptionKeys, KEY_REMEDY, keyProblem, listKeys } from './key-text.ts'
import { labelBytes } from './label.ts'
import { MAX_FRAME_BYTES, MAX_KEYS } from './limits.ts'
import { MessageType, plainBytes } from './messages.ts'
import { freshNonce, NONCE_BYTES } from './system.ts'

/**
 * A member's encryption settings. To enable encryption in a running cluster, install the keys with `verifyOutgoing` and
 * `verifyIncoming` off, then enable `verifyOutgoing` on every member, then `verifyIncoming`.
 */
export interface Encryption {
  /**
   * The keys. Changes take effect with the next message. Nothing is encrypted while the keyring is empty, but see
   * {@link Keyring} for one that was made from an unset variable.
   */
  readonly keyring: Keyring
  /** Encryption version of outgoing messages. Default 1; members with protocol version 1 send 0. */
  readonly version?: EncryptionVersion | undefined
  /** Reject unencrypted messages. Default true. */
  readonly verifyIncoming?: boolean | undefined
  /** Encrypt outgoing messages. Default true. */
  readonly verifyOutgoing?: boolean | undefined
  /** Returns a unique 12-byte nonce. Intended for tests that reproduce a recording. Default: random bytes. */
  readonly nonce?: (() => Uint8Array) | undefined
}

/** The key, encryption version and nonce for one message. */
export interface Sealing {
  readonly key: Uint8Array
  readonly version: EncryptionVersion
  readonly nonce: Uint8Array
}

/** Returns the encryption parameters for the next message, or `undefined` if it is sent as plaintext. */
export function sealing(encryption: Encryption | undefined): Sealing | undefined {
  if (!encryption) return undefined
  const { keyring, version = 1, verifyOutgoing } = encryption
  if (!keyring) throw invalidCall('encryption', 'has no keyring: pass { encryption: { keyring } }')
  if (verifyOutgoing === false) return undefined
  const key = keyring.primary
  if (!key && keyring.isKeyMissing) throw new KeyringError('KEY_MISSING', KEY_MISSING)
  if (!key) return undefined
  const nonce = (encryption.nonce ?? freshNonce)()
  assertBytes(nonce, 'nonce')
  return { key, version, nonce }
}

export const KEY_MISSING =
  'the keyring was made from an unset or empty variable: set it to a key, or omit the encryption option for plain text'

/** Throws for keys in the place of `encryption` or of the options, since plaintext would be sent or accepted. */
export function assertNoMisplacedKeyring(call: string, options: object): void {
  if ((options as Partial<Encryption>).keyring !== undefined)
    throw invalidCall(call, 'has no option keyring: pass { encryption: { keyring } }')
  // A keyring, a list of keys and a key as bytes all have a `keys` method.
  const { key, keys, encryptionKeys } = options as Readonly<Record<string, unknown>>
  if (typeof options === 'string' || (key ?? keys ?? encryptionKeys) !== undefined)
    throw invalidCall(call, 'takes keys only in a Keyring: pass { encryption: { keyring } }')
}

/** Returns whether unencrypted messages are rejected. */
export const requiresEncryption = (encryption: Encryption | undefined): boolean =>
  encryption !== undefined &&
  (encryption.keyring.size > 0 || encryption.keyring.isKeyMissing) &&
  encryption.verifyIncoming !== false

/** Returns the maximum number of bytes that encryption adds to a packet. */
export function encryptionOverheadBytes(encryption: Encryption | undefined): number {
  if (!encryption || encryption.keyring.size === 0 || encryption.verifyOutgoing === false) return 0
  return ENCRYPTION_OVERHEAD_BYTES[encryption.version ?? 1]
}

/** Stable codes of {@link KeyringError}. */
export type KeyringErrorCode =
  /** A key is not 16, 24 or 32 bytes, or its text is not base64. Fix: generate one with `openssl rand -base64 32`. */
  | 'KEY_LENGTH'
  /** The keyring was made from an unset or empty variable. Fix: set it, or omit `encryption` for plain text. */
  | 'KEY_MISSING'
  /** The key is not in the keyring. Fix: `add` it first. */
  | 'UNKNOWN_KEY'
  /** The primary key cannot be removed, or replaced with nothing. Fix: `use` another one first. */
  | 'PRIMARY_KEY'
  /** The keyring is full. Fix: remove keys that are no longer in use. */
  | 'TOO_MANY_KEYS'

/** An invalid keyring operation. */
export class KeyringError extends Error {
  static {
    brandError(KeyringError, 'KeyringError')
  }

  readonly code: KeyringErrorCode

  constructor(code: KeyringErrorCode, message: string) {
    super(message)
    this.name = 'KeyringError'
    this.code = code
  }
}

/**
 * A cluster's encryption keys. The primary key encrypts, and every key can decrypt. An empty keyring, as from
 * `new Keyring()`, disables encryption. One that was made from an unset or empty variable seals and opens nothing until
 * it has a key, unless it belongs to a `Memberlist`, which decides by its address whether it needs one.
 *
 * To rotate a key in a running cluster, `add` the new key on every member, then `use` it on every member, then `remove`
 * the old one.
 *
 * A key is bytes or base64 text. A printed keyring shows only fingerprints.
 */
export class Keyring {
  static {
    brandValue(Keyring, 'Keyring')
    const printed = (keyring: Keyring) => ({ fingerprints: keyring.fingerprints() })
    // Not declared as methods, which would add them to the type.
    Object.defineProperties(Keyring.prototype, {
      toJSON: {
        value(this: Keyring) {
          return printed(this)
        },
      },
      [Symbol.for('nodejs.util.inspect.custom')]: {
        value(this: Keyring, _depth: number, options: object, inspect: (value: unknown, options: object) => string) {
          return `Keyring ${inspect(printed(this), options)}`
        },
      },
    })
  }

  // Invariant: at most `MAX_KEYS` distinct keys of a valid length. Once it has a key, it is never empty again. A call
  // that throws changes nothing.
  /** Frozen, because `keys()` returns it, and emptying it would turn encryption off. */
  #keys: readonly Uint8Array[] = Object.freeze([])
  /** Whether the caller passed a variable that should have held a key. */
  #expectsKey: boolean
  #isKeyOptional = false

  /**
   * The first key is the primary key. Text may list several keys, separated by commas, and an unset or empty variable
   * counts as no key. Throws {@link KeyringError} `KEY_LENGTH` or `TOO_MANY_KEYS`.
   */
  constructor(keys?: EncryptionKeys)
  constructor(...given: [keys?: EncryptionKeys | undefined]) {
    const [keys = []] = given
    if (ArrayBuffer.isView(keys))
      throw new KeyringError('KEY_LENGTH', `a keyring takes a list of keys or base64 text, not ${kindOf(keys)}`)
    for (const key of listKeys(keys)) this.add(key)
    this.#expectsKey = given.length > 0 && (typeof keys === 'string' || given[0] === undefined || keys.length > 0)
  }

  /** @internal Whether the keyring is empty only because a variable was. */
  get isKeyMissing(): boolean {
    return this.#keys.length === 0 && this.#expectsKey && !this.#isKeyOptional
  }

  /** @internal Lets the keyring mean "no encryption" while it is empty. The caller guards against a missing key. */
  makeKeyOptional(): void {
    this.#isKeyOptional = true
  }

  get size(): number {
    return this.#keys.length
  }

  /** The key used for encryption, or `undefined` if the keyring is empty. Do not modify it. */
  get primary(): Uint8Array | undefined {
    return this.#keys[0]
  }

  /** Returns all keys, primary key first. Do not modify them. */
  keys(): readonly Uint8Array[] {
    return this.#keys
  }

  /** Returns the {@link keyFingerprint} of each key, primary key first. */
  fingerprints(): readonly string[] {
    return this.#keys.map(keyFingerprint)
  }

  /**
   * Adds a copy of a key, unless it is already present. The first key added becomes the primary key. Throws the same
   * errors as the constructor.
   */
  add(key: string | Uint8Array): void
  add(given: string | Uint8Array, surplus?: unknown, collection?: unknown): void {
    assertOneKey('keyring.add()', given, surplus, collection)
    const key = keyBytes(given, 'KEY_LENGTH')
    assertValidKey(key, 'KEY_LENGTH')
    if (this.#has(key)) return
    if (this.#keys.length >= MAX_KEYS)
      throw new KeyringError('TOO_MANY_KEYS', `a keyring holds at most ${MAX_KEYS} keys; remove one first`)
    this.#keys = Object.freeze([...this.#keys, key])
  }

  /** Makes an installed key the primary key. Throws `UNKNOWN_KEY`. */
  use(key: string | Uint8Array): void
  use(given: string | Uint8Array): void {
    assertOneKey('keyring.use()', given)
    const key = keyBytes(given, 'UNKNOWN_KEY')
    if (!this.#has(key)) throw new KeyringError('UNKNOWN_KEY', 'the key is not in the keyring; add it first')
    this.#keys = Object.freeze([...this.#keys.filter((each) => equalBytes(each, key)), ...this.#others(key)])
  }

  /**
   * Removes a key if it is present. Throws `PRIMARY_KEY`, or `KEY_LENGTH` if it is neither bytes nor a key in base64.
   */
  remove(key: string | Uint8Array): void
  remove(given: string | Uint8Array, surplus?: unknown, collection?: unknown): void {
    assertOneKey('keyring.remove()', given, surplus, collection)
    const key = keyBytes(given, 'KEY_LENGTH')
    const { primary } = this
    if (primary && equalBytes(primary, key))
      throw new KeyringError('PRIMARY_KEY', 'the primary key cannot be removed; use another key first')
    this.#keys = Object.freeze(this.#others(key))
  }

  /**
   * Replaces all keys atomically. The first becomes the primary key. Throws the same errors as the constructor, and
   * `PRIMARY_KEY` if that would remove the last key, and thereby turn encryption off.
   */
  replace(keys: EncryptionKeys): void {
    const next = new Keyring(keys ?? undefined)
    if (next.size === 0 && this.size > 0)
      throw new KeyringError(
        'PRIMARY_KEY',
        'keyring.replace() got no keys, which would turn encryption off: call replace([key]) with at least one',
      )
    this.#keys = next.#keys
    this.#expectsKey = next.#expectsKey
  }

  #has(key: Uint8Array): boolean {
    return this.#keys.some((each) => equalBytes(each, key))
  }

  #others(key: Uint8Array): readonly Uint8Array[] {
    return this.#keys.filter((each) => !equalBytes(each, key))
  }
}

/** Identifies a key without revealing it: the first 16 hex digits of its SHA-256 hash. */
export function keyFingerprint(key: Uint8Array): string {
  if (typeof key === 'string')
    throw invalidCall('keyFingerprint()', "takes bytes, not text: pass Buffer.from(text, 'base64')")
  return createHash('sha256').update(key).digest('hex').slice(0, 16)
}

function assertOneKey(call: string, key: unknown, surplus?: unknown, collection?: unknown): void {
  const isList = typeof key === 'string' && listKeys(key).length > 1
  if (isList || (surplus !== undefined && !isIteration(key, surplus, collection)))
    throw invalidCall(call, 'takes one key: call it for each, or call replace(keys)')
}

/** Returns a copy of a key. Throws if the copy would lose information, as it would by turning letters into zeros. */
function keyBytes(key: unknown, code: KeyringErrorCode): Uint8Array {
  if (typeof key === 'string') {
    assertValidKey(key.trim(), code)
    return decodeKey(key)
  }
  if (isArrayLike(key) && Array.from(key).every(isByte)) return Uint8Array.from(key as ArrayLike<number>)
  const found = isArrayLike(key) ? 'a list of other values' : kindOf(key)
  throw new KeyringError(code, `a key must be a Uint8Array or base64 text, not ${found}; ${KEY_REMEDY}`)
}

/** Whether a value is a signed or unsigned byte, possibly in decimal digits, as in the result of `'1,2'.split(',')`. */
function isByte(value: unknown): boolean {
  const byte = typeof value === 'string' && value.trim() !== '' ? Number(value) : value
  return Number.isInteger(byte) && (byte as number) >= -128 && (byte as number) <= 255
}

function assertValidKey(key: string | Uint8Array, code: KeyringErrorCode): void {
  const problem = keyProblem(key)
  if (problem) throw new KeyringError(code, `the key ${problem}; ${KEY_REMEDY}`)
}

/* Encrypted bodies. */

/** Version 0 pads the plaintext to 16-byte blocks; version 1 does not. Every member can decrypt both. */
export type EncryptionVersion = 0 | 1

export const NONCE_OFFSET = 1
export const CIPHERTEXT_OFFSET = NONCE_OFFSET + NONCE_BYTES
export const TAG_BYTES = 16
const BLOCK_BYTES = 16

/** The maximum overhead of each encryption version, which is also the size of its smallest body. */
export const ENCRYPTION_OVERHEAD_BYTES: Readonly<Record<EncryptionVersion, number>> = {
  0: CIPHERTEXT_OFFSET + BLOCK_BYTES + TAG_BYTES,
  1: CIPHERTEXT_OFFSET + TAG_BYTES,
}

export const bodySize = (plaintextBytes: number, version: EncryptionVersion): number =>
  CIPHERTEXT_OFFSET + plaintextBytes + (version === 0 ? paddingFor(plaintextBytes) : 0) + TAG_BYTES

/** Encrypts a message body with `aad` as associated data. Never reuse a nonce with the same key. */
export function sealBody(
  plaintext: Uint8Array,
  key: Uint8Array,
  aad: Uint8Array,
  version: EncryptionVersion,
  nonce: Uint8Array,
): Uint8Array {
  assertBytes(nonce, 'nonce')
  const body = new Uint8Array(bodySize(plaintext.length, version))
  sealInto(body, plaintext, aad, { key, version, nonce })
  return body
}

/** The cipher allocates twice the size of what it is given, which for a whole state takes longer than encrypting it. */
const SEALED_CHUNK_BYTES = 64 * 1024

/** Like {@link sealBody}, but writes into the last {@link bodySize} bytes of `target`. */
export function sealInto(
  target: Uint8Array,
  plaintext: Uint8Array,
  aad: Uint8Array,
  { key, version, nonce }: Sealing,
): void {
  const start = target.length - bodySize(plaintext.length, version)
  const cipher = createCipheriv(algorithmFor(key), key, nonce)
  cipher.setAAD(aad)
  target[start] = version
  target.set(nonce, start + NONCE_OFFSET)
  for (let at = 0; at < plaintext.length; at += SEALED_CHUNK_BYTES)
    target.set(cipher.update(plaintext.subarray(at, at + SEALED_CHUNK_BYTES)), start + CIPHERTEXT_OFFSET + at)
  if (version === 0) target.set(cipher.update(padding(plaintext.length)), start + CIPHERTEXT_OFFSET + plaintext.length)
  cipher.final()
  target.set(cipher.getAuthTag(), target.length - TAG_BYTES)
}

/**
 * Decrypts a message body, trying each key. Returns `undefined` if no key works, or if the body is too short, has an
 * unknown version, or declares more padding than its length (which crashes Go's memberlist).
 */
export function openBody(body: Uint8Array, keys: readonly Uint8Array[], aad: Uint8Array): Uint8Array | undefined {
  const version = body[0]
  if (version !== 0 && version !== 1) return undefined
  if (body.length < ENCRYPTION_OVERHEAD_BYTES[version]) return undefined
  // Try the last matching key first: members mostly use one key, and a failed attempt takes twice as long as a
  // successful one.
  const first = keys.length > 1 && lastMatch && keys.includes(lastMatch) ? lastMatch : undefined
  let plaintext = first && decrypt(body, first, aad)
  for (let index = 0; plaintext === undefined && index < keys.length; index++) {
    const key = keys[index]!
    if (key === first) continue
    plaintext = decrypt(body, key, aad)
    if (plaintext) lastMatch = key
  }
  return plaintext && version === 0 ? unpadded(plaintext) : plaintext
}

let lastMatch: Uint8Array | undefined

function decrypt(body: Uint8Array, key: Uint8Array, aad: Uint8Array): Uint8Array | undefined {
  return decryptWith(createDecipher(key, body.subarray(NONCE_OFFSET, CIPHERTEXT_OFFSET)), body, aad)
}

export const createDecipher = (key: Uint8Array, nonce: Uint8Array): DecipherGCM =>
  createDecipheriv(algorithmFor(key), key, nonce, { authTagLength: TAG_BYTES })

/**
 * Decrypts `body` with an unused decipher that was created for its nonce. Returns `undefined` if authentication fails.
 */
export function decryptWith(decipher: DecipherGCM, body: Uint8Array, aad: Uint8Array): Uint8Array | undefined {
  const tagAt = body.length - TAG_BYTES
  decipher.setAAD(aad)
  decipher.setAuthTag(body.subarray(tagAt))
  const plaintext = decipher.update(body.subarray(CIPHERTEXT_OFFSET, tagAt))
  try {
    decipher.final()
  } catch {
    // Authentication failed: the key or label differs, or the data is corrupt.
    return undefined
  }
  return plainBytes(plaintext)
}

/** Removes the padding, whose length is given by the last byte. As in Go, the other padding bytes are not checked. */
function unpadded(plaintext: Uint8Array): Uint8Array | undefined {
  const count = plaintext[plaintext.length - 1] ?? 0
  return count > plaintext.length ? undefined : plaintext.subarray(0, plaintext.length - count)
}

const paddingFor = (sizeBytes: number): number => BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)

function padding(sizeBytes: number): Uint8Array {
  const count = paddingFor(sizeBytes)
  return new Uint8Array(count).fill(count)
}

export const algorithmFor = (key: Uint8Array): CipherGCMTypes => `aes-${8 * key.length}-gcm` as CipherGCMTypes

/* An encrypted stream message (a frame) consists of a type byte, the body size and the body. */

export const FRAME_HEADER_BYTES = 5

/** Encrypts a message for a stream. The frame header and the label are authenticated as associated data. */
export function sealFrame(message: Uint8Array, label: string, seal: Sealing): Uint8Array {
  const sizeBytes = bodySize(message.length, seal.version)
  const frame = new Uint8Array(FRAME_HEADER_BYTES + sizeBytes)
  frame[0] = MessageType.encrypt
  new DataView(frame.buffer).setUint32(1, sizeBytes)
  sealInto(frame, message, frameAad(frame, label), seal)
  return frame
}

/** Returns whether `bytes` is an encrypted stream message that peers would reject as too large. */
export const isFrameTooLarge = (bytes: Uint8Array): boolean =>
  bytes[0] === MessageType.encrypt && bytes.length - FRAME_HEADER_BYTES > MAX_FRAME_BYTES

/** Reads the body size from a frame header. */
export const frameBodyBytes = (header: Uint8Array): number =>
  new DataView(header.buffer, header.byteOffset).getUint32(1)

/** Decrypts a complete frame. Returns `undefined` if no key decrypts it. */
export const openFrame = (frame: Uint8Array, label: string, keys: readonly Uint8Array[]): Uint8Array | undefined =>
  openBody(frame.subarray(FRAME_HEADER_BYTES), keys, frameAad(frame, label))

function frameAad(frame: Uint8Array, label: string): Uint8Array {
  return concatBytes([frame.subarray(0, FRAME_HEADER_BYTES), labelBytes(label)])
}
