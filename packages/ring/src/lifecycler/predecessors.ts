/**
 * Lets an instance with a random id replace the entries of its earlier processes, as a fixed id does by itself. A
 * predecessor also had a random id, and either the same gossip address or the tokens that this instance has loaded.
 *
 * An instance that is named after its host recognizes a predecessor only by those tokens. An address would not do,
 * because it can pass to another host while the first one is about to return under its name.
 */
import { pause, stableName } from '@hearsay/runtime/internal'
import { HEARTBEAT_PERIOD_MS, impliedHeartbeatMs } from '../instances/heartbeat-pause.ts'
import { InstanceDesc, InstanceState, sameTokens } from '../instances/instance-desc.ts'
import { type ClusterView, isOfHearsay, markIn, markOfMember, randomIdMarkIn } from '../instances/marks.ts'
import { nextSecond, ringDesc } from '../instances/merge-and-tombstones.ts'
import { RingDesc } from '../instances/ring-desc.ts'
import { DEFAULT_HEARTBEAT_TIMEOUT_MS } from '../lookup/view-options.ts'
import { silencesFor } from '../members/watch-deaths.ts'
import { DEFAULT_TOKENS, type JoinOptions, type RingOptions } from '../options/ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import { liveEntry, someTokens } from './own-entry.ts'

/** Maximum wait for the verdict on another member at the local address, which normally takes one round trip. */
const VERDICT_TIMEOUT_MS = 1000
/** How far a heartbeat may be dated ahead of its write, since each write within a second adds one to the timestamp. */
const MAX_LEAD_SECONDS = 5

/**
 * What an entry with a random id has in common with this instance. Workers may share an `instance-address`, so such an
 * entry is removed only after its heartbeat has timed out, and passes on no tokens.
 */
type Link = 'saved-tokens' | 'gossip-address' | 'instance-address'

export class Predecessors {
  /** Whether the latest edit exchanged the instance's tokens for a predecessor's. */
  hasSwappedTokens = false
  readonly #options: RingOptions
  readonly #join: JoinOptions
  readonly #cluster: ClusterView
  readonly #system: RingSystem
  readonly #savedTokens: Uint32Array
  readonly #savedSet: ReadonlySet<number>
  /** The id under which the tokens were saved, if that is known. */
  readonly #savedId: unknown
  readonly #startedSecond: number
  // Invariant: each is the entry that `#scanned` has under its id, and is neither a tombstone nor our own.
  /** The linked entries of `#scanned`, whose members may still be alive. */
  readonly #linked = new Map<string, InstanceDesc>()
  #scanned = RingDesc.empty
  /** The linked entries before this instance registered. */
  #initial: ReadonlyMap<string, InstanceDesc> | undefined
  /** The latest predecessor whose tokens an edit has used. */
  #donor: InstanceDesc | undefined

  constructor(
    options: RingOptions,
    join: JoinOptions,
    cluster: ClusterView,
    savedTokens: Uint32Array,
    savedId?: unknown,
  ) {
    this.#savedId = savedId
    this.#options = options
    this.#join = join
    this.#cluster = cluster
    this.#system = options.system ?? nodeSystem
    this.#savedTokens = savedTokens
    this.#savedSet = new Set(savedTokens)
    this.#startedSecond = Math.floor(this.#system.wallNow() / 1000)
  }

