/** A member's part of the store: a replicated map in memory, and the calls that it makes for the demo. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ringPicture } from '@hearsay/admin/internal'
import { type ReplicatedMap, replicatedMap } from '@hearsay/map'
import type { HearsayNode, RingView } from '@hearsay/node'
import { COPY_COUNT, type ReplicaState, type StoreClient, storeKeys } from './protocol.ts'

const NAME = 'demo'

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
  const map = await replicatedMap(node, NAME).catch(onError)
  if (!map) return sleep(REJOIN_DELAY_MS).then(() => joinStore(node, report, onError))
  for (; ; await sleep(REPORT_INTERVAL_MS, undefined, { ref: false })) {
    const [view, { entries }] = [map.ring.view(), map.metrics()]
    const { unavailable = [], behind = [] } = map.ring.moveMetrics()?.status ?? {}
    const keys = entries === 0 ? [] : storeKeys.filter((key) => replicasOf(key, view, unavailable).has(node.name))
    report({ isJoined: true, keys, entries, isBehind: behind.includes(node.name) })
  }
}

/** Walks the ring from a key. Unlike a lookup, it includes the instances that are down, which keep their keys. */
function replicasOf(key: string, view: RingView, unavailable: readonly string[]): ReadonlySet<string> {
  const ids = new Set<string>()
  let next = view.owner(key)
  for (let step = 0; next && step < view.tokenCount && ids.size < COPY_COUNT; step++) {
    const { id, state } = next.instance
    if (state === 'ACTIVE' || state === 'LEAVING' || unavailable.includes(id)) ids.add(id)
    next = view.owner({ token: next.token })
  }
  return ids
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
