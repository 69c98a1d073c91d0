/** Combines several stores so that rings can migrate between them at run time, like dskit's `multi`. */
import type { UnixMs, ValueType } from '@hearsay/kv/contract'
import type { RingLogger, RingStore } from '@hearsay/ring'
import { EventStream, ThrottledLogger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  cancellable,
  flag,
  hasMethods,
  loggerOf,
  loggerWith,
  messageOf,
  mustWithoutValue,
  nodeClock,
  nonEmptyString,
  number,
  required,
  unlessAborted,
  withTimeout,
} from '@hearsay/runtime/internal'
import { invalidOptions, RingStoreError } from './errors.ts'
import type { RemoteRingStore } from './remote-store.ts'
import { type RingCodecId, ringKeysOf } from './ring-keys.ts'

/** Options of {@link multiRingStore}. */
export interface MultiRingStoreOptions {
  /** Two or more stores by name. `node.kv` is the one that dskit calls `memberlist`. */
  readonly stores: Readonly<Record<string, RingStore>>
  /** The name of the store that is read and written. */
  readonly primary: string
  /** Mirror the ring to the other stores after each write. Default `false`. */
  readonly mirror?: boolean | undefined
  /** Timeout for a mirrored write; 0 disables it. Default 2,000. */
  readonly mirrorTimeoutMs?: number | undefined
  /** Receives warnings; `false` disables them. Default: process warnings. */
  readonly logger?: RingLogger | false | undefined
}

/** A run-time change to a {@link MultiRingStore}. Omitted fields are unchanged. */
export type MultiSwitch = { readonly primary?: string | undefined; readonly mirror?: boolean | undefined }

/** The state and the counters of a {@link MultiRingStore}. */
export interface MultiRingStoreMetrics {
  readonly primary: string
  readonly isMirroring: boolean
  readonly mirrorWrites: number
  readonly mirrorWriteErrors: number
}

const checks: Checks<MultiRingStoreOptions> = {
  stores: required(
    mustWithoutValue('an object with two or more stores', (value) => {
      const stores = Object.values(Object(value))
      return stores.length >= 2 && stores.every((store) => hasMethods(store, 'get', 'update', 'watch'))
    }),
  ),
  primary: required(nonEmptyString),
  mirror: flag,
  mirrorTimeoutMs: number(0),
  logger: loggerWith('warn'),
}

/**
 * An `update` that accepts a signal, as the gossip and remote stores do. It keeps mirrored writes from piling up behind
 * a hung one.
 */
type CancellableUpdate = RemoteRingStore['update']

/** A ring store that mirrors writes and can switch its primary store. Create it with {@link multiRingStore}. */
export class MultiRingStore implements RingStore {
  readonly #stores: ReadonlyMap<string, RingStore>
  readonly #mirrorTimeoutMs: number
  readonly #logger: ThrottledLogger
  readonly #switchListeners = new Set<() => void>()
  #primary: string
  /** The previous primary store, which serves reads of keys that the primary does not have yet. */
  #formerPrimary: RingStore | undefined
  #isMirroring: boolean
  #mirrorWrites = 0
  #mirrorWriteErrors = 0

  constructor(options: MultiRingStoreOptions) {
    assertOptions(options, checks, invalidOptions)
    this.#stores = new Map(Object.entries(options.stores))
    this.#primary = this.#checkedName(options.primary)
    this.#isMirroring = options.mirror ?? false
    this.#mirrorTimeoutMs = options.mirrorTimeoutMs === 0 ? Number.POSITIVE_INFINITY : (options.mirrorTimeoutMs ?? 2000)
    this.#logger = new ThrottledLogger(nodeClock, loggerOf<'warn'>(options.logger))
  }

