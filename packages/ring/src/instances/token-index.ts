/**
 * Sorting, merging, updating and searching of token lists, optimized for rings with hundreds of thousands of tokens.
 */

/** Locates keys among the tokens of a ring. */
export interface TokenIndex {
  /** Returns the position of the first token greater than the key, or 0 if there is none, because the ring wraps. */
  after(key: number): number
}

/** The tokens removed from and added to a ring. Both lists are sorted. */
export interface TokenChange {
  readonly removed: Uint32Array
  readonly added: Uint32Array
}

/**
 * Maximum base-2 logarithm of the number of index buckets. There is about one bucket per token, up to what fits in the
 * CPU cache.
 */
const MAX_INDEX_BITS = 20
const MIN_INDEX_BITS = 12

/**
 * Maximum number of tokens in one index bucket, which is searched linearly. In a real ring, few tokens share a bucket.
 */
const MAX_ALIKE = 64

/** Builds an index of sorted, unique tokens. The index retains the array. */
export function indexTokens(tokens: Uint32Array): TokenIndex {
  const shift = shiftFor(tokens)
  const starts = startsOf(tokens, shift)
  return areSpread(starts) ? new SpreadTokens(tokens, shift, starts) : new CrowdedTokens(tokens)
}

/** Like {@link indexTokens}, but six times faster because it updates the index of an earlier version. */
export function reindexTokens(tokens: Uint32Array, before: TokenIndex, change: TokenChange): TokenIndex {
  const moved = before instanceof SpreadTokens ? before.changed(tokens, change) : undefined
  return moved ?? indexTokens(tokens)
}

/**
 * An index of evenly spread tokens, with a table of bucket offsets keyed by the upper bits. Binary search is slower,
 * because the CPU mispredicts half of its branches.
 */
class SpreadTokens implements TokenIndex {
  // `private`, since `#` fields would make each search slower.
  private readonly tokens: Uint32Array
  private readonly shift: number
  /** For each value of the upper bits, the number of tokens in earlier buckets. A final element holds the total. */
  private readonly starts: Int32Array

  constructor(tokens: Uint32Array, shift: number, starts: Int32Array) {
    this.tokens = tokens
    this.shift = shift
    this.starts = starts
  }

  after(key: number): number {
    const { starts, tokens } = this
    const bucket = key >>> this.shift
    const next = starts[bucket + 1]!
    let at = starts[bucket]!
    while (at < next && tokens[at]! <= key) at++
    return at === tokens.length ? 0 : at
  }

  /**
   * Returns the updated index, or `undefined` if the table needs a different size or the tokens are no longer evenly
   * spread.
   */
  changed(tokens: Uint32Array, { removed, added }: TokenChange): SpreadTokens | undefined {
    const { shift, starts: before } = this
    if (shiftFor(tokens) !== shift) return undefined
    const starts = new Int32Array(before.length)
    let gone = 0
    let come = 0
    for (let bucket = 0; bucket < starts.length;) {
      // All buckets up to the next added or removed token shift by the same offset.
      const end = Math.min(bucketOf(removed, gone, shift), bucketOf(added, come, shift), starts.length - 1)
      const drift = come - gone
      for (; bucket <= end; bucket++) starts[bucket] = before[bucket]! + drift
      while (bucketOf(removed, gone, shift) === end) gone++
      while (bucketOf(added, come, shift) === end) come++
      if (end + 1 < starts.length && before[end + 1]! + come - gone - starts[end]! > MAX_ALIKE) return undefined
    }
    return new SpreadTokens(tokens, shift, starts)
  }
}

/**
 * A binary-search index for any token distribution. It is a separate class because a branch would add a quarter to each
 * search.
 */
class CrowdedTokens implements TokenIndex {
  readonly #tokens: Uint32Array

  constructor(tokens: Uint32Array) {
    this.#tokens = tokens
  }

  after(key: number): number {
    const tokens = this.#tokens
    const place = firstWhere(tokens.length, (at) => tokens[at]! > key)
    return place === tokens.length ? 0 : place
  }
}

const shiftFor = ({ length }: Uint32Array): number =>
  32 - Math.min(MAX_INDEX_BITS, Math.max(MIN_INDEX_BITS, 31 - Math.clz32(length)))

const NO_BUCKET = 2 ** 30

/** Returns the bucket of the token at `at`, or a sentinel past the end of the list. */
const bucketOf = (tokens: Uint32Array, at: number, shift: number): number =>
  at < tokens.length ? tokens[at]! >>> shift : NO_BUCKET

function startsOf(tokens: Uint32Array, shift: number): Int32Array {
  const starts = new Int32Array(2 ** (32 - shift) + 1)
  for (let at = 0; at < tokens.length; at++) starts[(tokens[at]! >>> shift) + 1] = at + 1
  let count = 0
  for (let bucket = 0; bucket < starts.length; bucket++) {
    count = Math.max(count, starts[bucket]!)
    starts[bucket] = count
  }
  return starts
}

