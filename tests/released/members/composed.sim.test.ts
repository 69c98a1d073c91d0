// Goal: today's composed members share a cluster with the release's nodes and composed members, without a false warning
// or gap. Method: their real code, on virtual time.

import * as kv from '@hearsay/kv'
import type * as membership from '@hearsay/membership'
import type * as messagingPackage from '@hearsay/messaging'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { startComposed } from '@hearsay/test-kit/simulation/composed.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

async function startReleased(cluster: MixedCluster, seed: string) {
  const { Memberlist } = await importReleased<typeof membership>(RELEASE, 'membership')
  const { KvStore, replicate, register } = await importReleased<typeof kv>(RELEASE, 'kv')
  const { Messaging } = await importReleased<typeof messagingPackage>(RELEASE, 'messaging')
  const { options } = cluster.hosts.add().spawn()
  const warnings: string[] = []
  const memberlist = new Memberlist({ name: 'old', logger: codeLogger(warnings), ...options })
  const messaging = new Messaging(memberlist)
  const store = new KvStore({ system: options.system })
  replicate(store, { memberlist, messaging })
  messaging.handle('echo', (body) => ['old', body])
  await cluster.finish(memberlist.start({ join: [seed] }))
  return {
    memberlist,
    messaging,
    warnings,
    read: (key: string) => store.get(key, register)?.value,
    echo: (to: string) => messaging.request(to, 'echo', 1),
  }
}

it.each(['composed', 'node'])(
  'a composed member joins through a released %s, calls both kinds, and leaves',
  async (seed) => {
    const cluster = new MixedCluster()
    const node = await cluster.start('node', RELEASE)
    const old = await startReleased(cluster, node.address)
    const heard: unknown[] = []
    node.handle('echo', (body) => ['node', body])
    node.on('message', ({ data }) => heard.push(data)).on('gap', () => heard.push('gap'))
    old.messaging.on('message', ({ data }) => heard.push(data))
    await cluster.wait(3000)

    const startedAtMs = cluster.world.now
    const member = await startComposed(cluster, 'new', [seed === 'node' ? node.address : old.memberlist.address])
    // The start must not wait out its limit for the announcements.
    expect(cluster.world.now - startedAtMs).toBeLessThan(2000)
    const { memberlist, messaging, store } = member
    messaging.on('gap', () => heard.push('gap'))
    messaging.handle('echo', (body) => ['new', body])
    const calls = [
      messaging.request('old', 'echo', 1),
      messaging.request('node', 'echo', 1),
      old.echo('new'),
      node.request('new', 'echo', 1),
    ]
    expect(await cluster.finish(Promise.all(calls))).toEqual(['old', 'node', 'new', 'new'].map((name) => [name, 1]))
    await cluster.finish(messaging.topic('news').publish(1))
    await cluster.finish(messaging.broadcast({ x: 1 }))
    await store.update('last', kv.register, (held) => held.set('write'))
    await cluster.finish(memberlist.leave())
    await cluster.wait(10_000)

    expect(old.read('last')).toBe('write')
    expect(heard).toEqual([{ x: 1 }, { x: 1 }])
    expect([member.warnings, old.warnings, cluster.warningsOf('node')]).toEqual([[], [], []])
  },
)

it('the leave of a released composed member raises no gap or warning', async () => {
  const cluster = new MixedCluster()
  const { memberlist, messaging, warnings } = await startComposed(cluster, 'new', [])
  const gaps: unknown[] = []
  messaging.on('gap', (gap) => gaps.push(gap)).handle('echo', (body) => body)
  const old = await startReleased(cluster, memberlist.address)
  expect(await cluster.finish(old.echo('new'))).toBe(1)
  await cluster.finish(old.memberlist.leave())
  await cluster.wait(10_000)
  expect([gaps, warnings, old.warnings]).toEqual([[], [], []])
})
