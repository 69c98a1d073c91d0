// Goal: `createNode` runs deterministically on simulated hosts, and the ledger detects incorrect deliveries.
import { createNode, register } from '@hearsay/node'
import { Host, World } from '@hearsay/simulator'
import { describe, expect, it } from 'vitest'
import type { NodesCase } from '../src/nodes/case.ts'
import { Ledger } from '../src/nodes/ledger.ts'
import { nodesTrial } from '../src/nodes/trial.ts'

const restart = (seed: number): NodesCase => ({
  seed,
  size: 3,
  hasDataDir: true,
  hasFixedNames: true,
  hasSeedProvider: false,
  maxDelayMs: 5,
  steps: [
    { operation: 'simultaneous-start', replica: 0, share: 0 },
    { operation: 'restart-same-name', replica: 1, share: 0.5 },
  ],
  idlesAtEnd: false,
})

describe('complete nodes on simulated hosts', () => {
  it('behave identically with the same seed, and differently with another seed', async () => {
    const first = await nodesTrial(restart(1))
    expect(first.violations).toEqual([])
    expect(first.counts['acknowledged messages']).toBeGreaterThan(100)
    expect(await nodesTrial(restart(1))).toEqual(first)
    expect((await nodesTrial(restart(2))).digest).not.toBe(first.digest)
  })

  it('restore only the data that was saved before a crash', async () => {
    const world = new World()
    const host = new Host(world, world.network(), '10.0.0.1:7946')
    const text = register<string>()
    const process = host.spawn()
    const before = await world.finish(createNode({ ...process.options, name: 'one', dataDir: '/data' }))
    await world.finish(before.kv.update('key', text, (state) => state.set('saved')))
    await world.advance(6000)
    await world.finish(before.kv.update('key', text, (state) => state.set('unsaved')))
    process.crash()
    await world.advance(6000)
    const next = host.spawn()
    const after = await world.finish(createNode({ ...next.options, name: 'one', dataDir: '/data' }))
    expect(after.kv.get('key', text)?.value).toBe('saved')
    await world.finish(after.close())
    expect(next.resources()).toEqual({ timers: 0, connections: 0, files: 0 })
  })
})

describe('the delivery invariant', () => {
  it.each([
    [[1, 2], undefined],
    [[1, 2, 2], 'message 2 of process 7 to two arrived twice'],
    [[2, 1], 'message 1 of process 7 to two arrived after message 2'],
    [[1], 'message 2 of process 7 to two was acknowledged, but did not arrive'],
  ])('evaluates the arrival order %j of two acknowledged messages', (arrivals, problem) => {
    const ledger = new Ledger(new World())
    for (const number of arrivals) ledger.received({ from: 7, number }, 8, 'two')
    for (const number of [1, 2]) ledger.acknowledged({ from: 7, number }, 'two')
    expect(ledger.takeDeliveryProblem()).toBe(problem)
  })
})
