// Goal: a subscription misses nothing silently, and costs others nothing. Method: whole nodes on virtual time, with
// pauses and partitions.
import { defineTopic } from '@hearsay/node'
import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly, runs } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const metricsOf = ({ node }: Member) => node.metrics().messaging
const kilobytes = (count: number) => new Uint8Array(count * 1024)

/** Publishes consecutive numbers, one every 100 ms. */
async function stream(cluster: Cluster, { node }: Member, topic: string, count: number) {
  for (const number of upTo(count)) {
    void node.topic(topic).publish(number)
    await cluster.wait(100)
  }
}

describe('routing', () => {
  it('sends bytes only to members that subscribe, from the first message on', async () => {
    const { cluster, a, b, c } = await trio()
    const heard = await cluster.listen(b, 'news')
    await cluster.listen(c, 'other')
    const before = metricsOf(c).bytesReceived
    for (const _ of upTo(10)) await cluster.publish(a, 'news', kilobytes(100))
    expect(heard.length).toBe(10)
    expect(metricsOf(c).bytesReceived - before).toBeLessThan(1000)
  })

  it('also filters the first messages, which are queued until the subscriptions of each member are known', async () => {
    const { cluster, a, b } = await trio()
    const heard = await cluster.listen(b, 'odd')
    const before = metricsOf(b).bytesReceived
    const publish = (n: number) => (n % 2 ? a.node.topic('odd').publish(n) : a.node.topic('even').publish(kilobytes(2)))
    await cluster.finish(Promise.all(upTo(100).map(publish)))
    expect(heard).toEqual(upTo(100).filter((n) => n % 2))
    expect(metricsOf(b).bytesReceived - before).toBeLessThan(2000)
  })

  it('stops after the last unsubscribe', async () => {
    const { cluster, a, b } = await trio()
    await cluster.publish(a, 'news', 0)
    const [first, second] = await cluster.finish(
      Promise.all(upTo(2).map(() => b.node.topic('news').subscribe(() => {}))),
    )
    first!.unsubscribe()
    await cluster.wait(100)
    expect(metricsOf(a).remoteSubscriptions).toBe(1)
    second![Symbol.dispose]()
    await cluster.wait(100)
    const before = metricsOf(b).bytesReceived
    await cluster.publish(a, 'news', kilobytes(100))
    expect(metricsOf(b).bytesReceived - before).toBeLessThan(1000)
  })

  it.each(['leaves', 'crashes', 'restarts'])('forgets the subscriptions of a member that %s', async (how) => {
    const { cluster, a, b } = await trio()
    await cluster.listen(b, 'news')
    await cluster.publish(a, 'news', 0)
    expect(metricsOf(a).remoteSubscriptions).toBe(1)
    if (how === 'leaves') await cluster.finish(b.node.leave())
    b.process.crash()
    if (how === 'restarts') await cluster.start('b', a)
    await cluster.publish(a, 'news', 1, 15_000)
    await cluster.wait(how === 'crashes' ? 80_000 : 5000)
    expect(metricsOf(a).remoteSubscriptions).toBe(0)
  })
})