function areSpread(starts: Int32Array): boolean {
  let most = 0
  for (let bucket = 1; bucket < starts.length; bucket++) most = Math.max(most, starts[bucket]! - starts[bucket - 1]!)
  return most <= MAX_ALIKE
}

/** Sorted tokens, each with the position of its owner in a list of instances. */
export interface OwnedTokens {
  readonly tokens: Uint32Array
  readonly owners: Uint32Array
}

export const noTokens: OwnedTokens = { tokens: new Uint32Array(0), owners: new Uint32Array(0) }

/** Merges the sorted `chosen` lists with the tokens in `more`. Equal tokens stay in the order of their owners. */
export function ownedTokens(
  lists: readonly Uint32Array[],
  chosen: readonly number[] = Array.from(lists.keys()),
  more = noTokens,
): OwnedTokens {
  if (chosen.length === 0 && more === noTokens) return noTokens
  const tokens = new Uint32Array(tokenCount(lists, chosen) + more.tokens.length)
  const owners = new Uint32Array(tokens.length)
  if (chosen.length > 1 && chosen.length <= MAX_MERGED && more.tokens.length === 0) {
    mergeTokens(lists, chosen, tokens, owners)
    return { tokens, owners }
  }
  let end = 0
  for (const owner of chosen) {
    const list = lists[owner]!
    tokens.set(list, end)
    owners.fill(owner, end, end + list.length)
    end += list.length
  }
  tokens.set(more.tokens, end)
  owners.set(more.owners, end)
  if (chosen.length + more.tokens.length > 1) sortTokens(tokens, owners)
  return { tokens, owners }
}

/** Returns the total number of tokens in the `chosen` lists. */
export function tokenCount(lists: readonly Uint32Array[], chosen: readonly number[]): number {
  let count = 0
  for (const owner of chosen) count += lists[owner]!.length
  return count
}

/**
 * Selects the `count` tokens whose owner has a position in `places`, and renumbers the owners. A position of -1
 * excludes an owner.
 */
export function chosenTokens(from: OwnedTokens, places: Int32Array, count: number): OwnedTokens {
  const tokens = new Uint32Array(count)
  const owners = new Uint32Array(count)
  let end = 0
  for (let at = 0; at < from.tokens.length; at++) {
    const place = places[from.owners[at]!]!
    if (place < 0) continue
    tokens[end] = from.tokens[at]!
    owners[end++] = place
  }
  return { tokens, owners }
}

/**
 * Returns `from` with the tokens in `without` removed and those in `others` added. `winner` resolves duplicate tokens.
 * Each run between two changes is copied in one operation.
 */
export function splice(
  from: OwnedTokens,
  without: Uint32Array,
  others: OwnedTokens,
  winner: (token: number, holder: number, claimant: number) => number,
): OwnedTokens {
  if (without.length + others.tokens.length === 0) return from
  const tokens = new Uint32Array(from.tokens.length - without.length + others.tokens.length)
  const owners = new Uint32Array(tokens.length)
  let read = 0
  let written = 0
  let dropped = 0
  const copyUntil = (end: number): void => {
    tokens.set(from.tokens.subarray(read, end), written)
    owners.set(from.owners.subarray(read, end), written)
    written += end - read
    read = end
  }
  const dropThrough = (token: number): void => {
    for (; dropped < without.length && without[dropped]! <= token; dropped++) {
      copyUntil(firstNotBelow(from.tokens, without[dropped]!, read))
      read++
    }
  }
  for (let next = 0; next < others.tokens.length; next++) {
    const token = others.tokens[next]!
    const owner = others.owners[next]!
    dropThrough(token)
    copyUntil(firstNotBelow(from.tokens, token, read))
    if (from.tokens[read] === token) copyUntil(read + 1)
    if (written > 0 && tokens[written - 1] === token) owners[written - 1] = winner(token, owners[written - 1]!, owner)
    else {
      tokens[written] = token
      owners[written++] = owner
    }
  }
  dropThrough(2 ** 32)
  copyUntil(from.tokens.length)
  return written === tokens.length
    ? { tokens, owners }
    : { tokens: tokens.slice(0, written), owners: owners.slice(0, written) }
}

/** The position of the first token from `start` on that is at least `token`. */
const firstNotBelow = (tokens: Uint32Array, token: number, start: number): number =>
  start + firstWhere(tokens.length - start, (at) => tokens[start + at]! >= token)

/**
 * Base-2 logarithm of the number of buckets per block, which holds about as many tokens. A block then fits in the CPU's
 * L1 cache.
 */
const BUCKET_BITS = 12
/**
 * Maximum number of token lists combined by merging. More lists are sorted instead, because each has too few tokens per
 * block.
 */
export const MAX_MERGED = 2048
/** Bucket size from which a block is radix-sorted, because insertion sort would take too long. */
const CROWD = 16

/**
 * Merges the sorted `chosen` lists into `tokens`, and writes each token's list index to `owners`. Equal tokens keep the
 * order of `chosen`. Uses a bucket sort per block: tokens are evenly spread, so nearly every token has its own bucket.
 */
