// Goal: after a crash every key has one live owner, and requests that were never sent reach it. Method: whole nodes in
// the simulator.
import { createNode, ringDesc } from '@hearsay/node'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { describe, expect, it } from 'vitest'
import { KEYS, RingCluster, type WorkerOptions } from './ring-cluster.ts'

/** The options of the process that is started on a host for the `run`th time. */
const namings: Record<string, (host: number, run: number) => WorkerOptions> = {
  'a new name': (host, run) => ({ name: `w${host}-0000000${run}` }),
  'the same name': (host) => ({ name: `w${host}` }),
  'a new name and the same instance id': (host, run) => ({ name: `w${host}-${run}`, ring: { instanceId: `i${host}` } }),
  'a new name and a new instance id': (host, run) => ({
    name: `w${host}-${run}`,
    ring: { instanceId: `i${host}-${run}` },
  }),
  'the same name and a new instance id': (host, run) => ({
    name: `w${host}`,
    ring: { instanceId: `i${host}-${run}` },
  }),
  'a new name and the port of the application': (host, run) => ({
    name: `w${host}-${run}`,
    ring: { address: `10.0.0.${host + 1}:8080` },
  }),
  'new names and an unrelated ring address': (host, run) => ({
    name: `w${host}-${run}`,
    ring: { instanceId: `i${host}-${run}`, address: `app-${host}.internal:8080` },
  }),
}

const keysOf = (cluster: RingCluster, host: number): number[] =>
  KEYS.filter((key) => cluster.workers.get(host)!.ring.owns({ token: key }))

/** Resolves with the name of the member that answered, or with the code of the error. */
const ask = (cluster: RingCluster, key: number, body: unknown): Promise<string> =>
  cluster.workers
    .get(0)!
    .ring.request<string>({ token: key }, 'run', body)
    .catch((error: { code: string }) => error.code)

/** Begins a request every 130 ms, and returns the pending outcomes. */
async function askFor(cluster: RingCluster, key: number, durationMs: number, label: string) {
  const outcomes: Promise<string>[] = []
  for (let atMs = 0; atMs < durationMs; atMs += 130) {
    outcomes.push(ask(cluster, key, `${label} ${atMs}`))
    await cluster.wait(130)
  }
  return outcomes
}

async function expectAnsweredOnce(cluster: RingCluster, pending: readonly Promise<string>[]): Promise<void> {
  const outcomes = new Set(await cluster.finish(Promise.all(pending)))
  const names = cluster.running.map(({ node }) => node.name)
  expect([...outcomes].filter((outcome) => !names.includes(outcome))).toEqual([])
  expect([cluster.handled.length, new Set(cluster.handled).size]).toEqual([pending.length, pending.length])
}

describe.each(Object.entries(namings))('with %s', (_, naming) => {
  const started = (): Promise<RingCluster> => RingCluster.of((host) => naming(host, 0))

  it.each([1, ...nightlyOnly(5)])(
    'every key has one live owner after %i restarts at the same address',
    async (restarts) => {
      const cluster = await started()
      for (let run = 1; run <= restarts; run++) {
        cluster.crash(2)
        await cluster.wait(300)
        await cluster.start(2, naming(2, run))
        await cluster.wait(700)
      }
      await cluster.membershipSettled()
      await cluster.wait(5000)
      expect(cluster.misownedKeys()).toEqual([])
    },
  )

  it('every key has one live owner when the restarted process does not join the ring', async () => {
    const cluster = await started()
    cluster.crash(2)
    await cluster.start(2, { ...naming(2, 1), works: false })
    await cluster.membershipSettled()
    await cluster.wait(5000)
    expect(cluster.misownedKeys()).toEqual([])
  })

  it('a member that joins after a crash skips the dead instance from the start', async () => {
    const cluster = await started()
    cluster.crash(2)
    await cluster.membershipSettled()
    const { ring } = await cluster.start(3, naming(3, 0))
    expect(ring.instances()).toHaveLength(4)
    expect(ring.working()).toHaveLength(3)
    await cluster.wait(1000)
    expect(cluster.misownedKeys()).toEqual([])
  })

  it('requests that begin after a crash are answered once, across a slow restart', async () => {
    const cluster = await started()
    const [key] = keysOf(cluster, 2) as [number]
    cluster.crash(2)
    await cluster.wait(5)
    const before = await askFor(cluster, key, 1500, 'before')
    const restarted = await cluster.start(2, { ...naming(2, 1), works: false })
    const loading = await askFor(cluster, key, 3000, 'loading')
    await cluster.work(restarted)
    await expectAnsweredOnce(cluster, [...before, ...loading, ...(await askFor(cluster, key, 6000, 'after'))])
  })
})

