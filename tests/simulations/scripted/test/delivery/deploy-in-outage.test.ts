// Goal: a deploy or a stop of the witnesses during an outage hides no lost message. Method: whole nodes on virtual
// time.

import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { expect, it } from 'vitest'

const GAP = expect.stringMatching(/^gap of /)

async function setUp() {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const witness = await cluster.start('witness')
  const absent = await cluster.start('absent', witness, { sidecar })
  const heard = await cluster.listen(absent, 'news')
  await cluster.wait(12_000)
  const leave = ({ node, process }: Member) => cluster.finish(node.leave().then(() => process.crash()))
  const deploy = async () => {
    const successor = await cluster.start('successor', undefined, { join: [witness.node.address, absent.node.address] })
    await cluster.wait(1000)
    await leave(witness)
    return successor
  }
  return { cluster, sidecar, witness, heard, deploy }
}

it('a successor reports a broadcast that is more than a minute old', async () => {
  const { cluster, sidecar, heard, deploy } = await setUp()
  sidecar.stop('refused', false)
  await cluster.wait(15_000)
  await cluster.finish((await deploy()).node.broadcast('lost', { to: 'all' }))
  await cluster.wait(70_000)
  sidecar.start()
  await cluster.wait(60_000)
  expect(heard).toContain('gap of successor')
})

it('a sender that exits as soon as a stalled publish resolves has announced its backlog', async () => {
  const { cluster, sidecar, witness, heard } = await setUp()
  await cluster.start('third', witness)
  await cluster.publish(witness, 'news', 'before')
  await cluster.wait(2000)
  sidecar.stop('dropped', true)
  await cluster.publish(witness, 'news', 'lost')
  witness.process.crash()
  await cluster.wait(17_000)
  sidecar.start()
  await cluster.wait(30_000)
  expect(heard).toContainEqual(GAP)
})
