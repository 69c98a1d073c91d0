/**
 * State that a member publishes, and that others can read while that member is in the cluster. The store has one map for each key, with an
 * entry for each member. Reading leaves out the members that are dead, so that one that was declared dead by mistake has its state back with
 * its next sign of life.
 */
import { droppable, EventStream } from '@hearsay/runtime'
import { pause, type Timers } from '@hearsay/runtime/internal'
import { type KvClient, prefixed } from './clients.ts'
import { storedKey } from './edits.ts'
import type { KvChange } from './events.ts'
import type { KvStore } from './kv-store.ts'
import { type LastWriterMap, lastWriterMap } from './values/last-writer-map.ts'
import type { PlainValue } from './values/msgpack.ts'

/** The member that publishes. */
interface Publisher {
  readonly name: string
  /** Differs after each start. */
  readonly bootId: string
  readonly kv: KvStore
  members(): readonly { readonly name: string; readonly status: string }[]
}

/** The keys of the store that hold published state begin with it. */
const PUBLISHED_PREFIX = 'hearsay/published/'
/** State that its member does not renew for so long is removed from the store. */
const TTL_MS = 15 * 60_000

/** One member's state, and the run of its process that published it. */
interface Publication {
  readonly boot: string
  readonly value: PlainValue
}

const type = lastWriterMap<Publication>()

/** Publishes state of this member, and reads that of others. */
export class PublishedState {
  readonly #node: Publisher
  readonly #timers: Timers
  /** The store with the published keys only. */
  readonly #store: KvClient
  readonly #own = new Map<string, PlainValue>()
  /** The key that each stream watches. */
  readonly #streams = new Map<{ push(): void; end(): void }, string>()
  #membersChanged = false
  readonly #closing = new AbortController()
  #isRenewing = false

  constructor(node: Publisher, timers: Timers) {
    this.#node = node
    this.#timers = timers
    this.#store = prefixed(node.kv, PUBLISHED_PREFIX)
  }

  /** Readable here at once, and elsewhere when gossip gets there. Rejects with what the store rejects with. */
  publish(key: string, value: PlainValue): Promise<void> {
    return this.#unlessClosed(this.#publish(storedKey(key), value))
  }

  /** Removes what this member publishes under a key. */
  unpublish(key: string): Promise<void> {
    return this.#unlessClosed(this.#unpublish(storedKey(key)))
  }

  /** A timer of the application may publish once more after the end. That must not end the process as an unhandled rejection. */
  #unlessClosed(call: Promise<void>): Promise<void> {
    return this.#closing.signal.aborted ? droppable(call) : call
  }

  async #publish(key: string, value: PlainValue): Promise<void> {
    await this.#write(key, value)
    this.#own.set(key, value)
    // mutant: published-renewed
    if (!this.#isRenewing) void this.#renew()
  }

  async #unpublish(key: string): Promise<void> {
    this.#own.delete(key)
    await this.#store.update(key, type, (map) => map.delete(this.#node.name))
  }

  async unpublishAll(): Promise<void> {
    for (const key of [...this.#own.keys()]) await this.unpublish(key)
  }

  /** What the members of the cluster publish under a key, by name. */
  published<T>(key: string): ReadonlyMap<string, T> {
    const map = this.#store.get(key, type)
    const found = new Map<string, T>()
    if (map === undefined || map.size === 0) return found
    for (const { name, status } of this.#node.members()) {
      // mutant: published-by-live
      const publication = status === 'alive' || status === 'suspect' ? map.get(name) : undefined
      if (publication !== undefined) found.set(name, publication.value as T)
    }
    return found
  }

  /** The same as it is now, and again whenever it differs, until the signal aborts or the node closes. */
  watch<T>(key: string, signal?: AbortSignal): AsyncIterableIterator<ReadonlyMap<string, T>> {
    let mayDiffer = true
    let last: string | undefined
    const stream: EventStream<ReadonlyMap<string, T>, void> = new EventStream({
      signal,
      keepsWaiting: false,
      onEnd: () => this.#streams.delete(stream),
      buffer: {
        push: () => {
          mayDiffer = true
          return true
        },
        shift: () => {
          if (!mayDiffer) return undefined
          mayDiffer = false
          const view = this.published<T>(key)
          const version = this.#versionOf(key, view)
          if (version === last) return undefined
          last = version
          return view
        },
      },
    })
    if (this.#closing.signal.aborted) stream.end()
    else if (!signal?.aborted) this.#streams.set(stream, storedKey(key))
    return stream.reader()
  }

  /** For every change of a member. Of many at once, a stream looks once. */
  memberChanged(): void {
    if (this.#membersChanged || this.#streams.size === 0) return
    this.#membersChanged = true
    queueMicrotask(() => {
      this.#membersChanged = false
      for (const stream of this.#streams.keys()) stream.push()
    })
  }

  /** For every change of the store. */
  storeChanged({ key: fullKey, value }: KvChange): void {
    if (!fullKey.startsWith(PUBLISHED_PREFIX)) return
    const key = fullKey.slice(PUBLISHED_PREFIX.length)
    for (const [stream, watched] of this.#streams) if (watched === key) stream.push()
    // mutant: published-by-former
    void this.#replaceFormer(key, value as LastWriterMap<Publication>)
  }

  /** Stops renewing, and ends all streams. */
  close(): void {
    // mutant: published-closed
    this.#closing.abort()
    for (const stream of [...this.#streams.keys()]) stream.end()
  }

  #write(key: string, value: PlainValue) {
    const { name, bootId: boot } = this.#node
    return this.#store.update(key, type, (map) => map.set(name, { boot, value }, { ttlMs: TTL_MS }))
  }

  async #renew(): Promise<void> {
    const { signal } = this.#closing
    this.#isRenewing = true
    while (!signal.aborted) {
      await pause(this.#timers, TTL_MS / 3, signal, false)
      if (signal.aborted) return
      for (const [key, value] of this.#own) await this.#write(key, value).catch(() => {})
    }
  }

  /** Removes or replaces what a former process of the same name has published. */
  async #replaceFormer(key: string, map: LastWriterMap<Publication>): Promise<void> {
    const { name, bootId } = this.#node
    const publication = map.get(name)
    if (publication === undefined || publication.boot === bootId || this.#closing.signal.aborted) return
    const value = this.#own.get(key)
    const replaced =
      value === undefined ? this.#store.update(key, type, (state) => state.delete(name)) : this.#write(key, value)
    await replaced.catch(() => {})
  }

  /** Equal for two views with the same members, each with the same time of writing. */
  #versionOf(key: string, view: ReadonlyMap<string, unknown>): string {
    const written = this.#store.get(key, type)?.written
    return [...view.keys()]
      .sort()
      .map((name) => `${name}\n${written?.get(name)?.timestampMs}`)
      .join('\n')
  }
}