describe('once subscribe has resolved, a subscription gets', () => {
  it.each(upTo(runs(5, 2)))('the first message of a member that joins or restarts (seed %i)', async (seed) => {
    const { cluster, a, b, c } = await trio(seed)
    const heard = await cluster.listen(b, 'news')
    const startAndPublish = async (name: string, body: string) => {
      const member = await cluster.spawn(name, a)
      await member.node.topic('news').publish(body)
      return member
    }
    const d = await cluster.finish(startAndPublish('d', 'joined'))
    for (const { process } of [c, d]) process.crash()
    await cluster.finish(startAndPublish('c', 'restarted'))
    await cluster.finish(startAndPublish('d', 'restarted, too'))
    await cluster.wait(20_000)
    expect(heard).toEqual(['joined', 'restarted', 'restarted, too'])
  })

  it.each(upTo(runs(5, 2)))(
    'the next message, although gossip has not announced its member (seed %i)',
    async (seed) => {
      const { cluster, a, c } = await trio(seed)
      await cluster.publish(c, 'news', 'before')
      const heard = await cluster.listen(await cluster.start('d', a), 'news', 100)
      await cluster.publish(c, 'news', 'after')
      await cluster.wait(20_000)
      expect(heard).toEqual(['after'])
    },
  )

  it.each([5000, 12_000, ...nightlyOnly(40_000)])('every message after its own pause of %i ms', async (pauseMs) => {
    const { cluster, a, b } = await trio(pauseMs)
    const heard = await cluster.listen(b, 'news')
    await cluster.publish(a, 'other', 0)
    b.process.pause(pauseMs)
    await stream(cluster, a, 'news', pauseMs / 100 + 100)
    expect(heard).toEqual(upTo(pauseMs / 100 + 100))
  })

  it('every message after a partition in which both sides were declared dead', async () => {
    const { cluster, a, b, c } = await trio()
    const heard = await cluster.listen(b, 'news')
    cluster.isolate(b, [a, c])
    await stream(cluster, a, 'news', 200)
    expect(a.node.members().find(({ name }) => name === 'b')?.status).toBe('dead')
    cluster.network.heal()
    await cluster.wait(35_000)
    expect(heard).toEqual(upTo(200))
  })

  it('a gap event for messages published after its member had been dead for a minute', async () => {
    const { cluster, a, b } = await trio()
    const heard = await cluster.listen(b, 'news')
    const gaps: string[] = []
    b.node.on('gap', ({ member }) => gaps.push(member))
    await cluster.publish(a, 'news', 'first')
    b.process.pause(100_000)
    await cluster.wait(90_000)
    await cluster.publish(a, 'news', 'lost')
    await cluster.wait(60_000)
    await cluster.publish(a, 'news', 'last')
    expect([heard, gaps]).toEqual([['first', 'gap of a', 'last'], ['a']])
  })

  it.each([4000, 20_000])(
    'a gap event from a publisher that was unreachable for %i ms while it subscribed',
    async (cutMs) => {
      const { cluster, a, b, c } = await trio()
      const earlier = await cluster.listen(b, 'earlier')
      await cluster.publish(a, 'earlier', 0)
      cluster.isolate(a, [b, c])
      await cluster.wait(cutMs - 4000)
      const heard = await cluster.listen(b, 'news', 3100)
      await cluster.publish(a, 'news', 'lost')
      cluster.network.heal()
      await cluster.wait(40_000)
      await cluster.publish(a, 'news', 'last')
      expect([heard, earlier]).toEqual([['gap of a', 'last'], [0]])
    },
  )

  it('the messages of a member that was paused while it subscribed, and had not published before', async () => {
    const { cluster, a, b } = await trio()
    a.process.pause(20_000)
    const heard = await cluster.listen(b, 'news', 3100)
    await cluster.wait(17_000)
    await cluster.publish(a, 'news', 'first')
    await cluster.wait(20_000)
    expect(heard).toEqual(['first'])
  })

  it.each(['leaves', 'crashes'])('a gap event when a publisher %s with undelivered retained messages', async (how) => {
    const { cluster, a, b, c } = await trio()
    const heard = await cluster.listen(b, 'news')
    await cluster.publish(c, 'news', 'first')
    b.process.pause(30_000)
    await cluster.wait(15_000)
    await cluster.publish(c, 'news', 'lost')
    if (how === 'leaves') await cluster.finish(c.node.leave())
    c.process.crash()
    await cluster.wait(60_000)
    await cluster.publish(a, 'news', 'last')
    expect(heard).toEqual(['first', 'gap of c', 'last'])
  })

  it('a gap event from a publisher that started while the subscriber was declared dead', async () => {
    const { cluster, a, b } = await trio()
    const heard = await cluster.listen(b, 'news')
    b.process.pause(30_000)
    await cluster.wait(15_000)
    const d = await cluster.start('d', a)
    await cluster.publish(d, 'news', 'lost')
    await cluster.wait(80_000)
    await cluster.publish(d, 'news', 'last')
    expect(heard).toEqual(['gap of d', 'last'])
  })

  it('a gap event in place of messages that overflowed the send queue', async () => {
    const { cluster, a, b } = await trio()
    const heard = await cluster.listen(b, 'news')
    await cluster.publish(a, 'other', 0)
    await cluster.finish(Promise.allSettled(upTo(70).map(() => a.node.topic('news').publish(kilobytes(1024)))))
    await cluster.publish(a, 'news', 'last')
    expect(heard.slice(-2)).toEqual(['gap of a', 'last'])
    expect(heard.length).toBeGreaterThan(60)
  })

  it('the messages that a member published right before leave()', async () => {
    const { cluster, a, b } = await trio()
    const heard = await cluster.listen(b, 'news')
    for (const _ of upTo(300)) void a.node.topic('news').publish(kilobytes(100))
    await cluster.finish(a.node.leave({ timeoutMs: 60_000 }).then(() => a.process.crash()))
    expect([heard.length, a.warnings]).toEqual([300, []])
  })
})

it.each(['schema', 'listener'])('leave() waits for a slow %s', async (slow) => {
  const { cluster, a, b } = await trio()
  const delay = (name: string) =>
    new Promise<void>((resolve) => cluster.world.schedule(name === slow ? 4000 : 0, resolve))
  const validate = (value: unknown) => delay('schema').then(() => ({ value }))
  const news = defineTopic('news', { body: { '~standard': { version: 1, vendor: 'test', validate } } })
  const heard = await cluster.listen(b, 'news')
  const handled: unknown[] = []
  await cluster.finish(a.node.topic('news').subscribe((body) => delay('listener').then(() => handled.push(body))))
  void a.node.topic(news).publish('last')
  await cluster.finish(a.node.leave())
  expect([heard, handled, a.warnings]).toEqual([['last'], ['last'], []])
})

