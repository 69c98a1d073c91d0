// Goal: only one process at a time works under a lease, and the next takes over quickly, under kills, pauses and
// network cuts. Method: separate processes with real servers, and a resource that all of them write to.
// HEARSAY_LEASES=full takes measurements and regenerates tests/measurements/leases.md.

import { loadavg } from 'node:os'
import { HOST } from '@hearsay/test-kit/processes/programs.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Backend, backends } from '../src/backends.ts'
import { buildHolder, Contest } from '../src/contest.ts'
import { crowd } from '../src/crowd.ts'
import { causeFaults, type Fault, type FaultTimes } from '../src/faults.ts'
import { type LogEntry, problemsOf, type Target } from '../src/holder-log.ts'
import { type Measurement, writePage } from '../src/page.ts'

const isFull = process.env.HEARSAY_LEASES === 'full'
const [durationMs, rounds] = isFull ? [10_000, 2] : [3000, 1]
/** Upper limits of the takeover times, set well above the targets. */
const limits: Readonly<Partial<FaultTimes>> = {
  'given back': durationMs / 2,
  'signal after a stop': durationMs / 2,
  killed: 2.5 * durationMs,
  stopped: 2.5 * durationMs,
  silent: 2.5 * durationMs,
  closed: 2.5 * durationMs,
}
const tooLong = (all: readonly FaultTimes[]): readonly string[] =>
  Object.entries(limits).flatMap(([fault, limitMs]) => {
    const worstMs = Math.max(...all.map((times) => times[fault as Fault]))
    return worstMs < limitMs ? [] : [`${fault}: ${worstMs} ms`]
  })
const [load] = loadavg()
const results = new Map<string, Measurement>()
const kinds = Object.keys(backends) as Target['kind'][]

beforeAll(buildHolder)
afterAll(() => {
  if (isFull && results.size === kinds.length) writePage(results, durationMs, load!)
})

// For measurements, the stores are tested sequentially.
const describeStores = isFull ? describe : describe.concurrent
describeStores.each(kinds)('%s', (kind) => {
  let backend: Backend
  beforeAll(async () => {
    backend = await backends[kind](durationMs)
  })
  afterAll(() => backend.stop())

  it('grants a lease to one holder at a time under every injected fault, and hands it over promptly', {
    timeout: isFull ? 480_000 : 300_000,
  }, async () => {
    const targetOf = (port: number): Target => ({ kind, host: HOST, port, durationMs, ...backend.targetOf(port) })
    const contest = new Contest(backend.port, targetOf)
    const all: FaultTimes[] = []
    try {
      await Promise.all([contest.add(), contest.add(), contest.add()])
      while (all.length < rounds) all.push(await causeFaults(contest, backend, durationMs))
    } finally {
      await contest.close()
    }
    expect(problemsOf(contest.log)).toEqual([])
    if (isFull) console.log(kind, all)
    expect(tooLong(all)).toEqual([])
    if (!isFull) return
    const { requestsPerSecond, bestHandOverMs } = await crowd(backend.open, backend.count, {
      durationMs,
      observeMs: 30_000,
    })
    results.set(kind, { rounds: all, requestsPerSecond, crowdHandOverMs: bestHandOverMs })
    console.log(kind, JSON.stringify(results.get(kind)))
  })
})

describe('the holder log check', () => {
  const entry = (member: number, kind: LogEntry['kind'], fence: number, at: number, isHeld = true): LogEntry => ({
    member,
    kind,
    fence,
    at,
    isHeld,
    isAccepted: true,
  })

  it('detects overlapping holders and non-increasing fences', () => {
    const log = [entry(1, 'begin', 1, 0), entry(1, 'write', 1, 10), entry(2, 'begin', 2, 20)]
    expect(problemsOf([...log, entry(1, 'write', 1, 30, false)])).toEqual([])
    expect(problemsOf([...log, entry(1, 'write', 1, 30)])).toHaveLength(1)
    expect(problemsOf([...log, entry(3, 'begin', 2, 30)])).toHaveLength(1)
  })
})
