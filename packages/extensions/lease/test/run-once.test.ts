// Tests of `runOnce` that need a fake store or precise timing. The other tests run against every real store in
// tests/programs/databases.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { nodeClock } from '@hearsay/runtime/internal'
import { build } from 'esbuild'
import { expect, it, vi } from 'vitest'
import { createLeases, type LeaseStore, memoryLeases, type TickLease } from '../src/index.ts'
import { MAX_RECORD_BYTES } from '../src/lease-store.ts'

const tick = new Date('2030-01-01T00:00:00Z')
const { signal } = new AbortController()
const replica = (store: LeaseStore, more = {}) => createLeases({ store, durationMs: 1000, logger: false, ...more })
const untilAborted = ({ signal }: TickLease) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))

/** A store with only the required methods, plus the given ones. */
const minimal = (store: LeaseStore, more: Partial<LeaseStore> = {}): LeaseStore => ({
  name: 'my store',
  acquire: (request) => store.acquire(request),
  renew: (request) => store.renew(request),
  release: (request) => store.release(request),
  read: (request) => store.read(request),
  ...more,
})
const withRecords = (store: LeaseStore, more: Partial<LeaseStore>): LeaseStore =>
  minimal(store, {
    readRecord: (request) => store.readRecord!(request),
    swapRecord: (request) => store.swapRecord!(request),
    ...more,
  })

it('runOnce names the missing methods of a store without records, which still supports other calls', async () => {
  const leases = replica(minimal(memoryLeases()))
  await expect(leases.runOnce('job', () => {}, { tick })).rejects.toMatchObject({
    code: 'STORE_UNUSABLE',
    message: expect.stringMatching(/my store\. Add the methods readRecord and swapRecord/),
  })
  expect(await leases.run('job', () => 'done')).toBe('done')
})

it('runOnce runs the job once when the first response to each compare-and-swap is lost', async () => {
  const store = memoryLeases()
  let swaps = 0
  const lossy = withRecords(store, {
    swapRecord: async (request) => {
      const record = await store.swapRecord!(request)
      if (++swaps % 2 === 1) throw new Error('connection reset')
      return record
    },
  })
  const job = vi.fn(() => 'done')
  expect(await replica(lossy).runOnce('job', job, { tick })).toEqual({ ran: true, tick, value: 'done' })
  expect([job.mock.calls.length, swaps]).toEqual([1, 4])
})

it('runOnce skips a tick that another replica records first, even if the store granted the lease to both', async () => {
  const store = memoryLeases()
  const job = vi.fn()
  const overtaken = withRecords(memoryLeases(), {
    readRecord: (request) => store.readRecord!(request),
    swapRecord: async (request) => {
      await replica(store).runOnce('job', job, { tick })
      return store.swapRecord!(request)
    },
  })
  expect(await replica(overtaken).runOnce('job', job, { tick })).toMatchObject({ reason: 'taken' })
  expect(job).toHaveBeenCalledOnce()
})

it.each(['readRecord', 'acquire', 'swapRecord'])(
  'runOnce gives up on a store whose %s keeps failing',
  async (method) => {
    const store = withRecords(memoryLeases(), { [method]: () => Promise.reject(new Error('read-only')) })
    const job = vi.fn()
    await expect(replica(store).runOnce('job', job, { tick, storeTimeoutMs: 50 })).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringMatching(/read-only.*storeTimeoutMs/),
    })
    expect(job).not.toHaveBeenCalled()
  },
)

it.each(['not JSON', '{"version":2}'])('runOnce does not overwrite the unrecognized record %s', async (value) => {
  const store = memoryLeases()
  await store.swapRecord!({ lease: 'job', expected: undefined, value, signal })
  await expect(replica(store).runOnce('job', () => {}, { tick })).rejects.toMatchObject({ code: 'STORE_UNUSABLE' })
  expect(await store.readRecord!({ lease: 'job', signal })).toBe(value)
})

