// Tests that the routes of a large ring spread their work over turns of the event loop, or skip the tokens.
import { InstanceDesc, RingDesc, ringDesc } from '@hearsay/ring'
import { expect, it, onTestFinished, vi } from 'vitest'
import { MAX_STEPS_PER_TURN } from '../src/pace.ts'
import { setUp } from './fake-node.ts'
import { keyOf, Work } from './work.ts'

const INSTANCES = 4 * MAX_STEPS_PER_TURN
const TOKENS = 4

async function withLargeRing() {
  const { call, node } = setUp()
  const timestamp = Math.floor(Date.now() / 1000)
  const entries = Array.from({ length: INSTANCES }, (_, index) => {
    const tokens = Uint32Array.from({ length: TOKENS }, (_, at) => at * INSTANCES + index)
    return [`ingester-${index}`, new InstanceDesc({ timestamp, tokens })] as const
  })
  await node.kv.mergeIn('ring', ringDesc, RingDesc.of(entries))
  node.ring('ring').view().ownership()

  const copiedTokens = new Work()
  const spy = vi.spyOn(Object.getPrototypeOf(Uint32Array.prototype), Symbol.iterator as never)
  spy.mockImplementation(function (this: Uint32Array) {
    if (this instanceof Uint32Array) copiedTokens.add(this.length)
    return this.values()
  } as never)
  onTestFinished(() => spy.mockRestore())
  return { call, copiedTokens }
}

it.each([
  ['/api/v1/rings/ring', 'instances'],
  ['/rings/ring', 'shards'],
])('%s lists the tokens over several turns', async (path, field) => {
  const { call, copiedTokens } = await withLargeRing()
  const response = await call(path, { headers: { accept: 'application/json' } })
  const listed = ((await response.json()) as Record<string, { tokens: number[] }[]>)[field]!
  expect(new Set(listed.flatMap(({ tokens }) => tokens)).size).toBe(INSTANCES * TOKENS)
  expect(copiedTokens.mostInOneTurn).toBeLessThan((INSTANCES * TOKENS) / 2)
})

it('the ring page copies no tokens', async () => {
  const { call, copiedTokens } = await withLargeRing()
  expect(await (await call('/rings/ring')).text()).toContain(`ingester-${INSTANCES - 1}`)
  expect(copiedTokens.total).toBeLessThan(INSTANCES)
})

it('many rings are listed over several turns', async () => {
  const { call, node } = setUp()
  const keys = Array.from({ length: 4 * MAX_STEPS_PER_TURN }, (_, index) => keyOf(index))
  const entry = new InstanceDesc({ timestamp: Math.floor(Date.now() / 1000), tokens: Uint32Array.of(1) })
  for (const key of keys) await node.kv.mergeIn(key, ringDesc, RingDesc.single('ingester', entry))
  const reads = new Work()
  const ring = node.ring.bind(node)
  node.ring = (key) => {
    reads.add()
    return ring(key)
  }
  const response = await call('/api/v1/rings')
  expect(await response.json()).toEqual({
    partitionRings: [],
    rings: keys.map((key) => expect.objectContaining({ key, instances: 1 })),
  })
  expect(reads.mostInOneTurn).toBeLessThan(3 * MAX_STEPS_PER_TURN)
})
