/** The only source of random numbers in this package. */
import { randomFillSync } from 'node:crypto'

/** Length of a nonce, in bytes. */
export const NONCE_BYTES = 12

/** Nonces that are created at once, since a call for each takes as long as the encryption. */
const POOLED_NONCES = 256
const pool = new Uint8Array(NONCE_BYTES * POOLED_NONCES)
let offset = pool.length

/** A nonce that was never used before. */
export function freshNonce(): Uint8Array {
  if (offset === pool.length) {
    randomFillSync(pool)
    offset = 0
  }
  // A copy, since the pool may be refilled while a message still uses its nonce.
  const nonce = pool.slice(offset, offset + NONCE_BYTES)
  offset += NONCE_BYTES
  return nonce
}