it('runOnce keeps the job record within its size limit', async () => {
  const store = memoryLeases()
  for (let day = 0; day < 100; day++)
    await replica(store).runOnce('job', () => {}, { tick: new Date(8.64e15 - (100 - day) * 86_400_000) })
  expect((await store.readRecord!({ lease: 'job', signal }))?.length).toBeLessThanOrEqual(MAX_RECORD_BYTES)
})

it('runOnce follows a changed schedule immediately, and does not repeat a tick that both schedules share', async () => {
  const store = memoryLeases()
  const call = async (time: string, cron: string) => {
    const system = { ...nodeClock, wallNow: () => Date.parse(`2030-01-01T${time}Z`) }
    return (await replica(store, { system }).runOnce('job', () => {}, { cron, timeZone: 'UTC' })).reason ?? 'ran'
  }
  expect([
    await call('03:00', '0 3 * * *'),
    await call('03:00', '* * * * *'),
    await call('03:01', '* * * * *'),
    await call('03:01', '30 2 * * *'),
    await call('04:00', '0 * * * *'),
  ]).toEqual(['ran', 'taken', 'ran', 'superseded', 'ran'])
})

it('runOnce retries an interrupted tick on other replicas, up to three attempts in total', async () => {
  const store = memoryLeases()
  const attempts: number[] = []
  const outcomes: unknown[] = []
  for (let index = 0; index < 4; index++) {
    const leases = replica(store)
    const job = (lease: TickLease) => {
      attempts.push(lease.attempt)
      const interrupted = untilAborted(lease)
      void leases.close()
      return interrupted
    }
    outcomes.push(await leases.runOnce('job', job, { tick, onCrash: 'retry' }).catch(({ code }) => code))
  }
  expect(attempts).toEqual([1, 2, 3])
  expect(outcomes).toEqual(['CLOSED', 'CLOSED', 'CLOSED', { ran: false, tick, reason: 'taken' }])
})

it('runOnce does not retry a job that finishes during a shutdown', async () => {
  const store = memoryLeases()
  const leases = replica(store)
  const options = { tick, onCrash: 'retry' } as const
  expect(await leases.runOnce('job', () => void leases.close(), options)).toMatchObject({ ran: true })
  expect(await replica(store).runOnce('job', () => {}, options)).toMatchObject({ reason: 'taken' })
})

it('a waiting runOnce call resolves on close(), and rejects when its signal aborts', async () => {
  const store = memoryLeases()
  await using _held = await replica(store).hold('job')
  const leases = replica(store)
  const aborted = leases.runOnce('job', () => {}, { tick, signal: AbortSignal.timeout(20) })
  const closed = leases.runOnce('job', () => {}, { tick })
  await expect(aborted).rejects.toMatchObject({ code: 'ABORTED' })
  await leases.close()
  expect(await closed).toEqual({ ran: false, tick, reason: 'closed' })
})

it('an unawaited runOnce call does not crash the process, unless the job itself throws', async () => {
  const contents = `
    import { createLeases, memoryLeases } from '../src/index.ts'
    const store = memoryLeases()
    const options = { tick: new Date(0), storeTimeoutMs: 0 }
    const job = () => { if (process.argv[2] === 'throw') throw new Error('a bug in the job') }
    for (let replica = 0; replica < 3; replica++) createLeases({ store }).runOnce('job', job, options)
    const away = Object.assign(memoryLeases(), { readRecord: () => Promise.reject(new Error('ECONNREFUSED')) })
    createLeases({ store: away }).runOnce('job', job, options)`
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    write: false,
    platform: 'node',
    conditions: ['@hearsay/source'],
  })
  const run = (mode: string) => {
    const running = promisify(execFile)(process.execPath, ['-', mode])
    running.child.stdin!.end(outputFiles[0]!.text)
    return running
  }
  expect((await run('return')).stderr).toContain('HEARSAY_LEASE_TICK_DELAYED')
  await expect(run('throw')).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('a bug in the job') })
}, 60_000)
