/**
 * Per-member state that others can read while its publisher is in the cluster. Each key is a map with one entry per
 * member. Reads filter out dead members, so a member that was wrongly declared dead has its state back as soon as it
 * refutes. Entries have no TTL, because a jump of any member's wall clock could expire them. Instead, live members
 * remove the entries of departed ones, and a member rewrites its own entry if it finds it removed.
 */

import { isDeepStrictEqual } from 'node:util'
import { EventStream, type System } from '@hearsay/runtime'
import { droppable, invariant, pause, shown, watchClockJumps } from '@hearsay/runtime/internal'
import { PUBLISHED_PREFIX } from '../replica/reserves.ts'
import { storedKey } from '../store/edits.ts'
import type { KvStore } from '../store/kv-store.ts'
import type { KvChange } from '../store/subscribers.ts'
import { WatcherIndex } from '../store/watcher-index.ts'
import { KvError } from '../types/errors.ts'
import { inOrder } from '../values/common.ts'
import { storedObjectError } from '../values/drafts.ts'
import { type LastWriterMap, lastWriterMap } from '../values/last-writer-map.ts'
import type { PlainValue } from '../values/msgpack.ts'
import { isReadOf } from '../values/shared-value.ts'
import { type KvClient, prefixed } from '../wrappers.ts'

/** The local member, which publishes the state. */
interface Publisher {
  readonly name: string
  /** A unique id for each start of the process. */
  readonly bootId: string
  readonly kv: KvStore
  members(): readonly { readonly name: string; readonly status: string }[]
  member(name: string): { readonly status: string } | undefined
}

/** How long a member must have been gone before its state is removed from the store. */
const RETENTION_MS = 10 * 60_000
/** Interval between sweeps for the state of departed members. */
const SWEEP_INTERVAL_MS = 2 * 60_000
/**
 * Minimum interval between repairs of one entry. Two members with the same name would otherwise overwrite each other in
 * a tight loop.
 */
const REPAIR_INTERVAL_MS = 1000

/** One member's state, with the boot id of the process that published it. */
interface Publication {
  readonly boot: string
  readonly value: PlainValue
  /** Makes each write differ from the last, so that it gets a new timestamp. Absent in some stored data. */
  readonly revision?: number
}

type Publications = LastWriterMap<Publication>

const type = lastWriterMap<Publication>()

const isLive = (status: string | undefined): boolean => status === 'alive' || status === 'suspect'

/** Publishes the local member's state, and reads the state of all members. */
export class PublishedState {
  readonly #node: Publisher
  readonly #clock: Pick<System, 'now' | 'wallNow' | 'arm'>
  /** A view of the store that contains only the published keys. */
  readonly #store: KvClient
  /** What this member publishes, by key, including writes in flight. */
  readonly #own = new Map<string, { readonly value: PlainValue }>()
  /** For each key with entries, the monotonic time at which each departed publisher was first found to be gone. */
  readonly #goneSince = new Map<string, ReadonlyMap<string, number>>()
  readonly #streams = new WatcherIndex<{ push(): void; end(): void }>()
  #membersChanged = false
  readonly #closing = new AbortController()
  /** Keys in which the local member's entry is being repaired. */
  readonly #repairing = new Set<string>()
  #revision = 0
  #isSweeping = false
  #stopWatchingClock: (() => void) | undefined

  constructor(node: Publisher, clock: Pick<System, 'now' | 'wallNow' | 'arm'>) {
    this.#node = node
    this.#clock = clock
    this.#store = prefixed(node.kv, PUBLISHED_PREFIX)
  }

