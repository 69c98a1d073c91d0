/** Scenarios for a link that drops only large packets (a path MTU black hole), and for slow links that resemble one. */
import assert from 'node:assert/strict'
import { defineKey, type NodeOptions } from '@hearsay/node'
import type { Scenario } from './link-scenarios.ts'
import { type Member, RECOVERY_MS, type RelayCluster } from './relay-cluster.ts'

type Trio = [Member, Member, Member]

const links = ({ node }: Member) => node.metrics().messaging.brokenLinks ?? []
const problems = ({ node }: Member): string[] => node.problems().map(({ code, message }) => `${code}: ${message}`)
const relayedBy = (relay: string, member: string) => [{ member, relay, dropsLargePackets: true }]
const text = (sizeBytes: number): string => 'x'.repeat(sizeBytes)

/** A publisher that awaits each call, with subscribers that record sequence numbers and gaps. */
async function feed(cluster: RelayCluster, publisher: Member, subscribers: readonly Member[]) {
  const received = subscribers.map((): unknown[] => [])
  for (const [index, { node }] of subscribers.entries()) {
    const list = received[index]!
    const onGap = (): number => list.push('gap')
    await cluster.finish(node.topic('news').subscribe((body) => list.push((body as unknown[])[0]), { onGap }))
  }
  const stallsMs: number[] = []
  const sent: number[] = []
  return {
    async publishFor(ms: number, sizeBytes = 2000, pauseMs = 500): Promise<void> {
      for (const endMs = cluster.world.now + ms; cluster.world.now < endMs; await cluster.wait(pauseMs)) {
        const startMs = cluster.world.now
        await cluster.finish(publisher.node.topic('news').publish([sent.length, text(sizeBytes)]))
        sent.push(sent.length)
        if (cluster.world.now - startMs > 400) stallsMs.push(Math.round(cluster.world.now - startMs))
      }
    },
    assertDelivered(): void {
      for (const list of received) assert.deepEqual(list, sent)
    },
    /**
     * "Relays" in docs/reference/delivery.md allows one delay of about 3 s. A call waits 3 s beyond its transfer time,
     * so the check at 3 s is repeated after the minimum of 100 ms.
     */
    assertOneStall(limitMs = 3100): void {
      assert.ok(stallsMs.length === 1 && stallsMs[0]! <= limitMs, `stalls of ${stallsMs.join(', ')} ms`)
    },
  }
}

const stallsOnce = (what: string, directions: 'one' | 'both', sizeBytes: number, options: NodeOptions): Scenario => ({
  name: `a link that drops large packets ${what} stalls publish() once, and is relayed and reported until it heals`,
  async run(cluster) {
    const [a, b, c] = (await cluster.start('abc', options)) as Trio
    const news = await feed(cluster, a, [b, c])
    await news.publishFor(1000)
    cluster.dropLargePackets(a, b, directions)
    await news.publishFor(3000, sizeBytes)
    news.assertDelivered()
    await news.publishFor(4000)
    for (let round = 0; round < 8; round++) {
      assert.deepEqual([links(a), links(b)], [relayedBy('c', 'b'), relayedBy('c', 'a')])
      await news.publishFor(4000)
    }
    assert.match(problems(a).join(), /^HEARSAY_LINK_BROKEN: .* drops large packets, so c relays.*MTU/)
    assert.equal(a.warnings.filter((code) => code === 'HEARSAY_LINK_BROKEN').length, 1)
    // The idle connection closes, and the next one must not stall either.
    await cluster.wait(70_000)
    await news.publishFor(2000)
    news.assertDelivered()

    cluster.heal()
    await news.publishFor(4500)
    assert.deepEqual([...problems(a), ...problems(b), ...cluster.doubts], [])
    assert.equal(c.node.metrics().messaging.relayedConnections, 0)
    news.assertOneStall()
    news.assertDelivered()
  },
})

