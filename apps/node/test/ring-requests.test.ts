// Goal: `ring.request` starts a handler only on a member that owns the key in its own view. Method: nodes whose rings
// are in separate stores, so that the test decides when each member sees a ring change.
import { KvStore } from '@hearsay/kv'
import { defineRequest } from '@hearsay/messaging'
import { Ring, ringDesc } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { expect, it, onTestFinished } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import { soon, start } from './nodes.ts'

const refusals = (node: HearsayNode): number => node.metrics().messaging.drops.get('not-owner') ?? 0

async function pair() {
  const transport = memoryNetwork()
  const stores = { a: new KvStore({ types: [ringDesc] }), b: new KvStore({ types: [ringDesc] }) }
  // Probes are effectively disabled, because a member that is suspected on a busy machine would change the outcome.
  const options = { transport, tuning: { probe: { intervalMs: 600_000 } } }
  const a = await start({ ...options, name: 'a', ringStore: stores.a })
  const b = await start({ ...options, name: 'b', ringStore: stores.b, join: [a.address] })
  onTestFinished(async () => void (await Promise.all([stores.a.close(), stores.b.close()])))
  const ran: string[] = []
  for (const node of [a, b])
    node.handle('who', (_, { headers }) => {
      ran.push(node.name)
      return { at: node.name, headers: { ...headers } }
    })
  /** Copies an instance's entry from the store of `b` to that of `a`. */
  const tell = (id = 'b') =>
    stores.a.update('r', ringDesc, (ring) => ring.with([[id, stores.b.get('r', ringDesc)!.get(id)]]))
  return { a, b, stores, ran, tell }
}

it.each([
  ['a small request', 1, {}],
  [
    'a chunked request with the most headers',
    new Uint8Array(100_000),
    Object.fromEntries(Array.from({ length: 32 }, (_, at) => [`h${at}`, 'v'])),
  ],
])('%s is retried until its receiver owns the key', async (_, body, headers) => {
  const { a, b, ran, tell } = await pair()
  await b.ring('r').join({ tokens: 1 })
  await tell()
  await b.ring('r').setState('JOINING')
  const answer = a.ring('r').request('key', 'who', body, { headers })
  await soon(() => expect(refusals(b)).toBeGreaterThan(0))
  expect(ran).toEqual([])
  await b.ring('r').setState('ACTIVE')
  expect(await answer).toEqual({ at: 'b', headers })
  expect(ran).toEqual(['b'])
})

it("a member that has left rejects with NOT_OWNER, and the request is rerouted once the caller's view changes", async () => {
  const { a, b, stores, ran, tell } = await pair()
  await b.ring('r').join({ tokens: 1 })
  await tell()
  await b.ring('r').leave()
  const ring = a.ring('r')
  // On a busy machine, an attempt may time out instead.
  await soon(() =>
    expect(ring.request('key', 'who', 1, { timeoutMs: 90 })).rejects.toMatchObject({
      code: 'NOT_OWNER',
      message: expect.stringContaining('did not run'),
    }),
  )
  const answer = ring.request('key', 'who')
  await stores.a.update('r', ringDesc, (stored) => stored.with([['b', undefined]]))
  await ring.join({ tokens: 1 })
  expect(await answer).toMatchObject({ at: 'a' })
  expect(ran).toEqual(['a'])
})

it.each(['a', 'b'] as const)(
  'a request from %s is rejected if its key moves during asynchronous validation',
  async (from) => {
    const { b, tell, ...others } = await pair()
    const ring = b.ring('r')
    await ring.join({ tokens: 1 })
    await tell()
    let validations = 0
    const validate = async (value: unknown) => {
      if (validations++ === 0) await ring.setState('JOINING')
      return { value }
    }
    const owned = defineRequest('owned', { body: { '~standard': { version: 1, vendor: 'test', validate } } })
    b.rpc(owned).handle(() => ring.owns('key'))
    const answer = (from === 'a' ? others.a : b).ring('r').rpc(owned).request('key', 1)
    await soon(() => expect(refusals(b)).toBeGreaterThan(0))
    await ring.setState('ACTIVE')
    expect(await answer).toBe(true)
  },
)

it('a receiver checks key ownership in the ring that it has joined, and keeps serving requests during onDrain', async () => {
  const { a, b, tell } = await pair()
  const ring = b.ring('r', { instanceId: 'worker', zone: 'z' })
  const answers: unknown[] = []
  const ask = async () => void answers.push(await a.ring('r').request('key', 'who'))
  await ring.join({ tokens: 1, onDrain: ask })
  await tell('worker')
  expect(b.ring('r', { excludedZones: ['z'] }).owner('key')).toBeUndefined()
  await ask()
  await ring.leave()
  expect(answers).toMatchObject([{ at: 'b' }, { at: 'b' }])
})

it('a member that has not opened the ring checks ownership against its store', async () => {
  const transport = memoryNetwork()
  const b = await start({ name: 'b', transport })
  const ring = new Ring({ key: 'r', store: b.kv, instance: { id: 'worker', address: b.address } })
  onTestFinished(() => ring.close())
  await ring.join({ tokens: 1 })
  b.handle('owned', () => ring.owns('key'))
  const ringStore = new KvStore({ types: [ringDesc] })
  onTestFinished(() => ringStore.close())
  await ringStore.update('r', ringDesc, () => b.kv.get('r', ringDesc)!)
  const a = await start({ name: 'a', transport, ringStore, join: [b.address] })
  await ring.setState('JOINING')
  const answer = a.ring('r').request('key', 'owned')
  await soon(() => expect(refusals(b)).toBeGreaterThan(0))
  await ring.setState('ACTIVE')
  expect(await answer).toBe(true)
})
