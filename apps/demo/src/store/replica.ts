/** A member's part of the replicated store: its replica in memory, and the quorum calls that it makes for the demo. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ringPicture } from '@hearsay/admin/internal'
import { defineRequest, defineRing, type Handover, type HearsayNode, type Ring } from '@hearsay/node'
import type { Item, ReplicaState, StoreClient } from './protocol.ts'

const store = defineRing('demo/store', { replicationFactor: 3 })
const put = defineRequest<Item>('put')
const get = defineRequest<string, number[]>('get')

/** Fewer than by default, so that the ranges can be told apart in the diagram. */
const TOKENS = 32
/** How long a replica has to respond. */
const CALL_TIMEOUT_MS = 3000
/** Pause before a join that has failed is repeated. */
const REJOIN_DELAY_MS = 1000

/** Joins the store's ring, and tries again until it has. Calls `onChange` when the replica's state changes. */
export async function joinStore(
  node: HearsayNode,
  onChange: (state: ReplicaState) => void,
  onError: (error: unknown) => void,
): Promise<void> {
  const writes = new Map<string, Set<number>>()
  let isJoined = false
  const report = (): void => onChange({ isJoined, keys: [...writes.keys()] })
  const merge = ({ key, write }: Item): void => {
    const isNew = !writes.has(key)
    writes.getOrInsertComputed(key, () => new Set()).add(write)
    if (isNew) report()
  }
  const handover: Handover<Item> = {
    *read(ranges) {
      for (const [key, numbers] of writes) if (ranges.includes(key)) for (const write of numbers) yield { key, write }
    },
    write: (items) => items.forEach(merge),
    drop(ranges) {
      for (const key of writes.keys()) if (ranges.includes(key)) writes.delete(key)
      report()
    },
  }
  node.rpc(put).handle(merge)
  node.rpc(get).handle((key) => [...(writes.get(key) ?? [])])
  const ring = node.ring(store)
  while (!isJoined && !ring.isClosed)
    try {
      await ring.join({ tokens: TOKENS, keepOnLeave: false, handover })
      isJoined = true
    } catch (error) {
      onError(error)
      await sleep(REJOIN_DELAY_MS)
    }
  report()
}

/** Hands the member's keys over. If that rejects, the member still has them, and goes on serving. */
export const leaveStore = (node: HearsayNode): Promise<void> => node.ring(store).leave()

export function storeClient(node: HearsayNode): StoreClient {
  const ring: Ring = node.ring(store)
  const timeoutMs = CALL_TIMEOUT_MS
  return {
    write: async (item) => void (await ring.rpc(put).quorum(item.key, item, { timeoutMs })),
    read: async (key) => [...new Set((await ring.rpc(get).quorum(key, key, { op: 'read', timeoutMs })).flat())],
    // A member that has restarted is healthy, although its data is gone.
    forget: ({ id, acceptLoss }) => ring.forget(id, { acceptLoss, evenIfHealthy: acceptLoss }),
    inspect: async () => ({
      picture: ringPicture(store.key, ring.view({ followsMembership: true })),
      status: ring.moveMetrics()?.status,
    }),
  }
}
