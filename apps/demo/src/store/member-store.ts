/** A member's part of the store: a replicated map in memory, and the calls that it makes for the demo. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ringPicture } from '@hearsay/admin/internal'
import { type ReplicatedMap, replicatedMap } from '@hearsay/map'
import { defineRequest, type HearsayNode } from '@hearsay/node'
import type { ReplicaState, StoreClient } from './protocol.ts'

const NAME = 'demo'
/** The map's own request for the keys that one member has, which its API does not show. */
const listKeys = defineRequest<{ after: null }, string[]>(`map/${NAME}/list`)

const CALL_TIMEOUT_MS = 3000
/** Pause before a join that has failed is repeated. */
const REJOIN_DELAY_MS = 1000
const REPORT_INTERVAL_MS = 100

/** Joins the map, and tries again until it has. Then reports the member's keys, until it leaves. */
export async function joinStore(
  node: HearsayNode,
  report: (state: ReplicaState) => void,
  onError: (error: unknown) => void,
): Promise<void> {
  while (!(await replicatedMap(node, NAME).catch(onError))) await sleep(REJOIN_DELAY_MS)
  for (; ; await sleep(REPORT_INTERVAL_MS, undefined, { ref: false })) {
    const keys = await node
      .rpc(listKeys)
      .request(node.name, { after: null })
      .catch(() => undefined)
    if (keys) report({ isJoined: true, keys })
  }
}

let caller: Promise<ReplicatedMap<number>> | undefined

/** Returns the map for calls, which a member can make while it is still joining. */
export const openStore = (node: HearsayNode): Promise<ReplicatedMap<number>> =>
  (caller ??= replicatedMap<number>(node, NAME, { holdsData: false }))

export const storeClient = (map: ReplicatedMap<number>): StoreClient => ({
  write: ({ key, write }) => map.set(key, write, { signal: AbortSignal.timeout(CALL_TIMEOUT_MS) }),
  read: async (key) => (await map.get(key, { signal: AbortSignal.timeout(CALL_TIMEOUT_MS) })) ?? 0,
  // A member that has restarted is healthy, although its data is gone.
  forget: ({ id, acceptLoss }) => map.ring.forget(id, { acceptLoss, evenIfHealthy: acceptLoss }),
  inspect: async () => ({
    picture: ringPicture(map.ring.key, map.ring.view({ followsMembership: true })),
    status: map.ring.moveMetrics()?.status,
  }),
})
