// Goal: every loss is followed by a gap, even if the sender is gone, and nothing else causes a gap. Method: whole nodes
// on virtual time.

import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const SEEDS = runs(2, 1)

/** What a member has received of broadcasts and of the topic `news`, with the gaps in between. */
interface Watched extends Member {
  readonly broadcasts: unknown[]
  readonly news: unknown[]
}

async function start(cluster: Cluster, name: string, seed?: Member): Promise<Watched> {
  const member = await cluster.start(name, seed)
  const broadcasts: unknown[] = []
  member.node.on('message', ({ data }) => broadcasts.push(data))
  member.node.on('gap', ({ member }) => broadcasts.push(`gap of ${member}`))
  return { ...member, broadcasts, news: await cluster.listen(member, 'news') }
}

async function quartet(seed: number) {
  const cluster = new Cluster(seed)
  const a = await start(cluster, 'a')
  const [b, c, d] = [await start(cluster, 'b', a), await start(cluster, 'c', a), await start(cluster, 'd', a)]
  await cluster.wait(5000)
  return { cluster, a, b, c, d }
}

/** Does not wait for acknowledgements, which may never come. */
async function send(cluster: Cluster, { node }: Member, body: string): Promise<void> {
  void node.broadcast(body, { to: 'all' })
  void node.topic('news').publish(body)
  await cluster.wait(100)
}

async function stop(cluster: Cluster, member: Member, how: string): Promise<void> {
  if (how.startsWith('leaves')) await cluster.finish(member.node.leave())
  member.process.crash()
}

const isGap = (each: unknown) => String(each).startsWith('gap of')
const gapsOf = (...members: Watched[]) =>
  members.flatMap(({ broadcasts, news }) => [...broadcasts, ...news]).filter(isGap)

function expectMessageOrGap({ broadcasts, news }: Watched, body: string): void {
  for (const heard of [broadcasts, news]) expect(heard.some((each) => each === body || isGap(each))).toBe(true)
}

function forget(...members: Watched[]): void {
  for (const { broadcasts, news } of members) broadcasts.length = news.length = 0
}

