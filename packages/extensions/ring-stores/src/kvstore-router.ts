/** Sends each ring to the store of its `kvstore` block. Mimir and Loki have one block for each ring. */
import { type JoinOptions, type Ring, RingError, type RingLogger, type RingStore } from '@hearsay/ring'
import { loggerOf, messageOf, nodeClock, pause } from '@hearsay/runtime/internal'
import type { KvstoreSettings } from './kvstore-settings.ts'
import type { MultiSwitch } from './multi.ts'
import { type OpenedRingStore, openRingStore } from './open.ts'
import { type RingCodecId, ringKeysOf } from './ring-keys.ts'

/** Pause between attempts to join a ring whose store fails. */
const JOIN_RETRY_MS = 1000
/**
 * Number of failed writes during shutdown after which a store is abandoned. A lifecycler would otherwise retry for a
 * minute.
 */
const MAX_FAILURES_IN_SHUTDOWN = 2

/** A store that routes each key to the store of its `kvstore` block. */
export interface KvstoreRouter extends RingStore {
  ringKeys(codecId?: RingCodecId): readonly string[]
  /** Starts watching the rings of all blocks. Failures are logged. */
  start(): void
  /**
   * Applies a change to each `multi` store. Throws `CONFIG_INVALID` if one of them has no such primary; the others are
   * changed.
   */
  configure(change: MultiSwitch): void
  /**
   * Like `ring.join()`, but retries while etcd or Consul is failing. Rejects with `NOT_JOINED` after
   * {@link beginShutdown}.
   */
  join(ring: Ring, options?: Omit<JoinOptions, 'signal'>): Promise<void>
  /**
   * Cancels pending joins. From then on, a store that keeps failing is closed, so that leaving its rings does not delay
   * shutdown.
   */
  beginShutdown(): void
  close(): void
}

/**
 * Opens the stores of `blocks`. A key is routed to the first block that covers it, or to `gossip` if none does. The
 * keys of an invalid block also go to `gossip`, after a warning.
 */
export function routeKvstores(
  blocks: readonly KvstoreSettings[],
  options: { readonly gossip: RingStore; readonly logger?: RingLogger | false | undefined },
): KvstoreRouter {
  const { gossip } = options
  const logger = loggerOf<'warn'>(options.logger)
  const open = (settings: KvstoreSettings): OpenedRingStore | undefined => {
    try {
      const isGossip = settings.store === 'memberlist' && settings.problems.length === 0
      return isGossip ? undefined : openRingStore(settings, options)
    } catch (error) {
      logger.warn('a kvstore block cannot be used', { error: messageOf(error), code: 'HEARSAY_KVSTORE_INVALID' })
      return undefined
    }
  }
  const routes = blocks.map((settings) => ({ settings, store: open(settings) }))
  const opened = routes.flatMap(({ store }) => store ?? [])
  const openedFor = (key: string): OpenedRingStore | undefined =>
    routes.find(
      ({ settings: { keys, coversPrefix, prefix } }) => keys.includes(key) || (coversPrefix && key.startsWith(prefix)),
    )?.store
  const storeOf = (key: string): RingStore => openedFor(key) ?? gossip
  const all: readonly RingStore[] = [gossip, ...opened]
  const shutdown = new AbortController()
  const failuresInShutdown = new Map<OpenedRingStore, number>()
  const noteFailure = (key: string, error: unknown): void => {
    const store = openedFor(key)
    if (!store || !shutdown.signal.aborted) return
    const failures = (failuresInShutdown.get(store) ?? 0) + 1
    failuresInShutdown.set(store, failures)
    if (failures !== MAX_FAILURES_IN_SHUTDOWN) return
    logger.warn('giving up on a store during shutdown', {
      ring: key,
      error: messageOf(error),
      code: 'HEARSAY_RING_STORE_ABANDONED',
    })
    store.close()
  }
  return {
    get: (key, type) => storeOf(key).get(key, type),
    update: (key, type, fn) =>
      storeOf(key)
        .update(key, type, fn)
        .catch((error: unknown) => {
          noteFailure(key, error)
          throw error
        }),
    watch: (key, options) => storeOf(key).watch(key, options),
    entry: (key) => storeOf(key).entry?.(key),
    saved: (key, type) => storeOf(key).saved?.(key, type),
    maxRingSkewMs: (key) => storeOf(key).maxRingSkewMs?.(key),
    remembered: (key) => storeOf(key).remembered?.(key) ?? [],
    adopt: (key, ...rest) => storeOf(key).adopt?.(key, ...rest),
    whenDelivered: (key, signal) => storeOf(key).whenDelivered?.(key, signal),
    declare: (type) => gossip.declare?.(type),
    ringKeys: (codecId) => all.flatMap((store) => ringKeysOf(store, codecId).filter((key) => storeOf(key) === store)),
    start() {
      for (const { settings, store } of routes) {
        const { coversPrefix, prefix, keys } = settings
        // The ingesters' ring is loaded explicitly, because a prefix watch would skip a corrupt value without reporting
        // it.
        const usual = coversPrefix ? [prefix, `${prefix}ring`] : []
        for (const key of [...usual, ...keys]) store?.load(key).catch(() => {})
      }
    },
    configure(change) {
      const errors: unknown[] = []
      for (const { multi } of opened) {
        try {
          multi?.configure(change)
        } catch (error) {
          errors.push(error)
        }
      }
      if (errors.length > 0) throw errors[0]
    },
    async join(ring, joinOptions) {
      const store = openedFor(ring.key)
      if (!store) return ring.join(joinOptions)
      const { signal } = shutdown
      for (; !signal.aborted; await pause(nodeClock, JOIN_RETRY_MS, signal)) {
        // Join only after the ring has loaded, so that a shutdown need not wait for a store that is down. The store
        // logs load errors.
        const isLoaded = await store.load(ring.key).then(
          () => true,
          () => false,
        )
        if (!isLoaded) continue
        try {
          return await ring.join({ ...joinOptions, signal })
        } catch (error) {
          if (!(error instanceof RingError && error.code === 'JOIN_FAILED')) throw error
          logger.warn('cannot join a ring; trying again', {
            ring: ring.key,
            error: messageOf(error.cause ?? error),
            code: 'HEARSAY_RING_STORE_JOIN_FAILED',
          })
        }
      }
      throw new RingError('NOT_JOINED', `the join of ${ring.instance.id} to ${ring.key} was cancelled`)
    },
    beginShutdown: () => shutdown.abort(),
    close() {
      shutdown.abort()
      for (const store of opened) store.close()
    },
  }
}
