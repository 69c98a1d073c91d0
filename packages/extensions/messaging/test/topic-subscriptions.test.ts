// Goal: topic listeners cannot block the event loop for long, and invalid input never causes a silent loss.
import { describe, expect, it } from 'vitest'
import { Counters } from '../src/telemetry/metrics.ts'
import { Subscriptions } from '../src/topics/subscriptions.ts'
import { TopicWriter } from '../src/topics/wire.ts'
import { FRAME_HEADER_BYTES } from '../src/wire/frames.ts'
import { encodeHeaders } from '../src/wire/headers.ts'

/** Creates one subscription whose listener advances a fake clock by 10 ms on each call. */
function subscribed() {
  const heard: unknown[] = []
  const afterIo: (() => void)[] = []
  const ignore = () => {}
  const subscriptions = new Subscriptions(
    {
      name: 'a',
      system: { now: () => 10 * heard.length, arm: () => ignore, afterIo: (run) => afterIo.push(run) },
      counters: new Counters(),
      liveMembers: () => [],
      released() {},
      toleranceMs: () => 0,
      isLive: () => true,
      ask: ignore,
      send: ignore,
    },
    {
      gap: ignore,
      listenerFailed: ignore,
      invalidTopicMessage: ignore,
      topicMessagesLost: ignore,
      topicStalled: ignore,
      topicWaitExpired: ignore,
    },
    ignore,
    { blockersOf: () => undefined, expectedBytes: () => 0, hasHiddenWait: () => false },
  )
  const listener = (body: unknown) => heard.push((body as Uint8Array)[0])
  subscriptions.add('news', listener, undefined, () => heard.push('gap'))
  return { subscriptions, heard, afterIo }
}

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index)

function frameOf(count: number): Uint8Array {
  const writer = new TopicWriter(4096)
  for (const number of upTo(count)) writer.write('news', 0, undefined, Uint8Array.of(number))
  return writer.take().subarray(FRAME_HEADER_BYTES)
}

it('slow synchronous topic listeners are spread over event loop turns, in order', async () => {
  const { subscriptions, heard, afterIo } = subscribed()
  const frame = frameOf(100)
  subscriptions.receive('b', frame)
  frame.fill(0)
  const counts = [0]
  for (let run = afterIo.shift(); run; run = afterIo.shift()) {
    counts.push(heard.length)
    run()
    await new Promise((resolve) => setImmediate(resolve))
  }
  expect(heard).toEqual(upTo(100))
  expect(Math.max(...counts.slice(1).map((count, index) => count - counts[index]!))).toBeLessThan(15)
})

it('a malformed topic frame signals a gap in place of its unreadable messages', () => {
  const { subscriptions, heard } = subscribed()
  subscriptions.receive('b', frameOf(3).subarray(0, -1))
  expect(heard).toEqual([0, 1, 'gap'])
})

describe.each([
  ['synchronous', (run: () => unknown) => run()],
  ['asynchronous', async (run: () => unknown) => run()],
])('a subscription whose schema is %s', (_, call) => {
  it.each([
    ['rejects', () => ({ issues: [{ message: 'odd' }] })],
    ['throws for', () => JSON.parse('')],
  ])('gets a gap in place of each message that the schema %s', async (_, refuse) => {
    const { subscriptions, heard } = subscribed()
    const checked: unknown[] = []
    const validate = (body: unknown) => call(() => ((body as Uint8Array)[0]! % 2 ? refuse() : { value: body }))
    const schema = { '~standard': { version: 1, vendor: 'test', validate } } as never
    const listener = (body: unknown) => checked.push((body as Uint8Array)[0])
    subscriptions.add('news', listener, schema, ({ member }) => checked.push(`gap of ${member}`))
    subscriptions.receive('b', frameOf(4))
    await new Promise((resolve) => setImmediate(resolve))
    expect(checked).toEqual([0, 'gap of b', 2, 'gap of b'])
    expect(heard).toEqual([0, 1, 2, 3])
    expect(subscriptions.activity(1).rows).toMatchObject([{ gaps: 2 }])
  })
})

it('consecutive messages each have their own sender, topic and headers', () => {
  const { subscriptions } = subscribed()
  const contexts: unknown[] = []
  for (const topic of ['x', 'y']) subscriptions.add(topic, (_, context) => contexts.push(context), undefined, undefined)
  const sent: { from: string; topic: string; headers: Record<string, string> }[] = [
    { from: 'b', topic: 'x', headers: {} },
    { from: 'c', topic: 'x', headers: {} },
    { from: 'c', topic: 'y', headers: {} },
    { from: 'c', topic: 'y', headers: { tenant: '1' } },
    { from: 'c', topic: 'y', headers: {} },
  ]
  const writer = new TopicWriter(4096)
  for (const { from, topic, headers } of sent) {
    writer.write(topic, 0, 'tenant' in headers ? encodeHeaders(headers) : undefined, Uint8Array.of(1))
    subscriptions.receive(from, writer.take().subarray(FRAME_HEADER_BYTES))
  }
  expect(contexts).toEqual(sent)
})
