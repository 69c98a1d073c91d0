// Goal: with dskit's transport, released members accept ring timestamps up to an hour ahead, and today's up to ten
// minutes. They still converge after a clock is corrected. Method: their real code, on virtual time.

import { partitionRingDesc } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster, type Version } from '../mixed-cluster.ts'

const MINUTE_MS = 60_000
/** These counters identify dskit's transport. */
const asDskit = (transport: object): void =>
  void Object.assign(transport, { carriedPackets: { sent() {}, received() {} } })

it.each<[Version, Version]>([
  ['today', RELEASE],
  [RELEASE, 'today'],
])('an instance of %s whose clock was 13 minutes ahead converges with a reader of %s', async (writer, other) => {
  const cluster = new MixedCluster()
  const reader = await cluster.start('reader', other, undefined, asDskit)
  const node = await cluster.start('writer', writer, undefined, asDskit)
  const ring = node.ring('workers')
  await cluster.finish(ring.join({ tokens: 4 }))
  const host = cluster.hosts.all[1]!
  host.jumpClock(13 * MINUTE_MS)
  await cluster.wait(20_000)
  host.jumpClock(-13 * MINUTE_MS)
  await cluster.finish(ring.setReadOnly(true))
  for (let step = 0; step < 30; step++) {
    expect(reader.ring('workers').working()).toMatchObject([{ id: 'writer' }])
    await cluster.wait(10_000)
  }
  for (const each of [node, reader]) expect(each.ring('workers').working()).toMatchObject([{ isReadOnly: true }])
})

it('a released member neither undoes a switch back to stored tokens, nor routes keys differently', async () => {
  const cluster = new MixedCluster()
  const [old, node] = [await cluster.start('old', RELEASE), await cluster.start('new', 'today')]
  const ring = node.partitionRing('parts')
  for (const partition of [0, 1])
    await cluster.finish(ring.own({ partition, instanceId: `i-${partition}`, minOwnerAgeMs: 0 }).joined)
  await cluster.wait(10_000)
  const created = partitionRingDesc.toJson(node.kv.get('parts', partitionRingDesc)!).partitions[1]!
  const createdAt = Number(created.tokenSchemeTimestamp)
  for (const edit of [
    { tokens: [], tokenScheme: 1, tokenSchemeTimestamp: createdAt + 1 },
    { tokenSchemeTimestamp: createdAt + 2 },
  ]) {
    const switched = partitionRingDesc.fromJson({ partitions: { 1: { ...created, ...edit } } })
    await cluster.finish(node.kv.mergeIn('parts', partitionRingDesc, switched))
    await cluster.wait(5000)
  }
  await cluster.finish(old.partitionRing('parts').editor.setStateChangeLock(1, true))
  await cluster.wait(MINUTE_MS)
  expect(ring.view().partition(1)).toMatchObject({ tokenScheme: 0, isStateLocked: true })
  const routes = (of: typeof node) =>
    Array.from({ length: 100 }, (_, at) => of.partitionRing('parts').view().activePartition(`${at}-key`))
  expect(routes(old)).toEqual(routes(node))
})
