// The measurements of sharded state. Each returns rows for the table, and throws if a call was lost or ran twice.

import { setTimeout as sleep } from 'node:timers/promises'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { compare, takeTurns } from '../messaging/contest.mjs'
import { startServer } from '../messaging/servers.mjs'
import { median } from '../statistics.mjs'
import { buildMember, until, withCluster, withPostgres } from './cluster.mjs'

const HOSTS = 3
/** A burst blocks the caller's event loop. On a busy machine, it would be declared dead, or its calls time out. */
const BURST_SETTINGS = { tuning: { probe: { intervalMs: 0 } }, callTimeoutMs: 300_000 }
/** Thirty hosts share the machine's cores and caches. A call that involved every host would take ten times as long. */
const FIRST_CALL_AIM = { most: 2, guard: 2.5 }
/**
 * With 64 calls in flight, a host has about 20 keys for one commit, which is too few for the aim. The guard is the best
 * that a commit for each key has reached.
 */
const STORAGE_AIM = { least: 3, guard: 1.3 }

const column = (all, figure) => all.map((each) => each[figure])
const total = (all) => all.reduce((sum, { calls }) => sum + calls, 0)
const count = (number) => number.toLocaleString('en')

/** Throughput and p99 beside `ring.request` on the same members, and beside Redis. Also the CPU time per call. */
export async function calls({ keys, rounds, slowRounds, warmUpRounds, roundMs, cpuRoundMs }) {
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
      return [
        ...beside('ring', 'ring.request', 0.8),
        ...beside('redis', 'Redis, WATCH', 5),
        ...(await besideAtomic(cluster, keys, slowRounds, cpuRoundMs)),
      ]
    })
  } finally {
    await redis.stop()
  }
}

/**
 * The CPU time per call of all processes involved, and the throughput, beside Redis's `HINCRBY`.
 *
 * @param {object} cluster A cluster whose caller is connected to Redis.
 * @param {number} keys
 * @param {number} rounds
 * @param {number} roundMs
 */
async function besideAtomic(cluster, keys, rounds, roundMs) {
  const { caller, hosts } = cluster
  const counted = await caller.ask('sum', 'sharding', keys)
  const warmUp = await caller.ask('saturate', 'atomic', keys, roundMs / 5)
  const hostsNs = async () => (await Promise.all(hosts.map((host) => host.ask('cpu')))).reduce((a, b) => a + b)
  const round = async (system, ms) => {
    const before = await caller.ask('cpu', system)
    const figures = await caller.ask('saturate', system, keys, ms)
    return { ...figures, cpuNs: (await caller.ask('cpu', system)) - before }
  }
  const [ours, theirs] = [[], []]
  while (ours.length < rounds) {
    const before = await hostsNs()
    ours.push(await round('sharding', roundMs))
    ours.at(-1).cpuNs += (await hostsNs()) - before
    theirs.push(await round('atomic', roundMs / 5))
  }
  await cluster.assertCounted('sharding', keys, counted + total(ours))
  await cluster.assertCounted('atomic', keys, warmUp.calls + total(theirs))
  const perCall = (all) => all.map(({ cpuNs, calls }) => cpuNs / calls)
  const other = 'Redis, HINCRBY'
  return [
    compare({ what: 'calls, 64 in flight', other, unit: '/s' }, column(ours, 'rate'), column(theirs, 'rate')),
    compare({ what: 'CPU per call, all processes', other, unit: 'ns' }, perCall(ours), perCall(theirs)),
  ]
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
        const row = { what, other: `${HOSTS} hosts`, unit: 'ns', aim: figure === 'median' ? FIRST_CALL_AIM : undefined }
        return compare(row, column(found.large, figure), column(found.small, figure))
      })
    }),
  )

/**
 * Durable calls beside a transaction per call, on one PostgreSQL server.
 *
 * @param {{ durableKeys: number, poolSizes: number[], rounds: number, warmUpRounds: number, roundMs: number }} size
 */
