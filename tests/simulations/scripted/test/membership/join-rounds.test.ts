// Goal: join rounds follow `joinRetry` and `rejoinIntervalMs`, one at a time.
// Method: a node on virtual time, whose provider records each query and lists a seed that is down.
import { Memberlist } from '@hearsay/membership'
import type { NodeOptions } from '@hearsay/node'
import { Cluster, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it, vi } from 'vitest'

async function lonely(options: NodeOptions, queryMs = 0) {
  const cluster = new Cluster()
  const { world } = cluster
  const queriedAt: number[] = []
  const failedAfter: number[] = []
  const provider = async () => {
    queriedAt.push(world.now)
    await new Promise<void>((resolve) => world.schedule(queryMs, resolve))
    return ['10.0.0.9:7946']
  }
  const onJoinFailed = () => void failedAfter.push(queriedAt.length)
  const member = await cluster.start('a', undefined, { join: [provider], onJoinFailed, ...options })
  const pausesMs = () => queriedAt.slice(1).map((at, index) => at - queriedAt[index]!)
  return { cluster, member, failedAfter, pausesMs }
}

it('rounds back off until maxRetries, report the failure once, and then follow rejoinIntervalMs', async () => {
  const { cluster, failedAfter, pausesMs } = await lonely({ joinRetry: { maxRetries: 3 }, rejoinIntervalMs: 20_000 })
  await cluster.wait(60_000)
  const bounds = [1000, 2000, 4000].map((ms) => [ms, 2 * ms]).concat(Array(2).fill([20_000, 20_000]))
  expect(pausesMs()).toHaveLength(bounds.length)
  for (const [index, [low, high]] of bounds.entries()) {
    expect(pausesMs()[index]).toBeGreaterThanOrEqual(low!)
    expect(pausesMs()[index]).toBeLessThan(high! + 10)
  }
  expect(failedAfter).toEqual([4])
})

it('a round starts only after the previous one has ended', async () => {
  const { cluster, pausesMs } = await lonely({ joinRetry: { minBackoffMs: 10, maxBackoffMs: 10 } }, 3000)
  await cluster.wait(20_000)
  expect(pausesMs()).toHaveLength(7)
  expect(Math.min(...pausesMs())).toBeGreaterThanOrEqual(3010)
})

it('no round runs after the leave', async () => {
  const { cluster, member, pausesMs } = await lonely({ rejoinEveryMs: 1000 })
  await cluster.finish(member.node.leave())
  await cluster.wait(60_000)
  expect(pausesMs()).toEqual([])
})

it('start({ join }) skips known members in a long list, and waits only briefly for a silent seed', async () => {
  const cluster = new Cluster()
  const first = await cluster.start('first')
  const join = [first.node.address, '10.0.9.9:7946']
  for (const index of upTo(19)) join.push((await cluster.start(`n${index}`, first)).node.address)
  const host = cluster.hosts.named('composed')
  cluster.network.cut(host.address, join[1]!, 'both')
  const { transport, system } = host.spawn().options
  const dial = vi.spyOn(transport, 'dial')
  const memberlist = new Memberlist({ transport, system, logger: false })
  await cluster.finish(memberlist.start({ join }), 2000)
  expect(memberlist.members()).toHaveLength(21)
  expect(join.filter((seed) => memberlist.hasJoinedSeed(seed))).toHaveLength(20)
  expect(new Set(dial.mock.calls.map(([address]) => address)).size).toBeLessThan(12)
})
