/** Caches shuffle shards within a limit on their estimated memory. */

/** Maximum estimated memory for a ring's cached shards. It keeps 20,000 shards of 9 among 1,000 instances. */
export const MAX_SHARD_CACHE_BYTES = 256 * 1024 * 1024
/** Estimated memory for a shard's view, topology, lookup plan and ownership, and what each instance adds. */
const SHARD_BYTES = 4000
const BYTES_PER_INSTANCE = 176

/** The parts of a `Topology` that determine the memory of a shard. */
interface Subring {
  readonly names: readonly string[]
  readonly whole: object | undefined
  readonly root: { readonly names: readonly string[] }
}

/** Estimates the memory for a cached shard. A lookup plan has one byte for each instance of the whole ring. */
export const shardBytes = (shard: Subring | undefined): number =>
  SHARD_BYTES + (shard?.whole ? BYTES_PER_INSTANCE * shard.names.length + shard.root.names.length : 0)

/** Estimates the memory for sorted tokens, their owners and their index, which has at least 16 KiB. */
export const tokenTableBytes = (tokenCount: number): number => 8 * tokenCount + Math.max(4 * tokenCount, 16 * 1024)

/** Maximum number of shards cached per tenant, for different sizes and lookback periods. */
const MAX_SHARDS_EACH = 8

interface CachedShard<Shard> {
  readonly size: number
  readonly window: number
  readonly shard: Shard
}

/** Caches the last few shards of recently used tenants. */
export class ShardCache<Shard> {
  // Invariant: a tenant's list holds its last `MAX_SHARDS_EACH` draws, at most one for each size and window.
  readonly #tenants: RecentMap<string, CachedShard<Shard>[]>
  readonly #bytesOf: (shard: Shard) => number

  constructor(bytesOf: (shard: Shard) => number) {
    this.#bytesOf = bytesOf
    this.#tenants = new RecentMap(MAX_SHARD_CACHE_BYTES, (known, identifier) =>
      known.reduce((sum, { shard }) => sum + bytesOf(shard), identifier.length),
    )
  }

  get(identifier: string, size: number, window: number, draw: () => Shard): Shard {
    const known = this.#tenants.get(identifier, noShards<Shard>)
    for (let at = 0; at < known.length; at++) {
      const one = known[at]!
      if (one.size === size && one.window === window) return one.shard
    }
    const shard = draw()
    if (known.length === MAX_SHARDS_EACH) known.shift()
    known.push({ size, window, shard })
    this.#tenants.addWeight(this.#bytesOf(shard))
    return shard
  }
}

const noShards = <Shard>(): CachedShard<Shard>[] => []

/** A bounded cache that evicts the less recently used half of its capacity at a time. */
export class RecentMap<Key, Value> {
  readonly #limit: number
  readonly #weigh: (value: Value, key: Key) => number
  #recentWeight = 0
  // Invariant: a generation ends when it weighs half of `#limit`, so the two hold the most recently used half.
  #recent = new Map<Key, Value>()
  /** The older generation of values, evicted next unless they are used again. */
  #former = new Map<Key, Value>()

  /** `limit` is even, and at least 2. By default it is a number of values. */
  constructor(limit: number, weigh: (value: Value, key: Key) => number = () => 1) {
    this.#weigh = weigh
    this.#limit = limit
  }

  get(key: Key, make: () => Value): Value {
    const found = this.#recent.get(key)
    if (found !== undefined) return found
    const value = this.#former.get(key) ?? make()
    if (this.#recentWeight >= this.#limit / 2) {
      this.#former = this.#recent
      this.#recent = new Map()
      this.#recentWeight = 0
    }
    this.#recent.set(key, value)
    this.addWeight(this.#weigh(value, key))
    return value
  }

  /** Returns a value if it is cached, without counting that as a use. */
  find(key: Key): Value | undefined {
    return this.#recent.get(key) ?? this.#former.get(key)
  }

  /** Accounts for the growth of the value that {@link get} has just returned. */
  addWeight(weight: number): void {
    this.#recentWeight += weight
  }
}