const isSlow = (what: string, bytesPerMs: number): Scenario => ({
  name: `a saturated link of ${what} and 80 ms, whose receiver pauses, is neither relayed nor reported`,
  async run(cluster) {
    cluster.throttle(bytesPerMs, 80)
    const [a, b, c] = (await cluster.start('abc')) as Trio
    const send = async (): Promise<void> => {
      for (let count = 0; count < 6; count++) await a.node.send('b', text(2400 * bytesPerMs))
    }
    const sent = send()
    for (const pauseMs of [2200, 1700]) {
      await cluster.wait(5000)
      b.process.pause(pauseMs)
    }
    assert.ok(b.received.length < 6, 'the link is not saturated')
    await cluster.finish(sent, 60_000)
    assert.equal(b.received.length, 6)
    assert.ok(![...a.warnings, ...b.warnings].includes('HEARSAY_LINK_BROKEN'))
    assert.equal(c.node.metrics().messaging.bytesRelayed ?? 0, 0)
  },
})

const keepsBackpressure = (what: string, bytesPerMs: number, stall?: { afterMs: number; forMs: number }): Scenario => ({
  name: `awaited publishes keep their backpressure on links of ${what}`,
  async run(cluster) {
    cluster.throttle(bytesPerMs, 80)
    const [a, b, c] = (await cluster.start('abc')) as Trio
    const news = await feed(cluster, a, [b, c])
    await news.publishFor(1)
    if (stall) cluster.world.post(stall.afterMs, () => cluster.stallStreams(b, stall.forMs))
    await news.publishFor(30_000, 10_000 * bytesPerMs)
    news.assertDelivered()
    assert.deepEqual([...a.warnings, ...b.warnings, ...c.warnings], [])
  },
})

