/** Opens the store that a `kvstore` block selects. */
import type { RingLogger, RingStore } from '@hearsay/ring'
import { consulRingStore } from './consul/options.ts'
import { RingStoreError } from './errors.ts'
import { etcdRingStore } from './etcd.ts'
import type { KvstoreSettings, StoreName } from './kvstore-settings.ts'
import { type MultiRingStore, multiRingStore } from './multi.ts'
import type { RemoteRingStore, RemoteStoreOptions, StoredRings } from './remote-store.ts'
import { type RingCodecId, ringKeysOf } from './ring-keys.ts'

/** Options of {@link openRingStore}. */
export interface OpenOptions {
  /** The store that the settings call `memberlist`, usually `node.kv`. Needed only if they select it. */
  readonly gossip?: RingStore | undefined
  /** Receives warnings; `false` disables them. Default: process warnings. */
  readonly logger?: RingLogger | false | undefined
}

/** The store of a `kvstore` block. */
export interface OpenedRingStore extends RingStore {
  /** Present if the block selects `multi`. */
  readonly multi: MultiRingStore | undefined
  ringKeys(codecId?: RingCodecId): readonly string[]
  /** Resolves when a key's ring has been loaded from the primary store. Rejects with a {@link RingStoreError}. */
  load(key: string): Promise<void>
  /** Closes the connections to etcd and Consul. The gossip store stays open. */
  close(): void
}

/**
 * Opens the store of a `kvstore` block, which connects on first use. Keys include the prefix. Throws `CONFIG_INVALID`.
 */
export function openRingStore(settings: KvstoreSettings, { gossip, logger }: OpenOptions = {}): OpenedRingStore {
  const names = storeNames(settings)
  if (!gossip && names.includes('memberlist')) throw invalid(settings, 'memberlist requires the `gossip` option')
  const options = { logger, watchPrefix: settings.coversPrefix ? settings.prefix : undefined }
  const remotes = new Map(
    names.flatMap((name) => (name === 'memberlist' ? [] : [[name, openRemote(settings, name, options)] as const])),
  )
  const storeOf = (name: StoreName): RingStore => (name === 'memberlist' ? gossip! : remotes.get(name)!)
  const multi =
    settings.multi &&
    multiRingStore({
      stores: Object.fromEntries(names.map((name) => [name, storeOf(name)])),
      primary: settings.multi.primary,
      mirror: settings.multi.mirror,
      mirrorTimeoutMs: settings.multi.mirrorTimeoutMs,
      logger,
    })
  const store: RingStore = multi ?? storeOf(names[0]!)
  return {
    multi,
    get: (key, type) => store.get(key, type),
    update: (key, type, fn) => store.update(key, type, fn),
    watch: (key, options) => store.watch(key, options),
    entry: (key) => store.entry?.(key),
    saved: (key, type) => store.saved?.(key, type),
    maxRingSkewMs: (key) => store.maxRingSkewMs?.(key),
    remembered: (key) => store.remembered?.(key) ?? [],
    adopt: (...args) => store.adopt?.(...args),
    whenDelivered: (key, signal) => store.whenDelivered?.(key, signal),
    declare: (type) => store.declare?.(type),
    ringKeys: (codecId) => ringKeysOf(store, codecId),
    async load(key) {
      const primary = multi?.metrics().primary ?? names[0]
      // The secondary store is watched too, so that it is current when it becomes the primary. Its failures are logged.
      await Promise.all(
        [...remotes].map(([name, remote]) =>
          name === primary ? remote.load(key) : void remote.load(key).catch(() => {}),
        ),
      )
    },
    close() {
      for (const remote of remotes.values()) remote.close()
    },
  }
}

/**
 * Reads all rings under the prefix of a `kvstore` block once, and disconnects. Rejects with a {@link RingStoreError}.
 *
 * @param store Which store of `multi` to read. Default: the first that is not `memberlist`.
 */
export async function readRings(settings: KvstoreSettings, store?: 'consul' | 'etcd'): Promise<StoredRings> {
  const name = storeNames(settings).find((each) => each !== 'memberlist' && each === (store ?? each))
  if (name !== 'consul' && name !== 'etcd') throw invalid(settings, `it does not select ${store ?? 'etcd or Consul'}`)
  const remote = openRemote(settings, name, { logger: false })
  try {
    return await remote.readRings(settings.prefix)
  } finally {
    remote.close()
  }
}

const invalid = ({ place }: KvstoreSettings, problem: string): RingStoreError =>
  new RingStoreError('CONFIG_INVALID', `${place}: ${problem}`)

/** The selected stores, the primary one first. */
function storeNames(settings: KvstoreSettings): readonly StoreName[] {
  const { store, multi, problems } = settings
  if (problems.length > 0) throw invalid(settings, problems.join('; '))
  if (store !== 'multi') return [store]
  if (!multi) throw invalid(settings, 'multi needs a primary and a secondary store')
  return [multi.primary, multi.secondary]
}

function openRemote(settings: KvstoreSettings, name: 'consul' | 'etcd', options: RemoteStoreOptions): RemoteRingStore {
  const { consul, etcd } = settings
  try {
    if (name === 'consul' && consul) return consulRingStore({ ...consul, ...options, token: consul.token?.() })
    if (name === 'etcd' && etcd) {
      const tls = etcd.tls && { ...etcd.tls, key: etcd.tls.key?.() }
      return etcdRingStore({ ...etcd, ...options, password: etcd.password?.(), tls })
    }
  } catch (error) {
    throw error instanceof RingStoreError ? invalid(settings, `${name}: ${error.message}`) : error
  }
  throw invalid(settings, `the settings of ${name} are missing`)
}
