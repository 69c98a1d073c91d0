// Goal: `ring.request` works in both directions between today's members and released ones, which know no ring keys. Method: their real code, on a
// network in memory. Release 607bccd has no requests.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { importReleased } from './sources.ts'

it.each(['46ded5b', 'addca39'] as const)(
  'a member of %s sends and handles the requests of a ring',
  async (release) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const old = await createOld({ name: 'old', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => old.close())
    const node = await createNode({ name: 'new', join: [old.address], transport: network.transport('10.0.0.2:7946') })
    onTestFinished(() => node.close())
    for (const [caller, owner] of [
      [node, old],
      [old, node],
    ] as const) {
      owner.handle<Uint8Array>('size', ({ length }, { headers }) => [owner.name, length, { ...headers }])
      await owner.ring(owner.name).join({ tokens: 1 })
      const ring = caller.ring(owner.name)
      await expect.poll(() => ring.owner('key'), { timeout: 60_000 }).toBeDefined()
      // The large request is chunked.
      for (const size of [1, 200_000, 2])
        expect(await ring.request('key', 'size', new Uint8Array(size))).toEqual([owner.name, size, {}])
      if (release === '46ded5b') continue
      const headers = { tenant: 'acme' }
      for (const size of [1, 200_000])
        expect(await ring.request('key', 'size', new Uint8Array(size), { headers })).toEqual([
          owner.name,
          size,
          headers,
        ])
    }
    expect([...old.metrics().messaging.drops.keys()].filter((reason) => reason.includes('frame'))).toEqual([])
  },
  200_000,
)
