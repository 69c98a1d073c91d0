/** The daemon's rings in etcd and Consul. */
import type { Config } from '@hearsay/config'
import { watchMultiSwitch } from '@hearsay/config/internal'
import type { Logger, NodeOptions, Ring } from '@hearsay/node'
import { type KvstoreRouter, routeKvstores } from '@hearsay/ring-stores'

export interface RingStores {
  /** Options to pass to `createNode`. Empty if all rings are gossiped. */
  readonly nodeOptions: Pick<NodeOptions, 'ringStore'>
  /** Joins a ring, and waits for its store if necessary. */
  join(ring: Ring, options: Parameters<Ring['join']>[0]): Promise<void>
  /** Prevents an unavailable store from delaying shutdown. */
  beginShutdown(): void
  close(): void
}

export function ringStoresOf({ kvstores = [], runtimeConfigFiles = [] }: Config, logger: Logger): RingStores {
  let router: KvstoreRouter | undefined
  let stopWatching: (() => void) | undefined
  const ringStore: NodeOptions['ringStore'] = (gossip) => {
    router = routeKvstores(kvstores, { gossip, logger })
    stopWatching = watchMultiSwitch(runtimeConfigFiles, router.configure, logger)
    router.start()
    return router
  }
  const isGossipOnly = kvstores.every(({ store, problems }) => store === 'memberlist' && problems.length === 0)
  return {
    nodeOptions: isGossipOnly ? {} : { ringStore },
    join: (ring, options) => router?.join(ring, options) ?? ring.join(options),
    beginShutdown: () => router?.beginShutdown(),
    close() {
      stopWatching?.()
      router?.close()
    },
  }
}
