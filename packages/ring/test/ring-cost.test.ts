// Memory and time of a large ring. Times are compared with that of the same work in full, never with a limit.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { at } from './rings.ts'

const now = at(1000)
const options = { zoneAwareness: true }

let state = 1
/** The next of many numbers of 32 bits that look random and never come twice (a full cycle modulo 2^32). */
function nextToken(): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
  return state
}
const instance = (index: number): [string, InstanceDesc] => {
  const tokens = Uint32Array.from({ length: 512 }, nextToken).sort()
  return [`instance-${index}`, new InstanceDesc({ timestamp: 1000, zone: `zone-${index % 3}`, tokens })]
}
const large = RingDesc.of(Array.from({ length: 1000 }, (_, index) => instance(index)))

/** Processor time of one go, in microseconds. */
function timeOf(act: () => unknown): number {
  const started = process.cpuUsage()
  act()
  const { user, system } = process.cpuUsage(started)
  return user + system
}

/** What the first costs, measured by the second. The fastest of some goes count, which take turns: others may be at work. */
function costBeside(act: () => unknown, other: () => unknown, goes = 25): number {
  const pairs = Array.from({ length: goes }, () => [timeOf(act), timeOf(other)] as const)
  return Math.min(...pairs.map(([time]) => time)) / Math.min(...pairs.map(([, time]) => time))
}

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

/** Bytes outside of the heap, where tokens are, that something refers to. */
function bytesInUse(): number {
  // Twice: what the first run finds is given back only then.
  for (let run = 0; run < 2; run++) collectGarbage()
  return process.memoryUsage().arrayBuffers
}

describe('a ring of 1,000 instances with 512 tokens each', () => {
  it('takes at most 16 bytes for a token, entries included', () => {
    const before = bytesInUse()
    const view = new RingView(large, now, options)
    view.get(1)
    view.shard('tenant-1', 30).get(1)
    view.ownership()
    const own = (bytesInUse() - before) / view.tokenCount
    const inEntries = 4
    expect(own + inEntries).toBeLessThanOrEqual(16)
    // Measured at all: a token and its owner take eight.
    expect(own).toBeGreaterThan(8)
    expect(view.tokenCount).toBe(512_000)
  })

  it('is updated for one instance in at most a fifth of the time that it takes to build', () => {
    const first = new RingView(large, now, options)
    // A ring that nobody asks anything is worked out when somebody does.
    first.get(1)
    const next = large.with([instance(500)])
    const changing = () => new RingView(next, now, options, first).get(1)
    expect(costBeside(changing, () => new RingView(large, now, options).get(1))).toBeLessThanOrEqual(0.2)
  })

  it('returns a cached shard of 900 instances as fast as one of 3', () => {
    const view = new RingView(large, now, options)
    const again = (size: number) => () => {
      for (let time = 0; time < 50_000; time++) view.shard('tenant-1', size)
    }
    // The first goes are the slower ones, and do not count.
    expect(costBeside(again(900), again(3))).toBeLessThan(4)
  })
})
