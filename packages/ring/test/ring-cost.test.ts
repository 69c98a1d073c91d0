// Tests the memory and CPU cost of a large ring. Times are compared with a baseline operation, never with an absolute
// limit.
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
/** Returns the next of a sequence of unique pseudo-random 32-bit numbers (a full cycle modulo 2^32). */
function nextToken(): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
  return state
}
const instance = (index: number): [string, InstanceDesc] => {
  const tokens = Uint32Array.from({ length: 512 }, nextToken).sort()
  return [`instance-${index}`, new InstanceDesc({ timestamp: 1000, zone: `zone-${index % 3}`, tokens })]
}
const large = RingDesc.of(Array.from({ length: 1000 }, (_, index) => instance(index)))

/** Returns the CPU time of one run, in microseconds. */
function timeOf(act: () => unknown): number {
  const started = process.cpuUsage()
  act()
  const { user, system } = process.cpuUsage(started)
  return user + system
}

/**
 * Returns the cost of `act` relative to `other`. Runs alternate and the fastest counts, to discount other load on the
 * machine.
 */
function costBeside(act: () => unknown, other: () => unknown, goes = 25): number {
  const pairs = Array.from({ length: goes }, () => [timeOf(act), timeOf(other)] as const)
  return Math.min(...pairs.map(([time]) => time)) / Math.min(...pairs.map(([, time]) => time))
}

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

/** Returns the reachable off-heap bytes, which is where tokens are stored. */
function bytesInUse(): number {
  // Collects twice, because memory found by the first collection is released only during the second.
  for (let run = 0; run < 2; run++) collectGarbage()
  return process.memoryUsage().arrayBuffers
}

describe('a ring of 1,000 instances with 512 tokens each', () => {
  it('uses at most 16 bytes per token, including the entries', () => {
    const before = bytesInUse()
    const view = new RingView(large, now, options)
    view.get(1)
    view.shard('tenant-1', 30).get(1)
    view.ownership()
    const own = (bytesInUse() - before) / view.tokenCount
    const inEntries = 4
    expect(own + inEntries).toBeLessThanOrEqual(16)
    // Sanity check of the measurement: a token and its owner take eight bytes.
    expect(own).toBeGreaterThan(8)
    expect(view.tokenCount).toBe(512_000)
  })

  it('is updated for one instance in at most a fifth of the time that it takes to build', () => {
    const first = new RingView(large, now, options)
    // Indexes are lazy, so a lookup forces them to be built.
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
    // The slower warm-up runs do not count.
    expect(costBeside(again(900), again(3))).toBeLessThan(4)
  })
})
