// Goal: calls, watches and leases go on when one member of a real three-member etcd fails, and no write is applied
// twice.
import { setTimeout as sleep } from 'node:timers/promises'
import { createEtcdClient } from '@hearsay/etcd'
import { createLeases, etcdLeases } from '@hearsay/lease'
import { raisePriority, type ServerProcess } from '@hearsay/test-kit/processes/programs.ts'
import {
  type EtcdCluster,
  type EtcdVersion,
  etcdProgram,
  etcdVersions,
  metricOf,
  startEtcdCluster,
  urlOf,
} from '@hearsay/test-kit/servers/etcd.ts'
import { beforeAll, describe, it, type TestContext, vi } from 'vitest'
import { watchLog } from '../src/etcd-watch-log.ts'

// Each test runs three servers and up to 24 clients. More of them at once starve each other on a small machine.
vi.setConfig({ maxConcurrency: 3 })

const DURATION_MS = 10_000
const LEASES = 12
const MAX_CONNECT_ATTEMPTS = 50

const causes = {
  silence: (member: ServerProcess) => member.signal('SIGSTOP'),
  partition: (member: ServerProcess, cluster: EtcdCluster) => cluster.isolate(member),
  restart: (member: ServerProcess) => member.stop('SIGKILL').then(() => member.start()),
}

interface Fault {
  readonly victim: 'leader' | 'follower'
  readonly kind: keyof typeof causes
}

const faults: Readonly<Record<string, Fault>> = {
  'a silent follower': { victim: 'follower', kind: 'silence' },
  'a silent leader': { victim: 'leader', kind: 'silence' },
  'a follower that is cut off from its peers': { victim: 'follower', kind: 'partition' },
  'a leader that is cut off from its peers': { victim: 'leader', kind: 'partition' },
  'a leader that crashes and restarts': { victim: 'leader', kind: 'restart' },
}

for (const version of etcdVersions) etcdProgram(version)

// Beside compilers, a round of votes can take longer than the election timeout, and etcd then elects no leader at all.
beforeAll(raisePriority)

/** A cluster, with the endpoints of all members and the victim first. */
async function setUp(version: EtcdVersion, fault: Fault, { onTestFinished }: TestContext) {
  const cluster = await startEtcdCluster(version, fault.kind === 'partition')
  onTestFinished(() => cluster.stop())
  const { leader, followers } = await cluster.roles()
  const victim = fault.victim === 'leader' ? leader : followers[0]
  const others = cluster.members.filter((member) => member !== victim).map(urlOf)
  const endpoints = [urlOf(victim), ...others]
  /** On a busy machine the first endpoint does not always answer first, so this tries until it does. */
  const connectToVictim = async () => {
    for (let attempt = 0; attempt < MAX_CONNECT_ATTEMPTS; attempt++) {
      const client = createEtcdClient({ endpoints })
      onTestFinished(() => client.close())
      await client.range({ key: 'k' })
      if (client.endpoint === endpoints[0]) return client
    }
    throw new Error(`none of ${MAX_CONNECT_ATTEMPTS} clients chose the first endpoint`)
  }
  return { cluster, victim, others, endpoints, connectToVictim }
}