export const largePacketScenarios: readonly Scenario[] = [
  {
    name: 'a small request is answered although its large response is dropped',
    async run(cluster) {
      const [a, b] = (await cluster.start('abc')) as Trio
      b.node.handle('read', () => text(5000))
      cluster.dropLargePackets(b, a, 'one')
      for (const limitMs of [RECOVERY_MS, 100]) {
        assert.equal(await cluster.finish(a.node.request('b', 'read', 1), limitMs), text(5000))
        await cluster.wait(4000)
        assert.deepEqual([links(a), links(b)], [relayedBy('c', 'b'), relayedBy('c', 'a')])
      }
    },
  },
  {
    name: 'the connection of the store is relayed when its link drops large packets',
    async run(cluster) {
      const [a, b] = (await cluster.start('abc')) as Trio
      const key = defineKey<number[]>('large')
      const random = cluster.world.random('values')
      cluster.dropLargePackets(a, b)
      for (const limitMs of [7000, 100]) {
        const value = Array.from({ length: 1000 }, random)
        await cluster.finish(a.node.kv.key(key).set(value))
        await cluster.wait(limitMs)
        assert.deepEqual([b.node.kv.key(key).get(), links(a)], [value, relayedBy('c', 'b')])
      }
    },
  },
  {
    name: 'relays whose own links drop large packets are skipped',
    async run(cluster) {
      const members = await cluster.start('abcdefg')
      const pairs = members.slice(0, 3).flatMap((one) => members.slice(3, 6).map((other) => [one, other] as const))
      for (const [one, other] of pairs) cluster.dropLargePackets(one, other)
      const answers = pairs.map(([from, to]) => from.node.request(to.node.name, 'echo', text(5000)))
      await cluster.finish(Promise.all(answers), RECOVERY_MS)
    },
  },
  {
    name: 'a session moves to another relay when its relay starts to drop large packets',
    async run(cluster) {
      const [a, b, c] = (await cluster.start('abc')) as Trio
      cluster.drop(a, b)
      await cluster.echo(a, b)
      await cluster.start('d')
      cluster.dropLargePackets(c, b)
      await cluster.echo(a, b, text(5000))
    },
  },
  {
    name: 'publish() stalls once on a link that passes every test, although each new connection opens and stalls',
    async run(cluster) {
      const [a, b] = (await cluster.start('ab')) as Trio
      const news = await feed(cluster, a, [b])
      cluster.network.link(a.node.address, b.node.address, { maxPacketBytes: 20_000 })
      await news.publishFor(40_000, 22_000, 1000)
      // A batch gets additional time for its transfer.
      news.assertOneStall(3300)
      assert.deepEqual(problems(a), [])
    },
  },
  {
    name: 'in a cluster of two, publish() does not stall again behind each large request that is dropped',
    async run(cluster) {
      const [a, b] = (await cluster.start('ab')) as Trio
      const news = await feed(cluster, a, [b])
      cluster.dropLargePackets(a, b)
      for (let round = 0; round < 2; round++) {
        a.node.request('b', 'echo', text(5000)).catch(() => {})
        await news.publishFor(40_000, 10, 4000)
      }
      cluster.heal()
      await cluster.wait(1000)
      news.assertOneStall()
      news.assertDelivered()
    },
  },
  {
    name: 'in a cluster of two, a link that drops large packets stalls publish() once, is reported, and loses nothing',
    async run(cluster) {
      const [a, b] = (await cluster.start('ab')) as Trio
      const news = await feed(cluster, a, [b])
      cluster.dropLargePackets(a, b)
      await news.publishFor(3000, 60_000)
      await news.publishFor(130_000, 2000, 1000)
      for (const member of [a, b]) assert.match(problems(member).join(), /^HEARSAY_LINK_BROKEN: .* drops large packets/)
      cluster.heal()
      await news.publishFor(4500)
      assert.deepEqual([...problems(a), ...problems(b), ...cluster.doubts], [])
      news.assertOneStall()
      news.assertDelivered()
    },
  },
  stallsOnce('in one direction', 'one', 60_000, {}),
  stallsOnce('with encryption', 'both', 2000, { encryptionKeys: [new Uint8Array(16).fill(7)], label: 'blue' }),
  isSlow('200 kbit/s', 25),
  isSlow('5 Mbit/s', 625),
  keepsBackpressure('100 kbit/s, where one batch takes 5 s', 12),
  keepsBackpressure('1 Mbit/s, one of which stalls in the middle', 125, { afterMs: 5000, forMs: 7000 }),
  keepsBackpressure('1 Mbit/s, one of which is starved from the start', 125, { afterMs: 0, forMs: 7000 }),
  {
    name: 'the first publish waits for subscriptions whose request is queued behind a large message',
    async run(cluster) {
      cluster.throttle(75, 80)
      const [a, b] = (await cluster.start('ab')) as [Member, Member]
      const news = await feed(cluster, a, [b])
      void a.node.send('b', text(1_000_000))
      await cluster.wait(1000)
      await news.publishFor(1)
      news.assertDelivered()
    },
  },
  {
    name: 'a slow message that has arrived does not delay the recovery from a later fault',
    async run(cluster) {
      cluster.throttle(125, 1)
      const [a, b, c] = (await cluster.start('abc')) as Trio
      await cluster.finish(a.node.send('b', text(100_000)))
      const news = await feed(cluster, a, [b, c])
      await news.publishFor(3000)
      cluster.dropLargePackets(a, b)
      await news.publishFor(8000)
      news.assertOneStall()
      news.assertDelivered()
    },
  },
  {
    name: 'a slow subscriber whose queue overflows gets a gap, even if the publisher then crashes',
    async run(cluster) {
      cluster.throttle(625, 1)
      const [a, b] = (await cluster.start('abc')) as Trio
      const heard: string[] = []
      await cluster.finish(b.node.topic('news').subscribe(() => {}, { onGap: () => heard.push('gap') }))
      const news = a.node.topic('news')
      await cluster.finish(news.publish(1))
      const publishes = Array.from({ length: 9 }, () => news.publish(new Uint8Array(8 * 1024 * 1024)))
      await assert.rejects(cluster.finish(publishes.at(-1)!, 1000), { code: 'MEMBER_SLOW', missed: ['b'] })
      await cluster.wait(1000)
      a.process.crash()
      await cluster.wait(30_000)
      assert.ok(heard.includes('gap'))
    },
  },
  {
    name: 'publish() waits for a new connection that is slow to start, before the queue overflows',
    async run(cluster) {
      const [a, b] = (await cluster.start('ab')) as Trio
      const news = await feed(cluster, a, [b])
      await news.publishFor(1)
      cluster.network.link(a.node.address, b.node.address, { maxPacketBytes: 20_000 })
      cluster.world.post(5500, () => cluster.network.link(a.node.address, b.node.address, {}))
      await news.publishFor(5500, 1_000_000, 20)
      await cluster.wait(5000)
      news.assertDelivered()
    },
  },
]
