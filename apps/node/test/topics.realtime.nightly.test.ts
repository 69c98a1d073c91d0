// Goal: topics deliver messages, enforce limits and report errors. Delivery under faults is tested on virtual time, in
// tests/simulations/scripted.
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'
import { assert, describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { defineTopic, type HearsayNode, memoryNetwork, type TopicContext } from '../src/index.ts'
import { cluster, soon, start } from './nodes.ts'

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)
const code = (code: string) => expect.objectContaining({ code })

async function listen(node: HearsayNode, topic: string): Promise<unknown[]> {
  const heard: unknown[] = []
  await node.topic(topic).subscribe((body) => heard.push(body))
  return heard
}

/** A publisher, and a subscriber whose warnings are collected. */
async function pair() {
  const transport = memoryNetwork()
  const warnings: Record<string, unknown>[] = []
  const warn = (_: string, fields: Record<string, unknown> = {}) => void warnings.push(fields)
  const a = await start({ name: 'a', transport, tuning: {} })
  const logger = { debug() {}, info() {}, warn, error: warn }
  const b = await start({ name: 'b', transport, tuning: {}, join: [a.address], logger })
  return { a, b, warnings }
}

describe.each(['remote', 'local'])('a %s subscriber', (where) => {
  const nodes = async () => {
    const { a, b } = await pair()
    return [a, where === 'local' ? a : b] as const
  }

  it('receives a copy of each body as it was published, and never synchronously', async () => {
    const [a, b] = await nodes()
    await b.topic('news').subscribe((body) => body instanceof Uint8Array && body.fill(7))
    const heard = await listen(b, 'news')
    const [object, bytes, large] = [{ at: new Date(5), list: [1] }, Uint8Array.of(1, 2), 'x'.repeat(200_000)]
    const published = [object, bytes, undefined, large, null, new Uint8Array(0)].map((body) =>
      a.topic('news').publish(body),
    )
    object.list.push(2)
    bytes.fill(0)
    expect(heard).toEqual([])
    await Promise.all(published)
    await soon(() =>
      expect(heard).toEqual([
        { at: new Date(5), list: [1] },
        Uint8Array.of(1, 2),
        undefined,
        large,
        null,
        new Uint8Array(0),
      ]),
    )
  })

  it('gets the sender, the topic and the headers of each message', async () => {
    const [a, b] = await nodes()
    const contexts: TopicContext[] = []
    await b.topic('café/ü').subscribe((_, context) => contexts.push(context))
    const all: (Record<string, string> | undefined)[] = [{ tenant: 'é' }, undefined, { other: '' }]
    await Promise.all(all.map((headers) => a.topic('café/ü').publish(1, { headers })))
    await soon(() => expect(contexts).toEqual(all.map((headers = {}) => ({ from: 'a', topic: 'café/ü', headers }))))
  })

  it('gets interleaved topics in order, and can publish from its listener', async () => {
    const [a, b] = await nodes()
    const echoes = await listen(a, 'echo')
    const odd = await listen(b, 'odd')
    await b.topic('even').subscribe((number) => void b.topic('echo').publish(number))
    await Promise.all(upTo(20_000).map((number) => a.topic(number % 2 ? 'odd' : 'even').publish(number)))
    await soon(() => expect([odd.length, echoes.length]).toEqual([10_000, 10_000]))
    expect([odd, echoes]).toEqual([upTo(10_000).map((n) => 2 * n + 1), upTo(10_000).map((n) => 2 * n)])
  })

  it.each(['synchronous', 'asynchronous'])(
    'with 3,000 %s listeners delivers 100 kB messages to all of them without a gap event',
    async (kind) => {
      const [a, b] = await nodes()
      const text = 'x'.repeat(100_000)
      const bodies: { text: string }[] = []
      const listener = (body: { text: string }) => bodies.push(body) && (kind === 'asynchronous' ? setImmediate() : 0)
      const news = b.topic<{ text: string }>('news')
      await Promise.all(upTo(3000).map(() => news.subscribe(listener)))
      // Only the growth counts, because earlier tests share the process.
      const usedBytes = ({ heapUsed, external } = process.memoryUsage()) => heapUsed + external
      const before = usedBytes()
      // The second message is queued for every asynchronous listener.
      await Promise.all([text, text].map((text) => a.topic('news').publish({ text })))
      await soon(() => expect(bodies.length).toBe(6000))
      expect(b.metrics().messaging.topicGaps).toBe(0)
      // A copy for each listener would take 600 MB. Queues and garbage take up to 14 MB.
      expect(usedBytes() - before).toBeLessThan((bodies.length * text.length) / 10)
    },
  )

  it('receives a large body unchanged, even if another listener has mutated it', async () => {
    const [a, b] = await nodes()
    const make = () => ({ text: 'x'.repeat(5000), list: [{ at: new Date(5) }], bytes: Uint8Array.of(1) })
    await b.topic<ReturnType<typeof make>>('news').subscribe((body) => {
      body.text = ''
      body.list[0]!.at.setTime(0)
      body.list.pop()
      body.bytes.fill(7)
    })
    const heard = await listen(b, 'news')
    await a.topic('news').publish(make())
    await soon(() => expect(heard).toStrictEqual([make()]))
  })

  it('runs its schema and listener outside any async context, even after a listener has entered one', async () => {
    const [a, b] = await nodes()
    const tenants = new AsyncLocalStorage<string>()
    const seen: unknown[] = []
    const note = () => seen.push(tenants.getStore()) > 0
    const listener = (number: number) => {
      note()
      tenants.enterWith('listener')
      return number % 2 ? setImmediate() : undefined
    }
    const news = b.topic(defineTopic('news', { body: z.number().refine(note) }))
    await tenants.run('subscriber', () => news.subscribe(listener))
    await Promise.all(upTo(50).map((number) => tenants.run(`tenant ${number}`, () => a.topic('news').publish(number))))
    await soon(() => expect(seen).toEqual(upTo(100).map(() => undefined)))
  })

  it('gets nothing after unsubscribing, not even the rest of a batch', async () => {
    const [a, b] = await nodes()
    const heard: unknown[] = []
    const abort = new AbortController()
    const listener = (body: unknown) => heard.push(body) === 2 && abort.abort()
    await b.topic('news').subscribe(listener, { signal: abort.signal })
    const all = await listen(b, 'news')
    await Promise.all(upTo(5).map((number) => a.topic('news').publish(number)))
    await soon(() => expect(all.length).toBe(5))
    expect([heard, b.metrics().messaging.subscriptions]).toEqual([[0, 1], 1])
  })
})

