// Goal: a publisher's memory stays bounded whatever subscription updates another member sends or withholds.
import { expect, it } from 'vitest'
import { Counters } from '../src/telemetry/metrics.ts'
import { Routes } from '../src/topics/routes.ts'
import { decodeUpdate, Interest, ReplyFlag, TopicWriter, UpdateFlag } from '../src/topics/wire.ts'

/** A publisher with a frozen clock, whose only other member, `b`, has not sent its subscriptions yet. */
function publisher() {
  const sent: Uint8Array[] = []
  const discarded: string[] = []
  const routes = new Routes(
    {
      name: 'a',
      system: { now: () => 0, arm: () => () => {}, afterIo() {} },
      counters: new Counters(),
      liveMembers: () => ['b'],
      released: (member) => discarded.push(member),
      toleranceMs: () => 0,
      isLive: () => true,
      ask() {},
      send: (_, frame) => sent.push(frame),
    },
    { pausesLocalPublishers: () => false, pausesRemotePublishers: () => false, waitExpired() {} },
  )
  return { routes, sent, discarded, route: routes.recipients('news')[0]! }
}

const subscribed = (topic: string) => [topic, Interest.subscribed] as const

it('a publisher rejects the 500,001st topic of a member', () => {
  const { routes } = publisher()
  const changes = Array.from({ length: 500_000 }, (_, index) => subscribed(String(index)))
  routes.update('b', { flags: UpdateFlag.first | UpdateFlag.last, changes })
  routes.update('b', { flags: UpdateFlag.last, changes: [subscribed('0')] })
  expect(() => routes.update('b', { flags: UpdateFlag.last, changes: [subscribed('more')] })).toThrow(
    expect.objectContaining({ code: 'TOO_MANY_SUBSCRIPTIONS' }),
  )
  expect(routes.topicCount).toBe(500_000)
})

it('a publisher buffers at most 64 MiB for a member with unknown subscriptions, and reports the loss until it is acknowledged', () => {
  const { routes, route, sent, discarded } = publisher()
  const writer = new TopicWriter(TopicWriter.capacityFor(1 << 20))
  writer.write('news', 0, undefined, new Uint8Array(1 << 20))
  const frame = writer.take()
  for (let count = 0; count < 70; count++) routes.send(route, frame, () => {})
  const snapshot = (flags = 0) =>
    routes.update('b', { flags: flags | UpdateFlag.first | UpdateFlag.last, changes: [subscribed('news')] })
  expect([snapshot(), snapshot(), snapshot(UpdateFlag.sawLoss)]).toEqual([ReplyFlag.hasLost, ReplyFlag.hasLost, 0])
  expect(sent.length).toBe(70 - 63)
  expect(discarded).toEqual(['b'])
})

it('a subscription update of more than 48 KiB is rejected', () => {
  const update = (count: number) => Uint8Array.from([0, ...Array.from({ length: count }, () => [1, 1, 97]).flat()])
  expect(decodeUpdate(update(16_383))?.changes.length).toBe(16_383)
  expect(decodeUpdate(update(16_384))).toBeUndefined()
})
