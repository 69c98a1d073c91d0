// Goal: `memberlist.leave()`, or disposal, stops all parts of a composed member and loses no write. Method: members on
// a memory network, on virtual time except for disposal, which only closes a member with an injected clock.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SeedJoiner } from '@hearsay/discovery'
import { KvStore, register, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { DataDir } from '@hearsay/persistence'
import { MemberRings, PartitionRing, partitionRingDesc, Ring, ringDesc } from '@hearsay/ring'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import { soon, tuning } from './nodes.ts'

const text = register<string>()
const write = (store: KvStore, key: string) => store.update(key, text, (old) => old.set('done'))

function compose(options: ConstructorParameters<typeof Memberlist>[0], hasMessaging = true) {
  const { system } = options
  const warnings: string[] = []
  const logger = codeLogger(warnings)
  const memberlist = new Memberlist({ ...options, logger })
  const messaging = hasMessaging ? new Messaging(memberlist, { system }) : undefined
  const store = new KvStore({ system, logger })
  const replication = replicate(store, { memberlist, messaging })
  const rings = new MemberRings({ memberlist, store, messaging, system, logger })
  const start = async (seed?: { memberlist: Memberlist }): Promise<void> => {
    await memberlist.start()
    await memberlist.join(seed ? [seed.memberlist.address] : [])
    await replication.ready()
  }
  return { memberlist, messaging, store, rings, warnings, start }
}

async function simulatedPair(hasMessaging = true) {
  const cluster = new Simulation()
  const spawn = (name: string) => {
    const process = cluster.hosts.add().spawn()
    return { process, ...compose({ name, ...process.options }, hasMessaging) }
  }
  const [server, job] = [spawn('server'), spawn('job')]
  await cluster.finish(server.start())
  await cluster.finish(job.start(server))
  /** Ends the process as soon as the call resolves. Returns the number of timers that the member had left armed. */
  const leave = async (): Promise<number> => {
    const timerCount = await cluster.finish(job.memberlist.leave().then(() => job.process.resources().timers))
    job.process.crash()
    await cluster.finish(server.store.idle())
    return timerCount
  }
  return { cluster, server, job, leave }
}

describe.each([
  ['with messaging', true],
  ['without messaging', false],
])('a composed member %s', (_, hasMessaging) => {
  it('hands over 10,000 writes in memberlist.leave(), and leaves no timer', async () => {
    const { cluster, server, job, leave } = await simulatedPair(hasMessaging)
    await cluster.finish(Promise.all(Array.from({ length: 10_000 }, (_, index) => write(job.store, `k${index}`))))
    expect(await leave()).toBe(0)
    expect([server.store.keys().length, server.memberlist.member('job')?.status]).toEqual([10_000, 'left'])
    expect(job.warnings).toEqual([])
  })

  it('leaves its rings in memberlist.leave(), and hands over what their hooks write', async () => {
    const { cluster, server, job, leave } = await simulatedPair(hasMessaging)
    const { store } = job
    const { system } = job.process.options
    const byHand = new Ring({ key: 'by-hand', store, system, instance: { id: 'job', address: '10.0.0.9:80' } })
    const partitions = new PartitionRing({ key: 'partitions', store, system })
    const owner = partitions.own({ partition: 1, instanceId: 'job', removeOwnerOnLeave: true })
    const joins = [job.rings.get('jobs'), byHand].map((ring) =>
      ring.join({ onLeaving: async () => void (await write(store, `left ${ring.key}`)) }),
    )
    await cluster.finish(Promise.all([...joins, owner.joined]))
    const registered = () => [
      ...['jobs', 'by-hand'].flatMap((key) => server.store.get(key, ringDesc)?.names() ?? []),
      ...(server.store.get('partitions', partitionRingDesc)?.owners.keys() ?? []),
    ]
    await cluster.until(() => registered().length === 3, 5000)
    expect(await leave()).toBe(0)
    expect([registered(), server.store.keys('left ')]).toEqual([[], ['left by-hand', 'left jobs']])
  })

  it.each(['memberlist', 'store', 'both'] as const)(
    'keeps its write if `await using` declares %s',
    async (declared) => {
      const transport = memoryNetwork()
      const server = compose({ name: 'server', transport, tuning }, hasMessaging)
      const job = compose({ name: 'job', transport, tuning }, hasMessaging)
      onTestFinished(() => server.memberlist.close())
      await server.start()
      {
        await using _memberlist = declared === 'store' ? undefined : job.memberlist
        await using _store = declared === 'memberlist' ? undefined : job.store
        await job.start(server)
        await write(job.store, 'result')
      }
      await soon(() => expect(server.memberlist.member('job')?.status).toBe('left'))
      expect([server.store.get('result', text)?.value, job.warnings]).toEqual(['done', []])
      expect([job.store.closing.aborted, job.memberlist.phase]).toEqual([true, 'closed'])
    },
  )
})

describe('memberlist.leave() of a composed member', () => {
  it('waits for a running handler, and hands over its write', async () => {
    const { cluster, server, job, leave } = await simulatedPair()
    job.messaging!.handle('slow', async () => {
      await new Promise<void>((resolve) => job.process.options.system.arm(3000, resolve))
      await write(job.store, 'result')
      return 'answer'
    })
    const answer = server.messaging!.request('job', 'slow', null)
    await cluster.wait(100)
    await leave()
    expect([await answer, server.store.get('result', text)?.value]).toEqual(['answer', 'done'])
  })

  it('does not wait for the handler that awaits it', async () => {
    const { cluster, server, job } = await simulatedPair()
    let result: string | undefined
    job.messaging!.handle('stop', async () => {
      result = await job.memberlist.leave()
    })
    await cluster.finish(server.messaging!.notify('job', 'stop', null))
    await cluster.until(() => result !== undefined, 4000)
    expect([result, job.warnings]).toEqual(['transmitted', []])
  })

  it('hands over the store although messaging was closed first', async () => {
    const { cluster, server, job, leave } = await simulatedPair()
    job.messaging!.close()
    await cluster.finish(write(job.store, 'result'))
    await leave()
    expect(server.store.get('result', text)?.value).toBe('done')
  })

  it('rejects invalid options before it stops anything, and rejoin() afterwards', async () => {
    const { cluster, job } = await simulatedPair()
    for (const options of [{ timeoutMs: -1 }, { timeout: 5 }, { signal: true }])
      await expect(job.memberlist.leave(options as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
    await cluster.finish(write(job.store, 'result'))
    await cluster.finish(job.memberlist.leave())
    await expect(job.memberlist.rejoin()).rejects.toMatchObject({ code: 'CLOSED', message: /Create them anew/ })
  })

  it('stops the retries of a SeedJoiner, and rejects if the writes have reached no seed', async () => {
    const cluster = new Simulation()
    const process = cluster.hosts.add().spawn()
    const { memberlist, store } = compose({ name: 'job', ...process.options })
    const seeds = new SeedJoiner(memberlist, { join: ['10.0.9.9:7946'], system: process.options.system, logger: false })
    await cluster.finish(memberlist.start())
    await cluster.finish(seeds.joinFirst())
    seeds.start()
    await cluster.finish(write(store, 'result'))
    await expect(cluster.finish(memberlist.leave())).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    expect(process.resources().timers).toBe(0)
  })
})

it.each(['leave', 'close'] as const)('memberlist.%s() saves and unlocks the dataDir of its store', async (method) => {
  const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
  onTestFinished(() => rm(path, { recursive: true }))
  const { memberlist, store, start } = compose({ name: 'a', transport: memoryNetwork() })
  await new DataDir({ path, name: 'a', store }).open()
  await start()
  await write(store, 'result')
  await memberlist[method]()
  await using next = new KvStore({ types: [text] })
  const dataDir = new DataDir({ path, name: 'a', store: next })
  expect([await dataDir.open(), next.get('result', text)?.value]).toEqual([{ ok: true }, 'done'])
  await dataDir.close()
})

describe('memberlist.start({ join }) with a dataDir', () => {
  async function directory() {
    const path = await mkdtemp(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rm(path, { recursive: true }))
    return () => {
      const member = compose({ name: 'a', transport: memoryNetwork() })
      new DataDir({ path, name: 'a', store: member.store })
      return member
    }
  }

  it('restores the store, and rejects while another member has the directory', async () => {
    const create = await directory()
    const first = create()
    await first.memberlist.start({ join: [] })
    await write(first.store, 'result')
    await expect(create().memberlist.start({ join: [] })).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' })
    await first.memberlist.leave()
    const { memberlist, store } = create()
    await memberlist.start({ join: [] })
    expect(store.get('result', text)?.value).toBe('done')
    await memberlist.close()
  })

  it('leaves the directory unlocked if the member is closed meanwhile', async () => {
    const create = await directory()
    const { memberlist } = create()
    const starting = memberlist.start({ join: [] })
    await memberlist.close()
    await expect(starting).rejects.toMatchObject({ code: expect.stringMatching(/^(CLOSED|STOPPED)$/) })
    const next = create().memberlist
    await expect(next.start({ join: [] })).resolves.toBeUndefined()
    await next.close()
  })
})
