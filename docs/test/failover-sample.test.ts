import { createNode, defineRequest } from '@hearsay/node'
import { Host, World } from '@hearsay/simulator'
import { expect, test } from 'vitest'

const run = defineRequest<string, string>('run')

// Your application, which takes its node's options from the caller.
async function startWorker(options: Parameters<typeof createNode>[0]) {
  const node = await createNode(options)
  node.rpc(run).handle(() => node.name)
  await node.ring('workers').join()
  return node
}

test('the survivor takes over after a crash', async () => {
  const world = new World({ seed: 1 })
  const network = world.network({ delayMs: 1 })
  const a = new Host(world, network, '10.0.0.1:7946').spawn()
  const b = new Host(world, network, '10.0.0.2:7946').spawn()

  await world.supervise(async () => {
    const one = await world.finish(startWorker({ ...a.options, name: 'one' }))
    await world.finish(startWorker({ ...b.options, name: 'two', join: [one.address] }))
    const ring = one.ring('workers')
    const job = Array.from({ length: 100 }, (_, id) => `job-${id}`).find((job) => !ring.owns(job))!
    expect(await world.finish(ring.rpc(run).request(job, job))).toBe('two')

    b.crash()
    await world.until(() => ring.owns(job))
    expect(await world.finish(ring.rpc(run).request(job, job))).toBe('one')
  })
})
