// Goal: join rounds follow `joinRetry` and `rejoinIntervalMs`, one at a time.
// Method: a node on virtual time, whose provider records each query and lists a seed that is down.
import type { NodeOptions } from '@hearsay/node'
import { expect, it } from 'vitest'
import { Cluster } from '../../../../kit/simulation/cluster.ts'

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
