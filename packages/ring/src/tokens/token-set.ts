/**
 * Base-2 logarithm of the number of buckets. More buckets cause cache misses while filling, and fewer make searches
 * slower.
 */
const BUCKET_BITS = 12

/**
 * The union of token lists: one array, grouped by a hash and searched linearly within a group. A `Set` with the tokens
 * of a large ring would block the event loop for hundreds of milliseconds.
 */
export class TokenSet {
  readonly #tokens: Uint32Array
  /** The start offset of each bucket, followed by the end of the last one. */
  readonly #starts = new Int32Array(2 ** BUCKET_BITS + 1)

  constructor(lists: readonly Uint32Array[]) {
    const starts = this.#starts
    for (const list of lists) count(list, starts)
    for (let bucket = 1; bucket < starts.length; bucket++) starts[bucket]! += starts[bucket - 1]!
    this.#tokens = new Uint32Array(starts.at(-1)!)
    for (const list of lists) insert(list, starts, this.#tokens)
  }

  has(token: number): boolean {
    const tokens = this.#tokens
    const bucket = bucketOf(token)
    const end = this.#starts[bucket + 1]!
    for (let at = this.#starts[bucket]!; at < end; at++) if (tokens[at] === token) return true
    return false
  }

  /** The tokens of `list` that are in this set. */
  commonWith(list: Uint32Array): number[] {
    const common: number[] = []
    for (let at = 0; at < list.length; at++) if (this.has(list[at]!)) common.push(list[at]!)
    return common
  }
}

/** Multiplicative hashing, because generated tokens may share their upper or lower bits. */
const bucketOf = (token: number): number => Math.imul(token, 0x9e37_79b1) >>> (32 - BUCKET_BITS)

function count(list: Uint32Array, counts: Int32Array): void {
  for (let at = 0; at < list.length; at++) counts[bucketOf(list[at]!)]!++
}

/** Fills each bucket from its end, which leaves `cursors` at the starts. */
function insert(list: Uint32Array, cursors: Int32Array, tokens: Uint32Array): void {
  for (let at = 0; at < list.length; at++) tokens[--cursors[bucketOf(list[at]!)]!] = list[at]!
}