it('a listener that throws or rejects is reported, and every listener gets the next message', async () => {
  const { a, b, warnings } = await pair()
  let calls = 0
  await b.topic('news').subscribe(() => {
    if (++calls === 1) throw new Error('thrown')
    return Promise.reject(new Error('rejected'))
  })
  const heard = await listen(b, 'news')
  await Promise.all(upTo(3).map((number) => a.topic('news').publish(number)))
  await soon(() => expect([calls, heard]).toEqual([3, [0, 1, 2]]))
  expect(new Set(warnings.map(({ code }) => code))).toEqual(new Set(['HEARSAY_LISTENER_FAILED']))
  expect(a.metrics().messaging).toMatchObject({ topicMessagesPublished: 3, remoteSubscriptions: 1 })
  expect(b.metrics().messaging).toMatchObject({ topicMessagesDelivered: 6, subscriptions: 2, topicGaps: 0 })
})

it.each(['nobody', 'itself'])('a loop that publishes to %s yields to the event loop', async (whom) => {
  const [a] = await cluster('a')
  if (whom === 'itself') await listen(a!, 'news')
  let hasYielded = false
  void setImmediate().then(() => (hasYielded = true))
  for (let count = 0; count < 5000 && !hasYielded; count++) await a!.topic('news').publish(count)
  expect(hasYielded).toBe(true)
})

