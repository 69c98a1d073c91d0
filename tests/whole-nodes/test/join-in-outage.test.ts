// Goal: a receiver that joins during a sender's outage misses no message silently. Method: whole nodes on virtual time.
import { expect, it } from 'vitest'
import { Cluster, upTo } from './topic-cluster.ts'

const cases = [
  { size: 5, joinMs: 4000, healMs: 9800, sendMs: 10_000, channel: 'topic' },
  { size: 3, joinMs: 2200, healMs: 3900, sendMs: 3950, channel: 'broadcast' },
  { size: 3, joinMs: 2200, healMs: 3900, sendMs: 6400, channel: 'broadcast' },
]

it.each(cases)('a sender that crashes after its outage causes a gap: %o', async (each) => {
  for (const seed of upTo(6)) {
    const cluster = new Cluster(seed)
    const first = await cluster.start('first')
    for (const at of upTo(each.size - 2)) await cluster.start(`other-${at}`, first)
    const { node, process, warnings } = await cluster.start('sender', first)
    await cluster.wait(12_000 + 137 * seed)
    const startMs = cluster.world.now
    for (const at of upTo(each.size + 1)) cluster.network.cut(node.address, `10.0.0.${at + 1}:7946`, 'both')
    cluster.world.schedule(each.healMs, () => cluster.network.heal())
    await cluster.wait(each.joinMs)
    const receiver = await cluster.start('receiver', first)
    const heard = await cluster.listen(receiver, 'news')
    receiver.node.on('message', ({ data }) => heard.push(data))
    await cluster.finish(receiver.node.announce())
    await cluster.wait(Math.max(0, startMs + each.sendMs - cluster.world.now))
    await cluster.finish<unknown>(
      each.channel === 'topic' ? node.topic('news').publish(1) : node.broadcast(1, { to: 'all' }),
    )
    process.crash()
    await cluster.wait(30_000)
    expect([...heard, ...warnings.filter((code) => code.startsWith('HEARSAY_MESSAGES'))]).not.toEqual([])
  }
})

it.each([8000, 80_000])(
  'a subscriber that joins a member cut off for %i ms learns of a sender that left',
  async (ms) => {
    const cluster = new Cluster()
    const first = await cluster.start('first')
    const majority = [first, await cluster.start('second', first), await cluster.start('sender', first)]
    const cutOff = await cluster.start('cut-off', first)
    await cluster.listen(cutOff, 'news')
    await cluster.wait(12_000)
    cluster.isolate(cutOff, majority)
    for (const { node } of majority) cluster.network.cut(node.address, '10.0.0.5:7946', 'both')
    await cluster.wait(ms)
    const heard = await cluster.listen(await cluster.start('joiner', cutOff), 'news')
    await cluster.publish(majority[2]!, 'news', 'lost')
    await cluster.finish(majority[2]!.node.leave())
    cluster.network.heal()
    await cluster.wait(60_000)
    expect(heard).toContain('gap of sender')
  },
)