it('a crashed member delays one subscribe and one publish by 3 s at most', async () => {
  const { cluster, a, b, c } = await trio()
  cluster.isolate(c, [a, b])
  c.process.crash()
  const [heard] = await Promise.all([cluster.listen(b, 'news', 3100)])
  await cluster.listen(b, 'more', 20)
  await cluster.publish(a, 'news', 1, 3100)
  await cluster.publish(a, 'news', 2, 20)
  expect(heard).toEqual([1, 2])
})

it('subscribing sends the same number of bytes at 1,000 and 100,000 topics, and a new publisher receives the topics in chunks', async () => {
  const cluster = new Cluster()
  const a = await cluster.start('a')
  const b = await cluster.start('b', a)
  await cluster.publish(a, 'start', 0)
  const topic = (id: number) => b.node.topic(`user/${String(id).padStart(6, '0')}`)
  const heard: unknown[] = []
  const costs: number[] = []
  for (const count of [1000, 100_000]) {
    const ids = upTo(count).slice(metricsOf(b).subscriptions)
    await cluster.finish(Promise.all(ids.map((id) => topic(id).subscribe((body) => heard.push(body)))))
    await cluster.wait(50)
    const before = metricsOf(b).bytesSent
    ;(await cluster.finish(topic(999_999).subscribe(() => {}))).unsubscribe()
    await cluster.wait(50)
    costs.push(metricsOf(b).bytesSent - before)
  }
  expect(costs[1]).toBe(costs[0])
  expect(costs[0]).toBeLessThan(200)

  const c = await cluster.start('c', a)
  const published = c.node.topic('user/099999').publish('hello')
  const steps = [0]
  while (metricsOf(c).remoteSubscriptions < 100_000 && steps.length < 10_000) {
    await cluster.wait(0.1)
    steps.push(metricsOf(c).remoteSubscriptions)
  }
  await cluster.finish(published)
  expect(heard).toEqual(['hello'])
  expect(Math.max(...steps.slice(1).map((count, index) => count - steps[index]!))).toBeLessThan((48 * 1024) / 13)
})

describe.each(['remote', 'local'])('a slow %s subscriber', (where) => {
  async function blocked() {
    const { cluster, a, b } = await trio()
    const subscriber = where === 'local' ? a : b
    const state = { published: 0, heard: [] as unknown[], open: () => {} }
    const gate = new Promise<void>((resolve) => (state.open = resolve))
    const listener = ({ number }: { number: number }) => gate.then(() => state.heard.push(number))
    const onGap = () => state.heard.push('gap')
    await cluster.finish(subscriber.node.topic<{ number: number }>('slow').subscribe(listener, { onGap }))
    const publishAll = async (count: number) => {
      for (; state.published < count; state.published++)
        await a.node.topic('slow').publish({ number: state.published, padding: kilobytes(100) })
    }
    return { cluster, a, subscriber, state, publishAll }
  }

  it('applies backpressure only to its own topic, and then receives every message', async () => {
    const { cluster, a, subscriber, state, publishAll } = await blocked()
    const other = await cluster.listen(subscriber, 'other')
    subscriber.node.handle('echo', (body) => body)
    const published = publishAll(200)
    await cluster.wait(10_000)
    expect(state.published).toBeGreaterThan(5)
    expect(state.published).toBeLessThan(15)
    await cluster.publish(a, 'other', 'passes', 20)
    await cluster.finish(a.node.send(subscriber.node.name, 1), 20)
    expect(await cluster.finish(a.node.request(subscriber.node.name, 'echo', 2), 20)).toBe(2)
    state.open()
    await cluster.finish(published, 5000)
    expect([state.heard, other]).toEqual([upTo(200), ['passes']])
  })

  it('that is stuck for 30 s is reported, unblocks the publisher, and receives a gap event beyond 64 MiB', async () => {
    const { cluster, a, subscriber, state, publishAll } = await blocked()
    await expect(cluster.finish(publishAll(800), 40_000)).rejects.toMatchObject({ code: 'MEMBER_SLOW' })
    expect(subscriber.node.problems().map(({ code }) => code)).toEqual(['HEARSAY_CONSUMER_STALLED'])
    state.open()
    await cluster.wait(100)
    await cluster.publish(a, 'slow', { number: 800 })
    await cluster.wait(100)
    const kept = state.heard.indexOf('gap')
    expect(state.heard).toEqual([...upTo(kept), 'gap', 800])
    expect(Math.round((kept * 100) / 1024)).toBe(64)
    expect(subscriber.node.problems()).toEqual([])
  })
})