describe.each(etcdVersions)('etcd %s', (version) => {
  const names = Object.keys(faults)

  it.concurrent.for(names)('keeps and hands over leases with %s', async (name, context) => {
    const { expect, onTestFinished } = context
    const fault = faults[name]!
    const { cluster, victim, others, endpoints } = await setUp(version, fault, context)
    const names = Array.from({ length: LEASES }, (_, index) => `job-${index}`)
    // The clients connect one at a time. Otherwise a single stall could cost the victim its head start with all of
    // them.
    const connect = async () => {
      const clients = []
      for (const [index, lease] of names.entries()) {
        const store = etcdLeases({ endpoints: index % 3 === 2 ? endpoints.toReversed() : endpoints })
        const leases = createLeases({ store, durationMs: DURATION_MS, logger: false })
        onTestFinished(() => leases.close())
        await store.read({ lease, signal: context.signal })
        clients.push(leases)
      }
      return clients
    }
    const [first, second] = [await connect(), await connect()]
    const held = await Promise.all(names.map((name, index) => first[index]!.hold(name)))
    const waiting = names.map((name, index) => second[index]!.hold(name))
    for (const each of waiting) each.catch(() => {})
    const watchers = (member: ServerProcess) => metricOf(member, 'etcd_debugging_mvcc_watcher_total')
    const total = async () => (await Promise.all(cluster.members.map(watchers))).reduce((sum, count) => sum + count)
    await expect.poll(total, { interval: 500 }).toBe(LEASES)
    expect(await watchers(victim)).toBeGreaterThan(0)

    await causes[fault.kind](victim, cluster)
    const survival = sleep(DURATION_MS + 1000)
    const handOver = async (index: number): Promise<number> => {
      const releasedAt = performance.now()
      await held[index]!.release()
      expect((await waiting[index]!).fence).toBeGreaterThan(held[index]!.fence)
      return performance.now() - releasedAt
    }
    // Neither the holder nor the waiter of the first lease has noticed the fault yet. An expiry would take longer.
    expect(await handOver(0)).toBeLessThan(DURATION_MS * 0.6)
    await survival
    const holders = [await waiting[0]!, ...held.slice(1)]
    expect(holders.map(({ isHeld, signal }) => signal.reason?.message ?? isHeld)).toEqual(names.map(() => true))
    const observer = etcdLeases({ endpoints: others })
    const stored = await Promise.all(names.map((lease) => observer.read({ lease, signal: context.signal })))
    expect(stored.map(({ fence }) => fence)).toEqual(holders.map(({ fence }) => fence))
    const handOversMs = await Promise.all(names.slice(1).map((_, index) => handOver(index + 1)))
    expect(Math.max(...handOversMs)).toBeLessThan(DURATION_MS / 4)
  })

  describe('the client', { concurrent: false }, () => {
    it.concurrent.for(names)('reads, and sees every change once, with %s', async (name, context) => {
      const { expect } = context
      const fault = faults[name]!
      const { cluster, victim, others, connectToVictim } = await setUp(version, fault, context)
      const [watcher, reader] = await Promise.all([connectToVictim(), connectToVictim()])
      const writer = createEtcdClient({ endpoints: others })
      context.onTestFinished(() => writer.close())
      const log = watchLog(watcher, { prefix: 'k' })
      await expect.poll(() => log).toEqual(['snapshot []'])
      await writer.put('k0', 'v')
      await expect.poll(() => log).toHaveLength(2)

      const failing = causes[fault.kind](victim, cluster)
      const keys = ['k0', 'k1', 'k2', 'k3']
      // The comparison makes a second copy of the write harmless.
      const create = (key: string) =>
        writer.txn(
          { compare: [{ key, version: 0 }], success: [{ type: 'put', key, value: 'v' }] },
          { repeatable: true },
        )
      for (const key of keys.slice(1)) await create(key)
      expect((await reader.range({ prefix: 'k' })).entries).toHaveLength(keys.length)
      await expect.poll(() => log).toEqual(['snapshot []', ...keys.map((key) => `put ${key}=v`)])
      await failing
    })

    it.concurrent('retries a write on another endpoint when an etcd member without a leader rejects it', async (context) => {
      const { expect } = context
      const { cluster, victim, connectToVictim } = await setUp(
        version,
        { victim: 'follower', kind: 'partition' },
        context,
      )
      const client = await connectToVictim()
      cluster.isolate(victim)
      await expect.poll(() => metricOf(victim, 'etcd_server_has_leader'), { interval: 250 }).toBe(0)
      await client.put('once', 'v')
      expect((await client.range({ key: 'once' })).entries).toMatchObject([{ version: 1 }])
    })
  })
})
