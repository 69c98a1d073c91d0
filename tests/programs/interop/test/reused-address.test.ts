// Goal: a member that watches dskit members never merges their cluster with another, and warns when something else
// does. Method: two unlabelled clusters of real dskit processes with short timers.
import { setTimeout as sleep } from 'node:timers/promises'
import { type DskitFlags, DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { aliveIn, keptLog, ourNode, statusOf } from '../src/our-node.ts'

const key = 'collectors/ring'
const brisk: DskitFlags = { 'pullpush-interval': '1s', 'gossip-to-dead-nodes-time': '1ms' }

/** A dskit member with an instance that registered an hour ago. */
async function ingester(name: string, token: number, seed?: DskitPeer, flags: DskitFlags = {}): Promise<DskitPeer> {
  const peer = await DskitPeer.start(name, { ...brisk, ...flags })
  await peer.register(key, name, [token], { registeredAt: Math.floor(Date.now() / 1000) - 3600 })
  if (seed) await peer.join(seed.address)
  return peer
}

const instancesIn = async (peer: DskitPeer): Promise<string[]> => Object.keys((await peer.ring(key)) ?? {}).sort()

it.concurrent('clusters stay apart when one gets the address of a dead member of the other', async () => {
  await using a1 = await ingester('a1', 1)
  await using victim = await ingester('victim', 2, a1)
  await using b1 = await ingester('b1', 3)
  await using watcher = await ourNode('watcher', {
    profile: 'mimir',
    join: [a1.address],
    // dskit's probe interval is fixed at 5 s, so the watcher is the one that finds the victim dead.
    tuning: { probe: { intervalMs: 1000, timeoutMs: 400 }, suspicion: { multiplier: 2 }, rejoin: { intervalMs: 300 } },
  })
  await waitFor('the watcher knows the victim', () => statusOf(watcher, 'victim') === 'alive')
  const port = Number(victim.address.split(':')[1])
  await victim.kill()
  await waitFor('dskit has it as dead', async () => (await a1.metric('cluster_members_count')) === 2)
  await waitFor('the watcher has it as dead', () => !['alive', 'suspect'].includes(statusOf(watcher, 'victim') ?? ''))

  await using b2 = await ingester('b2', 4, b1, { 'memberlist.bind-port': port })
  const refusals = (): number => watcher.metrics().membership.ignoredMessages?.['address-reused'] ?? 0
  // Heartbeats keep gossip flowing, which the dead member's address would get for another 30 s.
  await waitFor('the watcher has met the stranger', async () => {
    await a1.setState(key, 'a1', 'ACTIVE')
    return refusals() >= 10 || aliveIn(watcher).includes('b2')
  })
  expect(aliveIn(watcher)).toEqual(['a1', 'watcher'])
  expect(await instancesIn(a1)).toEqual(['a1', 'victim'])
  expect(await instancesIn(b2)).toEqual(['b1', 'b2'])
  expect(await b2.metric('cluster_members_count')).toBe(2)
  // A probe that a1 started before the death was declared continues for 5 s, and the watcher relays it without gossip.
  expect(b2.complaints().filter((line) => !line.includes("ping for unexpected node 'victim'"))).toEqual([])
})

it.concurrent('a watcher warns when two dskit clusters merge, and not when members join one', async () => {
  await using a1 = await ingester('a1', 1)
  await using _a2 = await ingester('a2', 2, a1)
  await using b1 = await ingester('b1', 3)
  await using _b2 = await ingester('b2', 4, b1)
  const { logger, lines } = keptLog()
  const warnings = () => lines.filter(({ fields }) => fields.code === 'HEARSAY_CLUSTERS_MERGED')
  const tuning = { pushPull: { intervalMs: 1000 } }
  await using watcher = await ourNode('watcher', { profile: 'mimir', join: [a1.address], tuning, logger })
  // For 5 s after a join, whatever arrives counts as the member's own cluster.
  await sleep(5500)
  await using a3 = await DskitPeer.start('a3', brisk)
  await using a4 = await DskitPeer.start('a4', brisk)
  for (const [index, peer] of [a3, a4].entries()) {
    await peer.join(a1.address)
    await peer.register(key, `a${index + 3}`, [10 + index])
  }
  await waitFor('the watcher has the new instances', () => watcher.ring(key).instances().length === 4)
  // A warning would come 2 s later.
  await sleep(2500)
  expect(warnings()).toEqual([])

  await b1.join(a1.address)
  await waitFor('it warns', () => warnings().length > 0)
  expect(warnings()).toMatchObject([{ level: 'warn', fields: { instances: expect.stringMatching(/^b[12], b[12]$/) } }])
})
