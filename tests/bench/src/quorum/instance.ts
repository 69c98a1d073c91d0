/** An instance of the store in docs/replicated-store.md. */
import type { Handover } from '@hearsay/node'
import { answerLines } from '../processes/lines.ts'
import { count, get, type Item, put, putMany, rings, startNode } from './store.ts'

const items = new Map<string, Item>()

function merge(item: Item): void {
  if (item.version > (items.get(item.key)?.version ?? 0)) items.set(item.key, item)
}

const handover: Handover<Item> = {
  *read(ranges) {
    for (const item of items.values()) if (ranges.includes(item.key)) yield item
  },
  write: (batch) => batch.forEach(merge),
  drop(ranges) {
    for (const key of items.keys()) if (ranges.includes(key)) items.delete(key)
  },
}

const node = await startNode()
node.rpc(put).handle(merge)
node.rpc(putMany).handle((batch) => batch.forEach(merge))
node.rpc(get).handle((key) => items.get(key) ?? null)
node.rpc(count).handle(() => items.size)

answerLines({
  address: () => node.address,
  async join() {
    await node.ring(rings.plain).join({ keepOnLeave: false })
    await node.ring(rings.handover).join({ keepOnLeave: false, handover })
    return 'done'
  },
})
