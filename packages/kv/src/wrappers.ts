/** Store wrappers: one that prefixes keys, and one that switches between several stores. */
import type { Logger, ProblemLogger } from '@hearsay/runtime'
import {
  cancellable,
  isInstance,
  isIteration,
  loggerOf,
  messageOf,
  OptionProblems,
  shown,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { rulesOf } from './rules/resolve.ts'
import { assertPrefix, assertWatchArguments } from './store/arguments.ts'
import {
  type CasOptions,
  type Decide,
  replacementWith,
  type UpdatedValue,
  type UpdateResult,
  withValueOf,
} from './store/edits.ts'
import type { KvStore } from './store/kv-store.ts'
import { assertValidName, type KvChange, type WatchOptions } from './store/subscribers.ts'
import { KvError } from './types/errors.ts'
import { assertKnownOptions, invalidCall, invalidOptions } from './types/options.ts'
import type { ValueType } from './types/value-type.ts'

/**
 * The read, write and watch methods of {@link KvStore}, also implemented by {@link prefixed} and {@link MultiClient}.
 */
export interface KvClient extends Pick<KvStore, 'get' | 'keys' | 'cas' | 'mergeIn' | 'delete' | 'watch'> {
  /** As `KvStore.update`. An implementation does not have to return the new value. */
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State | Promise<State>,
    options?: Pick<CasOptions, 'attempts' | 'signal'>,
  ): Promise<UpdateResult>
}

/**
 * Wraps a store so that `prefix` is added to every key passed in and stripped from every key returned. Different
 * prefixes give separate namespaces in one cluster.
 */
export function prefixed<Client extends KvClient>(client: Client, prefix: string): Pick<Client, 'update'> & KvClient
export function prefixed(client: KvClient, prefix: string): KvClient
export function prefixed(client: KvClient, prefix: string): KvClient {
  if (Object(client) !== client)
    throw new KvError(
      'OPTION_INVALID',
      `the first argument must be a store, not ${shown(client)}: call prefixed(store, 'name/')`,
    )
  if (typeof prefix !== 'string')
    throw invalidCall('prefixed()', `takes a string, not ${shown(prefix)}: call prefixed(store, 'name/')`)
  // An invalid key is passed on without the prefix, so that the store rejects it.
  const wired = (key: string): string => (typeof key === 'string' && key !== '' ? prefix + key : key)
  return {
    get: (key: string, type?: Parameters<KvClient['get']>[1]) => client.get(wired(key), type as never) as never,
    keys: (start = '') => {
      assertPrefix(start)
      return client.keys(prefix + start).map((key) => key.slice(prefix.length))
    },
    update: (key, type, fn, options) => client.update(wired(key), type, fn, options),
    cas: (key, type, fn, options) => client.cas(wired(key), type, fn, options),
    // Surplus arguments are passed on, so that the store rejects them.
    mergeIn: (key, type, state, ...surplus: []) => client.mergeIn(wired(key), type, state, ...surplus),
    delete: (key, ...surplus: unknown[]) =>
      client.delete(wired(key), ...((isIteration(key, surplus[0], surplus[1]) ? [] : surplus) as [])),
    watch: <State>(name: string, options: WatchOptions = {}, surplus?: unknown) => {
      assertWatchArguments(options, surplus)
      // The default of `options.prefix` depends on the caller's name, before the namespace is added.
      assertValidName(name)
      const isPrefix = options.prefix ?? (name === '' || name.endsWith('/'))
      const changes = client.watch<State>(prefix + name, { ...options, prefix: isPrefix })
      return renamed(changes, (key) => key.slice(prefix.length))
    },
  }
}

