// Goal: with paused heartbeats, failures take effect as soon as in a ring that writes all of them.
import { ringDesc } from '@hearsay/ring'
import { expect, it } from 'vitest'
import { healthyIn, LargeRing } from './large-ring.ts'

/** Any period below the default turns the pauses off. */
const WITHOUT_PAUSES = { heartbeatPeriodMs: 14_999 }

it.each([
  [40, 1],
  [40, 10],
  [40, 20],
  [40, 36],
  [40, 39],
  [90, 45],
  [90, 87],
])('of %i members, %i that vanish silently lose their keys no later than without pauses', async (size, lostCount) => {
  const timesWith = async (options: object) => {
    const cluster = await LargeRing.of(size, 1, options)
    await cluster.wait(30_000)
    const survivors = cluster.workers.slice(lostCount)
    for (const lost of cluster.workers.slice(0, lostCount)) lost.process.pause(3_600_000)
    const hasOnlySurvivors = (ids: readonly unknown[]) => ids.length === survivors.length
    const movedMs = await cluster.timeUntil(
      () => survivors.every(({ ring }) => hasOnlySurvivors(ring.working())),
      90_000,
    )
    const timedOutMs = await cluster.timeUntil(
      () => survivors.every(({ ring }) => hasOnlySurvivors(healthyIn(ring))),
      90_000,
    )
    return { movedMs, timedOutMs: movedMs + timedOutMs }
  }
  const [paused, written] = [await timesWith({}), await timesWith(WITHOUT_PAUSES)]
  // The two runs draw other random numbers, so their verdicts differ: by up to 7 s among 90 members, either way.
  expect(paused.movedMs).toBeLessThanOrEqual(written.movedMs + 10_000)
  expect(paused.timedOutMs).toBeLessThanOrEqual(Math.min(written.timedOutMs + 5000, 60_000))
})

it('forgets a crashed instance after ten timeouts, also beside a member that joins after the crash', async () => {
  const cluster = await LargeRing.of(70)
  const [{ node }] = cluster.workers as [LargeRing['workers'][number]]
  await cluster.wait(200_000)
  const ring = () => node.kv.get('workers', ringDesc)!
  const [id] = [...ring()]
    .filter(([name]) => name !== 'w0')
    .sort(([, a], [, b]) => Number(a.timestamp) - Number(b.timestamp))[0]!
  cluster.crash(id)
  await cluster.wait(120_000)
  await cluster.add()
  await cluster.wait(445_000)
  expect(ring().get(id)).toBeDefined()
  await cluster.wait(45_000)
  expect(ring().get(id)).toBeUndefined()
})

it('an idle member of 90 sends at most 30 kB in 15 s', async () => {
  const cluster = await LargeRing.of(90)
  const before = cluster.bytes.sentBytes
  await cluster.wait(120_000)
  expect((cluster.bytes.sentBytes - before) / 90 / 8).toBeLessThan(30_000)
})

it('writes every heartbeat with the tuning for a WAN, whose suspicions come too late', async () => {
  const cluster = await LargeRing.of(33, 1, {}, { profile: 'wan' })
  await cluster.wait(60_000)
  expect(cluster.oldestWrittenMs(cluster.workers[0]!)).toBeLessThan(20_000)
})

it('writes every heartbeat while a member reads rings without following membership', async () => {
  const cluster = await LargeRing.of(33)
  const [first] = cluster.workers
  await cluster.wait(40_000)
  expect(cluster.oldestWrittenMs(first!)).toBeGreaterThan(30_000)
  // An application's own delegate protocol takes the place of the advertisement, as in a Go program.
  const stranger = await cluster.start('stranger', first, { delegateProtocol: { min: 0, max: 1, current: 0 } })
  await cluster.wait(2000)
  for (let step = 0; step < 8; step++) {
    expect(cluster.oldestWrittenMs(stranger)).toBeLessThan(17_000)
    await cluster.wait(5000)
  }
  await cluster.finish(stranger.node.leave())
  await cluster.wait(60_000)
  expect(cluster.oldestWrittenMs(first!)).toBeGreaterThan(30_000)
})

it('keeps a crashed instance unhealthy when its member restarts without joining', async () => {
  const cluster = await LargeRing.of(33)
  const [reader] = cluster.workers
  await cluster.wait(20_000)
  // The latest heartbeat has the longest part of its pause ahead.
  const [id] = [...reader!.node.kv.get('workers', ringDesc)!]
    .filter(([name]) => name !== 'w0')
    .sort(([, a], [, b]) => Number(b.timestamp) - Number(a.timestamp))[0]!
  cluster.crash(id)
  await cluster.wait(75_000)
  await cluster.start(id, reader)
  await cluster.wait(3000)
  expect(reader!.ring.view().instance(id)).toMatchObject({ isHeartbeatHealthy: false })
})

it.each([
  { cutOffCount: 1, toleratedMs: 0 },
  { cutOffCount: 2, toleratedMs: 1000 },
])('keeps running instances when $cutOffCount return from a long partition', async ({ cutOffCount, toleratedMs }) => {
  const cluster = await LargeRing.of(35, 1, { autoForgetAfterMs: 120_000 })
  const majority = cluster.workers.slice(0, -cutOffCount)
  const { ring } = majority[0]!
  for (const each of cluster.workers.slice(-cutOffCount)) cluster.isolate(each, majority)
  await cluster.wait(160_000)
  expect(ring.instances()).toHaveLength(majority.length)
  const removed: string[] = []
  void (async () => {
    for await (const { left } of ring.changes({ initial: false })) removed.push(...left)
  })()
  cluster.network.heal()
  let incompleteMs = 0
  for (let step = 0; step < 400; step++) {
    await cluster.wait(100)
    if (majority.some(({ node }) => ring.view().instance(node.name) === undefined)) incompleteMs += 100
  }
  expect(incompleteMs).toBeLessThanOrEqual(toleratedMs)
  if (toleratedMs === 0) expect(removed).toEqual([])
  expect(ring.working()).toHaveLength(35)
})