export function mergeTokens(
  lists: readonly Uint32Array[],
  chosen: readonly number[],
  tokens: Uint32Array,
  owners: Uint32Array,
): void {
  const blockShift = Math.min(31, Math.clz32(tokens.length >>> BUCKET_BITS))
  // A small ring has fewer buckets, because each block visits all of them.
  const bucketBits = Math.min(BUCKET_BITS, 32 - Math.clz32(tokens.length))
  const bucketCount = 1 << bucketBits
  const bucketShift = blockShift - bucketBits
  const starts = new Uint32Array(bucketCount)
  // The start and end offsets of the current block in each list.
  const from = new Uint32Array(chosen.length)
  const to = new Uint32Array(chosen.length)
  let end = 0
  for (let block = 0; end < tokens.length; block++) {
    const start = end
    from.set(to)
    for (let place = 0; place < chosen.length; place++) {
      const list = lists[chosen[place]!]!
      let at = from[place]!
      for (; at < list.length && list[at]! >>> blockShift === block; at++)
        starts[(list[at]! >>> bucketShift) & (bucketCount - 1)]!++
      to[place] = at
    }
    let most = 0
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      const count = starts[bucket]!
      if (count > most) most = count
      starts[bucket] = end
      end += count
    }
    for (let place = 0; place < chosen.length; place++) {
      const owner = chosen[place]!
      const list = lists[owner]!
      for (let at = from[place]!; at < to[place]!; at++) {
        const token = list[at]!
        const target = starts[(token >>> bucketShift) & (bucketCount - 1)]!++
        tokens[target] = token
        owners[target] = owner
      }
    }
    starts.fill(0)
    if (most < CROWD) settle(tokens, owners, start, end)
    else sortTokens(tokens.subarray(start, end), owners.subarray(start, end))
  }
}

/** Insertion-sorts the tokens within each bucket. */
function settle(tokens: Uint32Array, owners: Uint32Array, start: number, end: number): void {
  for (let index = start + 1; index < end; index++) {
    const token = tokens[index]!
    if (tokens[index - 1]! <= token) continue
    const owner = owners[index]!
    let at = index
    for (; at > start && tokens[at - 1]! > token; at--) {
      tokens[at] = tokens[at - 1]!
      owners[at] = owners[at - 1]!
    }
    tokens[at] = token
    owners[at] = owner
  }
}

/** The radix sort makes three passes over digits of 11, 11 and 10 bits. Four passes over 8-bit digits are slower. */
const DIGIT = 2048
const SHIFTS = [0, 11, 22] as const

/** Sorts tokens and their owners in place with a stable radix sort. */
export function sortTokens(tokens: Uint32Array, owners: Uint32Array): void {
  const starts = startsOfDigits(tokens)
  const spareTokens = new Uint32Array(tokens.length)
  const spareOwners = new Uint32Array(owners.length)
  const digits = SHIFTS.map((_, pass) => starts.subarray(pass * DIGIT, (pass + 1) * DIGIT))
  scatter(tokens, owners, spareTokens, spareOwners, digits[0]!, SHIFTS[0])
  scatter(spareTokens, spareOwners, tokens, owners, digits[1]!, SHIFTS[1])
  scatter(tokens, owners, spareTokens, spareOwners, digits[2]!, SHIFTS[2])
  tokens.set(spareTokens)
  owners.set(spareOwners)
}

function scatter(
  fromTokens: Uint32Array,
  fromOwners: Uint32Array,
  toTokens: Uint32Array,
  toOwners: Uint32Array,
  starts: Uint32Array,
  shift: number,
): void {
  for (let index = 0; index < fromTokens.length; index++) {
    const token = fromTokens[index]!
    const at = starts[(token >>> shift) & (DIGIT - 1)]!++
    toTokens[at] = token
    toOwners[at] = fromOwners[index]!
  }
}

/** Returns the start offset of each digit value, for all passes. */
function startsOfDigits(tokens: Uint32Array): Uint32Array {
  const starts = new Uint32Array(SHIFTS.length * DIGIT)
  for (let index = 0; index < tokens.length; index++) {
    const token = tokens[index]!
    starts[token & (DIGIT - 1)]!++
    starts[DIGIT + ((token >>> 11) & (DIGIT - 1))]!++
    starts[2 * DIGIT + (token >>> 22)]!++
  }
  let sum = 0
  for (let digit = 0; digit < starts.length; digit++) {
    if (digit % DIGIT === 0) sum = 0
    const count = starts[digit]!
    starts[digit] = sum
    sum += count
  }
  return starts
}

/**
 * Binary search: returns the first position at which the monotonic predicate `holds` is true, or `length` if there is
 * none.
 */
export function firstWhere(length: number, holds: (position: number) => boolean): number {
  let low = 0
  let high = length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (holds(middle)) high = middle
    else low = middle + 1
  }
  return low
}
