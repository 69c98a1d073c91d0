// Goal: a slow listener shares its capacity between publishers on its own member and on others, and a listener that
// publishes keeps its throughput. Method: whole nodes on virtual time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { type Cluster, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'

const padding = new Uint8Array(20 * 1024)
const sleep = ({ world }: Cluster, ms: number) => new Promise<void>((resolve) => world.schedule(ms, resolve))

it.each([
  [[50], 2, 1],
  [[50], 20, 1],
  [[50, 45], 20, 1],
  [[50, 40], 20, 10],
  [[50, 50], 20, 10],
  [[100, 100], 20, 30],
])('listeners of %j ms starve no publisher of %i KiB every %i ms', async (listenerMs, kibibytes, intervalMs) => {
  const { cluster, a, b, c } = await trio()
  const members = [a, b, c]
  for (const [index, ms] of listenerMs.entries())
    await cluster.finish(members[index]!.node.topic('x').subscribe(() => sleep(cluster, ms)))
  const endMs = cluster.world.now + 35_000
  let longestMs = 0
  const publishers = members.map(async (member) => {
    while (cluster.world.now < endMs) {
      const startMs = cluster.world.now
      await member.node.topic('x').publish(padding.subarray(0, kibibytes * 1024))
      longestMs = Math.max(longestMs, cluster.world.now - startMs)
      await sleep(cluster, member === c ? 1 : intervalMs)
    }
  })
  await cluster.finish(Promise.all(publishers), 70_000)
  // A starved publisher waits for the timeout of 30 s, and logs a warning.
  expect(longestMs).toBeLessThan(20_000)
  expect(members.flatMap(({ warnings }) => warnings)).toEqual([])
})

it('a context-bound listener republishes a burst 20 times without slowing down', async () => {
  const { cluster, a, b } = await trio()
  const topic = b.node.topic<{ hops: number; padding: Uint8Array }>('x')
  let finished = 0
  const listener = async ({ hops }: { hops: number }) => {
    await sleep(cluster, 1)
    if (hops === 20) finished++
    else await topic.publish({ hops: hops + 1, padding })
  }
  await cluster.finish(topic.subscribe(AsyncLocalStorage.bind(listener)))
  for (const _ of upTo(100)) void a.node.topic('x').publish({ hops: 0, padding })
  // The listener's 2,100 calls take 2.1 s.
  await cluster.wait(4000)
  expect([finished, b.warnings]).toEqual([100, []])
})

it('a local publisher that keeps pace with the listener, and so is never paused, starves no other', async () => {
  const { cluster, a, c } = await trio()
  const topic = a.node.topic('x')
  await cluster.finish(topic.subscribe(() => sleep(cluster, 50)))
  // The burst fills the queue, and its last message waits, which earns local publishers an increase.
  const publishLocally = async () => {
    for (const _ of upTo(54)) await topic.publish(padding)
    for (const _ of upTo(700)) await sleep(cluster, 50).then(() => topic.publish(padding))
  }
  void publishLocally()
  await cluster.wait(1000)
  const startMs = cluster.world.now
  for (const _ of upTo(3)) {
    await cluster.finish(c.node.topic('x').publish('small'), 40_000)
    await cluster.wait(100)
  }
  expect(cluster.world.now - startMs).toBeLessThan(20_000)
})
