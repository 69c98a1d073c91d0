/**
 * A `RingStore` on etcd or Consul: reads come from a replica that a watch keeps current, and writes go to the server.
 */
import type { ValueType } from '@hearsay/kv/contract'
import {
  type PartitionRingDesc,
  partitionRingDesc,
  type RingDesc,
  type RingLogger,
  type RingStore,
  ringDesc,
} from '@hearsay/ring'
import { type ProblemFields, ThrottledLogger } from '@hearsay/runtime'
import {
  type Checks,
  cancellable,
  loggerOf,
  loggerWith,
  must,
  nodeClock,
  unlessAborted,
  withTimeout,
} from '@hearsay/runtime/internal'
import { type Backend, covers, type Scope } from './backend.ts'
import { ChangeSignals } from './change-signals.ts'
import { compareAndSwap } from './compare-and-swap.ts'
import { RingStoreError } from './errors.ts'
import { Feed } from './feed.ts'
import { MAX_FOLLOWED_KEYS, Replica } from './replica.ts'
import type { RingCodecId } from './ring-keys.ts'
import { decodeValue, holdsInstances, isRingType, stateAs } from './values.ts'

/** Options common to the etcd and Consul stores. */
export interface RemoteStoreOptions {
  /**
   * Watches all keys with this prefix in a single watch, so that `ringKeys()` also lists rings that have not been
   * opened. Other values under it are skipped. The prefix is not added to keys. Default: each key gets its own watch on
   * first use.
   */
  readonly watchPrefix?: string | undefined
  /** Receives warnings; `false` disables them. Default: process warnings. */
  readonly logger?: RingLogger | false | undefined
}

export const remoteStoreChecks: Checks<RemoteStoreOptions> = {
  watchPrefix: must('a string', (value) => typeof value === 'string'),
  logger: loggerWith('warn'),
}

/** A snapshot of the values under a prefix, by full key. */
export interface StoredRings {
  readonly rings: ReadonlyMap<string, RingDesc>
  readonly partitionRings: ReadonlyMap<string, PartitionRingDesc>
  /** Values that are not rings. Each error has the code `VALUE_INVALID`. */
  readonly invalid: ReadonlyMap<string, RingStoreError>
}

