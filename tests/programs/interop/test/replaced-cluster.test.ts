// Goal: once its servers are gone, hearsay shows their entries as old, and gives them only to a server that joins
// through it. Method: real dskit processes that stop cleanly. `../restarts` has the situations that take minutes.

import { setTimeout as sleep } from 'node:timers/promises'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { it } from 'vitest'
import { daemonReports } from '../src/health-reports.ts'
import { hearsay } from '../src/hearsay-command.ts'
import { keptLog, ourNode } from '../src/our-node.ts'
import { startDaemon } from '../src/ring-store-scene.ts'

const KEY = 'collectors/ring'
const PUSH_PULL_MS = 500
const flags = { 'pullpush-interval': `${PUSH_PULL_MS}ms` }
const namesIn = async (member: DskitPeer) => Object.keys((await member.ring(KEY)) ?? {}).sort()

it.for([
  ['gets the ring if it joins through hearsay', true],
  ['gets no old entry if hearsay reconnects to it', false],
] as const)('after all servers have stopped, a new one %s', async ([, joinsItself], { expect }) => {
  await using before = await DskitPeer.start('before')
  await using after = await DskitPeer.start('after', flags)
  await before.register(KEY, 'old', [1])
  let seed = before.address
  const join = [{ name: 'list', seeds: () => [seed] }]
  await using node = await ourNode('ours', { profile: 'mimir', join, rejoinIntervalMs: 500, logger: false })
  await before.stop()
  await waitFor('the server has left', () => node.member('before')?.status === 'left')
  expect(node.kv.remembered(KEY)).toEqual(['old'])
  if (joinsItself) await after.join(node.address)
  else seed = after.address
  await waitFor('the new server is listed', () => node.member('after')?.status === 'alive')
  await after.register(KEY, 'new', [2])
  await waitFor('the new entry arrives', () => node.kv.get(KEY, ringDesc)?.get('new') !== undefined)
  await waitFor('the ring is current', () => node.kv.remembered(KEY).length === 0)
  await sleep(2 * PUSH_PULL_MS)
  const expected = joinsItself ? ['new', 'old'] : ['new']
  expect([await namesIn(after), node.kv.get(KEY, ringDesc)?.names().toSorted()]).toEqual([expected, expected])
})

it.for([
  [true, [1]],
  [false, [0, 1]],
] as const)(
  'with hasForeignOwners: %s, a replacement gets the partitions %j',
  async ([hasForeignOwners, ids], { expect }) => {
    await using before = await DskitPeer.start('before', flags)
    await using after = await DskitPeer.start('after', flags)
    await before.ownPartition('parts', 'consumer', 0, 1)
    await using node = await ourNode('ours', { profile: 'mimir', join: [before.address], logger: false })
    await node.partitionRing('parts').own({ partition: 1, instanceId: 'worker', hasForeignOwners }).joined
    await before.stop()
    await waitFor('the server has left', () => node.member('before')?.status === 'left')
    await node.join([after.address])
    await sleep(4 * PUSH_PULL_MS)
    await node.close()
    await using reader = await ourNode('reader', { profile: 'mimir', join: [after.address], logger: false })
    expect([...reader.kv.get('parts', partitionRingDesc)!.partitions.keys()].sort()).toEqual(ids)
  },
)

it('marks a ring as old in `ring`, `lookup` and the live page once its servers are gone', async ({ expect }) => {
  await using go = await DskitPeer.start('loki')
  await go.register(KEY, 'ingester', [1])
  const { ready } = await startDaemon(`-memberlist.join=${go.address}`)
  const run = async (...argv: string[]) => (await hearsay(...argv, `--http=${ready.http}`)).out
  expect(await run('ring', KEY)).not.toContain('old')
  await go.stop()
  await waitFor('the entry is marked', async () => /^ingester .* old$/m.test(await run('ring', KEY)))
  expect(await run('lookup', KEY, '--token=0', '--rf=1')).toContain('lost contact')
  expect((await daemonReports(ready.http!)).findings[0]).toMatchObject({ code: 'RING_REMEMBERED', ring: KEY })
})

it("logs no warning about the seed of the servers' usage reports", async ({ expect }) => {
  await using go = await DskitPeer.start('loki')
  await go.ask('setUsageSeed', { key: 'collectors/usagestats_token' })
  const { logger, lines } = keptLog()
  await using node = await ourNode('ours', { profile: 'mimir', join: [go.address], logger })
  expect(node.kv.undeclared().map(({ key }) => key)).toEqual(['collectors/usagestats_token'])
  expect(lines.filter(({ level }) => level === 'warn')).toEqual([])
})
