// Goal: a slow listener loses no message while every call of publish is awaited, and a stuck one is still detected.
// Method: whole nodes on virtual time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { PassThrough } from 'node:stream'
import { type Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'

const KIB = 1024
const MIB = 1024 * KIB
const padding = new Uint8Array(20 * MIB)
const sleep = ({ world }: Cluster, ms: number) => new Promise<void>((resolve) => world.schedule(ms, resolve))
const problems = ({ node }: Member) => node.problems().map(({ code }) => code)
const gaps = (...members: Member[]) => members.reduce((sum, { node }) => sum + node.metrics().messaging.topicGaps, 0)

/** Publishes `count` messages, and awaits each call. */
async function loop({ node }: Member, topic: string, count: number, sizeBytes: number): Promise<void> {
  for (const _ of upTo(count)) await node.topic(topic).publish(padding.subarray(0, sizeBytes))
}

describe('loops that await publish lose nothing to a listener on member a', () => {
  // Each letter is one loop on that member.
  it.each([
    { loops: 'aaaa', kibibytes: 4096, count: 10, listenerMs: 1000 },
    { loops: 'aa', kibibytes: 20_480, count: 5, listenerMs: 1000 },
    { loops: 'a'.repeat(400), kibibytes: 60, count: 5, listenerMs: 20 },
    { loops: 'abbbbcccc', kibibytes: 4096, count: 4, listenerMs: 1000 },
    ...nightlyOnly(
      { loops: 'a'.repeat(12), kibibytes: 4096, count: 4, listenerMs: 1000 },
      { loops: 'a'.repeat(8), kibibytes: 1024, count: 30, listenerMs: 3000 },
      { loops: 'aabb', kibibytes: 4096, count: 15, listenerMs: 1000 },
      { loops: 'bbbbbbcccccc', kibibytes: 4096, count: 3, listenerMs: 1000 },
    ),
  ])('case %#: $loops.length loops of $kibibytes KiB', async ({ loops, kibibytes, count, listenerMs }) => {
    const { cluster, ...members } = await trio()
    let received = 0
    await cluster.finish(members.a.node.topic('x').subscribe(() => sleep(cluster, listenerMs).then(() => received++)))
    for (const name of loops) void loop(members[name as 'a'], 'x', count, kibibytes * KIB)
    await cluster.wait(loops.length * count * listenerMs + 5000)
    expect([received, gaps(members.a)]).toEqual([loops.length * count, 0])
  })

  it('when its requests cause the limit to rise for remote publishers', async () => {
    const { cluster, a, b, c } = await trio()
    let received = 0
    c.node.handle('store', () => sleep(cluster, 1000).then(() => received++))
    await cluster.finish(a.node.topic('x').subscribe(() => a.node.request('c', 'store', null)))
    for (const _ of upTo(4)) void loop(b, 'x', 8, 4 * MIB)
    await cluster.wait(35_000)
    expect([received, gaps(a)]).toEqual([32, 0])
  })

  it.each([{ topicCount: 8, loops: 2, mebibytes: 3 }, ...nightlyOnly({ topicCount: 4, loops: 4, mebibytes: 4 })])(
    'when $topicCount topics share the memory for queues',
    async ({ topicCount, loops, mebibytes }) => {
      const { cluster, a } = await trio()
      let received = 0
      const topics = upTo(topicCount).map((id) => `x${id}`)
      for (const topic of topics)
        await cluster.finish(a.node.topic(topic).subscribe(() => sleep(cluster, 1000).then(() => received++)))
      for (const topic of topics) for (const _ of upTo(loops)) void loop(a, topic, 10, mebibytes * MIB)
      await cluster.wait(loops * 10_000 + 5000)
      expect([received, gaps(a)]).toEqual([topicCount * loops * 10, 0])
    },
  )

  it('when the raised queues of 24 busy topics are beside that of a healthy one', async () => {
    const { cluster, a, b } = await trio()
    let received = 0
    const busy = upTo(24).map((id) => `x${id}`)
    for (const topic of busy) await cluster.finish(a.node.topic(topic).subscribe(() => sleep(cluster, 1000)))
    await cluster.finish(a.node.topic('small').subscribe(() => sleep(cluster, 20).then(() => received++)))
    void loop(b, 'small', 1000, 8 * KIB)
    for (const topic of busy) void loop(a, topic, 6, 4 * MIB)
    await cluster.wait(25_000)
    expect([received, gaps(a)]).toEqual([1000, 0])
  })
})

it('a hung listener counts as stuck after 30 s, although another one has been given longer', async () => {
  const { cluster, a, b } = await trio()
  await cluster.finish(b.node.topic('slow').subscribe(() => sleep(cluster, 110)))
  await cluster.finish(a.node.topic('slow').publish(1))
  await cluster.finish(a.node.topic('forwarded').subscribe(() => loop(a, 'slow', 420, 64 * KIB)))
  await cluster.finish(a.node.topic('hung').subscribe(() => new Promise(() => {})))
  await cluster.finish(b.node.topic('forwarded').publish(1))
  await cluster.wait(31_000)
  await cluster.finish(b.node.topic('hung').publish(1))
  await cluster.wait(31_000)
  expect(problems(a)).toEqual(['HEARSAY_CONSUMER_STALLED'])
})

type Forward = (body: unknown) => Promise<unknown>
const forwarders = {
  directly: (topic) => (body) => topic.publish(body),
  'in three parts': (topic) => async (body) => {
    for (const _ of upTo(3)) await topic.publish(body)
  },
  'in a bound context': (topic) => AsyncLocalStorage.bind((body: unknown) => topic.publish(body)),
  'through an iterator': (topic) => {
    const jobs = new PassThrough({ objectMode: true })
    const work = async () => {
      for await (const { body, done } of jobs) done(await topic.publish(body))
    }
    void work()
    return (body) => new Promise((done) => jobs.write({ body, done }))
  },
} satisfies Record<string, (topic: { publish: Forward }) => Forward>

describe('a listener that forwards to a slow listener keeps slowing its publishers', () => {
  // The letters are the members of the publisher, of each forwarding listener, and of the slow listener.
  it.each<[string, keyof typeof forwarders]>([
    ['abc', 'directly'],
    ['aaa', 'directly'],
    ['abcab', 'directly'],
    ['abc', 'in three parts'],
    ['abc', 'in a bound context'],
    ['aab', 'through an iterator'],
  ])('along %s, %s', async (path, how) => {
    const { cluster, ...members } = await trio()
    const [source, ...stages] = Array.from(path, (name) => members[name as 'a'])
    const sink = stages.pop()!
    for (const [index, { node }] of stages.entries()) {
      const forward = forwarders[how](node.topic(`t${index + 1}`))
      const listener = async (body: unknown) => {
        await forward(body)
        await sleep(cluster, 50)
      }
      await cluster.finish(node.topic(`t${index}`).subscribe(listener))
    }
    let received = 0
    await cluster.finish(
      sink.node.topic(`t${stages.length}`).subscribe(() => sleep(cluster, 2000).then(() => received++)),
    )
    for (const _ of upTo(16)) void loop(source!, 't0', 200, 32 * KIB)
    const seen = new Set<string>()
    for (const _ of upTo(301)) {
      await cluster.wait(1000)
      for (const code of stages.flatMap(problems)) seen.add(code)
    }
    expect([received, gaps(...Object.values(members)), seen]).toEqual([150, 0, new Set()])
  })
})

describe('a stuck listener is detected', () => {
  /** Subscribes a listener on member c that keeps the topic `full` paused for minutes, without being stuck. */
  async function withFullTopic() {
    const { cluster, a, b, c } = await trio()
    await cluster.finish(c.node.topic('full').subscribe(() => sleep(cluster, 2000)))
    await cluster.finish(Promise.all(upTo(200).map(() => b.node.topic('full').publish(padding.subarray(0, 20 * KIB)))))
    await cluster.wait(100)
    return { cluster, a, b, c, forward: () => b.node.topic('full').publish(0) }
  }
  const hang = () => new Promise(() => {})

  async function expectDetectionAfter(ms: number, cluster: Cluster, member: Member) {
    await cluster.wait(ms - 1000)
    expect(problems(member)).toEqual([])
    await cluster.wait(2000)
    expect(problems(member)).toEqual(['HEARSAY_CONSUMER_STALLED'])
  }

  it('30 s after its publish has stopped waiting', async () => {
    const { cluster, a, b, forward } = await withFullTopic()
    await cluster.finish(b.node.topic('x').subscribe(() => forward().then(hang)))
    await cluster.publish(a, 'x', 0)
    await expectDetectionAfter(60_000, cluster, b)
  })

  it('after 30 s, although another listener of its topic is waiting in publish', async () => {
    const { cluster, a, b, forward } = await withFullTopic()
    for (const listener of [forward, hang]) await cluster.finish(b.node.topic('x').subscribe(listener))
    for (const number of upTo(5)) await cluster.publish(a, 'x', number)
    await expectDetectionAfter(30_000, cluster, b)
  })

  it('after 30 s, although a publisher on its member is waiting for it', async () => {
    const { cluster, b } = await trio()
    await cluster.finish(b.node.topic('x').subscribe(hang))
    void loop(b, 'x', 100, 20 * KIB)
    await expectDetectionAfter(30_000, cluster, b)
  })

  it('after 60 s if it may be awaiting a publish outside its context', async () => {
    const { cluster, a, b } = await withFullTopic()
    await cluster.finish(b.node.topic('x').subscribe(hang))
    void loop(b, 'full', 10, 1).catch(() => {})
    await cluster.publish(a, 'x', 0)
    await expectDetectionAfter(60_000, cluster, b)
  })

  it.each(['an earlier call', 'the stuck call'])(
    'after 120 s if a loop that %s has started keeps waiting in publish',
    async (starter) => {
      const { cluster, a, b, c } = await withFullTopic()
      const listener = (body: unknown) => {
        if (body === 'start') void loop(b, 'full', 1000, 20 * KIB).catch(() => {})
        return body === 'start' && starter === 'an earlier call' ? undefined : hang()
      }
      await cluster.finish(b.node.topic('x').subscribe(listener))
      const heard = await cluster.listen(c, 'x')
      await cluster.publish(a, 'x', 'start')
      void loop(a, 'x', 200, 20 * KIB)
      await expectDetectionAfter(120_000, cluster, b)
      expect(heard.length).toBe(201)
    },
  )
})

describe('a listener that awaits large replies on its own topic through a work queue does not stall', () => {
  it.each([
    { from: 'a', loops: 3, count: 4, mebibytes: 4 },
    { from: 'a', loops: 3, count: 1, mebibytes: 8 },
    { from: 'b', loops: 3, count: 4, mebibytes: 4 },
    { from: 'a', loops: 39, count: 1, mebibytes: 1 },
  ] as const)('$loops loops on $from, $count × $mebibytes MiB', async ({ from, loops, count, mebibytes }) => {
    const { cluster, ...members } = await trio()
    const topic = members.a.node.topic('x')
    const forward = forwarders['through an iterator'](topic)
    const reply = new Uint8Array(mebibytes * MIB).fill(1)
    let received = 0
    const listener = async (body: unknown) => {
      received++
      await sleep(cluster, 5)
      if ((body as Uint8Array)[0] === 0) await forward(reply)
    }
    await cluster.finish(topic.subscribe(listener))
    for (const _ of upTo(loops)) void loop(members[from], 'x', count, mebibytes * MIB)
    // A stall would last until a wait expires, after 30 s.
    await cluster.wait(5000)
    expect([received, gaps(members.a)]).toEqual([2 * loops * count, 0])
  })
})

describe('a listener that replies on its own topic from outside its context, beside a busy publisher', () => {
  /**
   * Returns the number of replies to 400 messages after 20 s. Another member publishes the replies. The direct call to
   * it stands in for a protocol such as HTTP.
   */
  async function replies(how: keyof typeof forwarders, isAwaited: boolean): Promise<number> {
    const { cluster, a, b, c } = await trio()
    let count = 0
    const publish = async (body: unknown) => {
      const published = b.node.topic('x').publish(body)
      if (isAwaited) await published
    }
    const forward = forwarders[how]({ publish })
    const listener = async (body: unknown) => {
      await sleep(cluster, 10)
      if (body === 'reply') count++
      else await forward('reply')
    }
    await cluster.finish(a.node.topic('x').subscribe(listener))
    void loop(c, 'x', 400, 20 * KIB)
    await cluster.wait(20_000)
    expect(gaps(a)).toBe(0)
    return count
  }

  it('stalls if publish is awaited', async () => {
    expect(await replies('directly', true)).toBe(0)
  })

  it.each(['directly', 'in a bound context', 'through an iterator'] as const)(
    'keeps its speed if publish is called %s, and not awaited',
    async (how) => expect(await replies(how, false)).toBe(400),
  )
})