describe.each(upTo(SEEDS))('seed %i', (seed) => {
  const endings = ['leaves', 'crashes', 'leaves and restarts', 'crashes and restarts', 'crashes and gets a successor']
  const faults = [
    { fault: 'cut off', beforeMs: 0, afterMs: 1500 },
    { fault: 'cut off', beforeMs: 15_000, afterMs: 20_000 },
    { fault: 'cut off from the sender', beforeMs: 0, afterMs: 1500 },
    { fault: 'paused', beforeMs: 15_000, afterMs: 70_000 },
  ]

  describe.each(faults)('a member that is $fault from $beforeMs ms before a message to $afterMs ms after', (each) => {
    const { fault, beforeMs, afterMs } = each

    // A crash inside an outage that nobody has noticed yet is beyond the failure model.
    const isInModel = (how: string) => beforeMs > 0 || how.startsWith('leaves')

    it.each([...endings, 'leaves, unknown', 'crashes, unknown'].filter(isInModel))(
      'receives the message or a gap event if the sender %s',
      async (how) => {
        const { cluster, a, b, c, d } = await quartet(seed)
        // Reserves the addresses of later members, so that their links can be cut in advance.
        const later = ['10.0.0.5:7946', '10.0.0.6:7946']
        const cutOff = fault === 'cut off' ? [b, c, d] : [b]
        if (fault === 'paused') a.process.pause(beforeMs + afterMs)
        else
          for (const address of [...later, ...cutOff.map(({ node }) => node.address)])
            cluster.network.cut(address, a.node.address, 'both')
        await cluster.wait(beforeMs)
        const sender = how.endsWith('unknown') ? await cluster.start('job', c) : b
        await send(cluster, sender, 'message')
        await stop(cluster, sender, how)
        if (how.endsWith('restarts')) await cluster.start('b', c)
        if (how.endsWith('successor')) await cluster.start('e', c)
        await cluster.wait(afterMs)
        cluster.network.heal()
        await cluster.wait(40_000)
        expectMessageOrGap(a, 'message')
        if (how.startsWith('leaves')) expect([c.broadcasts, d.news]).toEqual([['message'], ['message']])
      },
    )
  })

  it('a cache that is cleared on a gap serves no invalidated key if the writer exits during a partition', async () => {
    const { cluster, a, b, c, d } = await quartet(seed)
    const cache = new Set<unknown>(upTo(60))
    const invalidations = a.node.topic('invalidations')
    await cluster.finish(invalidations.subscribe((key) => cache.delete(key), { onGap: () => cache.clear() }))
    cluster.isolate(a, [b, c, d])
    await cluster.wait(20_000)
    await cluster.finish(Promise.all(upTo(60).map((key) => b.node.topic('invalidations').publish(key))))
    await stop(cluster, b, 'leaves')
    await cluster.wait(45_000)
    expect(cache.size).toBe(60)
    cluster.network.heal()
    await cluster.wait(35_000)
    expect([cache.size, a.broadcasts, gapsOf(c, d)]).toEqual([0, ['gap of b'], []])
  })

  it('a member receives a gap event after a long partition heals if all other members were replaced', async () => {
    const { cluster, a, b, c, d } = await quartet(seed)
    cluster.isolate(a, [b, c, d])
    cluster.network.cut('10.0.0.5:7946', a.node.address, 'both')
    await cluster.wait(150_000)
    const e = await cluster.start('e', b)
    await send(cluster, b, 'message')
    for (const member of [b, c, d]) await stop(cluster, member, 'leaves')
    forget(a)
    cluster.network.heal()
    await cluster.finish(e.node.join([a.node.address]))
    await cluster.wait(15_000)
    expectMessageOrGap(a, 'message')
  })

  it.each(['leaves', 'crashes'])('the majority side receives a gap event if an isolated sender %s', async (how) => {
    const { cluster, a, b, c, d } = await quartet(seed)
    cluster.isolate(a, [b, c, d])
    await cluster.wait(15_000)
    await send(cluster, a, 'message')
    await stop(cluster, a, how)
    await cluster.wait(120_000)
    for (const { broadcasts, news } of [b, c, d]) expect([broadcasts, news]).toEqual([['gap of a'], ['gap of a']])
  })

  it("an unreachable member receives a gap event if the sender's leave() times out waiting for it", async () => {
    const { cluster, a, b, c, d } = await quartet(seed)
    cluster.isolate(a, [b, c, d])
    await send(cluster, b, 'message')
    await cluster.finish(b.node.leave({ timeoutMs: 500 }), 510)
    b.process.crash()
    cluster.network.heal()
    await cluster.wait(20_000)
    expect([a.broadcasts.includes('gap of b'), gapsOf(c, d)]).toEqual([true, []])
  })

  it('a member that started during a partition receives a gap event for the broadcasts of the other side', async () => {
    const { cluster, a, b, c, d } = await quartet(seed)
    cluster.isolate(a, [b, c, d])
    cluster.network.cut('10.0.0.5:7946', a.node.address, 'both')
    await cluster.wait(15_000)
    const e = await start(cluster, 'e', b)
    await send(cluster, a, 'message')
    cluster.network.heal()
    await cluster.wait(70_000)
    expectMessageOrGap(e, 'message')
  })

  // Each channel is used alone, since a gap of a topic is also a gap event.
  describe.each(['broadcasts', 'news'] as const)(
    'when only %s are sent, a member that is suspected but not declared dead',
    (channel) => {
      async function send(cluster: Cluster, { node }: Member, body: string): Promise<void> {
        void (channel === 'news' ? node.topic('news').publish(body) : node.broadcast(body, { to: 'all' }))
        await cluster.wait(100)
      }

      /** Makes `a` a suspect, so that a member that joins now does not learn of it. */
      async function suspect(cluster: Cluster, a: Member, witness: Member): Promise<void> {
        a.node.on('rejoin', () => a.warnings.push('rejoin'))
        while (witness.node.member(a.node.name)?.status !== 'suspect') await cluster.wait(50)
      }

      it.each(['leaves', 'stays'])(
        'receives a gap event for a sender that starts during the suspicion and %s',
        async (how) => {
          const { cluster, a, b, c, d } = await quartet(seed)
          await cluster.wait(10_000)
          cluster.isolate(a, [b, c, d])
          cluster.network.cut('10.0.0.5:7946', a.node.address, 'both')
          await suspect(cluster, a, b)
          const job = await cluster.start('job', b)
          await send(cluster, job, 'message')
          if (how === 'leaves') await stop(cluster, job, how)
          cluster.network.heal()
          await cluster.wait(40_000)
          expect(a.warnings).not.toContain('rejoin')
          expect(a[channel].filter(isGap)).not.toEqual([])
        },
      )

      it.each(['b', 'e'])(
        'causes a gap event on member %s, which starts during the suspicion and misses its message',
        async (name) => {
          const { cluster, a, b, c, d } = await quartet(seed)
          await send(cluster, a, 'before')
          cluster.isolate(a, [b, c, d])
          cluster.network.cut('10.0.0.5:7946', a.node.address, 'both')
          await suspect(cluster, a, c)
          await stop(cluster, b, 'crashes')
          const successor = await start(cluster, name, c)
          await cluster.finish(successor.node.announce())
          await send(cluster, a, 'message')
          cluster.network.heal()
          await cluster.wait(40_000)
          expect(a.warnings).not.toContain('rejoin')
          expect(successor[channel].filter(isGap)).not.toEqual([])
        },
      )
    },
  )

  it.each(['is paused', 'is cut off'])(
    'a member that %s until just after the sender crashes receives a gap event',
    async (fault) => {
      const { cluster, a, b, c, d } = await quartet(seed)
      await send(cluster, b, 'before')
      if (fault === 'is paused') a.process.pause(80_300)
      else cluster.isolate(a, [b, c, d])
      await cluster.wait(15_000)
      await send(cluster, b, 'message')
      await cluster.wait(fault === 'is paused' ? 65_000 : 0)
      await stop(cluster, b, 'crashes')
      await cluster.start('b', c)
      cluster.network.heal()
      await cluster.wait(40_000)
      expectMessageOrGap(a, 'message')
    },
  )

  describe('no gap event is emitted', () => {
    it('for a sender that leaves on the same side of a partition', async () => {
      const { cluster, a, b, c, d } = await quartet(seed)
      await send(cluster, b, 'before')
      for (const member of [a, b]) cluster.isolate(member, [c, d])
      await cluster.wait(20_000)
      await send(cluster, b, 'message')
      await stop(cluster, b, 'leaves')
      cluster.network.heal()
      await cluster.finish(a.node.join([c.node.address]))
      await cluster.wait(40_000)
      expect([a.broadcasts, a.news]).toEqual(upTo(2).map(() => ['before', 'message']))
    })

    it('for a member that starts as a sender crashes', async () => {
      const { cluster, a, b } = await quartet(seed)
      await send(cluster, b, 'message')
      await stop(cluster, b, 'crashes')
      const e = await start(cluster, 'e', a)
      await cluster.wait(140_000)
      expect(gapsOf(e)).toEqual([])
    })

    it('on the other members when a sender resumes after a pause of 90 s', async () => {
      const { cluster, a, b, c, d } = await quartet(seed)
      await send(cluster, a, 'before')
      await cluster.publish(a, 'without subscribers', 1)
      a.process.pause(90_000)
      await cluster.wait(110_000)
      await send(cluster, a, 'after')
      await cluster.wait(130_000)
      for (const { broadcasts, news } of [b, c, d])
        expect([broadcasts, news]).toEqual(upTo(2).map(() => ['before', 'after']))
    })

    it('on either side of a partition if all senders are still running when it heals', async () => {
      const { cluster, a, b, c, d } = await quartet(seed)
      for (const member of [a, b]) cluster.isolate(member, [c, d])
      await cluster.wait(15_000)
      for (const member of [a, c]) await send(cluster, member, member.node.name)
      cluster.network.heal()
      await cluster.wait(140_000)
      expect([b.broadcasts, d.news, gapsOf(a, b, c, d)]).toEqual([['a', 'c'], ['c', 'a'], []])
    })

    it.each(['crashes', 'crashes and restarts'])('when a sender %s while it is connected', async (how) => {
      const { cluster, a, b, c, d } = await quartet(seed)
      await send(cluster, b, 'message')
      await stop(cluster, b, how)
      if (how.endsWith('restarts')) await start(cluster, 'b', a)
      await cluster.wait(140_000)
      expect(gapsOf(a, c, d)).toEqual([])
    })

    it.each([
      { fault: 'paused', afterMs: 5000 },
      { fault: 'paused', afterMs: 60_000 },
      { fault: 'cut off', afterMs: 60_000 },
    ])('for a member that saw a sender crash, and is $fault $afterMs ms later', async ({ fault, afterMs }) => {
      const { cluster, a, b, c, d } = await quartet(seed)
      await send(cluster, b, 'message')
      await stop(cluster, b, 'crashes')
      while (a.node.member('b')?.status === 'alive' || a.node.member('b')?.status === 'suspect') await cluster.wait(100)
      await cluster.wait(afterMs)
      if (fault === 'paused') a.process.pause(30_000)
      else cluster.isolate(a, [c, d])
      await cluster.wait(29_000)
      expect(c.node.member('a')?.status).not.toBe('alive')
      cluster.network.heal()
      await cluster.wait(40_000)
      expect(gapsOf(a, c, d)).toEqual([])
    })

    it.each(['the same', 'new'])('in a rolling deploy with %s names', async (names) => {
      const { cluster, a, b, c, d } = await quartet(seed)
      const members = [a, b, c, d]
      for (const index of upTo(4)) {
        const old = members[index]!
        for (const member of members.slice(index)) await send(cluster, member, 'message')
        void old.node.broadcast('last', { to: 'all' })
        await stop(cluster, old, 'leaves')
        members.push(await start(cluster, old.node.name + (names === 'new' ? '2' : ''), members.at(-1)))
        await cluster.finish(members.at(-1)!.node.announce())
      }
      await cluster.wait(140_000)
      expect(gapsOf(...members)).toEqual([])
    })
  })
})
