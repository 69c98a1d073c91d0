// Goal: members join a node with 22,000 ordinary values over a link of 5 Mbit/s, a Go member within its default 10 s.
// Method: a proxy on loopback that limits what the seed sends. The state has about 7 MB before compression.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineKey, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { expect, it, onTestFinished } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { ourNode, statusOf } from '../src/our-node.ts'

const VALUES = 22_000
const BYTES_PER_MS = 5000 / 8

async function* throttle(chunks: AsyncIterable<Buffer>, bytesPerMs: number): AsyncGenerator<Buffer> {
  let freeAtMs: number | undefined
  for await (const chunk of chunks) {
    freeAtMs = (freeAtMs ?? performance.now()) + chunk.length / bytesPerMs
    await sleep(Math.max(0, freeAtMs - performance.now()))
    yield chunk
  }
}

/** Returns an address that leads to the node over a slow link. */
async function slowLinkTo({ address }: HearsayNode, bytesPerMs = BYTES_PER_MS): Promise<string> {
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    const seed = connect({ host: '127.0.0.1', port: Number(address.split(':')[1]), allowHalfOpen: true })
    client.on('error', () => seed.destroy()).pipe(seed)
    pipeline(
      seed,
      (chunks: AsyncIterable<Buffer>) => throttle(chunks, bytesPerMs),
      client,
      () => {},
    )
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`
}

async function seedWithStore(options: NodeOptions = {}): Promise<HearsayNode> {
  const seed = await ourNode('seed', options)
  const note = 'Ships within three working days, and can be returned within thirty.'
  for (let id = 0; id < VALUES; id++) {
    const user = { id, session: randomUUID(), email: `user${id}@example.com`, roles: ['reader', 'writer'], note }
    await seed.kv.key(defineKey(`users/${id}`)).set({ ...user, createdAt: new Date(1.7e12 + id * 977).toISOString() })
  }
  return seed
}

it('a Go member joins a store that begins with a large deletion log', async () => {
  await using seed = await seedWithStore()
  for (let id = 0; id < 4000; id++) {
    await seed.kv.key(defineKey(`gone/${id}`)).set(id)
    await seed.kv.delete(`gone/${id}`)
  }
  await using go = await MemberlistPeer.start({ name: 'go', tcpTimeoutMs: 10_000 })
  await go.join(await slowLinkTo(seed))
  expect(statusOf(seed, 'go')).toBe('alive')
  expect((await go.members()).map(({ name }) => name).sort()).toEqual(['go', 'seed'])
})

it('createNode resolves with every key of an encrypted state that outlasts joinTimeoutMs', async () => {
  const encryptionKeys = [new Uint8Array(32).fill(7)]
  await using seed = await seedWithStore({ encryptionKeys })
  // The reply must begin within the timeout, and a busy machine needs over a second to encode and compress it.
  const joinTimeoutMs = 5000
  const join = [await slowLinkTo(seed, BYTES_PER_MS / 3)]
  const startedAtMs = performance.now()
  await using joiner = await ourNode('joiner', { encryptionKeys, join, joinTimeoutMs })
  expect(performance.now() - startedAtMs).toBeGreaterThan(joinTimeoutMs)
  expect(joiner.kv.keys()).toHaveLength(VALUES)
})
