// Goal: a rate limiter with a key for each client ends with flat memory on every member, also over a restart from
// `dataDir`. Method: whole nodes in the simulator, so that replication, anti-entropy, push/pulls and snapshots all have
// their chance to bring a key back.
import { counter, createNode } from '@hearsay/node'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, it } from 'vitest'

const RETENTION_MS = 60_000

async function threeNodes() {
  const { world, hosts } = new Simulation(1, 1)
  const start = async (index: number) => {
    const process = hosts.at(hostAddress(index + 1)).spawn()
    const node = await world.finish(
      createNode({
        ...process.options,
        name: `node-${index}`,
        join: index === 0 ? [] : ['10.0.0.1:7946'],
        dataDir: '/data',
        leftIngestersTimeoutMs: RETENTION_MS,
        obsoleteEntriesTimeoutMs: RETENTION_MS,
        logger: false,
      }),
    )
    return { node, process }
  }
  return { world, start, members: [await start(0), await start(1), await start(2)] }
}

it('expired rate limiter keys are removed from every member, and are not restored from a snapshot', async () => {
  const { world, start, members } = await threeNodes()
  for (let client = 0; client < 30; client++) {
    const { kv } = members[client % 3]!.node
    await world.finish(kv.update(`hits/${client}`, counter, (hits) => hits.add(1, { ttlMs: 10_000 })))
    await world.advance(200)
  }
  for (const { node } of members) expect(node.kv.keys('hits/')).toHaveLength(30)
  members.pop()!.process.crash()
  await world.advance(10_000)
  for (const { node } of members) expect(node.kv.keys('hits/')).toEqual([])

  await world.advance(RETENTION_MS)
  members.push(await start(2))
  // Waits longer than the hints from the old snapshot are held, and longer than the push/pull interval.
  await world.advance(70_000)
  expect(members.map(({ node }) => node.metrics().kv.storeCount)).toEqual([0, 0, 0])
  expect(members.map(({ node }) => node.metrics().kv.keysPurged)).toEqual([30, 30, 0])
})

it('the published state of a crashed member is removed from the stores of the other members', async () => {
  const { world, members } = await threeNodes()
  const { node: departed, process } = members.pop()!
  await world.finish(departed.publish('load', 1))
  await world.until(() => members.every(({ node }) => node.published('load').size === 1))
  process.crash()
  // Live members remove the state 10 to 12 minutes after they detect the failure.
  await world.advance(15 * 60_000)
  expect(members.map(({ node }) => node.kv.keys())).toEqual([[], []])
  await world.advance(RETENTION_MS + 2000)
  expect(members.map(({ node }) => node.metrics().kv.storeCount)).toEqual([0, 0])
})
