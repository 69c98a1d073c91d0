// Goal: two members that cannot reach each other keep talking through a third one, report the link, and return to it
// when it heals. Method: four nodes in network namespaces, whose bridge drops the traffic of one pair. One
// candidate for a relay is a release without relaying.

import { type Fault, links, onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { memberPort, Network } from '@hearsay/test-kit/namespaces/network.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import type { Version } from '../src/nodes/build.ts'
import { NodeProcess, type ProcessOptions } from '../src/nodes/node-process.ts'

const both = [...links([0], [1]), ...links([1], [0])]

type Case = [name: string, options: ProcessOptions, faults: readonly Fault[], versionOfB: Version]

it.concurrent.for<Case>([
  ['everything', { encryptionKeys: ['07'.repeat(16)], label: 'blue' }, onLinks(both, 100), 'today'],
  ['traffic', { transport: 'tcp' }, onLinks(links([0], [1]), 100, ['tcp']), RELEASE],
])('a pair whose link drops %s is relayed and reported until it heals', async ([name, options, faults, versionOfB]) => {
  await using network = await Network.make(`relay-${name}`, 4)
  const joining = { ...options, join: [`${network.host(3)}:${memberPort}`] }
  await using d = await NodeProcess.start('d', 'today', options, { network, port: 3 })
  await using a = await NodeProcess.start('a', 'today', joining, { network, port: 0 })
  await using b = await NodeProcess.start('b', versionOfB, joining, { network, port: 1 })
  await using c = await NodeProcess.start('c', RELEASE, joining, { network, port: 2 })
  const all = [a, b, c, d]
  for (const node of all)
    await waitFor(`${node.name} knows all`, async () => (await node.states()).length === all.length)
  expect(await Promise.all([a.request('b', 'before'), a.request('c', 'before')])).toEqual(['before', 'before'])

  await network.faults.set(faults)
  const brokenAtMs = performance.now()
  const large = 'abcdefg'.repeat(100_000)
  expect(await Promise.all([a.request('b', 'relayed'), b.request('a', large)])).toEqual(['relayed', large])
  console.log(JSON.stringify({ scenario: `relay, ${name}`, recoveryMs: Math.round(performance.now() - brokenAtMs) }))
  const brokenLinks = async (node: NodeProcess) => (await node.metrics()).messaging.brokenLinks ?? []
  for (const node of [a, b])
    await waitFor(`${node.name} reports the link`, async () => (await brokenLinks(node)).length > 0)
  expect(await brokenLinks(a)).toEqual([{ member: 'b', relay: 'd' }])
  expect(await brokenLinks(b)).toEqual([{ member: 'a', relay: 'd' }])
  expect(a.logged(/between a and b.*HEARSAY_LINK_BROKEN/)).toHaveLength(1)

  await network.faults.heal()
  for (const node of [a, b])
    await waitFor(`${node.name} uses the link`, async () => (await brokenLinks(node)).length === 0)
  await waitFor('d relays nothing', async () => (await d.metrics()).messaging.relayedConnections === 0)
  expect(await a.request('b', 'direct')).toBe('direct')
  expect(all.flatMap(({ events }) => events.filter(({ event }) => event === 'fail'))).toEqual([])
})
