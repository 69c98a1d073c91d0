/** Other ways to use a store: with a prefix before its keys, or as one of several stores. */
import { type Logger, loggerOf, OptionProblems, type ProblemLogger } from '@hearsay/runtime'
import { messageOf, throwIfAny } from '@hearsay/runtime/internal'
import type { ValueType } from './contract.ts'
import type { CasOptions, Decide, UpdateResult } from './edits.ts'
import { KvError } from './errors.ts'
import { demandName, type KvChange, type WatchOptions } from './events.ts'
import type { KvStore } from './kv-store.ts'
import { invalidOptions } from './options.ts'

/** The methods of a {@link KvStore} that read, write and watch. {@link prefixed} and {@link MultiClient} have them, too. */
export type KvClient = Pick<KvStore, 'get' | 'keys' | 'update' | 'cas' | 'mergeIn' | 'delete' | 'watch'>

/**
 * Puts a prefix before every key of a store, and removes it from what the store returns. Members with different prefixes have different keys
 * in one cluster.
 */
export function prefixed(client: KvClient, prefix: string): KvClient {
  // What is no key gets no prefix, so that the store refuses it.
  const wired = (key: string): string => (typeof key === 'string' && key !== '' ? prefix + key : key)
  return {
    get: (key: string, type?: Parameters<KvClient['get']>[1]) => client.get(wired(key), type as never) as never,
    keys: (start = '') => client.keys(prefix + start).map((key) => key.slice(prefix.length)),
    update: (key, type, fn, options) => client.update(wired(key), type, fn, options),
    cas: (key, type, fn, options) => client.cas(wired(key), type, fn, options),
    mergeIn: (key, type, state) => client.mergeIn(wired(key), type, state),
    delete: (key) => client.delete(wired(key)),
    watch: <State>(name: string, options: WatchOptions = {}) => {
      // Whether the name is a key or a prefix depends on the name without this prefix.
      demandName(name)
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

/** The time limit for mirroring one write. */
export const DEFAULT_MIRROR_TIMEOUT_MS = 2000

/** Options of a {@link MultiClient}. */
export interface MultiClientOptions {
  /** Two or more, by name. */
  readonly stores: Readonly<Record<string, KvClient>>
  /** The name of the store that is read, watched and written. */
  readonly primary: string
  /** Also write into the other stores what was written into the primary one. Default false. */
  readonly mirror?: boolean | undefined
  /** How long a write to another store may take. Default {@link DEFAULT_MIRROR_TIMEOUT_MS}; 0: no limit. */
  readonly mirrorTimeoutMs?: number | undefined
  /**
   * Gets a warning for each write that could not be mirrored, and for a store that does not exist. Default: they become warnings of the process.
   * `false`: silence.
   */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

/** Counters of a {@link MultiClient}: dskit's `multikv_…`. */
export interface MultiClientMetrics {
  readonly primary: string
  readonly isMirroring: boolean
  readonly mirrorWrites: number
  readonly mirrorWriteErrors: number
}

/**
 * Several stores behind one client, to move from one to another at run time. `delete` is not mirrored, as in dskit: keys that are deleted during
 * the move stay in the other stores.
 */
export class MultiClient implements KvClient {
  readonly #options: MultiClientOptions
  readonly #logger: Pick<ProblemLogger, 'warn'>
  #primary: string
  #mirror: boolean
  #switching = new AbortController()
  #mirrorWrites = 0
  #mirrorWriteErrors = 0

  /** Throws OPTION_INVALID with everything that is wrong. */
  constructor(options: MultiClientOptions) {
    const names = Object.keys(options.stores)
    const problems = new OptionProblems()
    problems.require(names.length >= 2, 'stores', 'must be two or more')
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
   * Switches to another primary store, or switches mirroring. Watches continue in the new store; other calls end where they began. A store that
   * does not exist is logged, and changes nothing.
   */
  configure({
    primary,
    mirror,
  }: {
    readonly primary?: string | undefined
    readonly mirror?: boolean | undefined
  }): void {
    if (mirror !== undefined) this.#mirror = mirror
    if (primary === undefined || primary === '' || primary === this.#primary) return
    if (!Object.hasOwn(this.#options.stores, primary)) {
      this.#logger.warn('there is no such store to switch to', {
        primary,
        stores: Object.keys(this.#options.stores).join(' '),
        code: 'HEARSAY_STORE_UNKNOWN',
      })
      return
    }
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
  ): Promise<UpdateResult> {
    return this.#written(key, type, (store) => store.update(key, type, fn, options))
  }

  cas<State>(key: string, type: ValueType<State>, fn: Decide<State>, options?: CasOptions): Promise<UpdateResult> {
    return this.#written(key, type, (store) => store.cas(key, type, fn, options))
  }

  mergeIn<State>(key: string, type: ValueType<State>, state: State): Promise<UpdateResult> {
    return this.#written(key, type, (store) => store.mergeIn(key, type, state))
  }

  delete(key: string): Promise<UpdateResult> {
    return this.#store.delete(key)
  }

  watch<State = unknown>(name: string, options: WatchOptions = {}): AsyncIterableIterator<KvChange<State>> {
    const ended = new AbortController()
    const signal = options.signal ? AbortSignal.any([options.signal, ended.signal]) : ended.signal
    const begin = (): Watching<State> => {
      const switched = this.#switching.signal
      const own = { ...options, signal: AbortSignal.any([signal, switched]) }
      return { changes: this.#store.watch<State>(name, own), switched }
    }
    // The first watch begins now, not with the first call of next().
    const changes = follow(begin(), begin, signal)
    return {
      next: () => changes.next(),
      return() {
        // Without this the generator would first wait for the next change.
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

  async #written<State>(
    key: string,
    type: ValueType<State>,
    write: (store: KvClient) => Promise<UpdateResult>,
  ): Promise<UpdateResult> {
    const { stores, mirrorTimeoutMs = DEFAULT_MIRROR_TIMEOUT_MS } = this.#options
    const primary = this.#store
    const result = await write(primary)
    const value = primary.get(key, type)
    if (!this.#mirror || !result.changed || value === undefined) return result
    const signal = mirrorTimeoutMs > 0 ? { signal: AbortSignal.timeout(mirrorTimeoutMs) } : {}
    const others = Object.entries(stores).filter(([, store]) => store !== primary)
    const mirror = (store: KvClient) => store.cas(key, type, () => value, { attempts: 1, ...signal })
    await Promise.all(others.map(([name, store]) => this.#mirrorInto(name, () => mirror(store))))
    return result
  }

  /** A failure is logged and counted: the write into the primary store was successful. */
  async #mirrorInto(store: string, write: () => Promise<UpdateResult>): Promise<void> {
    this.#mirrorWrites++
    try {
      await write()
    } catch (error) {
      // The other store had the value already.
      if (error instanceof KvError && error.code === 'CAS_NO_CHANGE') return
      this.#mirrorWriteErrors++
      this.#logger.warn('a write could not be mirrored', {
        store,
        error: messageOf(error),
        code: 'HEARSAY_MIRROR_WRITE_FAILED',
      })
    }
  }
}

/** A watch of the store that was the primary one when it began. */
interface Watching<State> {
  readonly changes: AsyncIterable<KvChange<State>>
  /** Aborts when there is another primary store. */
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
