/**
 * Independent random number streams, each seeded from a list of labels, so that using one does not affect the others.
 */
import { mixed } from '@hearsay/membership/internal'

/** Number of initial outputs to discard, so that the state is well mixed. */
const WARM_UP_ROUNDS = 12

/**
 * Returns a generator of numbers in [0, 1) in steps of 2^-32. It is PractRand's sfc32, seeded with a hash of the
 * labels.
 */
export function labelled(...labels: readonly (string | number)[]): () => number {
  const [a, b, c, d] = hash128(labels.map((label) => `${typeof label === 'number' ? '#' : '$'}${label}`).join('\u0000'))
  const random = sfc32(a, b, c, d)
  for (let round = 0; round < WARM_UP_ROUNDS; round++) random()
  return random
}

/** The sfc32 generator. Its state is kept in small integers, which the engine does not allocate on the heap. */
function sfc32(a: number, b: number, c: number, d: number): () => number {
  return () => {
    const sum = (((a + b) | 0) + d) | 0
    d = (d + 1) | 0
    a = b ^ (b >>> 9)
    b = (c + (c << 3)) | 0
    c = (c << 21) | (c >>> 11)
    c = (c + sum) | 0
    return (sum >>> 0) / 2 ** 32
  }
}

/** Hashes a string to four 32-bit words. */
function hash128(text: string): [number, number, number, number] {
  let a = 0x243f6a88
  let b = 0x85a308d3 | 0
  let c = 0x13198a2e
  let d = 0x03707344
  for (let at = 0; at < text.length; at++) {
    const letter = text.charCodeAt(at)
    a = b ^ Math.imul(a ^ letter, 0x239b961b)
    b = c ^ Math.imul(b ^ letter, 0xab0e9789)
    c = d ^ Math.imul(c ^ letter, 0x38b34ae5)
    d = a ^ Math.imul(d ^ letter, 0xa1e38b93)
  }
  return [mixed(a ^ (c >>> 18)), mixed(b ^ (d >>> 22)), mixed(c ^ (a >>> 17)), mixed(d ^ (b >>> 19))]
}
