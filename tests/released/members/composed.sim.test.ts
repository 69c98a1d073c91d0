// Goal: today's composed members share a cluster with the release's nodes and composed members, without a false warning
// or gap. Method: their real code, on virtual time.
import { expect, it } from 'vitest'
import * as kv from '../../../packages/kv/src/index.ts'
import type * as membership from '../../../packages/membership/src/index.ts'
import type { MessagingCore } from '../../../packages/messaging/src/internal.ts'
import type * as bodies from '../../../packages/messaging/src/wire/bodies.ts'
import { importReleased, RELEASE } from '../../kit/releases.ts'
import { startComposed } from '../../kit/simulation/composed.ts'
import { codeLogger } from '../../kit/simulation/loggers.ts'
import { MixedCluster } from '../mixed-cluster.ts'

/** The released `Messaging` takes encoded bodies. */
type ReleasedMessaging = typeof bodies & { readonly Messaging: typeof MessagingCore }

async function startReleased(cluster: MixedCluster, seed: string) {
  const { Memberlist } = await importReleased<typeof membership>(RELEASE, 'membership')
  const { KvStore, replicate, register } = await importReleased<typeof kv>(RELEASE, 'kv')
  const { Messaging, encodeBody, decodeBody } = await importReleased<ReleasedMessaging>(RELEASE, 'messaging')
  const { options } = cluster.hosts.add().spawn()
  const warnings: string[] = []
  const memberlist = new Memberlist({ name: 'old', logger: codeLogger(warnings), ...options })
  const messaging = new Messaging(memberlist, { system: options.system })
  const store = new KvStore({ system: options.system })
  const replication = replicate(store, { memberlist, messaging })
  messaging.handle('echo', (body) => encodeBody(['old', decodeBody(body)]))
  await cluster.finish(
    memberlist
      .start()
      .then(() => memberlist.join([seed]))
      .then(() => replication.ready()),
  )
  return {
    memberlist,
    warnings,
    read: (key: string) => store.get(key, register)?.value,
    echo: (to: string) => messaging.request(to, 'echo', encodeBody(1)).then(decodeBody),
    leave: () => replication.leave(),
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
    old.memberlist.on('message', ({ data }) => heard.push(data))
    await cluster.wait(3000)

    const startedAtMs = cluster.world.now
    const member = await startComposed(cluster, 'new', [seed === 'node' ? node.address : old.memberlist.address])
    // The start must not wait out its limit for a member that has no announcements.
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
  await cluster.finish(old.leave())
  await cluster.wait(10_000)
  expect([gaps, warnings, old.warnings]).toEqual([[], [], []])
})