/** Rings in etcd or Consul. Connects on first use, and then keeps the process alive until {@link close}. */
export class RemoteRingStore implements RingStore {
  readonly #backend: Backend
  readonly #watchPrefix: string | undefined
  readonly #logger: ThrottledLogger
  readonly #closing = new AbortController()
  readonly #changes = new ChangeSignals()
  readonly #feeds: Feed[] = []
  /** The last queued update of each key. Local updates are serialized so that they do not conflict with each other. */
  readonly #lastUpdates = new Map<string, Promise<unknown>>()
  readonly #replica = new Replica({
    onChange: (key) => this.#changes.notify(key),
    onDeleted: (key) =>
      this.#warn(key, 'the key of a ring was deleted', { key, code: 'HEARSAY_RING_STORE_KEY_DELETED' }),
    onInvalid: (key, { message: error }) =>
      this.#warn(key, 'a stored value is not a ring', { key, error, code: 'HEARSAY_RING_STORE_VALUE_INVALID' }),
    onFull: () => this.#warnOfFailure(tooManyKeys()),
  })

  /** Use `etcdRingStore()` or `consulRingStore()` instead. */
  constructor(backend: Backend, { watchPrefix, logger }: RemoteStoreOptions) {
    this.#backend = backend
    this.#watchPrefix = watchPrefix
    this.#logger = new ThrottledLogger(nodeClock, loggerOf<'warn'>(logger))
  }

  /**
   * Starts watching a key, and resolves when its ring has been loaded. Await this before lookups in a process that only
   * reads the ring. Rejects with the key's {@link problem}, and keeps retrying in the background.
   */
  load(key: string): Promise<void> {
    return cancellable(undefined, async () => {
      await this.#feedOf(key)?.started
      // If the prefix watch cannot deliver the key, a dedicated watch has been started for it, so wait for that too.
      await this.#feedOf(key)?.started
      if (this.#closing.signal.aborted) throw stopped()
      const problem = this.problem(key)
      if (problem) throw problem
    })
  }

  /** Returns the reason why a key's ring may be stale, or `undefined` if no problem is known. */
  problem(key: string): RingStoreError | undefined {
    const current = this.#replica.entries.get(key)?.current
    return this.#runningFeed(key)?.problem ?? (current instanceof RingStoreError ? current : undefined)
  }

  /** Returns the last valid ring stored under a key, or `undefined` until it is loaded. */
  get<State>(key: string, type: ValueType<State>): State | undefined {
    this.#feedOf(key)
    const value = this.#replica.entries.get(key)?.lastGood
    return value && (stateAs(value, type) as State | undefined)
  }

  /** Changes a ring by compare-and-swap. `fn` may be called several times. */
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<{ readonly changed: boolean }> {
    return cancellable(options?.signal, async () => {
      if (!isRingType(type))
        throw new RingStoreError(
          'CODEC_MISMATCH',
          `this store holds only rings. Keep a ${type.codecId} in a KvStore, such as node.kv.`,
        )
      if (typeof key !== 'string' || key === '')
        throw new RingStoreError('KEY_INVALID', 'the key must be a non-empty string')
      const feed = this.#feedOf(key)
      const previous = this.#lastUpdates.get(key)
      const closing = this.#closing.signal
      const run = async (signal: AbortSignal): Promise<boolean> => {
        if (previous) await unlessAborted(previous, signal, closing)
        closing.throwIfAborted()
        const edit = { key, type, fn, trustsReplica: feed?.isLive ?? false, signal }
        return compareAndSwap(this.#backend, this.#replica, edit)
      }
      // `withTimeout` gives the update its own signal, which leaves no listener on the long-lived one.
      const update = withTimeout(nodeClock, Number.POSITIVE_INFINITY, options.signal ?? closing, run)
      const turn = Promise.allSettled([previous, update]).then(() => {
        if (this.#lastUpdates.get(key) === turn) this.#lastUpdates.delete(key)
      })
      this.#lastUpdates.set(key, turn)
      try {
        return { changed: await update }
      } catch (error) {
        throw closing.aborted ? stopped() : options.signal?.aborted ? options.signal.reason : error
      }
    })
  }

  /** Yields the key after each change of its ring. Ends with the signal and with {@link close}. */
  watch(key: string, { signal }: { readonly signal: AbortSignal }): AsyncIterable<string> {
    this.#feedOf(key)
    return this.#changes.watch(key, [signal, this.#closing.signal])
  }

  /** Returns the watched keys that hold a ring with this codec id. Default: instance rings. */
  ringKeys(codecId: RingCodecId = 'ringDesc'): readonly string[] {
    if (this.#watchPrefix !== undefined) this.#feedOf(this.#watchPrefix)
    return [...this.#replica.entries].flatMap(([key, { state, lastGood }]) =>
      state.bytes && lastGood && holdsInstances(key, lastGood) === (codecId === 'ringDesc') ? [key] : [],
    )
  }

  /** Reads all values under a prefix from the server once, without watching them. */
  readRings(prefix: string): Promise<StoredRings> {
    return cancellable(undefined, async () => {
      const { signal } = this.#closing
      const { states } = await this.#backend.read({ prefix }, signal).catch((error: unknown) => {
        throw signal.aborted ? stopped() : error
      })
      const found = { rings: new Map(), partitionRings: new Map(), invalid: new Map() }
      for (const { key, bytes = new Uint8Array() } of states) {
        const value = decodeValue(key, bytes)
        if (value instanceof RingStoreError) found.invalid.set(key, value)
        else if (holdsInstances(key, value)) found.rings.set(key, stateAs(value, ringDesc))
        else found.partitionRings.set(key, stateAs(value, partitionRingDesc))
      }
      return found
    })
  }

  /** Ends all watches and closes the connections. Updates reject with `STOPPED`. */
  close(): void {
    this.#closing.abort()
    this.#backend.close()
  }

  /** Returns the {@link Feed} that watches a key, starting it on first use. Returns `undefined` after {@link close}. */
  #feedOf(key: string): Feed | undefined {
    const { signal } = this.#closing
    if (signal.aborted) return undefined
    const prefix = this.#watchPrefix
    if (key !== prefix) this.#replica.request(key)
    const known = this.#runningFeed(key)
    if (known && !this.#needsOwnFeed(key, known)) return known
    if (this.#feeds.length >= MAX_FOLLOWED_KEYS) throw tooManyKeys()
    const scope: Scope = !known && prefix !== undefined && key.startsWith(prefix) ? { prefix } : { key }
    const feed = new Feed(this.#backend, scope, this.#replica, signal, (error) => {
      this.#warnOfFailure(error)
      if (!('prefix' in scope)) return
      for (const each of this.#replica.requested) if (this.#feeds.length < MAX_FOLLOWED_KEYS) this.#feedOf(each)
    })
    this.#feeds.push(feed)
    return feed
  }

  /**
   * Returns the newest watch that covers a key, so a watch of the key itself takes precedence over a watch of its
   * prefix.
   */
  #runningFeed(key: string): Feed | undefined {
    return this.#feeds.findLast(({ scope }) => covers(scope, key))
  }

  /**
   * Whether a key needs a dedicated watch. A prefix watch does not redeliver a skipped value, and fails if the response
   * is too large.
   */
  #needsOwnFeed(key: string, { scope, problem }: Feed): boolean {
    if ('key' in scope || !this.#replica.requested.has(key)) return false
    return problem?.code === 'TOO_LARGE' || this.#replica.mayHaveSkipped(key)
  }

  #warnOfFailure({ code: reason, message: error }: RingStoreError): void {
    this.#warn(reason, 'cannot watch the rings in a store', { reason, error, code: 'HEARSAY_RING_STORE_FAILED' })
  }

  #warn(subject: string, message: string, fields: ProblemFields): void {
    this.#logger.warn(`${fields.code} ${subject}`, message, { store: this.#backend.name, ...fields })
  }
}

const stopped = (): RingStoreError =>
  new RingStoreError('STOPPED', 'the ring store was closed. Leave the rings before close().')

const tooManyKeys = (): RingStoreError =>
  new RingStoreError(
    'TOO_LARGE',
    `too many rings: a store watches at most ${MAX_FOLLOWED_KEYS}. Use a dedicated prefix for the rings.`,
  )
