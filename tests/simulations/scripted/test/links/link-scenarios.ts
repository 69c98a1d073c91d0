/** Scenarios for the documented guarantees on broken links. Each throws if a guarantee is violated. */
import assert from 'node:assert/strict'
import type { NodeOptions } from '@hearsay/node'
import type { Violation } from '@hearsay/simulator'
import { type Member, RECOVERY_MS, RelayCluster } from './relay-cluster.ts'

/** The longest delay between direct dials, plus a margin. */
const HEAL_MS = 4500

export interface Scenario {
  readonly name: string
  run(cluster: RelayCluster): Promise<void>
}

type Trio = [Member, Member, Member]
type Fault = (cluster: RelayCluster, a: Member, b: Member) => void

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)
const metrics = ({ node }: Member) => node.metrics().messaging
const relayOf = (member: Member): string | undefined => metrics(member).brokenLinks?.[0]?.relay
const problems = ({ members }: RelayCluster): string[] =>
  members.flatMap(({ node }) => node.problems().map(({ code, message }) => `${code}: ${message.split(';')[0]}`))
const dialCount = (from: Member, to: Member): number => from.dials.filter((each) => each === to.node.address).length

const drop: Fault = (cluster, a, b) => cluster.drop(a, b)
const reject: Fault = (cluster, a, b) => cluster.reject(a, b)

/** Both sides send 10 messages a second. None may fail, or take longer than the recovery. */
const breaksAndHeals = (what: string, fault: Fault, options: NodeOptions = {}): Scenario => ({
  name: `a link that ${what} is relayed, reported, and used again after it heals`,
  async run(cluster) {
    const [a, b, c] = (await cluster.start('abc', options)) as Trio
    const sent: Promise<void>[] = []
    let count = 0
    const chat = async (ms: number): Promise<void> => {
      for (const _ of upTo(ms / 100)) {
        sent.push(a.node.send('b', { count }), b.node.send('a', { count }))
        count++
        await cluster.wait(100)
      }
    }
    await chat(500)
    fault(cluster, a, b)
    await chat(RECOVERY_MS)
    assert.deepEqual([a.received.length, b.received.length], [count, count])
    assert.deepEqual(problems(cluster), [
      'HEARSAY_LINK_BROKEN: the link between a and b is broken, so c relays their messages',
      'HEARSAY_LINK_BROKEN: the link between b and a is broken, so c relays their messages',
    ])
    await chat(7000)
    assert.deepEqual(a.warnings, ['HEARSAY_LINK_BROKEN'])
    cluster.heal()
    await chat(HEAL_MS)
    const { bytesRelayed = 0 } = metrics(c)
    await chat(1000)
    await cluster.finish(Promise.all(sent))
    assert.ok(bytesRelayed > 0)
    assert.deepEqual([metrics(c).bytesRelayed, metrics(c).relayedConnections], [bytesRelayed, 0])
    assert.deepEqual([...problems(cluster), ...cluster.doubts], [])
    const expected = upTo(count).map((count) => ({ count }))
    for (const { received } of [a, b]) assert.deepEqual(received, expected)
  },
})

const interruptsTransfer = (what: string, fault: Fault): Scenario => ({
  name: `a large request arrives although its link ${what} in the middle of it`,
  async run(cluster) {
    const [a, b] = (await cluster.start('abc')) as Trio
    const body = 'abcdefg'.repeat(300_000)
    const answer = a.node.request('b', 'echo', body)
    await cluster.wait(3)
    fault(cluster, a, b)
    assert.ok((await cluster.finish(answer, RECOVERY_MS)) === body)
  },
})

const losesRelay = (what: string, stop: (relay: Member) => unknown): Scenario => ({
  name: `a session moves to another relay without a loss when its relay ${what}`,
  async run(cluster) {
    const [a, b, c] = (await cluster.start('abc')) as Trio
    cluster.drop(a, b)
    await cluster.echo(a, b)
    await cluster.start('d')
    assert.equal(relayOf(a), 'c')
    const sent: Promise<void>[] = []
    for (const count of upTo(50)) {
      sent.push(a.node.send('b', { count }))
      if (count === 0) stop(c)
      await cluster.wait(RECOVERY_MS / 50)
    }
    await cluster.finish(Promise.all(sent), 1)
    assert.deepEqual(
      b.received,
      upTo(50).map((count) => ({ count })),
    )
    assert.equal(relayOf(a), 'd')
  },
})

