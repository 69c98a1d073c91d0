/**
 * Seeded random numbers for use outside the simulator, such as resampling. The same labels give the same sequence on
 * every machine.
 */

/** Derives a 32-bit seed from labels (FNV-1a with an avalanche finalizer). */
export function seedOf(...labels: readonly (string | number)[]): number {
  let hash = 0x811c9dc5
  for (const label of labels) {
    for (const unit of `${label}\n`) hash = Math.imul(hash ^ unit.charCodeAt(0), 0x01000193)
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** Returns a generator of uniform numbers in [0, 1), with 32 bits per draw and period 2^32 (mulberry32). */
export function randomFrom(seed: number): () => number {
  let state = seed | 0
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}