  /**
   * Switches the primary store, or turns mirroring on or off. For an unknown store, throws `CONFIG_INVALID` and changes
   * nothing.
   */
  configure(change: MultiSwitch): void {
    assertOptions(change, { primary: nonEmptyString, mirror: flag }, invalidOptions)
    const primary = this.#checkedName(change.primary ?? this.#primary)
    this.#isMirroring = change.mirror ?? this.#isMirroring
    if (primary === this.#primary) return
    this.#formerPrimary = this.#store
    this.#primary = primary
    for (const listener of this.#switchListeners) listener()
  }

  metrics(): MultiRingStoreMetrics {
    return {
      primary: this.#primary,
      isMirroring: this.#isMirroring,
      mirrorWrites: this.#mirrorWrites,
      mirrorWriteErrors: this.#mirrorWriteErrors,
    }
  }

  get<State>(key: string, type: ValueType<State>): State | undefined {
    return this.#store.get(key, type) ?? this.#formerPrimary?.get(key, type)
  }

  /** Updates the primary store. A mirroring failure is logged and counted, but does not fail the update. */
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State,
  ): Promise<{ readonly changed: boolean }> {
    return cancellable(undefined, async () => {
      const primary = this.#store
      const { changed } = await primary.update(key, type, fn)
      const value = this.#isMirroring ? primary.get(key, type) : undefined
      if (value === undefined) return { changed }
      // A partition ring has no heartbeats, so it would never be mirrored if only changes were copied.
      const targets = [...this.#stores].filter(([, store]) => store !== primary && (changed || !store.get(key, type)))
      // dskit overwrites the mirror. `replace` instead keeps newer heartbeats from instances that already use it as
      // their primary.
      const copy = (current: State): State =>
        changed || type.names(current).length === 0
          ? type.dropTombstones(type.replace(current, value, nodeClock.wallNow() as UnixMs).state, undefined).state
          : current
      await Promise.all(
        targets.map(([name, store]: [string, { update: CancellableUpdate }]) =>
          this.#mirror(name, key, (signal) => store.update(key, type, copy, { signal })),
        ),
      )
      return { changed }
    })
  }

  /**
   * Yields after each change in any of the stores, and after a switch. Ends with the signal, or when all stores are
   * closed.
   */
  watch(key: string, { signal }: { readonly signal: AbortSignal }): AsyncIterable<string> {
    const ended = new AbortController()
    const notify = (): void => stream.push(key)
    const onEnd = (): void => {
      ended.abort()
      this.#switchListeners.delete(notify)
    }
    const stream = new EventStream<string>({ signal, capacity: () => 1, onEnd })
    if (signal.aborted) return stream
    this.#switchListeners.add(notify)
    const forward = async (store: RingStore): Promise<void> => {
      for await (const _ of store.watch(key, { signal: ended.signal })) notify()
    }
    void Promise.allSettled([...this.#stores.values()].map(forward)).then(() => stream.end())
    return stream
  }

  /** Returns the primary store's value including tombstones, if that store keeps any. */
  entry(key: string): { readonly codecId: string; readonly state: unknown } | undefined {
    return this.#store.entry?.(key)
  }

  declare(type: ValueType<unknown>): void {
    for (const store of this.#stores.values()) store.declare?.(type)
  }

  /** @internal */
  maxRingSkewMs(key: string): number | undefined {
    return this.#store.maxRingSkewMs?.(key)
  }

  /** @internal */
  remembered(key: string): readonly string[] {
    return this.#store.remembered?.(key) ?? []
  }

  /** @internal */
  saved<State>(key: string, type: ValueType<State>): State | undefined {
    return this.#store.saved?.(key, type)
  }

  /** @internal */
  adopt(...args: Parameters<Required<RingStore>['adopt']>): void {
    for (const store of this.#stores.values()) store.adopt?.(...args)
  }

  /** @internal */
  whenDelivered(key: string, signal: AbortSignal): Promise<void> | undefined {
    return this.#store.whenDelivered?.(key, signal)
  }

  ringKeys(codecId?: RingCodecId): readonly string[] {
    return [
      ...new Set([this.#store, this.#formerPrimary].flatMap((store) => (store ? ringKeysOf(store, codecId) : []))),
    ]
  }

  get #store(): RingStore {
    return this.#stores.get(this.#primary)!
  }

  #checkedName(name: string): string {
    if (this.#stores.has(name)) return name
    const names = [...this.#stores.keys()].join(', ')
    throw new RingStoreError('CONFIG_INVALID', `primary must be one of ${names}, not ${JSON.stringify(name)}`)
  }

  async #mirror(store: string, key: string, write: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    this.#mirrorWrites++
    await withTimeout(nodeClock, this.#mirrorTimeoutMs, new AbortController().signal, async (signal) => {
      try {
        await unlessAborted(write(signal), signal)
      } catch (cause) {
        this.#mirrorWriteErrors++
        const error = signal.aborted ? `no response within ${this.#mirrorTimeoutMs} ms` : messageOf(cause)
        this.#logger.warn(store, 'failed to mirror a write', {
          store,
          key,
          error,
          code: 'HEARSAY_RING_STORE_MIRROR_FAILED',
        })
      }
    })
  }
}

/**
 * Combines several stores, one of which is the primary at any time. The caller must close them. Throws
 * `CONFIG_INVALID`.
 */
export const multiRingStore = (options: MultiRingStoreOptions): MultiRingStore => new MultiRingStore(options)
