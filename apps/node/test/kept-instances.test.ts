// Goal: `keepOnLeave: true` is refused exactly where a full stop would lose the replicas. Method: nodes on loopback.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createNode, defineRing, memoryNetwork, type NodeOptions } from '../src/index.ts'

const replicated = defineRing('replicated', { replicationFactor: 3 })
const kept = { keepOnLeave: true }

async function start(options: NodeOptions = { bindAddress: '127.0.0.1', bindPort: 0 }) {
  const node = await createNode({ name: 'a', logger: false, ...options })
  onTestFinished(() => node.close())
  return node
}

it('refuses a kept instance with replicas if the store is not saved, and no other instance', async () => {
  const node = await start()
  const refusal = { code: 'OPTION_INVALID', message: expect.stringMatching(/keepOnLeave.*dataDir/) }
  await expect(node.ring(replicated).join(kept)).rejects.toMatchObject(refusal)
  expect(node.ring(replicated).instances()).toEqual([])
  await node.ring(replicated).join({ keepOnLeave: false })
  await node.ring(defineRing('single')).join(kept)
  await node.ring('undefined', { replicationFactor: 3 }).join(kept)
})

it('accepts it with a dataDir, and on a memory network', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'hearsay-kept-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  for (const options of [{ bindAddress: '127.0.0.1', bindPort: 0, dataDir }, { transport: memoryNetwork() }]) {
    const ring = (await start(options)).ring(replicated)
    await ring.join(kept)
    expect(ring.instances()).toHaveLength(1)
  }
})
