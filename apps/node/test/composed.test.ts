// Goal: a member composed with `replicate` and `MemberRings` behaves like a node. Method: members on a memory network.
import { KvStore, register, replicate } from '@hearsay/kv'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { MemberRings } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createNode } from '../src/index.ts'

const text = register<string>()
const tuning = { gossip: { intervalMs: 10 } }

function cluster(hasMessaging = true) {
  const transport = memoryNetwork()
  const warnings: unknown[] = []
  const warn = (_: string, fields?: { code?: unknown }) => void warnings.push(fields?.code)
  const logger = { debug() {}, info() {}, warn, error: warn }
  const parts = (name = 'a') => {
    const memberlist = new Memberlist({ name, transport, logger, tuning })
    const messaging = hasMessaging ? new Messaging(memberlist) : undefined
    const store = new KvStore({ logger })
    onTestFinished(async () => {
      for (const part of [store, messaging, memberlist]) await part?.close()
    })
    return { memberlist, messaging, store }
  }
  const start = async (name: string, seeds: string[] = []) => {
    const { memberlist, messaging, store } = parts(name)
    const replication = replicate(store, { memberlist, messaging })
    const rings = new MemberRings({ memberlist, store, messaging, logger })
    onTestFinished(() => rings.close())
    await memberlist.start()
    await memberlist.join(seeds)
    await replication.ready()
    return { memberlist, messaging, store, replication, rings, seeds: [memberlist.address] }
  }
  return { start, warnings, node: (join: string[]) => createNode({ transport, logger, tuning, join }) }
}

const write = (store: KvStore, count: number) =>
  Promise.all(
    Array.from({ length: count }, (_, key) => store.update(`k${key}`, text, (old) => old.set('x'.repeat(500)))),
  )

describe.each([
  ['with messaging', true],
  ['without messaging', false],
])('a composed member %s', (_, hasMessaging) => {
  it('passes only application messages to its listeners, from members and nodes', async () => {
    const { start, node, warnings } = cluster(hasMessaging)
    const a = await start('a')
    const b = await start('b', a.seeds)
    await using c = await node(a.seeds)
    const heard: number[] = []
    a.memberlist.on('message', ({ payload }) => heard.push(...payload))
    await write(b.store, 5)
    await b.memberlist.send('a', Uint8Array.of(1))
    await c.send('a', Uint8Array.of(2))
    await expect.poll(() => [a.store.keys().length, heard.toSorted()], { timeout: 10_000 }).toEqual([5, [1, 2]])
    expect(warnings).toEqual([])
  })
})

describe('replicate', () => {
  it('keeps messages and handlers in order, and reports a failed notification', async () => {
    const { start, node, warnings } = cluster()
    const a = await start('a')
    await using b = await node(a.seeds)
    const seen: unknown[] = []
    a.memberlist.on('message', ({ data }) => seen.push(data))
    a.messaging!.handle('note', (body) => seen.push(body))
    await b.notify('a', 'missing', 0)
    await Promise.all([b.send('a', 1), b.notify('a', 'note', 2), b.send('a', 3), b.request('a', 'note', 4)])
    expect([seen, warnings]).toEqual([[1, 2, 3, 4], ['HEARSAY_HANDLER_FAILED']])
  })
})

describe('MemberRings', () => {
  it('routes requests to the owner of a key, from and to a node', async () => {
    const { start, node } = cluster()
    const a = await start('a')
    await a.rings.get('jobs').join()
    await using b = await node(a.seeds)
    await b.ring('jobs').join()
    await b.kv.whenPropagated('jobs')
    a.messaging!.handle('who', (body) => ['a', body])
    b.handle('who', (body) => [b.name, body])
    for (const ring of [a.rings.get('jobs'), b.ring('jobs')])
      for (let token = 2 ** 27; token < 2 ** 32; token += 2 ** 27)
        expect(await ring.request({ token }, 'who', token)).toEqual([ring.owner({ token })?.instance.id, token])
  })
})
