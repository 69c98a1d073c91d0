// Goal: in a ring that other programs share, a node takes over and forgets only hearsay's entries. Method: nodes on a
// memory network, and a separate store in the role of etcd. A bare `Ring` writes entries as dskit and earlier releases
// do.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KvStore } from '@hearsay/kv'
import { Ring, ringDesc } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import { soon, start } from './nodes.ts'

const key = 'collectors/ring'
const elsewhere = '127.0.0.2:9095'
const entryIn = (store: KvStore, id: string) => store.get(key, ringDesc)?.get(id)

async function leaveUnmarkedEntry(store: KvStore, id: string, address: string) {
  const ring = new Ring({ key, store, instance: { id, address } })
  await ring.join({ tokens: 4 })
  await ring.close()
  return entryIn(store, id)!
}

async function setUp() {
  const ringStore = new KvStore()
  const transport = memoryNetwork()
  return { ringStore, transport, node: await start({ name: 'host', transport, ringStore }) }
}

describe('a join with the default instance id', () => {
  it.each(['basic', 'classic'] as const)("does not take over another program's entry (%s)", async (lifecycler) => {
    const { node, ringStore } = await setUp()
    const theirs = await leaveUnmarkedEntry(ringStore, 'host', elsewhere)
    await expect(node.ring(key).join({ lifecycler })).rejects.toMatchObject({
      code: 'INSTANCE_ID_TAKEN',
      message: expect.stringContaining(elsewhere),
    })
    await node.leave()
    expect(entryIn(ringStore, 'host')).toEqual(theirs)
  })

  it.each(['same address', 'saved tokens', 'marker', 'explicit id'])(
    'takes over its own previous entry, recognized by: %s',
    async (proof) => {
      const { node, ringStore } = await setUp()
      const folder = mkdtempSync(join(tmpdir(), 'shared-rings-'))
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
      const tokensFile = join(folder, 'tokens.json')
      if (proof === 'marker') {
        const earlier = await start({ name: 'host', transport: memoryNetwork(), ringStore })
        await earlier.ring(key, { address: elsewhere }).join({ tokens: 4 })
        await earlier.close()
      } else await leaveUnmarkedEntry(ringStore, 'host', proof === 'same address' ? '127.0.0.3:9095' : elsewhere)
      const { tokens } = entryIn(ringStore, 'host')!
      if (proof === 'saved tokens') writeFileSync(tokensFile, JSON.stringify({ tokens: [...tokens] }))
      const instanceId = proof === 'explicit id' ? 'host' : undefined
      await node.ring(key, { address: '127.0.0.3:9095', tokensFile, instanceId }).join({ tokens: 4 })
      expect(entryIn(ringStore, 'host')).toMatchObject({ addr: '127.0.0.3:9095', tokens })
      await node.close()
    },
  )

  it('takes over any entry with that id if the ring is gossiped and all members run hearsay', async () => {
    const node = await start({ name: 'host', profile: 'mimir', bindAddress: '127.0.0.1', bindPort: 0 })
    const { tokens } = await leaveUnmarkedEntry(node.kv, 'host', elsewhere)
    await node.ring(key).join({ tokens: 4 })
    expect(entryIn(node.kv, 'host')).toMatchObject({ addr: node.address, tokens })
  })
})

describe('auto-forget', () => {
  it('removes an entry of unknown origin only if its id and address match those of a hearsay member', async () => {
    const { node, ringStore, transport } = await setUp()
    const old = await start({ name: 'old-0123abcd', transport, join: [node.address] })
    const neighbour = await start({ name: 'server', transport, join: [node.address] })
    await soon(() => expect(node.members()).toHaveLength(3))
    const addresses = { old: old.address, server: neighbour.address.replace(/\d+$/, '9095'), successor: old.address }
    await Promise.all([old.close(), neighbour.close()])
    for (const [id, address] of Object.entries(addresses)) await leaveUnmarkedEntry(ringStore, id, address)
    const ring = node.ring(key, { heartbeatTimeoutMs: 20 })
    // Keep one instance alive, because nothing is removed while all other instances are unhealthy.
    const living = new Ring({ key, store: ringStore, instance: { id: 'living', address: elsewhere } })
    onTestFinished(() => living.close())
    await Promise.all([living.join(), ring.join()])
    const ids = () => ring.instances().map(({ id }) => id)
    await soon(() => expect(ids()).toEqual(['host', 'living', 'server', 'successor']))
  })
})
