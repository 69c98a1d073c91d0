// Goal: a slow topic listener loses nothing in a cluster with members of a release. Method: their real code, on virtual
// time.

import type { HearsayNode } from '@hearsay/node'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

async function mixedCluster() {
  const cluster = new MixedCluster()
  const current = await cluster.start('current', 'today')
  const old = await cluster.start('old', RELEASE)
  await cluster.wait(5000)
  const sleep = (ms: number) => new Promise<void>((resolve) => cluster.world.schedule(ms, resolve))
  return { cluster, current, old, sleep }
}

async function loop(node: HearsayNode, count: number, body: Uint8Array): Promise<void> {
  for (let sent = 0; sent < count; sent++) await node.topic('x').publish(body)
}

it('a slow listener receives every large message of local loops and of loops on a released member', async () => {
  const { cluster, current, old, sleep } = await mixedCluster()
  let received = 0
  await cluster.finish(current.topic('x').subscribe(() => sleep(1000).then(() => received++)))
  for (const node of [current, current, old, old]) void loop(node, 10, new Uint8Array(4 << 20))
  await cluster.wait(45_000)
  expect(received).toBe(40)
})

it('a listener that forwards to a slow listener on a released member keeps slowing its publishers there', async () => {
  const { cluster, current, old, sleep } = await mixedCluster()
  let received = 0
  const forward = async (body: unknown) => {
    await current.topic('y').publish(body)
    await sleep(50)
  }
  await cluster.finish(current.topic('x').subscribe(forward))
  await cluster.finish(old.topic('y').subscribe(() => sleep(2000).then(() => received++)))
  for (let count = 0; count < 16; count++) void loop(old, 200, new Uint8Array(32 << 10))
  await cluster.wait(301_000)
  expect([received, current.metrics().messaging.topicGaps]).toEqual([150, 0])
})

it('a full queue rejects the calls of a released publisher, which still reaches other listeners', async () => {
  const { cluster, current, old, sleep } = await mixedCluster()
  const counts = { slow: 0, healthy: 0, gaps: 0 }
  const gate = sleep(60_000)
  const slow = () => gate.then(() => counts.slow++)
  await cluster.finish(current.topic('x').subscribe(slow, { onGap: () => counts.gaps++ }))
  await cluster.finish(current.topic('x').subscribe(() => counts.healthy++))
  const codes: string[] = []
  void (async () => {
    for (let sent = 0; sent < 100; sent++)
      await old
        .topic('x')
        .publish(new Uint8Array(1 << 20))
        .catch(({ code }) => codes.push(code))
  })()
  await cluster.wait(65_000)
  expect(counts).toMatchObject({ healthy: 100, gaps: 1 })
  expect(counts.slow).toBeLessThan(70)
  expect(new Set(codes)).toEqual(new Set(['MEMBER_SLOW']))
  expect(counts.slow + codes.length).toBeGreaterThanOrEqual(100)
})