describe('a topic schema', () => {
  const chat = defineTopic('chat', { body: z.object({ text: z.string().transform((text) => text.length) }) })

  it('rejects an invalid body at publish, and gives listeners its output', async () => {
    const { a, b } = await pair()
    const heard: unknown[] = []
    await b.topic(chat.for(7)).subscribe((body, { topic }) => heard.push([topic, body]))
    await expect(a.topic(chat.for(7)).publish({ text: 1 as never })).rejects.toMatchObject({
      code: 'BODY_INVALID',
      message: expect.stringMatching(/"chat\/7": text: /),
    })
    await a.topic(chat.for(8)).publish({ text: 'elsewhere' })
    await a.topic(chat.for('7')).publish({ text: 'four' })
    await soon(() => expect(heard).toEqual([['chat/7', { text: 4 }]]))
  })

  it('discards, counts and reports an invalid message on receipt', async () => {
    const { a, b, warnings } = await pair()
    const heard: unknown[] = []
    await b.topic(chat).subscribe((body) => heard.push(body))
    for (const text of [1, 'ok']) await a.topic('chat').publish({ text })
    await soon(() => expect(heard).toEqual([{ text: 2 }]))
    expect(b.metrics().messaging.drops.get('topic-message-invalid')).toBe(1)
    expect(warnings).toMatchObject([{ code: 'HEARSAY_TOPIC_MESSAGE_INVALID', topic: 'chat', from: 'a' }])
  })

  it('that is asynchronous preserves message order', async () => {
    const { a, b } = await pair()
    const slowForSmall = async (number: number) => {
      for (let turn = number; turn < 10; turn++) await setImmediate()
      return number !== 3
    }
    const numbers = defineTopic('numbers', { body: z.number().refine(slowForSmall) })
    const heard: unknown[] = []
    await b.topic(numbers).subscribe((body) => heard.push(body))
    const published = [...upTo(5).map((number) => a.topic(numbers).publish(number)), a.topic('numbers').publish(5)]
    const outcomes = await Promise.all(published.map((each) => each.catch(({ code }) => code)))
    expect(outcomes).toEqual(upTo(6).map((number) => (number === 3 ? 'BODY_INVALID' : undefined)))
    await soon(() => expect(heard).toEqual([0, 1, 2, 4, 5]))
  })
})

