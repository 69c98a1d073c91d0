// Goal: store-independent guarantees hold in all four stores, including alongside processes of the release. Method:
// one server of each kind, which 46ded5b uses first, so that every test runs on the tables and keys that it created.
import { setTimeout as sleep } from 'node:timers/promises'
import type { LeaseHolder, RunOnceOptions, TickLease } from '@hearsay/lease'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { RELEASE, type Release } from '@hearsay/test-kit/releases.ts'
import { afterAll, beforeAll, describe, it, type TestContext, vi } from 'vitest'
import { type Backend, backends } from '../src/backends.ts'
import { clock, type Target } from '../src/holder-log.ts'
import { buildReleased, type ReleasedProcess, startReleased } from '../src/released-process.ts'
import type { Term } from '../src/released-worker.ts'
import { type Replica, replicaOn } from '../src/replicas.ts'

const durationMs = 5000
const HOUR_MS = 3_600_000
/** Returns a tick in the past, so that no replica's clock considers it to be in the future. */
const tickAt = (minute: number): Date => new Date(Date.UTC(2020, 0, 1, 0, minute))
const nothing = (): void => {}

/** A job that runs until it is told to end, or until its signal aborts. */
function longJob() {
  let end = nothing
  let onStart = nothing
  const started = new Promise<void>((resolve) => {
    onStart = resolve
  })
  const run = ({ signal }: TickLease) =>
    new Promise<void>((resolve, reject) => {
      end = resolve
      signal.addEventListener('abort', () => reject(signal.reason))
      onStart()
    })
  return { run, started, end: () => end() }
}

// The tests mostly wait for leases to expire. With more at once, their first requests to Kubernetes, each on a new TLS
// connection, time out on a busy machine.
vi.setConfig({ maxConcurrency: 4, testTimeout: 120_000 })
for (const release of ['46ded5b', RELEASE] as const) afterAll(await buildReleased(release))

