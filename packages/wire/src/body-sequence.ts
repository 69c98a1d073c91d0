/**
 * Encrypts and decrypts consecutive version 1 bodies on one connection. The format is unchanged, but nonces count up
 * from a random start. Creating a cipher costs as much as encrypting a short message, and a predictable nonce lets both
 * sides create it while idle.
 */

import { type CipherGCM, createCipheriv, type DecipherGCM } from 'node:crypto'
import { dispose, markDisposable } from '@hearsay/runtime/internal'
import { assertBytes } from './byte-arguments.ts'
import {
  algorithmFor,
  CIPHERTEXT_OFFSET,
  createDecipher,
  decryptWith,
  ENCRYPTION_OVERHEAD_BYTES,
  NONCE_OFFSET,
  openBody,
  TAG_BYTES,
} from './encryption.ts'
import { freshNonce, NONCE_BYTES } from './system.ts'

const VERSION = 1

/** Encrypts the message bodies of one direction of a connection. The output is compatible with {@link openBody}. */
export class BodySealer {
  /** The nonce of the next body. */
  readonly #nonce = freshNonce()
  // Invariant: `#prepared` is an unused cipher for `#preparedKey` and `#nonce`. Each body advances `#nonce` by 1.
  #prepared: CipherGCM | undefined
  #preparedKey: Uint8Array | undefined

  /** Optionally prepares the cipher for the next {@link seal} ahead of time. */
  prepare(key: Uint8Array): void {
    if (this.#prepared && this.#preparedKey === key) return
    assertBytes(key, 'key')
    this.#prepared = createCipheriv(algorithmFor(key), key, this.#nonce)
    this.#preparedKey = key
  }

  /**
   * Encrypts `plaintext` with `aad` as associated data. The result starts with `headerBytes` reserved bytes, which the
   * caller must overwrite.
   */
  seal(plaintext: Uint8Array, key: Uint8Array, aad: Uint8Array, headerBytes: number): Uint8Array {
    assertBytes(plaintext, 'plaintext')
    const target = Buffer.allocUnsafe(headerBytes + plaintext.length + ENCRYPTION_OVERHEAD_BYTES[VERSION])
    target[headerBytes] = VERSION
    target.set(this.#nonce, headerBytes + NONCE_OFFSET)
    this.prepare(key)
    const cipher = this.#prepared!
    // Advance the nonce before anything can throw, so that it is never reused.
    this.#prepared = undefined
    increment(this.#nonce)
    cipher.setAAD(aad)
    const ciphertext = markDisposable(cipher.update(plaintext))
    target.set(ciphertext, headerBytes + CIPHERTEXT_OFFSET)
    dispose(ciphertext)
    cipher.final()
    target.set(cipher.getAuthTag(), target.length - TAG_BYTES)
    return target
  }
}

/** Decrypts the message bodies of one direction of a connection. Any nonce is accepted. */
export class BodyOpener {
  /** The nonce expected in the next body: the previous nonce plus 1. */
  readonly #expectedNonce = new Uint8Array(NONCE_BYTES)
  /** Whether the last body had the expected nonce. Peers that use random nonces get no prepared decipher. */
  #isCounting = false
  // Invariant: `#prepared` is an unused decipher for `#preparedKey` and `#expectedNonce`, and is set only while
  // `#isCounting`. It never changes which bodies are accepted.
  #prepared: DecipherGCM | undefined
  #preparedKey: Uint8Array | undefined

  /**
   * Optionally prepares the cipher for the next {@link open} ahead of time, assuming that the body is encrypted with
   * `key`.
   */
  prepare(key: Uint8Array): void {
    if (!this.#isCounting || (this.#prepared && this.#preparedKey === key)) return
    this.#prepared = createDecipher(key, this.#expectedNonce)
    this.#preparedKey = key
  }

  /** Decrypts a body, like {@link openBody}. */
  open(body: Uint8Array, keys: readonly Uint8Array[], aad: Uint8Array): Uint8Array | undefined {
    assertBytes(body, 'body')
    const decipher = this.#prepared
    this.#prepared = undefined
    this.#isCounting = body[0] === VERSION && body.length >= ENCRYPTION_OVERHEAD_BYTES[VERSION] && this.#follow(body)
    // The key may have been removed since the decipher was prepared.
    const isUsable = decipher && this.#isCounting && keys.includes(this.#preparedKey!)
    return (isUsable ? decryptWith(decipher, body, aad) : undefined) ?? openBody(body, keys, aad)
  }

  /** Sets the expected nonce to the successor of the nonce in `body`. Returns whether `body` had the expected nonce. */
  #follow(body: Uint8Array): boolean {
    const expected = this.#expectedNonce
    let difference = 0
    for (let index = 0; index < NONCE_BYTES; index++) {
      const byte = body[NONCE_OFFSET + index]!
      difference |= byte ^ expected[index]!
      expected[index] = byte
    }
    increment(expected)
    return difference === 0
  }
}

/** Adds 1 to a big-endian number. */
function increment(nonce: Uint8Array): void {
  for (let index = nonce.length - 1; index >= 0; index--) {
    nonce[index]!++
    if (nonce[index] !== 0) return
  }
}