  /** @internal Holds once the store has reported its changes. */
  assertInvariants(): void {
    invariant(this.#goneSince.size === 0 || this.#isSweeping, 'the entries of departed members have a sweep scheduled')
    if (this.#closing.signal.aborted) return
    for (const key of this.#own.keys()) {
      const isStored = this.#stored(key)?.get(this.#node.name)?.boot === this.#node.bootId
      invariant(isStored || this.#repairing.has(key), 'a published value is stored or is being repaired')
    }
  }

  /**
   * Publishes a value, which is readable locally at once and on other members after replication. Rejects with the
   * store's error.
   */
  publish(key: string, value: PlainValue): Promise<void> {
    return this.#unlessClosed(this.#publish(key, value))
  }

  /** Removes what this member publishes under a key. */
  unpublish(key: string): Promise<void> {
    return this.#unlessClosed(this.#unpublish(key))
  }

  /** Suppresses the unhandled rejection of a call after `close`, because an application timer may still publish. */
  #unlessClosed(call: Promise<void>): Promise<void> {
    return this.#closing.signal.aborted ? droppable(call) : call
  }

  async #publish(givenKey: string, value: PlainValue): Promise<void> {
    if (isTopic(givenKey))
      throw new KvError(
        'KEY_EMPTY',
        "publish() sets this member's state under a string key, and cannot send to a topic. Use node.topic(topic).publish(body).",
      )
    const key = storedKey(givenKey)
    // Outside strict mode, an assignment to a value from `published` is ignored, so publishing it would lose the edit.
    if (typeof value === 'object' && Object.isFrozen(value)) {
      const stored = this.#stored(key)?.get(this.#node.name)?.value
      if (isReadOf(value, stored) && isDeepStrictEqual(value, stored)) throw storedObjectError()
    }
    const former = this.#own.get(key)
    const next = { value }
    this.#own.set(key, next)
    // After the clock jumps back, joining members would reject earlier writes as being from the future.
    if (!this.#closing.signal.aborted)
      this.#stopWatchingClock ??= watchClockJumps(this.#clock, () => this.clockJumped())
    try {
      await this.#store.update(key, type, (map) => this.#withOwn(map, next))
    } catch (error) {
      if (this.#own.get(key) === next) {
        if (former) this.#own.set(key, former)
        else this.#own.delete(key)
      }
      throw error
    }
  }

  async #unpublish(givenKey: string): Promise<void> {
    const key = storedKey(givenKey)
    this.#own.delete(key)
    await this.#store.update(key, type, (map) => this.#withOwn(map, undefined))
  }

  async unpublishAll(): Promise<void> {
    for (const key of [...this.#own.keys()]) await this.unpublish(key)
  }

  /** Returns the values that live members publish under a key, sorted by member name. */
  published<T>(key: string): ReadonlyMap<string, T> {
    assertKey('published()', key)
    const map = this.#store.get(key, type)
    if (map === undefined || map.size === 0) return new Map()
    const found: [string, T][] = []
    for (const [name, stored] of map) {
      // mutant: published-by-live
      const publication = isLive(this.#node.member(name)?.status) ? stored : undefined
      if (publication !== undefined) found.push([name, publication.value as T])
    }
    return new Map(inOrder(found))
  }

  /** Yields the result of {@link published} now and after each change, until the signal aborts or the node closes. */
  watch<T>(key: string, signal?: AbortSignal): AsyncIterableIterator<ReadonlyMap<string, T>> {
    assertKey('watchPublished()', key)
    let mayDiffer = true
    let last: string | undefined
    let remove: (() => void) | undefined
    const stream: EventStream<ReadonlyMap<string, T>, void> = new EventStream({
      signal,
      keepsWaiting: false,
      onEnd: () => remove?.(),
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
    else if (!signal?.aborted) remove = this.#streams.add(storedKey(key), false, stream)
    return stream.reader()
  }

  /** Must be called for every membership change. A burst of changes wakes each stream once. */
  memberChanged(): void {
    if (this.#membersChanged || this.#streams.all.size === 0) return
    this.#membersChanged = true
    queueMicrotask(() => {
      this.#membersChanged = false
      for (const stream of this.#streams.all) stream.push()
    })
  }

  /** Must be called for every change to the store. */
  storeChanged({ key: fullKey }: KvChange): void {
    if (!fullKey.startsWith(PUBLISHED_PREFIX)) return
    const key = fullKey.slice(PUBLISHED_PREFIX.length)
    for (const stream of this.#streams.of(key)) stream.push()
    this.#goneSince.getOrInsertComputed(key, () => new Map())
    if (!this.#isSweeping) void this.#sweepRegularly()
    void this.#repair(key)
  }

  /** Rewrites this member's entries with new timestamps after the local clock or the cluster time has jumped. */
  clockJumped(): void {
    for (const key of this.#own.keys()) void this.#rewrite(key)
  }

  /** Stops the timers, and ends all streams. */
  close(): void {
    // mutant: published-closed
    this.#closing.abort()
    this.#stopWatchingClock?.()
    for (const stream of [...this.#streams.all]) stream.end()
  }

  #withOwn(map: Publications, own: { readonly value: PlainValue } | undefined): Publications {
    const { name, bootId: boot } = this.#node
    if (own === undefined) return map.delete(name)
    return map.set(name, { boot, value: own.value, revision: ++this.#revision })
  }

  /**
   * Rewrites this member's entry from its intended value. If the store rejects the write, a missing entry is repaired
   * later.
   */
  async #rewrite(key: string): Promise<void> {
    await this.#store.update(key, type, (map) => this.#withOwn(map, this.#own.get(key))).catch(() => {})
  }

  /**
   * Rewrites this member's entry if another member has removed it, or if it was published by an earlier process with
   * the same name.
   */
  async #repair(key: string): Promise<void> {
    const { signal } = this.#closing
    if (this.#repairing.has(key)) return
    this.#repairing.add(key)
    while (!signal.aborted && this.#needsRepair(key)) {
      await this.#rewrite(key)
      await pause(this.#clock, REPAIR_INTERVAL_MS, signal, false)
    }
    this.#repairing.delete(key)
  }

  #needsRepair(key: string): boolean {
    const { name, bootId } = this.#node
    const publication = this.#stored(key)?.get(name)
    return publication === undefined ? this.#own.has(key) : publication.boot !== bootId
  }

  async #sweepRegularly(): Promise<void> {
    const { signal } = this.#closing
    this.#isSweeping = true
    while (!signal.aborted) {
      await pause(this.#clock, SWEEP_INTERVAL_MS, signal, false)
      if (signal.aborted) return
      const live = new Set(this.#node.members().flatMap(({ name, status }) => (isLive(status) ? [name] : [])))
      for (const key of [...this.#goneSince.keys()]) await this.#sweep(key, live)
    }
  }

  /** Removes the entries of members that have been gone for the retention time. */
  async #sweep(key: string, live: ReadonlySet<string>): Promise<void> {
    const now = this.#clock.now()
    const before = this.#goneSince.get(key)
    const names = Array.from(this.#stored(key) ?? [], ([name]) => name)
    const gone = names.filter((name) => !live.has(name)).map((name) => [name, before?.get(name) ?? now] as const)
    if (names.length === 0 && !this.#own.has(key)) this.#goneSince.delete(key)
    else this.#goneSince.set(key, new Map(gone))
    const due = gone.filter(([, since]) => now - since >= RETENTION_MS)
    const withoutDue = (map: Publications): Publications => due.reduce((rest, [name]) => rest.delete(name), map)
    // The next sweep retries a rejected removal.
    if (due.length > 0) await this.#store.update(key, type, withoutDue).catch(() => {})
    void this.#repair(key)
  }

  /**
   * Returns the stored map, or `undefined` if there is none or a peer has stored another type under the key, which must
   * not throw.
   */
  #stored(key: string): Publications | undefined {
    try {
      return this.#store.get(key, type)
    } catch {
      return undefined
    }
  }

  /** Returns a fingerprint of a view: its member names, each with the timestamp of its entry. */
  #versionOf(key: string, view: ReadonlyMap<string, unknown>): string {
    const written = this.#store.get(key, type)?.written
    return Array.from(view.keys(), (name) => `${name}\n${written?.get(name)?.timestampMs}`).join('\n')
  }
}

function assertKey(call: string, key: string): void {
  if (typeof key !== 'string' && typeof storedKey(key) !== 'string')
    throw new KvError('KEY_EMPTY', `${call} takes the string key that publish() got, not ${shown(key)}`)
}

/** Whether a key is the result of `defineTopic()` or `node.topic()`. */
const isTopic = (key: unknown): boolean => Object(key).kind === 'topic' || typeof Object(key).subscribe === 'function'
