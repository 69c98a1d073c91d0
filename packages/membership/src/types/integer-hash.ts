/** The integer hash behind the order of members and probes. */

/** Mixes a 32-bit word with the MurmurHash3 finalizer. The result is unsigned. */
export function mixed(word: number): number {
  let bits = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return (bits ^ (bits >>> 16)) >>> 0
}
