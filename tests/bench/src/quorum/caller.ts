/** A member that calls the store: through each of its rings, and with the same requests by hand. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Ring } from '@hearsay/node'
import { type Call, serveCalls } from './load.ts'
import { allItems, count, get, type Item, itemOf, keyOf, put, putMany, rings, startNode } from './store.ts'

const BATCH_ITEMS = 10
const QUORUM = 2

const node = await startNode()
const [plain, handover] = [node.ring(rings.plain), node.ring(rings.handover)]
const batchOf = (turn: number): Item[] =>
  Array.from({ length: BATCH_ITEMS }, (_, at) => itemOf(BATCH_ITEMS * turn + at))

function assertFound(responses: readonly (Item | null)[], turn: number): void {
  assert(responses.length >= QUORUM && responses.some((item) => item?.key === keyOf(turn)))
}

const callsOf = (name: string, ring: Ring): Record<string, Call> => ({
  [`${name}/write`]: (turn) => ring.rpc(put).quorum(keyOf(turn), itemOf(turn)),
  [`${name}/read`]: async (turn) =>
    assertFound(await ring.rpc(get).quorum(keyOf(turn), keyOf(turn), { op: 'read' }), turn),
  [`${name}/batch`]: (turn) => ring.rpc(putMany).batch(batchOf(turn), { key: ({ key }) => key }),
  [`${name}/all`]: () => ring.rpc(count).all(),
})

/** Resolves with the first two responses, and rejects with the first failure. */
const firstTwo = <Answer>(requests: readonly Promise<Answer>[]): Promise<Answer[]> =>
  new Promise((resolve, reject) => {
    const answers: Answer[] = []
    const collect = (answer: Answer): unknown => answers.push(answer) === QUORUM && resolve(answers)
    for (const request of requests) request.then(collect, reject)
  })

const replicasOf = (key: string) => plain.replicas(key).instances

const byHand: Record<string, Call> = {
  'hand/write'(turn) {
    const item = itemOf(turn)
    return firstTwo(replicasOf(item.key).map(({ id }) => node.rpc(put).request(id, item)))
  },
  async 'hand/read'(turn) {
    const key = keyOf(turn)
    assertFound(await firstTwo(replicasOf(key).map(({ id }) => node.rpc(get).request(id, key))), turn)
  },
  'hand/batch'(turn) {
    const parts = new Map<string, Item[]>()
    for (const item of batchOf(turn))
      for (const { id } of replicasOf(item.key)) if (!parts.get(id)?.push(item)) parts.set(id, [item])
    return firstTwo(Array.from(parts, ([id, items]) => node.rpc(putMany).request(id, items)))
  },
  'hand/all': () => firstTwo(plain.view().instances.map(({ id }) => node.rpc(count).request(id))),
}

const activeIn = (ring: Ring): number => ring.view().instances.filter(({ state }) => state === 'ACTIVE').length
while (activeIn(plain) < 3 || activeIn(handover) < 3) await sleep(20)
await handover.rpc(putMany).batch(allItems(), { key: ({ key }) => key })

serveCalls({ ...callsOf('plain', plain), ...callsOf('handover', handover), ...byHand })
