// Goal: a released member gets every heartbeat of a large ring, although current members pause them among themselves.

import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

it('a released member that joins a large ring sees recent heartbeats', async () => {
  const cluster = new MixedCluster()
  for (let index = 0; index < 32; index++) {
    const node = await cluster.start(`current-${index}`, 'today')
    await cluster.finish(node.ring('workers').join({ tokens: 4 }))
  }
  await cluster.wait(70_000)
  const ring = (await cluster.start('old', RELEASE)).ring('workers')
  const ages = () => ring.view().instances.map(({ heartbeatAtMs }) => ring.view().wallNow - heartbeatAtMs)
  expect(ring.working()).toHaveLength(32)
  await cluster.wait(2000)
  for (let step = 0; step < 8; step++) {
    expect(Math.max(...ages())).toBeLessThan(17_000)
    await cluster.wait(5000)
  }
  expect(cluster.warningsOf('old')).toEqual([])
})