  /**
   * Whether the saved tokens belong to an entry that has been silent since the start, but is not replaceable yet. The
   * instance may still inherit them, so its temporary tokens must not be saved in their place.
   */
  get mayInheritSavedTokens(): boolean {
    const isUndecided = ([id, entry]: [string, InstanceDesc]): boolean =>
      this.#hasSavedTokens(entry) && this.#isRunning(id, entry) && !this.#hasWrittenSince(id, entry)
    return [...this.#linked].some(isUndecided)
  }

  /** Waits until no other member is listed at the local address, so that the first write has the final tokens. */
  async awaitVerdict(signal: AbortSignal): Promise<void> {
    const decided = new AbortController()
    const unwatch = this.#cluster.watch(this.#options.key, () => {
      if (!this.#cluster.sharesAddress()) decided.abort()
    })
    await pause(this.#system, VERDICT_TIMEOUT_MS, AbortSignal.any([signal, decided.signal]))
    unwatch()
  }

  /** Calls `onFound` once for each entry that becomes replaceable. Returns a function that unsubscribes. */
  watch(onFound: () => void): () => void {
    const { key, store } = this.#options
    const reported = new WeakSet<InstanceDesc>()
    return this.#cluster.watch(key, (hasRingChanged) => {
      if (hasRingChanged) this.#scan(store.get(key, ringDesc) ?? RingDesc.empty)
      const found = this.#replaceable().filter(([, entry]) => !reported.has(entry))
      for (const [, entry] of found) reported.add(entry)
      if (found.length > 0) onFound()
    })
  }

  /**
   * Returns the ring without the predecessors, and with the inherited tokens under this instance's id, where the
   * lifecycler finds them. Both changes are thus one write. `isFirst` is true until the instance has registered.
   */
  replaceIn(ring: RingDesc, isFirst: boolean): RingDesc {
    const { id, address } = this.#options.instance
    this.#scan(ring)
    this.#initial ??= new Map(this.#linked)
    const replaced = this.#replaceable()
    const remaining = ring.with(replaced.map(([name]) => [name, undefined]))
    const own = liveEntry(ring, id)
    const inherited = this.#inherit(replaced) ?? (isFirst && !own ? this.#unusedSavedTokens() : undefined)
    this.hasSwappedTokens = false
    if (inherited === undefined) return remaining
    const tokens = someTokens(inherited.tokens, this.#join.tokens ?? DEFAULT_TOKENS)
    if (own && sameTokens(own.tokens, tokens)) return remaining
    this.hasSwappedTokens = !isFirst
    const wallNow = this.#system.wallNow()
    // Readers of shuffle shards take the registration time as the time since which the instance has had its tokens.
    const fields = { tokens, registeredTimestamp: Math.floor(wallNow / 1000) }
    // A new entry gets the lowest valid timestamp, or that of its tombstone. The lifecycler then raises it.
    const entry = own
      ? own.with({
          ...fields,
          timestamp: nextSecond(own.timestamp, wallNow, this.#options.store.maxRingSkewMs?.(this.#options.key)),
        })
      : new InstanceDesc({ ...fields, addr: address, state: inherited.state, timestamp: ring.get(id)?.timestamp ?? 1 })
    return remaining.with([[id, entry]])
  }

  /** Selects the latest predecessor with tokens. Saved tokens and a generator take precedence over the address. */
  #inherit(replaced: readonly (readonly [string, InstanceDesc])[]): InstanceDesc | undefined {
    const wanted: Link = this.#savedTokens.length > 0 || this.#join.generator ? 'saved-tokens' : 'gossip-address'
    const latest = replaced
      .flatMap(([id, entry]) => (entry.tokens.length > 0 && this.#linkOf(id, entry) === wanted ? [entry] : []))
      .sort(byAge)
      .at(-1)
    if (latest === undefined || (this.#donor && byAge(latest, this.#donor) < 0)) return undefined
    this.#donor = latest
    return latest
  }

  /** Returns the saved tokens, unless the process that saved them may still be using them. */
  #unusedSavedTokens(): Pick<InstanceDesc, 'state' | 'tokens'> | undefined {
    const tokens = this.#savedTokens
    if (tokens.length === 0 || [...this.#linked.values()].some((entry) => this.#hasSavedTokens(entry))) return undefined
    const isComplete = tokens.length >= (this.#join.tokens ?? DEFAULT_TOKENS)
    return { state: isComplete ? InstanceState.ACTIVE : InstanceState.PENDING, tokens }
  }

  /** Updates `#linked` from the entries that have changed. */
  #scan(ring: RingDesc): void {
    ring.forEachUnlike(this.#scanned, (id, entry) => {
      if (this.#linkOf(id, entry)) this.#linked.set(id, entry)
      else this.#linked.delete(id)
    })
    for (const id of this.#linked.keys()) if (ring.get(id) === undefined) this.#linked.delete(id)
    this.#scanned = ring
  }

  #replaceable(): [string, InstanceDesc][] {
    const { heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS } = this.#options
    return [...this.#linked].filter(([id, entry]) => {
      if (this.#isRunning(id, entry)) return false
      // A process that has written since this one started is no predecessor, even if it is unreachable.
      if (this.#hasWrittenSince(id, entry)) return false
      const link = this.#linkOf(id, entry)
      if (link !== 'instance-address') return link !== undefined
      return this.#system.wallNow() - Number(entry.timestamp) * 1000 > heartbeatTimeoutMs
    })
  }

  /** Whether an entry's member is alive or suspect. Only a random id is always the name of its member. */
  #isRunning(id: string, { addr, versions }: InstanceDesc): boolean {
    if (this.#options.isNamedAfterHost) return this.#cluster.isRunElsewhere(id, addr, markIn(versions))
    return this.#cluster.member(id)?.isLive === true
  }

  /** Clocks decide only for an entry that arrived after this instance had registered. */
  #hasWrittenSince(id: string, entry: InstanceDesc): boolean {
    const { timestamp, registeredTimestamp } = entry
    // A member that has crashed counts as alive until it is suspected, which may take a heartbeat period.
    const wallNow = this.#system.wallNow() - HEARTBEAT_PERIOD_MS
    const impliedSecond = impliedHeartbeatMs(entry, wallNow, silencesFor(this.#options.store)) / 1000
    if (impliedSecond > timestamp && impliedSecond > this.#startedSecond + MAX_LEAD_SECONDS) return true
    if (this.#initial?.get(id)?.timestamp === timestamp) return false
    return registeredTimestamp > this.#startedSecond || timestamp > this.#startedSecond + MAX_LEAD_SECONDS
  }

  #linkOf(id: string, entry: InstanceDesc): Link | undefined {
    const { instance, isNamedAfterHost } = this.#options
    if (id === instance.id || entry.isTombstone) return undefined
    if (isNamedAfterHost) {
      // A Go server's entry stays, even if this instance was given that server's tokens file.
      const isOurs = id === this.#savedId || isOfHearsay(id, entry, undefined)
      return isOurs && this.#hasSavedTokens(entry) ? 'saved-tokens' : undefined
    }
    if (!this.#hasRandomId(id, entry)) return undefined
    if (this.#hasSavedTokens(entry)) return 'saved-tokens'
    // A ring without marks may span several clusters, whose private addresses can be equal.
    if (!this.#cluster.writesMarks && stableName(id) !== stableName(instance.id)) return undefined
    const address = this.#cluster.member(instance.id)?.address
    if (address === undefined) return undefined
    const mark = randomIdMarkIn(entry.versions)
    if (mark !== undefined) return mark === markOfMember({ name: id, address }) ? 'gossip-address' : undefined
    const member = this.#cluster.member(id)
    if (member) return member.isOurs && member.address === address ? 'gossip-address' : undefined
    if (entry.addr === address) return 'gossip-address'
    return entry.addr === instance.address ? 'instance-address' : undefined
  }

  /** Where entries may have only dskit's fields, a random id can be recognized only by its suffix. */
  #hasRandomId(id: string, entry: InstanceDesc): boolean {
    if (randomIdMarkIn(entry.versions) !== undefined) return true
    const writesFlag = randomIdMarkIn(this.#options.instance.versions) !== undefined
    return !writesFlag && stableName(id) !== id && !isOfHearsay(id, entry, undefined)
  }

  /** Requires a majority, because single tokens can collide by chance. */
  #hasSavedTokens({ tokens }: InstanceDesc): boolean {
    const saved = this.#savedSet
    return saved.size > 0 && tokens.filter((token) => saved.has(token)).length > tokens.length / 2
  }
}

/** Orders entries from the earliest process to the latest. */
const byAge = (a: InstanceDesc, b: InstanceDesc): number =>
  Number(a.registeredTimestamp) - Number(b.registeredTimestamp) || Number(a.timestamp) - Number(b.timestamp)
