/** Lists of tokens: sorted, merged, changed and searched fast, since a ring has hundreds of thousands. */

/** Finds keys among the tokens of a ring. */
export interface TokenIndex {
  /** The position of the first token greater than the key; 0 when there is none, as the ring wraps. */
  after(key: number): number
}

/** What changed in the tokens of a ring. Both lists ascend. */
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

/** An index of tokens that ascend, none twice. It keeps the array. */
export function indexTokens(tokens: Uint32Array): TokenIndex {
  const shift = shiftFor(tokens)
  const starts = startsOf(tokens, shift)
  return areSpread(starts) ? new SpreadTokens(tokens, shift, starts) : new CrowdedTokens(tokens)
}

/** The same in a sixth of the time, from the index of an earlier version. */
export function reindexTokens(tokens: Uint32Array, before: TokenIndex, change: TokenChange): TokenIndex {
  const moved = before instanceof SpreadTokens ? before.changed(tokens, change) : undefined
  return moved ?? indexTokens(tokens)
}

/** An index of tokens that are spread: a table says where those with the same upper bits begin. A binary search is slower, as the processor mispredicts half of its branches. */
class SpreadTokens implements TokenIndex {
  // `private`, since `#` fields would make each search slower.
  private readonly tokens: Uint32Array
  private readonly shift: number
  /** For each value of the upper bits, how many tokens have lower ones. One more at the end. */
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

  /** `undefined` when the table would need another size, or the tokens are no longer spread. */
  changed(tokens: Uint32Array, { removed, added }: TokenChange): SpreadTokens | undefined {
    const { shift, starts: before } = this
    if (shiftFor(tokens) !== shift) return undefined
    const starts = new Int32Array(before.length)
    let gone = 0
    let come = 0
    for (let bucket = 0; bucket < starts.length; ) {
      // Up to the next token that was added or removed, all buckets move by the same distance.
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

/** An index of any tokens, without a table. Two classes, since a choice within one would cost a quarter of a search. */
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

/** The bucket of a token; after the last one a bucket that does not exist. */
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

/** Tokens, ascending, and for each its owner: the position of an instance in a list. */
export interface OwnedTokens {
  readonly tokens: Uint32Array
  readonly owners: Uint32Array
}

const none: OwnedTokens = { tokens: new Uint32Array(0), owners: new Uint32Array(0) }

/** The tokens of `chosen` lists, which ascend, and `more` tokens. Equal ones stay in the order of their owners. */
export function ownedTokens(
  lists: readonly Uint32Array[],
  chosen: readonly number[] = Array.from(lists.keys()),
  more = none,
): OwnedTokens {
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

/** How many tokens the `chosen` lists have. */
export function tokenCount(lists: readonly Uint32Array[], chosen: readonly number[]): number {
  let count = 0
  for (const owner of chosen) count += lists[owner]!.length
  return count
}

/** The `count` tokens of the owners that have a place, with their places as owners; -1: no place. */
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
 * `from` without some of its tokens, and with others. `winner` decides about tokens that are there already, or come twice. Everything between two
 * changes is copied at once.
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

/** Buckets in a block, and so about its tokens, as a power of two: both fit the processor's first cache. */
const BUCKET_BITS = 12
const BUCKETS = 1 << BUCKET_BITS
/**
 * Maximum number of token lists combined by merging. More lists are sorted instead, because each has too few tokens per
 * block.
 */
export const MAX_MERGED = 2048
/** With so many tokens in one bucket a block is sorted, as moving each past its neighbours would take too long. */
const CROWD = 16

/**
 * Merges `chosen` lists, each of which ascends, into `tokens`, and the position of each token's list into `owners`. Equal tokens stay in the order of
 * `chosen`. Works block by block: tokens are spread, so nearly every one has a bucket of its own.
 */
export function mergeTokens(
  lists: readonly Uint32Array[],
  chosen: readonly number[],
  tokens: Uint32Array,
  owners: Uint32Array,
): void {
  const blockShift = Math.min(31, Math.clz32(tokens.length >>> BUCKET_BITS))
  const bucketShift = blockShift - BUCKET_BITS
  const starts = new Uint32Array(BUCKETS)
  // Where the block begins in each list, and where it ends.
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
        starts[(list[at]! >>> bucketShift) & (BUCKETS - 1)]!++
      to[place] = at
    }
    let most = 0
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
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
        const target = starts[(token >>> bucketShift) & (BUCKETS - 1)]!++
        tokens[target] = token
        owners[target] = owner
      }
    }
    starts.fill(0)
    if (most < CROWD) settle(tokens, owners, start, end)
    else sortTokens(tokens.subarray(start, end), owners.subarray(start, end))
  }
}

/** Moves each token before the larger ones of its bucket. */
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

/** Digits of 11, 11 and 10 bits: three passes. Four over digits of 8 bits take longer. */
const DIGIT = 2048
const SHIFTS = [0, 11, 22] as const

/** Sorts tokens in place, with their owners, by radix. Stable. */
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

/** Where the tokens with each digit begin, for all passes. */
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

/** The first of `length` positions at which something holds that holds at all later ones, too; `length` if there is none. */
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
