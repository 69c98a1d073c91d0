// Goal: no call of topics waits longer than documented, and no wait ends with a silent loss. Method: whole nodes on
// virtual time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { PassThrough } from 'node:stream'
import { defineTopic, type HearsayNode } from '@hearsay/node'
import { type Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { recorded } from '@hearsay/test-kit/simulation/seeds.ts'
import { describe, expect, it } from 'vitest'

const kilobytes = (count: number) => new Uint8Array(count * 1024)
const now = ({ process }: Member) => process.options.system.now()
const sleep = ({ world }: Cluster, ms: number) => new Promise<void>((resolve) => world.schedule(ms, resolve))
const codes = ({ node }: Member) => node.problems().map(({ code }) => code)

/** Makes a call every 50 ms, each after the last has resolved. Returns the durations of those that took over 200 ms. */
async function slowCalls(cluster: Cluster, caller: Member, count: number, call: (number: number) => Promise<unknown>) {
  const durations: number[] = []
  for (const number of upTo(count)) {
    const startMs = now(caller)
    await cluster.finish(call(number))
    durations.push(now(caller) - startMs)
    await cluster.wait(50)
  }
  return durations.filter((ms) => ms > 200)
}

describe.each(['paused', 'cut off'])('a member that is %s', (how) => {
  function disconnect(cluster: Cluster, member: Member, others: Member[]) {
    if (how === 'paused') return member.process.pause(25_000)
    cluster.isolate(member, others)
    cluster.world.schedule(25_000, () => cluster.network.heal())
  }

  it.each(['publish', 'broadcast', 'notify'] as const)('delays %s by 3 s, once, and catches up', async (kind) => {
    const { cluster, a, b, c } = await trio()
    const heard = [await cluster.listen(b, 'news'), await cluster.listen(c, 'news')]
    for (const [index, { node }] of [b, c].entries()) {
      node.on('message', ({ data }) => heard[index]!.push(data))
      node.handle('news', (body) => void heard[index]!.push(body))
    }
    const call = {
      publish: (body: number) => a.node.topic('news').publish(body),
      broadcast: (body: number) => a.node.broadcast(body, { to: 'all' }),
      notify: (body: number) => Promise.all(['b', 'c'].map((to) => a.node.notify(to, 'news', body, { retain: true }))),
    }[kind]
    await cluster.finish<unknown>(call(-1))
    disconnect(cluster, c, [a, b])
    const slow = await slowCalls(cluster, a, 200, call)
    expect(slow.map((ms) => Math.round(ms / 1000))).toEqual([3])
    expect(heard[0]).toEqual([-1, ...upTo(200)])
    await cluster.wait(60_000)
    expect(heard[1]).toEqual([-1, ...upTo(200)])
    await cluster.finish<unknown>(call(200))
    expect(heard[1]!.at(-1)).toBe(200)
  })

  it('while applying backpressure to a topic delays only one publish, by about 3 s', async () => {
    const { cluster, a, b, c } = await trio()
    await cluster.finish(c.node.topic('news').subscribe(() => new Promise(() => {})))
    for (const _ of upTo(2)) await cluster.publish(a, 'news', kilobytes(600))
    void a.node.topic('news').publish(kilobytes(600))
    await cluster.wait(100)
    cluster.world.schedule(100, () => disconnect(cluster, c, [a, b]))
    const slow = await slowCalls(cluster, a, 50, (number) => a.node.topic('news').publish(number))
    expect(slow.length).toBe(1)
    expect(slow[0]).toBeLessThan(3700)
  })
})

describe('a job that publishes its first message and leaves while a subscriber is paused', () => {
  // The third member takes note of the undelivered message, so that is no warning.
  const cutShort = ['HEARSAY_LEAVE_CUT_SHORT']

  async function run(pauseAfter: number | 'topics sent', pauseMs: number, timeoutMs?: number) {
    const { cluster, a, b } = await trio()
    await cluster.finish(Promise.all(upTo(10_000).map((id) => b.node.topic(`user/${id}`).subscribe(() => {}))))
    const heard = await cluster.listen(b, 'news')
    const job = await cluster.start('job', a)
    await cluster.wait(2000)
    // A publish without subscribers sends no message, but waits for the topics of every member.
    if (pauseAfter === 'topics sent') await cluster.publish(job, 'unused', 0)
    cluster.world.schedule(pauseAfter === 'topics sent' ? 0 : pauseAfter, () => b.process.pause(pauseMs))
    await cluster.publish(job, 'news', 'only', 3600)
    await cluster.finish(job.node.leave(timeoutMs === undefined ? {} : { timeoutMs }))
    const heardAtLeave = [...heard]
    job.process.crash()
    await cluster.wait(60_000)
    return { heard, heardAtLeave, warnings: job.warnings }
  }

  it.each([0, 2, 4])('waits for a pause of 4 s that begins after %i ms', async (afterMs) => {
    const { warnings, ...received } = await run(afterMs, 4000)
    expect(received).toEqual({ heard: ['only'], heardAtLeave: ['only'] })
    // When the subscriber resumes, its answer on the silent connection races with the handshake of the replacement.
    expect([[], ['HEARSAY_CONNECTION_REPLACED']]).toContainEqual(warnings)
  })

  it.each([0, 2])('causes a gap and a warning if it times out in a pause that begins after %i ms', async (afterMs) => {
    const { heard, warnings } = await run(afterMs, 4500, 200)
    expect([new Set(heard), warnings]).toEqual([new Set(['gap of job']), cutShort])
  })

  // Once the subscriber has sent its topics, the message is written, and waits in its socket unacknowledged.
  it('causes a gap and a warning if it times out with the message in flight, which still arrives', async () => {
    const { heard, warnings } = await run('topics sent', 4500, 200)
    expect([heard, warnings]).toEqual([['only', 'gap of job'], cutShort])
  })
})

/**
 * Ways in which a listener on `node` can reach `publish`. All but the first lose the listener's asynchronous context.
 */
type Publish = (body: unknown) => Promise<unknown>
const detours: Record<string, (node: HearsayNode, topic: string, other: HearsayNode) => Publish> = {
  directly: (node, topic) => (body) => node.topic(topic).publish(body),
  'in a bound context': (node, topic) => AsyncLocalStorage.bind((body: unknown) => node.topic(topic).publish(body)),
  'through a work queue': (node, topic) => {
    const jobs = new PassThrough({ objectMode: true })
    const work = async () => {
      for await (const { body, done } of jobs) done(await node.topic(topic).publish(body))
    }
    void work()
    return (body) => new Promise((done) => jobs.write({ body, done }))
  },
  'through a request': (node, topic, other) => {
    const name = `${node.name}-${topic}`
    other.handle(name, (body) => other.topic(topic).publish(body))
    return (body) => node.request(other.name, name, body, { timeoutMs: 60_000 })
  },
}

describe.each(Object.entries(detours))('listeners that await publish %s after a burst', (_, detour) => {
  /** Each stage is a member, the topic that it subscribes to, and the topic to which it publishes. */
  it.each<[string, string[], number?]>([
    ['their own topic', ['a x x']],
    ['their own topic, on two members', ['a x x', 'b x x']],
    ['their own topic, on two members of which one is ahead', ['a x x', 'b x x'], recorded(1, 4)],
    ['a cycle of two topics', ['a x y', 'a y x']],
    ['a cycle of two members', ['a x y', 'b y x']],
    ['a cycle of three members', ['a x y', 'b y z', 'c z x']],
  ])('do not deadlock on %s', async (_, stages, seed) => {
    const { cluster, ...members } = await trio(seed)
    const parsed = stages.map((stage) => stage.split(' ') as ['a', string, string])
    const counts = stages.map(() => 0)
    for (const [index, [name, from, to]] of parsed.entries()) {
      const { node } = members[name]
      const publish = detour(node, to, members.c.node)
      const listener = async ({ isEcho }: { isEcho: boolean }) => {
        await sleep(cluster, 1)
        if (isEcho) counts[index]!++
        else await publish({ isEcho: true, padding: kilobytes(20) })
      }
      await cluster.finish(node.topic<{ isEcho: boolean }>(from).subscribe(listener))
    }
    const topics = new Set(parsed.map(([, from]) => from))
    for (const topic of topics)
      for (const _ of upTo(150)) void members.c.node.topic(topic).publish({ isEcho: false, padding: kilobytes(20) })
    // The fifth increase of the queue limit is due after 3.4 s.
    await cluster.wait(5000)
    expect(counts).toEqual(stages.map(() => (150 * stages.length) / topics.size))
  })

  it.each([1, 5])('echo 1,000 messages at %i times their size within a second', async (factor) => {
    const { cluster, a, b } = await trio()
    const publish = detour(b.node, 'x', b.node)
    let echoes = 0
    const listener = ({ length }: Uint8Array) =>
      length === 1024 ? publish(new Uint8Array(factor * 1024 + 1)) : echoes++
    await cluster.finish(b.node.topic<Uint8Array>('x').subscribe(listener))
    for (const _ of upTo(1000)) void a.node.topic('x').publish(kilobytes(1))
    await cluster.wait(1000)
    expect([echoes, b.warnings]).toEqual([1000, []])
  })
})

it('a listener wrapped in AsyncLocalStorage.bind can publish 400 kB to its own topic in its first call after a burst', async () => {
  const { cluster, a, b } = await trio()
  let echoes = 0
  const listener = async (body: unknown) => {
    if (body !== 'first') return echoes++
    await sleep(cluster, 20)
    for (const _ of upTo(4)) await b.node.topic('x').publish(kilobytes(100))
  }
  await cluster.finish(b.node.topic('x').subscribe(AsyncLocalStorage.bind(listener)))
  for (const body of ['first', kilobytes(1100)]) void a.node.topic('x').publish(body)
  await cluster.wait(1000)
  expect(echoes).toBe(5)
})

/** Publishes 20 kB at a time and awaits each call. */
function flood({ node }: Member, topic: string, count = 2000): { published: number } {
  const counts = { published: 0 }
  const run = async () => {
    for (; counts.published < count; counts.published++) await node.topic(topic).publish(kilobytes(20))
  }
  void run()
  return counts
}

describe('an independent publisher', () => {
  it.each([
    ['another member', 200, 55],
    ['another member', 5000, 57],
    ['the same member', 200, 100],
    ['the same member', 5000, 100],
  ])('on %s is throttled by a listener that takes %i ms', async (where, ms, maxAhead) => {
    const { cluster, a, b } = await trio()
    let received = 0
    await cluster.finish(b.node.topic('x').subscribe(() => sleep(cluster, ms).then(() => received++)))
    const counts = flood(where === 'the same member' ? b : a, 'x')
    for (const _ of upTo(20)) {
      await cluster.wait(2000)
      expect(counts.published - received).toBeLessThan(maxAhead)
    }
  })

  it('on another member is throttled by a context-bound listener that publishes to its own topic', async () => {
    const { cluster, a, b } = await trio()
    let received = 0
    const listener = AsyncLocalStorage.bind(async (body: unknown) => {
      if (body === 'echo') return
      await sleep(cluster, 5)
      await b.node.topic('x').publish('echo')
      received++
    })
    await cluster.finish(b.node.topic('x').subscribe(listener))
    const counts = flood(a, 'x')
    await cluster.wait(3000)
    expect(received).toBeGreaterThan(400)
    expect(counts.published - received).toBeLessThan(60)
  })

  it('on the same member finishes a burst, as does a context-bound listener that publishes to its own topic', async () => {
    const { cluster, b } = await trio()
    const topic = b.node.topic('x')
    let echoes = 0
    const listener = async (body: unknown) =>
      body === 'echo' ? echoes++ : sleep(cluster, 20).then(() => topic.publish('echo'))
    await cluster.finish(topic.subscribe(AsyncLocalStorage.bind(listener)))
    flood(b, 'x', 150)
    await cluster.wait(4000)
    expect(echoes).toBe(150)
  })

  it('logs a warning when it stops waiting after 30 s', async () => {
    const { cluster, a, b } = await trio()
    await cluster.finish(b.node.topic('x').subscribe(() => sleep(cluster, 5000)))
    flood(a, 'x')
    await cluster.wait(29_000)
    expect(a.warnings).toEqual([])
    await cluster.wait(2000)
    expect(a.warnings).toEqual(['HEARSAY_CONSUMER_STALLED'])
  })
})

describe('listeners that await publish', () => {
  it('propagate backpressure along an acyclic chain', async () => {
    const { cluster, a, b, c } = await trio()
    let open = () => {}
    const gate = new Promise<void>((resolve) => (open = resolve))
    let [published, received] = [0, 0]
    await cluster.finish(a.node.topic('x').subscribe((body) => a.node.topic('y').publish(body)))
    await cluster.finish(b.node.topic('y').subscribe((body) => b.node.topic('z').publish(body)))
    await cluster.finish(c.node.topic('z').subscribe(() => gate.then(() => received++)))
    const publishAll = async () => {
      for (; published < 100; published++) await a.node.topic('x').publish(kilobytes(100))
    }
    const done = publishAll()
    await cluster.wait(20_000)
    expect(published).toBeLessThan(45)
    open()
    await cluster.finish(done, 2000)
    await cluster.wait(1000)
    expect(received).toBe(100)
  })
})

describe('leave() with listeners that take 200 ms', () => {
  async function leaveDuring(topicCount: number, messageCount: number) {
    const { cluster, a, b } = await trio()
    const calls = { started: 0, finished: 0, gaps: 0 }
    const listener = async () => {
      calls.started++
      await sleep(cluster, 200)
      calls.finished++
    }
    for (const id of upTo(topicCount))
      await cluster.finish(b.node.topic(`t${id}`).subscribe(listener, { onGap: () => calls.gaps++ }))
    for (const number of upTo(messageCount))
      cluster.world.schedule(10 * number, () => void a.node.topic(`t${number % topicCount}`).publish(number))
    await cluster.wait(1005)
    const startMs = now(b)
    await cluster.finish(b.node.leave())
    return { ...calls, tookMs: now(b) - startMs, warnings: b.warnings }
  }

  it('takes under a second at 100 messages a second, and processes the messages already received', async () => {
    const { tookMs, ...rest } = await leaveDuring(25, 1500)
    expect(rest).toEqual({ started: 101, finished: 101, gaps: 0, warnings: [] })
    expect(tookMs).toBeLessThan(1000)
  })

  it.each([15, 45])('finishes a backlog of %d messages, which fits into flushTimeoutMs', async (count) => {
    expect(await leaveDuring(1, count)).toMatchObject({ finished: count, gaps: 0, warnings: [] })
  })

  it('takes under a second if the backlog is too long to finish, and reports the loss', async () => {
    const { tookMs, started, ...rest } = await leaveDuring(1, 1500)
    expect(rest).toEqual({ finished: started, gaps: 1, warnings: ['HEARSAY_LEAVE_CUT_SHORT'] })
    expect(tookMs).toBeLessThan(1000)
  })
})

it('a listener that hangs on an idle topic is reported as a problem after 30 s, until it finishes', async () => {
  const { cluster, a, b } = await trio()
  await cluster.finish(b.node.topic<number>('news').subscribe((ms) => sleep(cluster, ms)))
  await cluster.publish(a, 'news', 10_000)
  await cluster.wait(20_000)
  await cluster.publish(a, 'news', 40_000)
  await cluster.wait(29_000)
  expect([codes(b), b.warnings]).toEqual([[], []])
  await cluster.wait(1500)
  expect([codes(b), b.warnings]).toEqual([['HEARSAY_CONSUMER_STALLED'], ['HEARSAY_CONSUMER_STALLED']])
  await cluster.wait(10_000)
  expect(codes(b)).toEqual([])
})

it('a schema that hangs fails its publish after 30 s, and later messages follow', async () => {
  const { cluster, a, b } = await trio()
  const validate = (value: unknown) => (value === 'hangs' ? new Promise<never>(() => {}) : { value })
  const news = a.node.topic(defineTopic('news', { body: { '~standard': { version: 1, vendor: 'test', validate } } }))
  const heard = await cluster.listen(b, 'news')
  const first = news.publish('hangs').catch(({ code }) => code)
  await cluster.finish(news.publish('next'), 31_000)
  expect([await first, heard, a.warnings]).toEqual(['TIMEOUT', ['next'], ['HEARSAY_LISTENER_FAILED']])
})
