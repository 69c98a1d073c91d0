/** The only source of random numbers in this package. */
import { randomFillSync } from 'node:crypto'

/** Length of a nonce, in bytes. */
export const NONCE_BYTES = 12

/** Number of nonces generated per batch, since one random call per nonce would cost as much as the encryption. */
const POOLED_NONCES = 256
const pool = new Uint8Array(NONCE_BYTES * POOLED_NONCES)
let offset = pool.length

/** Returns a new random nonce. */
export function freshNonce(): Uint8Array {
  if (offset === pool.length) {
    randomFillSync(pool)
    offset = 0
  }
  // Copy the nonce, since the pool may be refilled while a message still uses it.
  const nonce = pool.slice(offset, offset + NONCE_BYTES)
  offset += NONCE_BYTES
  return nonce
}