describe('topic errors:', () => {
  it.each(['', 'x'.repeat(256), 'é'.repeat(128), '\ud800', 7, null, { name: 'x' }])(
    'the name %j is rejected',
    async (name) => {
      const [a] = await cluster('a')
      expect(() => a!.topic(name as string)).toThrow(code('INVALID_ARGUMENT'))
      expect(() => defineTopic(name as string)).toThrow(code('INVALID_ARGUMENT'))
    },
  )

  it('a missing id, an id that makes the name too long, and an invalid schema are rejected', () => {
    for (const id of [undefined, '', Number.NaN, 'x'.repeat(251)])
      expect(() => defineTopic('room').for(id as string)).toThrow(code('INVALID_ARGUMENT'))
    expect(() => defineTopic('room', { body: {} as never })).toThrow(code('INVALID_ARGUMENT'))
  })

  it('a maximum-size message on a topic with a maximum-length name is delivered, and one byte more is rejected', async () => {
    const { a, b } = await pair()
    const name = `${'é'.repeat(127)}x`
    const heard = await listen(b, name)
    await a.topic(name).publish(new Uint8Array(20 << 20))
    await soon(() => expect((heard[0] as Uint8Array).length).toBe(20 << 20))
    await expect(a.topic(name).publish(new Uint8Array((20 << 20) + 1))).rejects.toEqual(code('TOO_LARGE'))
  })

  it('invalid bodies, headers, options and listeners are rejected', async () => {
    const news = (await cluster('a'))[0]!.topic('news')
    await expect(news.publish(new Map() as never)).rejects.toEqual(code('INVALID_ARGUMENT'))
    await expect(news.publish(1, { headers: { 'a b': '' } })).rejects.toEqual(code('INVALID_ARGUMENT'))
    await expect(news.publish(1, { headers: { a: 'x'.repeat(20_000) } })).rejects.toEqual(code('TOO_LARGE'))
    await expect(news.publish(1, { header: {} } as never)).rejects.toEqual(code('INVALID_ARGUMENT'))
    await expect(news.subscribe('listener' as never)).rejects.toEqual(code('INVALID_ARGUMENT'))
    await expect(news.subscribe(() => {}, { onGap: 1 as never })).rejects.toEqual(code('INVALID_ARGUMENT'))
  })

  it('more than 500,000 subscriptions are rejected', async () => {
    const news = (await cluster('a'))[0]!.topic('news')
    const listener = () => {}
    const [first] = await Promise.all(upTo(500_000).map(() => news.subscribe(listener)))
    await expect(news.subscribe(listener)).rejects.toEqual(code('TOO_MANY_SUBSCRIPTIONS'))
    first!.unsubscribe()
    await expect(news.subscribe(listener)).resolves.toBeDefined()
  })

  it('a call fails if its signal aborts before or during it', async () => {
    const { a } = await pair()
    const news = a.topic('news')
    const abort = new AbortController()
    const calls = () => [
      news.publish(1, { signal: abort.signal }).catch((e) => e),
      news.subscribe(() => {}, { signal: abort.signal }).catch((e) => e),
    ]
    const during = calls()
    abort.abort()
    expect(await Promise.all([...during, ...calls()])).toEqual(upTo(4).map(() => code('ABORTED')))
    expect(a.metrics().messaging.subscriptions).toBe(0)
  })

  it('unawaited calls cause no unhandled rejection on abort, close or schema failure', async () => {
    const { a } = await pair()
    const unhandled: unknown[] = []
    const note = (error: unknown) => unhandled.push(error)
    process.on('unhandledRejection', note)
    onTestFinished(() => void process.off('unhandledRejection', note))
    const withSchema = (validate: (value: unknown) => Promise<never>) =>
      a.topic(defineTopic('checked', { body: { '~standard': { version: 1, vendor: 'test', validate } } }))
    const topics = [
      a.topic('news'),
      withSchema(() => Promise.reject(new Error('rejected'))),
      withSchema(() => assert.fail('thrown')),
      withSchema(() => new Promise(() => {})),
    ]
    const calls: Promise<unknown>[] = []
    const callAll = (signal?: AbortSignal) =>
      calls.push(...topics.flatMap((topic) => [topic.subscribe(() => {}, { signal }), topic.publish(1, { signal })]))
    const abort = new AbortController()
    callAll(abort.signal)
    abort.abort()
    callAll(abort.signal)
    callAll()
    await a.close()
    callAll()
    await setImmediate()
    expect(unhandled).toEqual([])
    const outcomes = await Promise.allSettled(calls)
    expect(outcomes.filter(({ status }) => status === 'rejected').length).toBeGreaterThanOrEqual(27)
  })

  it('a topic passed as the key of published state is rejected', async () => {
    const [a] = await cluster('a')
    for (const topic of [defineTopic('news'), a!.topic('news')])
      await expect(a!.publish(topic as never, 1)).rejects.toThrow('node.topic(topic).publish(body)')
  })

  it('a call fails if the node closes before or during it', async () => {
    const { a, b } = await pair()
    await b.topic('news').subscribe(() => new Promise(() => {}))
    const news = a.topic('news')
    const publishAll = async () => {
      for (;;) await news.publish(new Uint8Array(100_000))
    }
    const blocked = publishAll().catch((error) => error)
    await soon(() => expect(a.metrics().messaging.topicMessagesPublished).toBeGreaterThan(11))
    await a.close()
    expect(await blocked).toEqual(code('CLOSED'))
    await expect(news.subscribe(() => {})).rejects.toEqual(code('CLOSED'))
  })
})
