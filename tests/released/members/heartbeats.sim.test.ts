// Goal: released and current members of a large ring see each other's health while the current ones pause their
// heartbeats. The released ones do not pause, because they do not know the capabilities that the others advertise.

import { ringDesc } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it('the instances of a large ring of both versions stay healthy while their heartbeats pause', async () => {
  const cluster = new MixedCluster()
  const nodes = []
  for (let index = 0; index < 32; index++) {
    const node = await cluster.start(`member-${index}`, index % 2 ? RELEASE : 'today')
    await cluster.finish(node.ring('workers').join({ tokens: 4 }))
    nodes.push(node)
  }
  await cluster.wait(20_000)
  const paused = new Set<string>()
  for (let step = 0; step < 20; step++) {
    await cluster.wait(5000)
    for (const node of nodes.slice(0, 2)) expect(node.ring('workers').working()).toHaveLength(32)
    const { wallNow } = nodes[0]!.ring('workers').view()
    for (const [id, { timestamp }] of nodes[0]!.kv.get('workers', ringDesc)!.entries())
      if (wallNow - Number(timestamp) * 1000 > 30_000) paused.add(id)
  }
  expect([...paused].sort()).toEqual(nodes.flatMap(({ name }, index) => (index % 2 ? [] : name)).sort())
  expect([...cluster.warningsOf('member-0'), ...cluster.warningsOf('member-1')]).toEqual([])
})
