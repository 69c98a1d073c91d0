// Goal: each misuse fails with a message that says how to fix it.
import { Server } from 'socket.io'
import { afterAll, expect, it } from 'vitest'
import { createAdapter, Emitter } from '../src/index.ts'
import { Nodes, settled, site } from './cluster.ts'

const nodes = new Nodes()
afterAll(() => nodes.close())

it('createAdapter rejects an argument that is not a node, and unknown options', async () => {
  const node = await nodes.add()
  const create = createAdapter as (...args: unknown[]) => unknown
  const redisClient = { publish() {}, subscribe() {} }
  for (const wrong of [undefined, redisClient, 'localhost:6379'])
    expect(() => create(wrong)).toThrow(
      'createAdapter: the first argument must be a node: createAdapter(await createNode(…))',
    )
  expect(() => new Server({ adapter: createAdapter as never })).toThrow('the first argument must be a node')
  expect(() => create(node, { requestsTimeout: 1000 })).toThrow(
    'requestsTimeout: no such option; there are key, logger',
  )
  expect(() => create(node, { key: '', logger: 1 })).toThrow(/key must have 1 to 200 bytes, not 0; logger must be/)
  expect(() => create(node, node)).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }))
})

it('an emitter rejects invalid arguments', async () => {
  const node = await nodes.add()
  expect(() => new Emitter({ publish() {} } as never)).toThrow(
    'new Emitter: the first argument must be a node: new Emitter(await createNode(…))',
  )
  expect(() => new Emitter(node, { parser: {} } as never)).toThrow('parser: no such option; there are key, logger')
  expect(() => new Emitter(node).emit('ask', () => {})).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }))
})

it('a failed request reports why a server did not respond', async () => {
  const [one, two] = [await site(await nodes.add(), { key: 'data' }), await site(await nodes.add(), { key: 'data' })]
  await settled([one.io, two.io])
  two.socket.data = { self: undefined as unknown }
  two.socket.data.self = two.socket.data
  await expect(one.io.fetchSockets()).rejects.toThrow(
    /^only 0 responses received out of 1: .*Check it and socket\.data for circular references\.$/,
  )
})