describe('a ring request', () => {
  const started = (): Promise<RingCluster> => RingCluster.of((host) => ({ name: `w${host}` }))

  it('that begins after a crash goes to the new owner', async () => {
    const cluster = await started()
    const [key] = keysOf(cluster, 2) as [number]
    cluster.crash(2)
    await cluster.wait(5)
    await expectAnsweredOnce(cluster, await askFor(cluster, key, 12_000, 'after'))
  })

  it('that begins during or after a clean leave is answered once', async () => {
    const cluster = await started()
    const [key] = keysOf(cluster, 2) as [number]
    const { node } = cluster.workers.get(2)!
    const left = node.leave()
    const outcomes = await cluster.finish(Promise.all(await askFor(cluster, key, 3000, 'leaving')))
    await cluster.finish(left)
    expect(outcomes.filter((outcome) => !/^w\d$/.test(outcome))).toEqual([])
    expect(cluster.handled).toHaveLength(outcomes.length)
  })

  it('is not written to a suspect whose host went silent, and goes to the new owner', async () => {
    const cluster = await started()
    const [key] = keysOf(cluster, 2) as [number]
    const { node } = cluster.workers.get(0)!
    cluster.workers.get(2)!.process.dropConnections()
    cluster.crash(2)
    while (node.members().every(({ status }) => status === 'alive')) await cluster.wait(100)
    await expectAnsweredOnce(cluster, await askFor(cluster, key, 1000, 'suspect'))
  })

  it('whose handler had begun when the owner crashed is rejected and not repeated', async () => {
    const cluster = await started()
    const [key] = keysOf(cluster, 2) as [number]
    const ranAt: string[] = []
    for (const { node } of cluster.running)
      node.handle('fatal', () => {
        ranAt.push(node.name)
        if (node.name === 'w2') cluster.crash(2)
      })
    const asked = cluster.workers.get(0)!.ring.request({ token: key }, 'fatal')
    await expect(cluster.finish(asked)).rejects.toMatchObject({ code: 'CONNECTION_LOST' })
    await cluster.wait(30_000)
    expect(ranAt).toEqual(['w2'])
  })
})

describe('with a member that joined too late to list the crashed owner', () => {
  /** One retry interval of 50 ms, and the network's delays. */
  const RETRY_MS = 60

  it('the next owner refuses its ring request until the verdict', async () => {
    const cluster = await RingCluster.of((host) => ({ name: `w${host}` }))
    const [key] = keysOf(cluster, 2) as [number]
    cluster.crash(2)
    await cluster.until(() => cluster.running.every(({ node }) => node.member('w2')?.status === 'suspect'), 10_000)
    const joiner = await cluster.start(3, { name: 'w3', works: false })
    expect(joiner.node.member('w2')).toBeUndefined()
    const { node: next } = cluster.running.find(
      ({ node }) => node.name === joiner.ring.owner({ token: key })?.instance.id,
    )!

    const answer = joiner.ring.request({ token: key }, 'run', 'body')
    await cluster.until(() => next.member('w2')?.status === 'dead', 30_000)
    expect(next.metrics().messaging.drops.get('not-owner')).toBeGreaterThan(0)
    expect(cluster.handled).toEqual([])
    expect(await cluster.finish(answer, RETRY_MS)).toBe(next.name)
  })

  it.each([
    ['from', 3],
    ['to', 0],
  ])('a ring request %s it waits until the last heartbeat is 4 s old, even after the verdict', async (_, caller) => {
    const cluster = new RingCluster()
    const seed = await cluster.start(0, { name: 'w0', works: false })
    await cluster.start(2, { name: 'w2' })
    await cluster.until(() => seed.ring.instances().length === 1, 1000)
    cluster.crash(2)
    // A new name at the same address causes the verdict at once.
    await cluster.start(2, { name: 'successor', works: false })
    await cluster.membershipSettled()
    const joiner = await cluster.start(3, { name: 'w3' })
    expect(joiner.node.member('w2')).toBeUndefined()
    const key = KEYS.find((each) => joiner.ring.owner({ token: each })?.instance.id === 'w2')!
    await cluster.until(() => seed.ring.owner({ token: key })?.instance.id === 'w3', 1000)
    const { heartbeatAtMs } = joiner.ring.owner({ token: key })!.instance

    const answer = cluster.workers.get(caller)!.ring.request({ token: key }, 'run', 'body')
    await cluster.wait(heartbeatAtMs + 4000 - 1 - joiner.process.options.system.wallNow())
    expect(cluster.handled).toEqual([])
    expect(await cluster.finish(answer, RETRY_MS)).toBe('w3')
  })
})

