// Goal: released members take part in comparing clocks, or are unaffected. Method: their real code, on an in-memory
// network.

import { nodeSystem } from '@hearsay/membership'
import { createNode, type HearsayNode, memoryNetwork, register } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

const patience = { timeout: 60_000 }

it.each([RELEASE])(
  'a member of %s receives no frame that it cannot read, and is not reported for clock skew',
  async (release) => {
    const released = await importReleased<{ createNode: typeof createNode; register: typeof register }>(release, 'node')
    const transport = memoryNetwork()
    const noticed: unknown[] = []
    const warn = (_: string, fields?: object) => void noticed.push(fields)
    const old = await released.createNode({
      name: 'old',
      transport,
      logger: { debug() {}, info() {}, warn, error: warn },
    })
    onTestFinished(() => old.close())
    let aheadMs = 0
    const nodes: HearsayNode[] = []
    for (const name of ['a', 'b', 'c']) {
      const system = { ...nodeSystem(), wallNow: () => Date.now() + (name === 'c' ? aheadMs : 0) }
      const node = await createNode({ name, transport, join: [old.address], system, logger: false })
      onTestFinished(() => node.close())
      nodes.push(node)
    }
    aheadMs = 60_000
    const named = () => nodes.map((node) => [...node.metrics().messaging.clockSkewsMs!.keys()])
    await expect.poll(named, patience).toEqual([['c'], ['c'], ['c']])

    await nodes[0]!.kv.update('flag', register, (flag) => flag.set(true))
    await expect.poll(() => old.kv.get('flag', released.register)?.value, patience).toBe(true)
    const expected = [{ code: 'HEARSAY_CLOCK_SKEW', member: 'c' }]
    await expect.poll(() => noticed, patience).toMatchObject(expected)
    expect([...old.metrics().messaging.drops]).toEqual([])
  },
  120_000,
)