const stopsTarget = (what: string, stop: (target: Member, cluster: RelayCluster) => void): Scenario => ({
  name: `a ${what} member causes neither a report of a broken link nor a flood of dials`,
  async run(cluster) {
    const [b, ...callers] = (await cluster.start('bacdef')) as Trio
    // Connections that are still open would delay the first dial.
    for (const from of callers) cluster.reject(from, b)
    cluster.heal()
    await cluster.wait(10)
    stop(b, cluster)
    for (const { dials } of cluster.members) dials.length = 0
    for (const step of upTo(80)) {
      // In its first second, each member dials the target once for itself, and once for all relay requests.
      if (step === 10 && what !== 'crashed')
        for (const from of callers) assert.ok(dialCount(from, b) <= 3, 'too many dials')
      for (const { node } of callers) node.request('b', 'echo', 1).catch(() => {})
      await cluster.wait(100)
      for (const { node } of callers) assert.deepEqual(node.problems(), [])
      assert.ok(!b.warnings.includes('HEARSAY_LINK_BROKEN'))
    }
    // The 80 calls of each member cause a handful of searches. The other dials are probes and push/pulls.
    for (const from of callers) for (const to of callers) assert.ok(dialCount(from, to) < 10, 'too many searches')
  },
})

/** A scenario in which members start calling each other while their processes are starved of CPU. */
const starves = (what: string, isStarved: (index: number) => boolean, pauseMs: number): Scenario => ({
  name: `overload of ${what} causes neither a search for a relay nor a report of a broken link`,
  async run(cluster) {
    const members = await cluster.start('abcd')
    const pairs = members.flatMap((from) => members.filter((to) => to !== from).map((to) => [from, to] as const))
    for (const [from, to] of pairs) cluster.reject(from, to)
    cluster.heal()
    await cluster.wait(100)
    for (const { dials } of members) dials.length = 0
    const calls = Promise.all(pairs.map(([from, to]) => from.node.request(to.node.name, 'echo', 1)))
    for (const _ of upTo(2)) {
      for (const [index, { process }] of members.entries()) if (isStarved(index)) process.pause(pauseMs)
      await cluster.wait(pauseMs + 0.1)
    }
    await cluster.finish(calls)
    await cluster.wait(2000)
    // Each call dials once. A few more dials are probes, push/pulls and tests of links.
    const dialTotal = members.flatMap(({ dials }) => dials).length
    assert.ok(dialTotal <= pairs.length + 8, 'too many dials')
    for (const member of members) {
      assert.ok(!member.warnings.includes('HEARSAY_LINK_BROKEN'))
      assert.equal(metrics(member).bytesRelayed ?? 0, 0)
    }
  },
})

