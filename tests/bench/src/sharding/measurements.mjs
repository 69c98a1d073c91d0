// The measurements of sharded state. Each returns rows for the table, and throws if a call was lost or ran twice.

import { setTimeout as sleep } from 'node:timers/promises'
import { compare, takeTurns } from '../messaging/contest.mjs'
import { startServer } from '../messaging/servers.mjs'
import { median } from '../statistics.mjs'
import { until, withCluster } from './cluster.mjs'

const HOSTS = 3

const column = (all, figure) => all.map((each) => each[figure])
const total = (all) => all.reduce((sum, { calls }) => sum + calls, 0)
const count = (number) => number.toLocaleString('en')

/** Throughput and p99 beside `ring.request` on the same members, and beside Redis. */
export async function calls({ keys, rounds, warmUpRounds, roundMs }) {
  const redis = await startServer('redis-server')
  try {
    return await withCluster({ hosts: HOSTS, stateBytes: 2000 }, async (cluster) => {
      const { caller, hosts } = cluster
      await caller.ask('redis', redis.address)
      for (const member of [...hosts, caller]) await member.ask('ring')
      for (const member of [...hosts, caller])
        await until('the ring', async () => (await member.ask('status')).ringSize === HOSTS)
      const systems = { sharding: 'sharding', ring: 'ring', redis: 'redis' }
      const round = (system) => caller.ask('saturate', system, keys, roundMs)
      await takeTurns(systems, 1, (system) => caller.ask('fill', system, 0, keys))
      const warmUp = await takeTurns(systems, warmUpRounds, round)
      const found = await takeTurns(systems, rounds, round)
      for (const system of Object.keys(systems))
        await cluster.assertCounted(system, keys, keys + total(warmUp[system]) + total(found[system]))
      const what = 'calls, 64 in flight'
      const beside = (system, other, least) => {
        const both = (figure) => [column(found.sharding, figure), column(found[system], figure)]
        return [
          compare({ what, other, unit: '/s', aim: { least } }, ...both('rate')),
          compare({ what: `${what}, p99`, other, unit: 'ns' }, ...both('p99')),
        ]
      }
      return [...beside('ring', 'ring.request', 0.8), ...beside('redis', 'Redis, WATCH', 5)]
    })
  } finally {
    await redis.stop()
  }
}

/** Latency at a fixed rate while each host is replaced, beside the same cluster at rest. */
export const deploy = ({ keys, deployRate, slowRounds, roundMs }) =>
  withCluster({ hosts: HOSTS, stateBytes: 1000 }, async (cluster) => {
    const { caller } = cluster
    const during = async (work) => {
      await caller.ask('begin', keys, deployRate)
      await work()
      return caller.ask('end')
    }
    const replaceAll = async () => {
      // In production, loading the code would not take processor time from the other members.
      const successors = await Promise.all(cluster.hosts.map(() => cluster.spawn()))
      return during(async () => {
        for (const successor of successors) {
          await cluster.add(successor)
          await cluster.remove(cluster.hosts[0])
        }
      })
    }
    await caller.ask('fill', 'sharding', 0, keys)
    const phases = { rest: () => during(() => sleep(2 * roundMs)), deploy: replaceAll }
    const found = await takeTurns(phases, slowRounds, async (phase) => {
      await cluster.settle()
      return phase()
    })
    await cluster.assertCounted('sharding', keys, keys + total(found.rest) + total(found.deploy))
    const what = `calls during a rolling deploy, ${count(keys)} keys`
    const row = { what: `${what}, p99`, other: 'the same at rest', unit: 'ns', aim: { most: 100e6, isAbsolute: true } }
    return [
      compare(row, column(found.deploy, 'p99'), column(found.rest, 'p99')),
      { what: `${what}, slowest`, unit: 'ns', ours: median(column(found.deploy, 'max')) },
    ]
  })

/** The duration of `leave()` on a host with `keys` keys, beside one without keys. */
export async function leave({ keys, slowRounds }) {
  const round = async (cluster) => {
    const empty = await cluster.remove(cluster.hosts[0])
    await cluster.settle()
    const [host] = cluster.hosts
    let filled = 0
    // Only some of the new keys go to this host, so it never gets too many.
    for (let held = 0; held < keys; held = (await host.ask('status')).keys) {
      await cluster.caller.ask('fill', 'sharding', filled, filled + keys - held)
      filled += keys - held
    }
    const full = await cluster.remove(host)
    await cluster.assertCounted('sharding', filled, filled)
    return { empty, full }
  }
  const found = []
  while (found.length < slowRounds) found.push(await withCluster({ hosts: HOSTS + 1, stateBytes: 1000 }, round))
  const what = `leave() with ${count(keys)} keys of 1 kB`
  const row = { what, other: 'the same without keys', unit: 'ns', aim: { most: 2e9, isAbsolute: true } }
  return [compare(row, column(found, 'full'), column(found, 'empty'))]
}

/** Latency of the call that loads a key, in a large cluster beside a small one. */
export const firstCall = ({ keys, rounds, warmUpRounds, manyHosts }) =>
  withCluster({ hosts: HOSTS, stateBytes: 1000 }, (small) =>
    withCluster({ hosts: manyHosts, stateBytes: 1000 }, async (large) => {
      const keysPerRound = keys / 10
      // The same number of calls for each host, so that both clusters run equally optimized code.
      const warmedUp = async (cluster) => {
        const used = cluster.hosts.length * 3 * keysPerRound
        await cluster.caller.ask('fill', 'sharding', 0, used)
        return { cluster, used }
      }
      const sides = { small: await warmedUp(small), large: await warmedUp(large) }
      const round = (side) => {
        side.used += keysPerRound
        return side.cluster.caller.ask('sequence', side.used - keysPerRound, side.used)
      }
      await takeTurns(sides, warmUpRounds, round)
      const found = await takeTurns(sides, rounds, round)
      for (const { cluster, used } of Object.values(sides)) await cluster.assertCounted('sharding', used, used)
      return ['median', 'p99'].map((figure) => {
        const what = `first call to a key, ${manyHosts} hosts, ${figure}`
        const row = { what, other: `${HOSTS} hosts`, unit: 'ns', aim: figure === 'median' ? { most: 2 } : undefined }
        return compare(row, column(found.large, figure), column(found.small, figure))
      })
    }),
  )
