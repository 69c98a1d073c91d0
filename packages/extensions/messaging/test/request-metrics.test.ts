// Goal: requests are counted and timed by name on both sides, and no caller can make the number of names grow without
// bound. Method: members in memory with a clock that only the handlers advance.
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { MessagingCore } from '../src/calls/core.ts'
import type { RequestMetrics } from '../src/index.ts'
import { nodeSystem } from '../src/system.ts'
import { MAX_MEASURED_REQUEST_NAMES } from '../src/telemetry/request-metrics.ts'
import { Members, text } from './members.ts'

let members: Members
let a: MessagingCore
let b: MessagingCore
let nowMs: number
beforeEach(() => {
  nowMs = 0
  const system = { ...nodeSystem, now: () => nowMs }
  members = new Members()
  a = members.add('a', { system })
  b = members.add('b', { system })
})
afterEach(() => members.close())

const counts = (all: ReadonlyMap<string, RequestMetrics>) =>
  Object.fromEntries(Array.from(all, ([name, { count, errors }]) => [name, [count, errors]]))
const ask = (name: string, value = '') => a.request('b', name, text(value)).catch(() => {})

it('request durations are counted in cumulative buckets with inclusive bounds', async () => {
  b.handle('work', async (body) => {
    await Promise.resolve()
    nowMs += Number(Buffer.from(body.bytes).toString())
    return body
  })
  for (const durationMs of [1, 2, 200]) await ask('work', String(durationMs))
  for (const all of [a.metrics().sentByName, b.metrics().handledByName]) {
    const { bucketsS, buckets, count, sumSeconds } = all.get('work')!
    const upTo = (bound: number) => buckets[bucketsS.indexOf(bound)]
    expect([0.0005, 0.001, 0.0025, 0.1, 0.25, 30].map(upTo)).toEqual([0, 1, 2, 2, 3, 3])
    expect([count, sumSeconds, buckets.length]).toEqual([3, 0.203, bucketsS.length])
  }
})

it("a handler's duration excludes other work in its batch and between batches", async () => {
  const system = { ...nodeSystem, now: () => nowMs }
  const spend = <T>(durationMs: number, result: T): T => {
    nowMs += durationMs
    return result
  }
  const c = members.add('c', { system, onMessages: () => spend(1000, undefined) })
  c.handle('sync', (body) => spend(1, body))
  c.handle('async', async (body) => spend(1000, body))
  c.handle('nested', async (body) => spend(1000, c.request('c', 'sync', body)))
  const sync = () => a.request('c', 'sync', text(''))
  await sync()
  nowMs += 1000
  await Promise.all([
    sync(),
    sync(),
    a.send('c', text('x')),
    sync(),
    a.request('c', 'async', text('')),
    sync(),
    a.request('c', 'nested', text('')),
    sync(),
  ])
  expect(c.metrics().handledByName.get('sync')).toMatchObject({ count: 7, sumSeconds: 0.007 })
})

it('each request outcome is counted once in the metrics', async () => {
  b.handle('fine', (body) => body)
  b.handle('throws', () => expect.fail())
  b.handle('rejects', async () => expect.fail())
  b.handle('slow', (_body, { signal }) => new Promise((_, reject) => (signal.onabort = () => reject(signal.reason))))
  for (const name of ['fine', 'throws', 'rejects', 'missing']) await ask(name)
  await a.notify('b', 'fine', text(''))
  await b.request('b', 'fine', text(''))
  await a.request('b', 'fine', text(''), { signal: AbortSignal.abort() }).catch(() => {})
  await a.request('b', 'slow', text(''), { timeoutMs: 1 }).catch(() => {})
  const failed = { throws: [1, 1], rejects: [1, 1], slow: [1, 1] }
  expect(counts(a.metrics().sentByName)).toEqual({ fine: [2, 1], ...failed, missing: [1, 1] })
  await expect.poll(() => counts(b.metrics().handledByName)).toEqual({ fine: [3, 0], ...failed, _OTHER: [1, 1] })
})

it('request names above the limit share the _OTHER entry, and earlier names keep their own', async () => {
  const names = Array.from({ length: MAX_MEASURED_REQUEST_NAMES + 5 }, (_, at) => `name-${at}`)
  for (const name of names) b.handle(name, (body) => body)
  await Promise.all([...names, 'name-0'].map((name) => ask(name)))
  for (const all of [a.metrics().sentByName, b.metrics().handledByName]) {
    expect(all.size).toBe(MAX_MEASURED_REQUEST_NAMES + 1)
    expect(counts(all)).toMatchObject({ 'name-0': [2, 0], _OTHER: [5, 0] })
  }
})

it('request names that would collide in UTF-8 share the _OTHER entry', async () => {
  for (const name of ['\ud800', '\ud801', '_OTHER']) await ask(name)
  expect(counts(a.metrics().sentByName)).toEqual({ _OTHER: [3, 3] })
})

it('system requests are not measured', async () => {
  const askSystem = () =>
    new Promise((done) => a.ask('b', undefined, text(''), undefined, { answered: done, failed: done }))
  await askSystem()
  b.handleSystem((body) => body)
  await askSystem()
  expect([a.metrics().sentByName.size, b.metrics().handledByName.size]).toEqual([0, 0])
})
