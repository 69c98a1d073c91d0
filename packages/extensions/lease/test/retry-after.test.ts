// An overloaded Kubernetes API server. The responses come from a stand-in on loopback, and the timing of retries is
// checked on virtual time. tests/programs/databases has a case with the real server.
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createLeases, kubernetesLeases, type LeaseStore, memoryLeases } from '../src/index.ts'
import { RetryAfterError, retryAfterMs } from '../src/retry-after.ts'

const { signal } = new AbortController()

describe('the Kubernetes store', () => {
  async function storeOf(listener: RequestListener): Promise<LeaseStore> {
    const server = createServer(listener).listen(0, '127.0.0.1')
    await once(server, 'listening')
    onTestFinished(() => server.close().closeAllConnections())
    return kubernetesLeases({
      getCurrentCluster: () => ({ server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }),
      getCurrentContext: () => '',
      getContextObject: () => null,
      applyToHTTPSOptions() {},
    })
  }
  const status = (retryAfterSeconds: unknown) => ({ kind: 'Status', message: 'busy', details: { retryAfterSeconds } })

  it.each([
    [429, '2', undefined, 2000],
    [503, '2', 5, 2000],
    [504, undefined, 5, 5000],
    [429, '9'.repeat(20), undefined, 60_000],
    [429, 'Fri, 31 Dec 2100 00:00:00 GMT', undefined, 0],
    [429, '-1', -1, 0],
    [500, undefined, '5', 0],
    [400, '2', 2, 0],
  ])('reads %i with the header %s and retryAfterSeconds %j as a delay of %i ms', async (code, header, seconds, ms) => {
    const store = await storeOf((_, response) =>
      response.writeHead(code, header ? { 'retry-after': header } : {}).end(JSON.stringify(status(seconds))),
    )
    for (const request of [store.read({ lease: 'a', signal }), store.watch!('a', () => {}, signal)].map(errorOf)) {
      expect(await request).toMatchObject({ message: `Kubernetes answered ${code}: busy` })
      expect(retryAfterMs(await request)).toBe(ms)
    }
  })

  it('reads the delay in the error event of a watch', async () => {
    const store = await storeOf(({ url }, response) => {
      const list = { metadata: { resourceVersion: '1' }, items: [] }
      response.end(`${JSON.stringify(url!.includes('watch=true') ? { type: 'ERROR', object: status(3) } : list)}\n`)
    })
    expect(retryAfterMs(await errorOf(store.watch!('a', () => {}, signal)))).toBe(3000)
  })
})

const errorOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error) => error)