export const scenarios: readonly Scenario[] = [
  interruptsTransfer('drops everything', drop),
  {
    name: 'the only candidate that reaches the target is found among members that do not, or that decline',
    async run(cluster) {
      const [a, b, c, d, e] = (await cluster.start('abcde')) as [...Trio, Member, Member]
      await cluster.startPlain('fghijk')
      await cluster.start('l')
      for (const other of [b, c]) cluster.drop(a, other)
      cluster.drop(d, b)
      cluster.reject(e, b)
      await cluster.echo(a, b)
      await cluster.wait(2000)
      assert.equal(metrics(a).brokenLinks?.find(({ member }) => member === 'b')?.relay, 'l')
    },
  },
  breaksAndHeals('rejects connections', reject),
  {
    name: 'a link without calls is reported until it heals',
    async run(cluster) {
      const [a, b, c] = (await cluster.start('abc')) as Trio
      cluster.drop(a, b)
      await cluster.wait(10_000)
      for (const _ of upTo(4)) {
        assert.equal(problems(cluster).length, 2)
        await cluster.wait(30_000)
      }
      await cluster.echo(a, b)
      cluster.heal()
      await cluster.wait(HEAL_MS)
      assert.deepEqual([problems(cluster), metrics(c).relayedConnections], [[], 0])
    },
  },
  {
    name: 'a relay releases a connection at once when one end crashes, and the other end stops reporting it',
    async run(cluster) {
      const [a, b, c] = (await cluster.start('abc')) as Trio
      cluster.drop(a, b)
      await cluster.echo(a, b)
      await cluster.wait(2000)
      b.process.crash()
      await cluster.wait(100)
      assert.equal(metrics(c).relayedConnections, 0)
      await cluster.wait(40_000)
      assert.deepEqual(a.node.problems(), [])
    },
  },
  stopsTarget('crashed', ({ process }) => process.crash()),
  stopsTarget('paused', ({ process }) => process.pause(4000)),
  stopsTarget('disconnected', (target, cluster) => {
    for (const other of cluster.members) if (other !== target) cluster.drop(other, target)
  }),
  starves('one member', (index) => index === 0, 1200),
  starves('every member', () => true, 700),
  {
    name: 'a link that connects and then carries nothing is relayed, and reported only after 30 s',
    async run(cluster) {
      const [a, b] = (await cluster.start('abc')) as Trio
      cluster.reject(a, b)
      cluster.heal()
      a.muted.add(b.node.address)
      b.muted.add(a.node.address)
      await cluster.echo(a, b)
      await cluster.wait(28_000)
      assert.deepEqual(problems(cluster), [])
      await cluster.wait(4000)
      assert.deepEqual([relayOf(a), relayOf(b)], ['c', 'c'])
    },
  },
  interruptsTransfer('is reset', reject),
  breaksAndHeals('drops everything', drop),
  breaksAndHeals('drops one direction', (cluster, a, b) => cluster.drop(a, b, 'one')),
  breaksAndHeals('drops encrypted and labelled traffic', drop, {
    encryptionKeys: [new Uint8Array(16).fill(7)],
    label: 'blue',
  }),
  {
    name: 'topics, presence and ring requests cross a broken link',
    async run(cluster) {
      const [a, b] = (await cluster.start('abc')) as Trio
      const heard: unknown[] = []
      const onGap = (): number => heard.push('gap')
      await cluster.finish(b.node.topic('news').subscribe((body) => heard.push(body), { onGap }))
      await cluster.finish(b.node.ring('work').join())
      const entry = a.node.presence('room').track('ann', {})
      await cluster.finish(a.node.topic('news').publish(0))
      await cluster.wait(1000)
      assert.equal(b.node.presence('room').list().size, 1)
      cluster.drop(a, b)
      entry.untrack()
      const calls = Promise.all([a.node.topic('news').publish(1), a.node.ring('work').request('key', 'echo', 2)])
      await cluster.wait(RECOVERY_MS)
      assert.equal((await cluster.finish(calls, 1))[1], 2)
      assert.deepEqual(heard, [0, 1])
      assert.equal(b.node.presence('room').list().size, 0)
    },
  },
  {
    name: 'members that never had a connection are relayed',
    async run(cluster) {
      const [a] = (await cluster.start('ac')) as [Member]
      cluster.network.cut(a.node.address, RelayCluster.address('b'), 'both')
      const [b] = (await cluster.start('b')) as [Member]
      await cluster.echo(a, b)
      await cluster.echo(b, a)
    },
  },
  losesRelay('crashes', ({ process }) => process.crash()),
  losesRelay('leaves', ({ node }) => node.leave()),
  losesRelay('pauses', ({ process }) => process.pause(20_000)),
]

export async function relayTrial({ name, run }: Scenario, seed: number): Promise<readonly Violation[]> {
  const cluster = new RelayCluster(seed)
  try {
    await run(cluster)
    return []
  } catch (error) {
    return [{ checker: name, atMs: cluster.world.now, node: undefined, what: String(error) }]
  } finally {
    for (const { process } of cluster.members) process.crash()
  }
}
