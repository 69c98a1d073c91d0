// Goal: `await using` leaves the cluster within its timeout. Method: nodes on a memory network, with fake timers for
// the cases that reach the timeout.
import { register } from '@hearsay/kv'
import { nodeSystem } from '@hearsay/membership'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import type { NodeOptions } from '../src/options.ts'
import { soon, start, statuses } from './nodes.ts'

const text = register<string>()
const hang = () => new Promise<never>(() => {})

async function pair(options: NodeOptions = {}) {
  const transport = memoryNetwork()
  const codes: unknown[] = []
  const warn = (_: string, fields?: { code?: unknown }) => void codes.push(fields?.code)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const server = await start({ name: 'server', transport })
  const job = await start({ name: 'job', transport, join: [server.address], logger, ...options })
  return { server, job, codes }
}

describe('disposing of a node', () => {
  it('keeps its last write, and removes it from the cluster and from its rings', async () => {
    const { server, job, codes } = await pair()
    {
      await using node = job
      await node.ring('jobs').join()
      await node.kv.update('result', text, (old) => old.set('done'))
    }
    expect(server.kv.get('result', text)?.value).toBe('done')
    await soon(() => expect(statuses(server).job).toBe('left'))
    expect([server.ring('jobs').owner('key'), codes]).toEqual([undefined, []])
    await expect(job.send('server', 1)).rejects.toMatchObject({ code: 'CLOSED' })
  })

  it.each(['leave', 'close', Symbol.asyncDispose] as const)('does nothing after %s', async (method) => {
    const { job, codes } = await pair()
    await job[method]()
    await job[Symbol.asyncDispose]()
    expect(codes).toEqual([])
  })

  it('leaves after a ring was disposed', async () => {
    const { server, job, codes } = await pair()
    {
      await using node = job
      await using ring = node.ring('jobs')
      await ring.join()
    }
    await soon(() => expect(statuses(server).job).toBe('left'))
    expect(codes).toEqual([])
  })

  it('logs a failure to leave a ring, and still leaves the cluster', async () => {
    const { server, job, codes } = await pair()
    // A stand-in for an unreachable ring store.
    vi.spyOn(job.ring('jobs'), 'leave').mockRejectedValue(new Error('the store is unreachable'))
    await job[Symbol.asyncDispose]()
    await soon(() => expect(statuses(server).job).toBe('left'))
    expect(codes).toEqual(['HEARSAY_DISPOSE_FAILED'])
  })

  it('closes, and throws if its writes have reached no seed', async () => {
    const job = await start({ name: 'job', transport: memoryNetwork(), join: ['10.0.9.9:7946'] })
    await job.kv.update('result', text, (old) => old.set('done'))
    await expect(job[Symbol.asyncDispose]()).rejects.toMatchObject({ code: 'WRITES_UNCONFIRMED' })
    expect(job.kv.closing.aborted).toBe(true)
  })

  it('does not wait for the handler that awaits it', async () => {
    const { server, job, codes } = await pair()
    job.handle('stop', async () => {
      await using _node = job
    })
    await server.notify('job', 'stop')
    await soon(() => expect(statuses(server).job).toBe('left'))
    await job.leave()
    expect(codes).toEqual([])
  })

  it('only closes with an injected system', async () => {
    const { server, job } = await pair({ system: nodeSystem() })
    await job[Symbol.asyncDispose]()
    await soon(() => expect(statuses(server).job).toBe('dead'))
  })

  const hangInHandler = async (job: HearsayNode, server: HearsayNode) => {
    job.handle('hang', hang)
    await server.notify('job', 'hang')
  }
  const obstacles: [string, (job: HearsayNode, server: HearsayNode) => Promise<unknown>][] = [
    ['a handler hangs', hangInHandler],
    ['a ring hook hangs', (job) => job.ring('jobs').join({ onLeaving: hang })],
    ['a ring has a long final sleep', (job) => job.ring('jobs').join({ finalSleepMs: 60_000 })],
    [
      'a leave without a timeout is in progress',
      async (job, server) => {
        await hangInHandler(job, server)
        void job.leave()
      },
    ],
  ]

  it.each(obstacles)('keeps the write and ends after 5 s if %s', async (_, obstruct) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] })
    onTestFinished(() => void vi.useRealTimers())
    const advanceUntil = async <T>(work: Promise<T>): Promise<T> => {
      let isSettled = false
      const result = work.finally(() => {
        isSettled = true
      })
      while (!isSettled) await vi.advanceTimersByTimeAsync(20)
      return result
    }
    const { server, job } = await advanceUntil(pair())
    await advanceUntil(obstruct(job, server))
    await job.kv.update('result', text, (old) => old.set('done'))
    const startMs = performance.now()
    await advanceUntil(job[Symbol.asyncDispose]())
    expect(performance.now() - startMs).toBeLessThan(5200)
    await vi.advanceTimersByTimeAsync(100)
    expect([server.kv.get('result', text)?.value, statuses(server).job]).toEqual(['done', 'left'])
  })
})
