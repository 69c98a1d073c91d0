// Goal: an early gap or warning does not silence a later loss. Method: whole nodes on virtual time.

import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { expect, it } from 'vitest'

async function setUp() {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const receiver = await cluster.start('receiver')
  const third = await cluster.start('third', receiver)
  const sender = await cluster.start('sender', receiver, { sidecar })
  const heard = await cluster.listen(receiver, 'news')
  await cluster.publish(sender, 'news', 'before')
  await cluster.wait(12_000)
  return { cluster, sidecar, receiver, third, sender, heard }
}

it('a sender that has declared all others dead is warned of a retained notification', async () => {
  const { cluster, sidecar, sender } = await setUp()
  sidecar.stop('refused', false)
  await cluster.wait(15_000)
  await cluster.finish(sender.node.notify('receiver', 'job', 1, { retain: true }))
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it('a member that returns to a cluster that was deployed twice gets a gap', async () => {
  const { cluster, receiver, third, sender, heard } = await setUp()
  for (const at of upTo(8)) cluster.network.cut(receiver.node.address, `10.0.0.${at + 2}:7946`, 'both')
  await cluster.wait(200_000)
  heard.length = 0
  await cluster.publish(sender, 'news', 'lost')
  const replicas = [third, sender]
  for (const at of upTo(6)) {
    replicas.push(await cluster.start(`replica-${at}`, replicas.at(-1)))
    await cluster.wait(5000)
    await cluster.finish(replicas.shift()!.node.leave())
  }
  await cluster.wait(60_000)
  cluster.network.heal()
  await cluster.finish(receiver.node.join([replicas[0]!.node.address]))
  await cluster.wait(15_000)
  expect(heard).toContainEqual(expect.stringMatching(/^gap of /))
})
