/** Sends each ring to the store of its `kvstore` block. Mimir and Loki have one block for each ring. */
import { type JoinOptions, type Ring, RingError, type RingLogger, type RingStore } from '@hearsay/ring'
import { loggerOf } from '@hearsay/runtime'
import { messageOf, pause } from '@hearsay/runtime/internal'
import type { KvstoreSettings } from './kvstore-settings.ts'
import type { MultiSwitch } from './multi.ts'
import { type OpenedRingStore, openRingStore } from './open.ts'
import { ringKeysOf } from './ring-keys.ts'
import { clock } from './system.ts'

/** Pause between attempts to join a ring whose store fails. */
const JOIN_RETRY_MS = 1000

/** The stores of several `kvstore` blocks as one. */
export interface KvstoreRouter extends RingStore {
  ringKeys(): readonly string[]
  /** Starts to follow the rings of all blocks. Failures are logged. */
  start(): void
  /** Applies a change to each `multi` store. Throws `CONFIG_INVALID` if one of them has no such primary. */
  configure(change: MultiSwitch): void
  /** Like `ring.join()`, but keeps trying while etcd or Consul fails. Rejects with `NOT_JOINED` when `options.signal` aborts. */
  join(ring: Ring, options: JoinOptions & { readonly signal: AbortSignal }): Promise<void>
  close(): void
}

/**
 * Opens the stores of `blocks`. A key goes to the first block that is for it, and otherwise to `gossip`. So do the keys of an invalid block,
 * after a warning.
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
  return {
    get: (key, type) => storeOf(key).get(key, type),
    update: (key, type, fn) => storeOf(key).update(key, type, fn),
    watch: (key, options) => storeOf(key).watch(key, options),
    declare: (type) => gossip.declare?.(type),
    ringKeys: () => all.flatMap((store) => ringKeysOf(store).filter((key) => storeOf(key) === store)),
    start() {
      for (const { settings, store } of routes)
        for (const key of settings.coversPrefix ? [settings.prefix, ...settings.keys] : settings.keys)
          store?.load(key).catch(() => {})
    },
    configure(change) {
      for (const { multi } of opened) multi?.configure(change)
    },
    async join(ring, joinOptions) {
      const store = openedFor(ring.key)
      if (!store) return ring.join(joinOptions)
      const { signal } = joinOptions
      for (; !signal.aborted; await pause(clock, JOIN_RETRY_MS, signal)) {
        // Without a registration in progress, a shutdown need not wait for a store that is down. The store logs why it cannot load.
        if (
          !(await store.load(ring.key).then(
            () => true,
            () => false,
          ))
        )
          continue
        try {
          return await ring.join(joinOptions)
        } catch (error) {
          if (!(error instanceof RingError && error.code === 'JOIN_FAILED')) throw error
          logger.warn('cannot join a ring; trying again', {
            ring: ring.key,
            error: messageOf(error.cause ?? error),
            code: 'HEARSAY_RING_STORE_FAILED',
          })
        }
      }
      throw new RingError('NOT_JOINED', `the join of ${ring.instance.id} to ${ring.key} was cancelled`)
    },
    close() {
      for (const store of opened) store.close()
    },
  }
}
