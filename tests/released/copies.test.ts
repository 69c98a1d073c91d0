// Goal: the copies, test doubles and implementations that the types accept (scripts/released-api.mjs) also work.
// Method: they are written as programs of earlier releases wrote them.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork } from '../../apps/node/src/index.ts'
import {
  counter,
  KvStore,
  type LastWriterMap,
  lastWriterMap,
  type OrSet,
  orSet,
  register,
} from '../../packages/kv/src/index.ts'
import { Memberlist } from '../../packages/membership/src/index.ts'
import { Messaging } from '../../packages/messaging/src/index.ts'
import {
  decodeRing,
  encodeRing,
  InstanceDesc,
  movedRanges,
  Ring,
  RingDesc,
  watchDeaths,
} from '../../packages/ring/src/index.ts'
import { Forecast } from '../../packages/simulator/src/index.ts'

it('movedRanges moves every key off its owner when structural copies of the instances are marked dead', async () => {
  const node = await createNode({ name: 'a', transport: memoryNetwork().transport() })
  onTestFinished(() => node.close())
  const ring = node.ring('ring')
  await ring.join({ tokens: 8 })
  const all = ring.instances()
  const moved = movedRanges(
    all,
    all.map((instance) => ({ ...instance, isDead: true, serves: () => false })),
  )
  expect(moved).toEqual([{ start: 0, end: 2 ** 32 - 1, from: 'a', to: undefined }])
  expect(
    movedRanges(
      all,
      all.map((instance) => ({ ...instance, serves: instance.serves })),
    ),
  ).toEqual([])
  // The mark is still readable, and still stays out of logs and comparisons.
  expect([typeof all[0]!.memberMark, Object.keys(all[0]!).includes('memberMark')]).toEqual(['number', false])
})

it('a copy of a ring entry is encoded like the entry', () => {
  const entry = new InstanceDesc({ addr: '10.0.0.1:1', timestamp: 5, tokens: [1, 2] })
  const { fields, isTombstone, isVoid, shareTokens, withDate } = entry
  const copy: InstanceDesc = { ...entry, fields, isTombstone, isVoid, shareTokens, withDate, with: entry.with }
  copy.shareTokens(entry.with({ tokens: [1, 2] }))
  const decoded = decodeRing(encodeRing(RingDesc.single('a', copy))).get('a')!
  expect(decoded.fields()).toEqual(entry.fields())
  expect(decoded.wording).toBeDefined()
  expect(decoded.wording).toBe(decoded.received)
})

it('a copy of a map has its entries, tombstones and times', () => {
  const type = lastWriterMap<number>()
  const entries = {
    gone: { deleted: true, timestampMs: 1000, writer: 'w' },
    kept: { value: 1, timestampMs: 2000, writer: 'w', expiresAtMs: 3000 },
  }
  const map = type.fromJson!({ entries })
  const { get, has, set, entries: list } = map
  const copy: LastWriterMap<number> = {
    ...map,
    get,
    has,
    set,
    delete: map.delete,
    entries: list,
    [Symbol.iterator]: list,
  }
  expect([[...copy], copy.written.size, copy.oldestTombstoneMs, copy.earliestExpiryMs]).toEqual([
    [['kept', 1]],
    2,
    1000,
    3000,
  ])
  expect(Array.from(copy.tombstones.entries(), ([name]) => name)).toEqual(['gone'])
})

it('a copy of a set has its elements, and can be the result of an update', async () => {
  const store = new KvStore()
  onTestFinished(() => store.close())
  await store.update('set', orSet<string>(), (before) => {
    const set = before.add('a')
    const { add, has, values } = set
    const copy: OrSet<string> = { ...set, add, has, values, delete: set.delete, [Symbol.iterator]: values }
    expect([copy.elements.size, copy.tombstones.size]).toEqual([1, 0])
    return copy
  })
  expect([...store.get('set', orSet)!]).toEqual(['a'])
})

it('a copy of a counter or a register can be the result of an update, unless it is incomplete', async () => {
  const store = new KvStore()
  onTestFinished(() => store.close())
  await store.update('count', counter, (count) => ({ ...count.add(2), add: count.add, clear: count.clear }))
  await store.update('one', register<number>(), (one) => ({ ...one.set(3), value: 3, set: one.set, clear: one.clear }))
  const incomplete = store.update('count', counter, ({ add, clear }) => ({ add, clear, value: 0 }) as never)
  await expect(incomplete).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  expect([store.get('count', counter)?.value, store.get('one', register)?.value]).toEqual([2, 3])
})

it('a structural copy of a forecast evaluates its own plan', () => {
  const forecast = new Forecast([{ kind: 'loss', atMs: 0, forMs: 1000, share: 0.5, from: [0], to: [1] }], 2000)
  const { cuts, during, has, isConnected, isFair } = forecast
  const copy: Forecast = { ...forecast, plan: [], cuts, during, has, isConnected, isFair }
  expect([forecast.isHarmless(), copy.isHarmless()]).toEqual([false, true])
})

it('messaging drains a topics port that has only the members of addca39', async () => {
  const memberlist = new Memberlist({ name: 'a', transport: memoryNetwork() })
  const messaging = new Messaging(memberlist)
  onTestFinished(() => memberlist.close())
  const gauges = () => ({ subscriptions: 0, remoteSubscriptions: 0 })
  const port = { isFlushed: true, hasUnread: true, stalled: () => [], gauges, receive() {}, close() {} }
  messaging.attachTopics(port)
  await memberlist.start()
  const drained = messaging.drain.finishStarted(new AbortController().signal)
  expect([messaging.drain.hasAwaitedCallbacks, messaging.unfinished().hasUnread]).toEqual([true, true])
  port.hasUnread = false
  await drained
})

/** A double that forwards only the named methods, with at most `count` arguments. */
const forwarding = <Real, Name extends keyof Real>(real: Real, names: Name[], count?: number): Pick<Real, Name> =>
  Object.fromEntries(
    names.map((name) => [
      name,
      (...args: unknown[]) => Reflect.apply(real[name] as () => void, real, args.slice(0, count)),
    ]),
  ) as Pick<Real, Name>

it('members share a ring through doubles of the memberlist, the store and its delegate', async () => {
  const transport = memoryNetwork()
  const start = async (name: string) => {
    const kv = new KvStore()
    const store = {
      ...forwarding(kv, ['get', 'keys', 'update', 'watch', 'declare']),
      ...forwarding(kv, ['on', 'off'], 2),
    }
    const real = new Memberlist({ name, transport })
    real.use(forwarding(kv.delegate(), ['attach', 'onMessage', 'localState', 'mergeRemoteState']))
    const deaths = watchDeaths({ store, memberlist: { name, ...forwarding(real, ['members', 'member', 'on', 'off']) } })
    await real.start()
    const ring = new Ring({ key: 'ring', store, deaths, instance: { id: name, address: real.address } })
    onTestFinished(async () => {
      for (const part of [ring, deaths, real, kv]) await part.close()
    })
    await ring.join({ tokens: 8 })
    return { real, ring }
  }
  const [a, b] = [await start('a'), await start('b')]
  await b.real.join([a.real.address])
  const working = () => a.ring.working().map(({ id }) => id)
  await expect.poll(working).toEqual(['a', 'b'])
  await b.real.leave()
  await expect.poll(working).toEqual(['a'])
})