function renamed<State>(
  changes: AsyncIterableIterator<KvChange<State>>,
  rename: (key: string) => string,
): AsyncIterableIterator<KvChange<State>> {
  const mapped = (result: IteratorResult<KvChange<State>>): IteratorResult<KvChange<State>> =>
    result.done ? result : { done: false, value: { ...result.value, key: rename(result.value.key) } }
  return {
    next: async () => mapped(await changes.next()),
    return: async () => mapped((await changes.return?.()) ?? { done: true, value: undefined }),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

/** Default timeout for mirroring one write. */
export const DEFAULT_MIRROR_TIMEOUT_MS = 2000

/** Options of a {@link MultiClient}. */
export interface MultiClientOptions {
  /** At least two stores, by name. */
  readonly stores: Readonly<Record<string, KvClient>>
  /** The name of the store that serves reads, watches and writes. */
  readonly primary: string
  /** Mirror writes from the primary store to the other stores. Default false. */
  readonly mirror?: boolean | undefined
  /** Timeout for a mirrored write; 0 disables it. Default {@link DEFAULT_MIRROR_TIMEOUT_MS}. */
  readonly mirrorTimeoutMs?: number | undefined
  /**
   * Receives warnings about failed mirror writes. `false` disables them. Default: process
   * warnings.
   */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

function assertMultiOptions(call: string, options: Pick<MultiClientOptions, 'mirror'>, known: readonly string[]): void {
  assertKnownOptions(call, options, known)
  if (typeof options.mirror === 'string') throw invalidCall(call, 'got text as `mirror`: pass a boolean')
}

/** Counters of a {@link MultiClient}, equivalent to dskit's `multikv_…` metrics. */
export interface MultiClientMetrics {
  readonly primary: string
  readonly isMirroring: boolean
  readonly mirrorWrites: number
  readonly mirrorWriteErrors: number
}

/**
 * One client for several stores, used to migrate between them at run time. As in dskit, `delete` is not mirrored, so
 * keys deleted during the migration remain in the other stores.
 *
 * To move rings, use `multiRingStore` from `@hearsay/ring-stores`, which also works with etcd and Consul. This class is
 * for application data: a ring store has no `keys`, `cas`, `mergeIn`, `delete` or prefix watches.
 */
export class MultiClient implements KvClient {
  // Invariants: `#primary` names a store, `#switching` is not aborted, and `#mirrorWriteErrors` is at most
  // `#mirrorWrites`.
  readonly #options: MultiClientOptions
  readonly #logger: Pick<ProblemLogger, 'warn'>
  #primary: string
  #mirror: boolean
  #switching = new AbortController()
  #mirrorWrites = 0
  #mirrorWriteErrors = 0

  /** Throws OPTION_INVALID, listing every invalid option. */
  constructor(options: MultiClientOptions) {
    assertMultiOptions('new MultiClient()', options, ['stores', 'primary', 'mirror', 'mirrorTimeoutMs', 'logger'])
    const names = Object.keys(Object(options.stores))
    const problems = new OptionProblems()
    problems.require(names.length >= 2, 'stores', 'must contain at least two stores')
    problems.choice(options.primary, 'primary', names)
    problems.number(options.mirrorTimeoutMs ?? 0, 'mirrorTimeoutMs', 0)
    if (options.logger !== undefined) problems.logger(options.logger, 'logger', 'warn')
    throwIfAny(problems, invalidOptions)
    this.#options = options
    this.#logger = loggerOf<'warn'>(options.logger)
    this.#primary = options.primary
    this.#mirror = options.mirror ?? false
  }

  /**
   * Switches the primary store, or turns mirroring on or off. Watches move to the new store; calls in flight complete
   * on the old one. For an unknown store name, it throws OPTION_INVALID and changes nothing.
   */
  configure(options: {
    /** The name of the store to switch to. Default: unchanged. */
    readonly primary?: string | undefined
    /** Whether to mirror writes. Default: unchanged. */
    readonly mirror?: boolean | undefined
  }): void {
    assertMultiOptions('configure()', options, ['primary', 'mirror'])
    const { primary, mirror } = options
    const problems = new OptionProblems()
    if (primary !== undefined && primary !== '') problems.choice(primary, 'primary', Object.keys(this.#options.stores))
    throwIfAny(problems, invalidOptions)
    if (mirror !== undefined) this.#mirror = mirror
    if (primary === undefined || primary === '' || primary === this.#primary) return
    this.#primary = primary
    const before = this.#switching
    this.#switching = new AbortController()
    before.abort()
  }

  metrics(): MultiClientMetrics {
    return {
      primary: this.#primary,
      isMirroring: this.#mirror,
      mirrorWrites: this.#mirrorWrites,
      mirrorWriteErrors: this.#mirrorWriteErrors,
    }
  }

  get(key: string): unknown
  get<State>(key: string, type: ValueType<State>): State | undefined
  get(key: string, type?: ValueType<unknown>): unknown {
    return this.#store.get(key, type as never)
  }

  keys(prefix?: string): string[] {
    return this.#store.keys(prefix)
  }

  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State | Promise<State>,
    options?: Pick<CasOptions, 'attempts' | 'signal'>,
  ): Promise<UpdatedValue<State>> {
    return this.#written(
      key,
      type,
      async (store) => {
        const result = await store.update(key, type, fn, options)
        if ('value' in result) return result as UpdatedValue<State>
        const value = store.get(key, type) ?? (rulesOf(type).absent as State | undefined) ?? type.empty()
        return withValueOf({ ...result }, () => value)
      },
      options?.signal,
    )
  }

  cas<State>(key: string, type: ValueType<State>, fn: Decide<State>, options?: CasOptions): Promise<UpdateResult> {
    return this.#written(key, type, (store) => store.cas(key, type, fn, options), options?.signal)
  }

  mergeIn<State>(key: string, type: ValueType<State>, state: State, ...surplus: []): Promise<UpdateResult> {
    return this.#written(key, type, (store) => store.mergeIn(key, type, state, ...surplus))
  }

  delete(key: string, ...surplus: []): Promise<UpdateResult> {
    return this.#store.delete(key, ...surplus)
  }

  watch<State = unknown>(name: string, options?: WatchOptions): AsyncIterableIterator<KvChange<State>>
  watch<State>(name: string, options: WatchOptions = {}, surplus?: unknown): AsyncIterableIterator<KvChange<State>> {
    assertWatchArguments(options, surplus)
    const ended = new AbortController()
    const signal = options.signal ? AbortSignal.any([options.signal, ended.signal]) : ended.signal
    const begin = (): Watching<State> => {
      const switched = this.#switching.signal
      const own = { ...options, signal: AbortSignal.any([signal, switched]) }
      return { changes: this.#store.watch<State>(name, own), switched }
    }
    // Start the first watch now, so that changes before the first call of next() are not missed.
    const changes = follow(begin(), begin, signal)
    return {
      next: () => changes.next(),
      return() {
        // Abort first, because the generator's return() would otherwise wait for the next change.
        ended.abort()
        return changes.return()
      },
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  get #store(): KvClient {
    return this.#options.stores[this.#primary]!
  }

  #written<State, Result extends UpdateResult>(
    key: string,
    type: ValueType<State>,
    write: (store: KvClient) => Promise<Result>,
    callSignal?: AbortSignal,
  ): Promise<Result> {
    return cancellable(callSignal, async () => {
      const { stores, mirrorTimeoutMs = DEFAULT_MIRROR_TIMEOUT_MS } = this.#options
      const primary = this.#store
      const result = await write(primary)
      const value = primary.get(key, type)
      if (!this.#mirror || !result.changed || value === undefined) return result
      const signal = mirrorTimeoutMs > 0 ? { signal: AbortSignal.timeout(mirrorTimeoutMs) } : {}
      const others = Object.entries(stores).filter(([, store]) => store !== primary)
      const mirror = (store: KvClient) =>
        store.cas(key, type, replacementWith<State>(value), { attempts: 1, ...signal })
      await Promise.all(others.map(([name, store]) => this.#mirrorInto(name, () => mirror(store))))
      return result
    })
  }

  /**
   * Mirrors a write to one store. A failure is only logged and counted, because the write to the primary store
   * succeeded.
   */
  async #mirrorInto(store: string, write: () => Promise<UpdateResult>): Promise<void> {
    this.#mirrorWrites++
    try {
      await write()
    } catch (error) {
      // CAS_NO_CHANGE is not a failure here: the mirror store already has the value.
      if (isInstance(error, KvError) && error.code === 'CAS_NO_CHANGE') return
      this.#mirrorWriteErrors++
      this.#logger.warn('failed to mirror a write', {
        store,
        error: messageOf(error),
        code: 'HEARSAY_MIRROR_WRITE_FAILED',
      })
    }
  }
}

/** A watch on the store that was the primary when the watch started. */
interface Watching<State> {
  readonly changes: AsyncIterable<KvChange<State>>
  /** Aborts when the primary store is switched. */
  readonly switched: AbortSignal
}

/** Watches the new primary store after each switch. */
async function* follow<State>(
  first: Watching<State>,
  begin: () => Watching<State>,
  signal: AbortSignal,
): AsyncGenerator<KvChange<State>, void, undefined> {
  for (let watching = first; ; watching = begin()) {
    for await (const change of watching.changes) yield change
    if (signal.aborted || !watching.switched.aborted) return
  }
}