describe('after a store has demanded a delay', () => {
  type Method = 'acquire' | 'renew' | 'release' | 'read' | 'watch' | 'readRecord'

  /** Returns leases of 10 s whose store rejects the first calls of the given methods, and the times of all calls. */
  function throttled(delayMs: number, rejections: Partial<Record<Method, number>>) {
    vi.useFakeTimers({ now: 0 })
    onTestFinished(() => void vi.useRealTimers())
    const memory = memoryLeases()
    const times: Record<Method, number[]> = { acquire: [], renew: [], release: [], read: [], watch: [], readRecord: [] }
    const methods = (Object.keys(times) as Method[]).map((method) => [
      method,
      async (...args: unknown[]) => {
        if (times[method].push(Date.now()) <= (rejections[method] ?? 0)) throw new RetryAfterError('busy', delayMs)
        return Reflect.apply(memory[method]!, memory, args)
      },
    ])
    const store = { name: 'a store', swapRecord: memory.swapRecord!.bind(memory), ...Object.fromEntries(methods) }
    const system = {
      now: () => Date.now(),
      random: () => 0,
      arm(ms: number, run: () => void) {
        const timer = setTimeout(run, Math.ceil(ms))
        return () => clearTimeout(timer)
      },
    }
    return { leases: createLeases({ store, system, durationMs: 10_000, logger: false }), memory, times }
  }

  /** Advances the clock, and returns the result or the error code of a call with the time at which it settled. */
  async function outcome(call: Promise<unknown>) {
    const settled = call.catch(({ code }) => code).then((result) => [result, Date.now()])
    await vi.advanceTimersByTimeAsync(30_000)
    return settled
  }
  const workFor = (ms: number) => () => new Promise((resolve) => setTimeout(resolve, ms, 'done'))

  it('a contender waits for it', async () => {
    const { leases, times } = throttled(4000, { acquire: 2 })
    expect(await outcome(leases.run('a', () => 'done'))).toEqual(['done', 8000])
    expect(times.acquire).toEqual([0, 4000, 8000])
  })

  it('a contender waits for it even if the lease is freed', async () => {
    const rejections = { acquire: 0 }
    const { leases, memory, times } = throttled(4000, rejections)
    const other = { lease: 'a', holder: 'other', durationMs: 3_600_000, signal }
    await memory.acquire(other)
    const running = leases.run('a', () => 'done')
    await vi.advanceTimersByTimeAsync(1000)
    rejections.acquire = 2
    await memory.release(other)
    await vi.advanceTimersByTimeAsync(1000)
    await memory.acquire(other)
    await memory.release(other)
    expect(await outcome(running)).toEqual(['done', 5000])
    expect(times.acquire).toEqual([0, 1000, 5000])
  })

  it('waitMs, a signal and close() are not delayed, and nothing more is sent', async () => {
    const { leases, times } = throttled(60_000, { acquire: 9 })
    const stop = new AbortController()
    setTimeout(() => stop.abort(), 700)
    const calls = [{ waitMs: 500 }, { signal: stop.signal }, {}].map((options, index) =>
      leases.hold(`lease-${index}`, options).catch(({ code }) => [code, Date.now()]),
    )
    await vi.advanceTimersByTimeAsync(900)
    expect(await outcome(leases.close())).toEqual([undefined, 900])
    expect(await Promise.all(calls)).toEqual([
      ['STORE_UNREACHABLE', 500],
      ['ABORTED', 700],
      ['CLOSED', 900],
    ])
    expect(times).toMatchObject({ acquire: [0, 0, 0], release: [] })
  })

  it('a holder waits for it', async () => {
    const { leases, times } = throttled(2000, { renew: 1 })
    expect(await outcome(leases.run('a', workFor(8500)))).toEqual(['done', 8500])
    expect(times.renew).toEqual([3334, 5334])
  })

  it('a holder keeps its lease if the delay would outlast it', async () => {
    const { leases, times } = throttled(60_000, { renew: 3 })
    expect(await outcome(leases.run('a', workFor(9000)))).toEqual(['done', 9000])
    expect(times.renew).toEqual([3334, 6000, 6250, 6500])
  })

  it('a holder whose renewals all fail loses its lease on time', async () => {
    const { leases, times } = throttled(60_000, { renew: 99 })
    const lost = leases.hold('a').then((held) => once(held.signal, 'abort').then(() => held.signal.reason.code))
    expect(await outcome(lost)).toEqual(['LOST', 8000])
    expect(times.renew.slice(0, 2)).toEqual([3334, 6000])
  })

  it.each([
    [2000, [0, 2000]],
    [3000, [0]],
  ])('a release that is told to wait %i ms is sent at %j', async (delayMs, sent) => {
    const { leases, times } = throttled(delayMs, { release: 1 })
    expect(await outcome(leases.run('a', () => 'done'))).toEqual(['done', sent.at(-1)])
    expect(times.release).toEqual(sent)
  })

  it.each([
    [{ watch: 2, read: 2 }, [0, 4000, 8000], [0, 4000]],
    [{ watch: 1 }, [0, 4000], [0, 1000, 2000, 3000]],
  ])('an observer waits with what was rejected: %j', async (rejections, watch, read) => {
    const { leases, times } = throttled(4000, rejections)
    leases.watch('a')
    await vi.advanceTimersByTimeAsync(20_000)
    await leases.close()
    expect(times).toMatchObject({ watch, read })
  })

  it('an observer waits before it reads a held lease again', async () => {
    const { leases, memory, times } = throttled(4000, { read: 9 })
    await memory.acquire({ lease: 'a', holder: 'other', durationMs: 3_600_000, signal })
    leases.watch('a')
    await vi.advanceTimersByTimeAsync(9500)
    await leases.close()
    expect(times.read).toEqual([1000, 5000, 9000])
  })

  it('runOnce waits for it, but only until storeTimeoutMs', async () => {
    const { leases, times } = throttled(4000, { readRecord: 9 })
    const running = leases.runOnce('a', () => {}, { tick: new Date(0), storeTimeoutMs: 9000 })
    expect(await outcome(running)).toEqual(['STORE_UNREACHABLE', 9000])
    expect(times.readRecord).toEqual([0, 4000, 8000, 9000])
  })
})
