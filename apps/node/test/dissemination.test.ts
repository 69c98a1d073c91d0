import { register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it } from 'vitest'
import { soon, start } from './nodes.ts'

it('members that start together receive every change over connections, even those opened before the join event', async () => {
  // With all packets lost, members discover each other only by push/pull, and so at very different times.
  const transport = memoryNetwork({ loss: 1 })
  const tuning = { probe: { intervalMs: 0 }, pushPull: { intervalMs: 200 } }
  const seed = await start({ name: 'seed', transport, tuning })
  const names = Array.from({ length: 11 }, (_, index) => `member-${index}`)
  const others = await Promise.all(names.map((name) => start({ name, transport, tuning, join: [seed.address] })))
  const nodes = [seed, ...others]
  await soon(() => {
    for (const node of nodes) expect(node.members()).toHaveLength(nodes.length)
    for (const node of nodes) expect(node.metrics().messaging.openConnections).toBeGreaterThanOrEqual(others.length)
  })
  await Promise.all(nodes.map((node) => node.kv.update(node.name, register, (state) => state.set(1))))
  await soon(() => {
    for (const node of nodes) expect(node.kv.keys()).toHaveLength(nodes.length)
  })
  // Changes received through push/pull or anti-entropy are counted in `statePairOutcomes` instead.
  for (const node of nodes) expect(node.metrics().kv.broadcastOutcomes.stored, node.name).toBe(others.length)
})