it('a new instance owns its keys on every member that has its ring entry, even before its member is known', async () => {
  const cluster = await RingCluster.of((host) => ({ name: `w${host}` }))
  await cluster.start(3, { name: 'w3' })
  while (cluster.running.some(({ ring }) => ring.instances().length < 4)) await cluster.wait(1)
  expect(cluster.misownedKeys()).toEqual([])
})

it('an instance whose ring was closed reaches its heartbeat timeout, although its member is alive', async () => {
  const cluster = await RingCluster.of((host) => ({ name: `w${host}` }))
  const working = (): string[] => cluster.running[0]!.ring.working().map(({ id }) => id)
  await cluster.workers.get(2)!.ring.close()
  await cluster.wait(30_000)
  expect(working()).toEqual(['w0', 'w1', 'w2'])
  await cluster.wait(35_000)
  expect(working()).toEqual(['w0', 'w1'])
})

it('a short heartbeat timeout reassigns keys before the failure detector suspects the member', async () => {
  const node = { tuning: { probe: { intervalMs: 20_000 } } }
  const cluster = await RingCluster.of((host) => ({ name: `w${host}`, node, ring: { heartbeatTimeoutMs: 2000 } }))
  cluster.crash(2)
  await cluster.wait(3500)
  expect(cluster.running[0]!.node.members().map(({ status }) => status)).toEqual(['alive', 'alive', 'alive'])
  expect(cluster.misownedKeys()).toEqual([])
})

it('under the mimir profile, ring entries have no versions, and a restart under a new name reassigns the keys', async () => {
  const node = { profile: 'mimir' } as const
  const cluster = await RingCluster.of((host) => ({ name: `w${host}-00000000`, node }))
  cluster.crash(2)
  await cluster.start(2, { name: 'w2-00000001', node })
  await cluster.membershipSettled()
  await cluster.wait(1000)
  expect(cluster.misownedKeys()).toEqual([])
  const entries = [...cluster.running[0]!.node.kv.get('workers', ringDesc)!]
  expect(entries.map(([, { versions }]) => versions.size)).toEqual([0, 0, 0, 0])
})

it('an instance restored from the snapshot of a previous process counts as dead, even after a slow start with no ring changes', async () => {
  const cluster = new RingCluster()
  const options = { name: 'w0', node: { dataDir: '/data', snapshotIntervalMs: 1000 } }
  await cluster.start(0, { ...options, works: false })
  // Only an entry that is kept on purpose is restored.
  await cluster.finish(cluster.workers.get(0)!.ring.join({ keepOnLeave: true }))
  await cluster.wait(3000)
  cluster.crash(0)
  const process = cluster.hosts.all[0]!.spawn()
  const { transport } = process.options
  const listen = transport.listen.bind(transport)
  transport.listen = async (handler) => {
    await new Promise<void>((resolve) => process.options.system.arm(2000, resolve))
    return listen(handler)
  }
  const node = await cluster.finish(createNode({ ...options.node, ...process.options, name: 'w0', logger: false }))
  await cluster.wait(2000)
  const ring = node.ring('workers')
  expect([ring.instances().length, ring.working().length]).toEqual([1, 0])
})
