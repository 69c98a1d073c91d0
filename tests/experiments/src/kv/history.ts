/** The history of a run that the store invariants share. */
import type { Change, Confirmation, Edit, KvObserver, StoreView } from './observer.ts'
import { type Contents, lineOf, type Mark, type Reading, type Tally } from './reading.ts'

/** Parameters that the store invariants depend on. Times in milliseconds. */
export interface KvSetting {
  /** Retention time of entry tombstones. */
  readonly tombstoneMs: number
  /** Minimum retention time of a deleted key. */
  readonly obsoleteMs: number
  /** Maximum offset of a wall clock from the true time. */
  readonly skewMs: number
  /** Number of keys, and of entry names per key. */
  readonly keys: number
  readonly names: number
  /** Maximum number of store instances during the run. A counter has one entry for each. */
  readonly writers: number
  readonly inboxPairsPerKey: number
  /** Keys whose deletion also suppresses later writes. */
  readonly stickyKeys: ReadonlySet<string>
}

/**
 * Adding an element to a set removes the earlier additions of other writers, with the same change that shows the
 * element.
 */
const isReplacedIn =
  ({ marks }: Contents) =>
  ({ name }: Mark): boolean =>
    marks.some((mark) => mark.name === name)

/** Records the history of a run. It observes each event before the invariants do. */
export class RunHistory implements KvObserver {
  readonly setting: KvSetting
  /** Virtual time, set by the trial. */
  nowMs = 0
  /** Wall-clock time without skew. */
  wallMs = 0
  /** Sticky keys that were ever deleted. */
  readonly deletedKeys = new Set<string>()
  /** Time of the last deletion of each non-sticky key. */
  readonly #deletedAt = new Map<string, number>()
  /** Deleted keys that at least one store has purged. */
  readonly purgedKeys = new Set<string>()
  /** Time at which each store acquired each key that it did not have. */
  readonly #known = new Map<StoreView, Map<string, number>>()
  /** The highest explicitly removed rank of each line. */
  readonly #removed = new Map<string, number>()
  /** The writes with a TTL on each line. */
  readonly #expiring = new Map<string, Mark[]>()
  /** The counter totals after each edit, by key and writer. */
  readonly #tallies = new Map<string, Map<string, Tally[]>>()

  constructor(setting: KvSetting) {
    this.setting = setting
  }

  edited({ key, change, removes, store }: Edit): void {
    this.#remove(key, removes ? change : { ...change, removals: change.removals.filter(isReplacedIn(change)) })
    for (const mark of change.marks) {
      if (mark.expiresAtMs === undefined) continue
      const line = lineOf(key, mark)
      this.#expiring.set(line, [...(this.#expiring.get(line) ?? []), mark])
    }
    const own = change.tallies?.get(store.writer)
    if (own === undefined) return
    const byWriter = this.#tallies.get(key) ?? new Map<string, Tally[]>()
    this.#tallies.set(key, byWriter)
    byWriter.set(store.writer, [...(byWriter.get(store.writer) ?? []), own])
  }

  deleted(_store: StoreView, key: string): void {
    if (this.setting.stickyKeys.has(key)) this.deletedKeys.add(key)
  }

  changed({ store, key, origin, change, reading }: Change): void {
    if (reading.deletedAtMs !== undefined && !this.setting.stickyKeys.has(key)) {
      this.#deletedAt.set(key, Math.max(reading.deletedAtMs, this.#deletedAt.get(key) ?? 0))
      // A deletion also removes the writes with later timestamps that the deleting store had seen.
      if (origin === 'local') this.#remove(key, change)
    }
    if (reading.version > 1) return
    const own = this.#known.get(store) ?? new Map<string, number>()
    this.#known.set(store, own.set(key, this.nowMs))
  }

  purged(_store: StoreView, key: string): void {
    this.purgedKeys.add(key)
  }

  /** Whether an edit has removed a mark. */
  isRemoved(key: string, mark: Mark): boolean {
    return (this.#removed.get(lineOf(key, mark)) ?? 0) >= mark.rank
  }

  /** Whether a mark may be absent, because it or a later write on its line was explicitly removed or has expired. */
  mayBeGone(key: string, mark: Mark): boolean {
    if (mark.rank <= (this.#deletedAt.get(key) ?? 0)) return true
    if (this.isRemoved(key, mark)) return true
    const { skewMs } = this.setting
    const later = [mark, ...(this.#expiring.get(lineOf(key, mark)) ?? [])].filter(({ rank }) => rank >= mark.rank)
    return later.some(({ expiresAtMs = Number.POSITIVE_INFINITY }) => this.wallMs + skewMs >= expiresAtMs)
  }

  /** Whether a store still shows data that a deletion should have removed. */
  outlives(reading: Reading | undefined, { key, deletedAtMs = 0 }: Pick<Confirmation, 'key' | 'deletedAtMs'>): boolean {
    if (reading === undefined || reading.deletedAtMs !== undefined) return false
    return this.setting.stickyKeys.has(key) || reading.marks.some(({ rank }) => rank <= deletedAtMs)
  }

  #remove(key: string, { removals }: Contents): void {
    for (const removal of removals) {
      const line = lineOf(key, removal)
      this.#removed.set(line, Math.max(removal.rank, this.#removed.get(line) ?? 0))
    }
  }

  /** Whether a store has had a key continuously since `sinceMs`. */
  hasSince(store: StoreView, key: string, sinceMs: number): boolean {
    return (this.#known.get(store)?.get(key) ?? Number.POSITIVE_INFINITY) < sinceMs
  }

  /** Returns a writer's counter totals after each of its edits. */
  tallies(key: string, writer: string): readonly Tally[] {
    return this.#tallies.get(key)?.get(writer) ?? []
  }

  /** Yields the counter keys that were updated, with their writers. */
  *counted(): IterableIterator<[key: string, writers: IterableIterator<string>]> {
    for (const [key, byWriter] of this.#tallies) yield [key, byWriter.keys()]
  }

  /** Whether a tombstone is recent enough that every store must still retain it, allowing for clock skew. */
  isKept(buriedAtMs: number, forMs: number): boolean {
    return this.wallMs + 2 * this.setting.skewMs < buriedAtMs + forMs
  }
}
