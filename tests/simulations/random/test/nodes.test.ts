// Goal: `createNode` runs deterministically on simulated hosts, and the ledger detects incorrect deliveries.
import { createNode, register } from '@hearsay/node'
import { World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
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
    const host = new Hosts(world).add()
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

  it('restore a whole save after a crash at each step of patching a large snapshot', async () => {
    const world = new World()
    const host = new Hosts(world).add()
    const keys = Array.from({ length: 20 }, (_, at) => `key-${at}`)
    const restored: string[] = []
    // A patched save begins by opening the spare copy for writing. Each disk operation takes 0.125 ms.
    for (let steps = 0; restored.at(-1) !== 'third,third' && steps < 50; steps++) {
      const options = { name: 'one', dataDir: `/data-${steps}`, snapshotIntervalMs: 100 }
      const process = host.spawn()
      const { disk } = process.options.system
      const { open } = disk
      let patchCount = 0
      disk.open = (path, flags) => {
        if (path.includes('.spare') && flags === 'r+' && ++patchCount === 2)
          process.options.system.arm(steps * 0.125, () => process.crash())
        return open(path, flags)
      }
      const { kv } = await world.finish(createNode({ ...process.options, ...options }))
      for (const [value, count] of [
        ['first', 20],
        ['second', 3],
        ['third', 2],
      ] as const) {
        for (const key of keys.slice(0, count)) void kv.update(key, register, (state) => state.set(value.padEnd(4096)))
        await world.advance(250)
      }
      expect(process.state).toBe('crashed')
      const next = host.spawn()
      const node = await world.finish(createNode({ ...next.options, ...options }))
      const values = keys.map((key) => node.kv.get(key, register<string>())?.value?.trim())
      expect(values.slice(2)).toEqual(['second', ...Array(17).fill('first')])
      restored.push(values.slice(0, 2).join())
      next.crash()
    }
    expect([...new Set(restored)]).toEqual(['second,second', 'third,third'])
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
