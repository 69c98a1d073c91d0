// Goal: during a partition each side has its own owner for a key, and afterwards the sides agree again. Method: whole
// nodes in the simulator.
import { expect, it } from 'vitest'
import { KEYS, RingCluster, type Worker } from './ring-cluster.ts'

const ownersOn = ({ ring }: Worker) => KEYS.map((token) => ring.owner({ token })?.instance.id)

it('each side of a partition owns every key, and the former owners return when it ends', async () => {
  const cluster = await RingCluster.of((host) => ({ name: `w${host}` }))
  const [a, b, alone] = cluster.running as [Worker, Worker, Worker]
  const before = ownersOn(a)
  expect(new Set(before)).toEqual(new Set(['w0', 'w1', 'w2']))

  for (const { node } of [a, b]) cluster.network.cut(node.address, alone.node.address, 'both')
  // An isolated member doubts its own probes, and is slow to declare the others dead.
  await cluster.wait(120_000)
  expect(new Set(ownersOn(alone))).toEqual(new Set(['w2']))
  expect(new Set(ownersOn(a))).toEqual(new Set(['w0', 'w1']))
  expect(ownersOn(b)).toEqual(ownersOn(a))

  cluster.network.heal()
  await cluster.wait(60_000)
  expect(cluster.running.map(ownersOn)).toEqual([before, before, before])
  expect(cluster.misownedKeys()).toEqual([])
})