export const durable = ({ durableKeys, poolSizes, rounds, warmUpRounds, roundMs }, isReadyMade = false) =>
  withPostgres((port, version) =>
    withCluster({ hosts: HOSTS, stateBytes: 1000, databasePort: port, isReadyMade }, async (cluster) => {
      const { caller } = cluster
      const pools = Object.fromEntries(poolSizes.map((size) => [`pool_${size}`, size]))
      // Each system has a table with its name.
      const systems = { sharding: undefined, ...pools }
      const made = {}
      for (const [system, size] of Object.entries(systems)) {
        await caller.ask('table', system, durableKeys)
        if (size) await caller.ask('transactions', system, system, size)
        made[system] = 0
      }
      // The pools share one process, so each host needs as many calls as all of them to be equally optimized.
      for (let pass = 0; pass < 2 * warmUpRounds; pass++)
        for (const system of Object.keys(pools).flatMap((pool) => [pool, ...Array(HOSTS).fill('sharding')])) {
          await caller.ask('fill', system, 0, durableKeys)
          made[system] += durableKeys
        }
      const measure = async (what, keys, bounds) => {
        const round = async (_, system) => {
          const figures = await caller.ask('saturate', system, keys, roundMs)
          made[system] += figures.calls
          return figures
        }
        await takeTurns(systems, 1, round)
        const found = await takeTurns(systems, rounds, round)
        const rateOf = (system) => median(column(found[system], 'rate'))
        const [best] = Object.keys(pools).sort((a, b) => rateOf(b) - rateOf(a))
        const other = `PostgreSQL ${version}, FOR UPDATE, pool of ${pools[best]}`
        const both = (figure) => [column(found.sharding, figure), column(found[best], figure)]
        return [
          compare({ what, other, unit: '/s', ...bounds }, ...both('rate')),
          compare({ what: `${what}, p99`, other, unit: 'ns' }, ...both('p99')),
        ]
      }
      const what = isReadyMade ? 'postgresStorage, durable calls' : 'durable calls'
      const rows = [
        ...(await measure(`${what} to one key`, 1, { aim: { least: 5, guard: 5 } })),
        ...(await measure(`${what} to ${count(durableKeys)} keys`, durableKeys, {
          aim: isReadyMade ? STORAGE_AIM : { least: 1 },
        })),
      ]
      // The calls must be in the table, not only in the memory of the hosts.
      for (const [system, calls] of Object.entries({ saved: made.sharding, ...made }))
        await cluster.assertCounted(system, durableKeys, calls)
      return rows
    }),
  )

/** Like {@link durable}, with `postgresStorage` instead of a hand-written `save`. */
export const storage = (size) => durable(size, true)

/**
 * Calls to one key in `postgresStorage`, beside a cluster of the release on the same server.
 *
 * @param {{ rounds: number, warmUpRounds: number, roundMs: number }} size
 */
export async function hotKey({ rounds, warmUpRounds, roundMs }) {
  await buildMember(RELEASE)
  return withPostgres((databasePort) => {
    const settings = { hosts: HOSTS, stateBytes: 1000, databasePort, isReadyMade: true }
    return withCluster(settings, (current) =>
      withCluster({ ...settings, commit: RELEASE }, async (released) => {
        const sides = { current, released }
        const round = ({ caller }) => caller.ask('saturate', 'sharding', 1, roundMs)
        const warmUp = await takeTurns(sides, 2 * warmUpRounds, round)
        const found = await takeTurns(sides, rounds, round)
        for (const [side, cluster] of Object.entries(sides))
          await cluster.assertCounted('saved', 1, total(warmUp[side]) + total(found[side]))
        const row = { what: 'postgresStorage, durable calls to one key', other: RELEASE, unit: '/s', aim: { least: 1 } }
        return [compare(row, column(found.current, 'rate'), column(found.released, 'rate'))]
      }),
    )
  })
}

/**
 * The CPU time of a burst of unawaited calls, beside a burst of half the size.
 *
 * @param {{ keys: number, burst: number, burstRounds: number }} size
 */
export const unawaited = ({ keys, burst, burstRounds }) =>
  withCluster({ hosts: HOSTS, stateBytes: 1000, ...BURST_SETTINGS }, async (cluster) => {
    let made = 0
    const round = async (calls) => {
      const before = await cluster.cpuNs()
      await cluster.caller.ask('burst', keys / 10, calls)
      made += calls
      return (await cluster.cpuNs()) - before
    }
    await round(burst)
    const found = await takeTurns({ single: burst, double: 2 * burst }, burstRounds, round)
    await cluster.assertCounted('sharding', keys / 10, made)
    const what = `${count(2 * burst)} unawaited calls, CPU`
    return [
      compare({ what, other: `${count(burst)} calls`, unit: 'ns', aim: { most: 2.5 } }, found.double, found.single),
    ]
  })