describe.each(Object.keys(backends) as Target['kind'][])('%s', (kind) => {
  let backend: Backend
  let released: ReleasedProcess
  /** The term of 46ded5b that created the lease `upgraded`. */
  let firstTerm: Term
  const startProcess = (release: Release = RELEASE) =>
    startReleased(release, { kind, host: HOST, port: backend.port, durationMs, ...backend.targetOf(backend.port) })

  beforeAll(async () => {
    backend = await backends[kind](durationMs)
    const [first] = await Promise.all([startProcess('46ded5b'), backend.settled?.()])
    firstTerm = await first.call('run', 'upgraded').finally(first.kill)
    released = await startProcess()
  })
  afterAll(async () => {
    released?.kill()
    await backend?.stop()
  })

  const replica = ({ onTestFinished }: TestContext, skewMs = 0): Replica => {
    const made = replicaOn(backend.open(), { durationMs, skewMs })
    onTestFinished(() => made.leases.close())
    return made
  }

  describe.concurrent('runOnce', () => {
    it('runs each of ten ticks exactly once on three replicas, whether they call concurrently or sequentially', async (test) => {
      const { expect } = test
      const replicas = [replica(test), replica(test), replica(test)]
      const runs: Date[] = []
      const ticks = Array.from({ length: 10 }, (_, minute) => tickAt(minute))
      for (const [index, tick] of ticks.entries()) {
        const calls = []
        for (const { leases } of replicas) {
          calls.push(leases.runOnce('ten', (lease) => runs.push(lease.tick), { tick }))
          if (index % 2 === 1) await calls.at(-1)
        }
        const outcomes = (await Promise.all(calls)).map(({ reason, value }) => reason ?? value)
        expect(outcomes.sort()).toEqual([index + 1, 'taken', 'taken'])
      }
      expect(runs).toEqual(ticks)
    })

    it('runs a tick only once on replicas with skewed clocks', async (test) => {
      const { expect } = test
      const untilHalfPast = HOUR_MS / 2 - (Date.now() % HOUR_MS)
      const outcomes = []
      for (const minutes of [-29, 0, 25]) {
        const { leases } = replica(test, untilHalfPast + minutes * 60_000)
        outcomes.push((await leases.runOnce('skewed', nothing, { cron: '0 * * * *', timeZone: 'UTC' })).ran)
      }
      expect(outcomes).toEqual([true, false, false])
    })

    it('still runs the job after a replica whose clock is a year ahead has run it, and warns of the clock skew', async (test) => {
      const { expect } = test
      const [wrong, right] = [replica(test, 365 * 24 * HOUR_MS), replica(test)]
      for (const { leases } of [wrong, right])
        expect(await leases.runOnce('future', nothing, { everyMs: HOUR_MS })).toMatchObject({ ran: true })
      expect(right.warnings).toContain('HEARSAY_LEASE_CLOCK_SKEW')
    })

    it('rejects with the error of the job, and does not run that tick again', async (test) => {
      const { expect } = test
      const [one, two] = [replica(test).leases, replica(test).leases]
      const error = new Error('no disk')
      const options: RunOnceOptions = { tick: tickAt(0), onCrash: 'retry' }
      await expect(one.runOnce('throws', () => Promise.reject(error), options)).rejects.toBe(error)
      expect(await two.runOnce('throws', nothing, options)).toMatchObject({ reason: 'taken' })
      expect(await two.runOnce('throws', nothing, { tick: tickAt(1) })).toMatchObject({ ran: true })
    })

    it('skips a tick while the previous one runs', async (test) => {
      const { expect } = test
      const [one, two] = [replica(test).leases, replica(test).leases]
      const job = longJob()
      const first = one.runOnce('overlap', job.run, { tick: tickAt(0) })
      await job.started
      for (const leases of [one, two])
        expect(await leases.runOnce('overlap', nothing, { tick: tickAt(1) })).toMatchObject({ reason: 'overlap' })
      job.end()
      expect(await first).toMatchObject({ ran: true })
    })

    it("runs the latest waiting tick afterwards with onOverlap: 'wait'", async (test) => {
      const { expect } = test
      const [one, two] = [replica(test).leases, replica(test).leases]
      const job = longJob()
      const order: unknown[] = []
      const first = one.runOnce('wait', job.run, { tick: tickAt(0) })
      await job.started
      const [second, third] = [1, 2].map((minute) =>
        two.runOnce('wait', () => order.push(minute), { tick: tickAt(minute), onOverlap: 'wait' }),
      )
      expect(await second).toMatchObject({ reason: 'superseded' })
      order.push('ended')
      job.end()
      await Promise.all([first, third])
      expect(order).toEqual(['ended', 2])
    })

    it('skips the tick of a crashed process, reports it, and runs a later tick', async (test) => {
      const { expect } = test
      const [crashed, other] = [replica(test), replica(test)]
      const job = longJob()
      const first = crashed.leases.runOnce('crash', job.run, { tick: tickAt(0) })
      await job.started
      crashed.disconnect()
      await expect(first).rejects.toMatchObject({ code: 'LOST' })
      const reasonFor = async (minute: number) =>
        (await other.leases.runOnce('crash', nothing, { tick: tickAt(minute) })).reason ?? 'ran'
      expect(await reasonFor(0)).toBe('taken')
      await expect.poll(() => reasonFor(1), { interval: 250 }).toBe('ran')
      expect(other.warnings).toContain('HEARSAY_LEASE_TICK_INTERRUPTED')
    })

    it("lets one other replica complete the tick of a crashed process with onCrash: 'retry'", async (test) => {
      const { expect } = test
      const [crashed, ...others] = [replica(test), replica(test), replica(test)]
      const options: RunOnceOptions = { tick: tickAt(0), onCrash: 'retry' }
      const job = longJob()
      const first = crashed.leases.runOnce('retry', job.run, options)
      await job.started
      const calls = others.map(({ leases }) => leases.runOnce('retry', ({ attempt }) => attempt, options))
      crashed.disconnect()
      await expect(first).rejects.toMatchObject({ code: 'LOST' })
      expect((await Promise.all(calls)).map(({ reason, value }) => reason ?? value).sort()).toEqual([2, 'taken'])
    })

    it('runs the job after a store outage, or rejects if the outage exceeds storeTimeoutMs', async (test) => {
      const { expect } = test
      const { leases, disconnect, reconnect } = replica(test)
      disconnect()
      const patient = leases.runOnce('outage', nothing, { tick: tickAt(0) })
      const hasty = leases.runOnce('outage', nothing, { tick: tickAt(0), storeTimeoutMs: 100 })
      await expect(hasty).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' })
      reconnect()
      expect(await patient).toMatchObject({ ran: true })
    })
  })

  describe.concurrent('leader, watch and run', () => {
    it.for(['break', 'throw'])('a leader loop that ends by %s releases the lease', async (how, test) => {
      const { expect } = test
      const [one, two] = [replica(test).leases, replica(test).leases]
      let signal: AbortSignal | undefined
      const lead = async () => {
        for await (const change of one.leader(`loop-${how}`)) {
          signal = change.signal
          if (how === 'break') break
          throw new Error('a bug in the loop')
        }
      }
      await lead().catch(nothing)
      expect(await two.run(`loop-${how}`, () => signal?.aborted, { waitMs: 3 * durationMs })).toBe(true)
    })

    it('watch() stops reporting a killed holder even if no process is waiting', async (test) => {
      const { expect } = test
      const victim = await startProcess()
      test.onTestFinished(victim.kill)
      const fence = await victim.call('hold', 'watched')
      const heard: LeaseHolder[] = []
      void (async () => {
        for await (const holder of replica(test).leases.watch('watched')) heard.push(holder)
      })()
      // A live holder is reported continuously across its renewals.
      await sleep(1.2 * durationMs)
      expect(heard).toEqual([{ holder: expect.stringMatching(/^released_/), fence }])
      victim.kill()
      await expect.poll(() => heard.slice(1), { timeout: 3 * durationMs }).toEqual([{ holder: undefined, fence }])
      const late = await replica(test).leases.watch('watched').next()
      // etcd deletes the key up to a second after it has expired.
      if (kind !== 'etcd') expect(late.value.holder).toBeUndefined()
    })

    it('a nested run() with the same lease name rejects', async (test) => {
      const { expect } = test
      const { leases } = replica(test)
      const nested = leases.run('nested', () => leases.run('nested', nothing))
      await expect(nested).rejects.toMatchObject({ code: 'DEADLOCK' })
    })
  })

  it.concurrent('a process that loops on short jobs does not starve a waiter', async (test) => {
    const { expect } = test
    const [looper, waiter] = [replica(test).leases, replica(test).leases]
    let isLooping = true
    let jobs = 0
    const loop = (async () => {
      while (isLooping) await looper.run('busy', () => sleep(100).then(() => jobs++))
    })()
    // Measures the wait in the other process's jobs instead of time, which a busy machine would stretch. A turn has
    // three or four jobs.
    const overtaken: number[] = []
    for (let round = 0; round < 6; round++) {
      const former = jobs
      await expect.poll(() => jobs, { interval: 30 }).toBeGreaterThan(former)
      await sleep(30)
      const before = jobs
      overtaken.push(await waiter.run('busy', () => jobs - before, { waitMs: 20_000 }))
    }
    isLooping = false
    await loop
    expect(
      overtaken.reduce((sum, count) => sum + count),
      `${overtaken}`,
    ).toBeLessThanOrEqual(6 * 6)
  })

  describe.concurrent('compatibility with the release', () => {
    it("both versions respect each other's job records and leases, including after a crash", async (test) => {
      const { expect } = test
      const name = 'shared'
      const recent = await startProcess()
      test.onTestFinished(recent.kill)
      const { leases } = replica(test)
      const here = async (minute: number, options = {}) =>
        (await leases.runOnce(name, nothing, { tick: tickAt(minute), ...options })).reason ?? 'ran'
      const there = (minute: number) => recent.call('runTick', name, tickAt(minute).getTime())
      expect([await there(0), await here(0), await here(1), await there(1)]).toEqual(['ran', 'taken', 'ran', 'taken'])

      const job = longJob()
      const running = leases.runOnce(name, job.run, { tick: tickAt(2) })
      await job.started
      expect([await there(3), await recent.call('tryRun', name)]).toEqual(['overlap', 'HELD'])
      job.end()
      await running

      await recent.call('startTick', name, tickAt(4).getTime())
      await expect(leases.run(name, nothing, { waitMs: 0 })).rejects.toMatchObject({ code: 'HELD' })
      recent.kill()
      // The record says that the run did not finish.
      expect([await here(4, { onCrash: 'retry' }), await here(4, { onCrash: 'retry' })]).toEqual(['ran', 'taken'])
    })

    it('both versions exclude each other, fencing tokens increase, and job records are preserved', async (test) => {
      const { expect } = test
      const { leases } = replica(test)
      const terms = [firstTerm]
      const work = async ({ fence }: { fence: number }) => {
        const from = clock()
        await sleep(10)
        terms.push({ fence, from, to: clock() })
      }
      await leases.run('upgraded', async (lease) => {
        expect(await released.call('tryRun', 'upgraded')).toBe('HELD')
        await work(lease)
      })
      await released.call('hold', 'upgraded')
      await expect(leases.run('upgraded', work, { waitMs: 0 })).rejects.toMatchObject({ code: 'HELD' })
      await released.call('release', 'upgraded')
      const rounds = Array.from({ length: 10 }, (_, minute) => tickAt(minute))
      await Promise.all([
        (async () => {
          for (const _ of rounds) terms.push(await released.call('run', 'upgraded'))
        })(),
        (async () => {
          for (const tick of rounds) await leases.runOnce('upgraded', work, { tick })
        })(),
      ])
      terms.push(await released.call('run', 'upgraded'))
      expect(await leases.runOnce('upgraded', work, { tick: tickAt(9) })).toMatchObject({ reason: 'taken' })
      terms.sort((a, b) => a.from - b.from)
      expect(terms).toHaveLength(23)
      const outOfOrder = terms.slice(1).filter(({ from, fence }, i) => from < terms[i]!.to || fence <= terms[i]!.fence)
      expect(outOfOrder).toEqual([])
    })

    it('each version takes over the lease after the other crashes', async (test) => {
      const { expect } = test
      const victim = await startProcess()
      test.onTestFinished(victim.kill)
      const oldFence = await victim.call('hold', 'takeover')
      victim.kill()
      const { leases, disconnect } = replica(test)
      const held = await leases.hold('takeover')
      expect(held.fence).toBeGreaterThan(oldFence)
      disconnect()
      expect(await released.call('hold', 'takeover')).toBeGreaterThan(held.fence)
      expect(held.isHeld).toBe(false)
    })

    it('cleanup of unused names keeps held leases and job records, and fencing tokens still increase', async (test) => {
      const { expect } = test
      const { leases } = replicaOn(backend.openForgetful(), { durationMs })
      test.onTestFinished(() => leases.close())
      const ofOld = (await released.call('run', 'gone-old')).fence
      await released.call('hold', 'kept-held')
      await leases.runOnce('kept-record', nothing, { tick: tickAt(0) })
      const ofNew = await leases.run('gone-new', ({ fence }) => fence)
      // PostgreSQL keeps the last hundred names, and looks for older ones after every hundred releases.
      if (kind === 'PostgreSQL') for (let index = 0; index < 250; index++) await leases.run(`order-${index}`, nothing)
      const stored = async () => (await backend.names()).filter((name) => /^gone-|^kept-held$/.test(name))
      await expect.poll(stored).toEqual(['kept-held'])
      expect((await released.call('run', 'gone-new')).fence).toBeGreaterThan(ofNew)
      expect(await leases.run('gone-old', ({ fence }) => fence)).toBeGreaterThan(ofOld)
      expect(await released.call('isHeld', 'kept-held')).toBe(true)
      expect(await leases.runOnce('kept-record', nothing, { tick: tickAt(0) })).toMatchObject({ reason: 'taken' })
    })
  })
})
