// Tests the memory of a large ring, and the work that it reuses. `npm run bench` measures the times.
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
const largeRing = () => RingDesc.of(Array.from({ length: 1000 }, (_, index) => instance(index)))
const large = largeRing()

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
    view.get({ token: 1 })
    view.shard('tenant-1', 30).get({ token: 1 })
    view.ownership()
    const own = (bytesInUse() - before) / view.tokenCount
    const inEntries = 4
    expect(own + inEntries).toBeLessThanOrEqual(16)
    // Sanity check of the measurement: a token and its owner take eight bytes.
    expect(own).toBeGreaterThan(8)
    expect(view.tokenCount).toBe(512_000)
  })

  it('is updated for one instance without sorting the tokens of the others again', () => {
    const ring = largeRing()
    const first = new RingView(ring, now, options)
    // Indexes are lazy, so a lookup forces them to be built.
    first.get({ token: 1 })
    const next = ring.with([instance(500)])
    const owners = [...next].map(([id, { tokens }]) => ({ id, token: tokens[0]! }))
    // A view that read these lists again would lose their tokens.
    for (const [id, { tokens }] of next) if (id !== 'instance-500') tokens.fill(0)
    const view = new RingView(next, now, options, first)
    expect(owners.map(({ token }) => ({ id: view.owner({ token: token - 1 })?.instance.id, token }))).toEqual(owners)
    expect(view.tokenCount).toBe(512_000)
  })

  it.each([3, 900])('returns the cached shard of %i instances', (size) => {
    const view = new RingView(large, now, options)
    expect(view.shard('tenant-1', size)).toBe(view.shard('tenant-1', size))
  })
})
