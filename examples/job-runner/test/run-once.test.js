// Goal: concurrent requests for a job cause one run on its owner, and all of them receive its result.
import { createNode, memoryNetwork } from '@hearsay/node'
import { afterEach, expect, it } from 'vitest'
import { JobRunner } from '../src/job-runner.js'

const nodes = []
afterEach(() => Promise.all(nodes.map((node) => node.close())))

it('six concurrent requests from three processes run the job once', async () => {
  const network = memoryNetwork()
  const runs = []
  let finish
  const work = new Promise((resolve) => {
    finish = resolve
  })
  for (const name of ['a', 'b', 'c']) {
    const node = await createNode({ name, transport: network, join: nodes.map(({ address }) => address) })
    nodes.push(node)
    const run = async (job) => {
      runs.push(`${job} at ${name}`)
      return work
    }
    await new JobRunner(node, node.ring('jobs'), { jobs: [], run }).start()
  }
  const rings = nodes.map((node) => node.ring('jobs'))
  await expect.poll(() => rings.map((ring) => ring.working().length), { timeout: 20_000 }).toEqual([3, 3, 3])

  const asked = [...rings, ...rings].map((ring) => ring.request('report', 'run', 'report'))
  const owner = nodes.find(({ name }) => name === rings[0].owner('report').instance.id)
  await expect.poll(() => owner.metrics().messaging.requestsReceived, { timeout: 20_000 }).toBe(4)
  finish('done')
  expect(await Promise.all(asked)).toEqual(Array(6).fill('done'))
  expect(runs).toEqual([`report at ${owner.name}`])
})
