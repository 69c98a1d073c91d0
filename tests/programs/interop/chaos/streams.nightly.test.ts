// Goal: when UDP works and TCP does not, stores still converge quickly, no member is suspected, and the log suggests a
// fix; when TCP is only slow, calls wait. Method: connected nodes in network namespaces; then TCP to and from one of
// them is dropped, or its uplink is limited.
import { setTimeout as sleep } from 'node:timers/promises'
import { links, onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { Network } from '@hearsay/test-kit/namespaces/network.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { NodeProcess } from '../src/nodes/node-process.ts'

it.concurrent('a member whose TCP traffic is dropped receives changes by gossip, and the problem is logged', async () => {
  await using network = await Network.make('streams', 3)
  const seeds = [`${network.host(0)}:7946`]
  await using a = await NodeProcess.start('a', 'today', {}, { network, port: 0 })
  await using b = await NodeProcess.start('b', 'today', { join: seeds }, { network, port: 1 })
  await using c = await NodeProcess.start('c', 'today', { join: seeds }, { network, port: 2 })
  const all = [a, b, c]
  const arrives = async (key: string, by: NodeProcess, timeoutMs: number): Promise<void> => {
    await by.write(key, 'by', by.name)
    for (const node of all)
      await waitFor(`${node.name} has ${key}`, async () => (await node.written(key, 'by', by.name)) === 1, {
        timeoutMs,
      })
  }
  for (const node of all) await arrives(`before-${node.name}-`, node, 10_000)
  await waitFor('all are connected', async () => {
    const metrics = await Promise.all(all.map((node) => node.metrics()))
    return metrics.every(({ messaging }) => messaging.openConnections >= 2)
  })

  await network.faults.set(onLinks([...links([1], [0, 2]), ...links([0, 2], [1])], 100, ['tcp']))
  // An unacknowledged batch times out after 15 s, so changes queued after it would miss this limit.
  const promptlyMs = 8000
  for (const node of all) await arrives(`first-${node.name}-`, node, promptlyMs)
  const warned = (node: NodeProcess): boolean => node.logged(/HEARSAY_STREAMS_BLOCKED.*allow TCP traffic/).length > 0
  for (let round = 0; !all.every(warned); round++) {
    for (const node of all) await arrives(`${round}-${node.name}-`, node, promptlyMs)
    expect(round, 'no warning came').toBeLessThan(60)
    await sleep(2000)
  }
  await network.faults.heal()
  expect(await a.request('b', 'text')).toBe('text')
  for (const node of all) await arrives(`after-${node.name}-`, node, promptlyMs)
  expect(all.flatMap(({ events }) => events.filter(({ event }) => /suspect|fail/.test(event)))).toEqual([])
})

it.concurrent('a broadcast waits for every member that shares a congested uplink', async () => {
  await using network = await Network.make('uplink', 4)
  const join = [`${network.host(0)}:7946`]
  await using a = await NodeProcess.start('a', 'today', {}, { network, port: 0 })
  await using b = await NodeProcess.start('b', 'today', { join }, { network, port: 1 })
  await using c = await NodeProcess.start('c', 'today', { join }, { network, port: 2 })
  await using d = await NodeProcess.start('d', 'today', { join }, { network, port: 3 })
  await waitFor('a knows all', async () => (await a.states()).length === 4)
  expect(await a.broadcast('connect')).toEqual([])

  await network.limitUplink(0, 500)
  expect(await a.broadcast('x'.repeat(300_000))).toEqual([])
  expect([a, b, c, d].flatMap((node) => node.logged(/HEARSAY_LINK_BROKEN/))).toEqual([])
})
