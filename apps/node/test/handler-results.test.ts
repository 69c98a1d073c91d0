// Goal: a handler that returns the result of one of our calls does not fail after its effect.
// Method: nodes on a memory network.
import { counter, lastWriterMap, orSet, register } from '@hearsay/kv'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it } from 'vitest'
import type { HearsayNode } from '../src/node.ts'
import { cluster, start } from './nodes.ts'

const hit = (node: HearsayNode) => node.kv.update('views', counter, (count) => count.add(1))
const written = { changed: true, version: expect.any(Number), attempts: 1 }

describe('the answer to a request', () => {
  const cases: [string, (node: HearsayNode) => unknown, unknown][] = [
    ['a write to a counter', hit, written],
    ['a write to a set', (node) => node.kv.update('k', orSet, (set) => set.add('x')), written],
    ['a write to a map', (node) => node.kv.update('k', lastWriterMap(), (map) => map.set('x', 1)), written],
    ['a write to a register', (node) => node.kv.update('k', register(), (old) => old.set(1)), written],
    ['a deletion', (node) => hit(node).then(() => node.kv.delete('views')), written],
    ['a copy of a write result', async (node) => ({ ...(await hit(node)), id: 7 }), { ...written, id: 7 }],
    [
      'several writes',
      async (node) => ({ change: 'mine', all: [await hit(node), await hit(node)] }),
      { change: 'mine', all: [written, written] },
    ],
    ['a broadcast', (node) => node.broadcast(1, { to: 'all' }), expect.objectContaining({ reached: ['a'] })],
    ['an announcement', (node) => node.announce(), expect.objectContaining({ reached: ['a'] })],
    ['a join', (node) => node.join([node.member('a')!.address]), expect.objectContaining({ joinedCount: 1 })],
    [
      'whenPropagated',
      (node) => hit(node).then(() => node.kv.whenPropagated('views')),
      expect.objectContaining({ proven: ['a'] }),
    ],
    ['members()', (node) => node.members(), expect.arrayContaining([expect.objectContaining({ name: 'a' })])],
  ]

  it.each(cases)('can be the result of %s', async (_, call, expected) => {
    const [a, b] = (await cluster('a', 'b')) as [HearsayNode, HearsayNode]
    b.handle('call', () => call(b))
    expect(await a.request('b', 'call')).toEqual(expected)
  })

  const cycle: unknown[] = []
  cycle.push(cycle, cycle)

  it.each([
    ['a presence handle', (node: HearsayNode) => node.presence('room').track('user')],
    ['another value named change', () => ({ change: new Map() })],
    ['a cycle', () => cycle],
  ])('fails for %s, and says that the handler has run', async (_, call) => {
    const [a] = (await cluster('a')) as [HearsayNode]
    a.handle('call', () => call(a))
    await expect(a.request('a', 'call')).rejects.toMatchObject({
      code: 'HANDLER_FAILED',
      cause: { code: 'INVALID_ARGUMENT', message: expect.stringContaining('The handler has run') },
    })
  })
})

it.each([
  ['counter.value', (node: HearsayNode) => hit(node).then(({ value }) => value)],
  ['owner.instance.id', (node: HearsayNode) => node.ring('ring').owner('key')],
])('the error for an answer that is not plain data suggests %s', async (remedy, call) => {
  const [a] = (await cluster('a')) as [HearsayNode]
  await a.ring('ring').join()
  a.handle('call', () => call(a))
  await expect(a.request('a', 'call')).rejects.toThrow(remedy)
})

it("ignores the result of a notification's handler", async () => {
  const warnings: string[] = []
  const warn = (message: string) => void warnings.push(message)
  const transport = memoryNetwork()
  const a = await start({ name: 'a', transport, logger: { debug() {}, info() {}, warn, error: warn } })
  const b = await start({ name: 'b', transport, join: [a.address] })
  const seen = new Set<unknown>()
  a.handle('sync', (body) => seen.add(body))
  a.handle('async', async (body) => seen.add(body))
  a.handle('size', () => seen.size)
  for (const sender of [a, b]) {
    for (const name of ['sync', 'async']) await sender.notify('a', name, `${sender.name} ${name}`)
    await sender.request('a', 'size')
  }
  expect([seen.size, warnings]).toEqual([4, []])
})

describe('an answer with too many elements', () => {
  it.each([
    ['alone', (list: unknown) => list],
    ['after the result of a write', async (list: unknown, node: HearsayNode) => [await hit(node), list]],
  ])('is refused without reading them, %s', async (_, answerWith) => {
    const node = await start({ name: 'a', transport: memoryNetwork() })
    let readCount = 0
    const last = { enumerable: true, get: () => ++readCount }
    const list = Object.defineProperty([], 5_000_000, last)
    node.handle('get', () => answerWith(list, node))
    await expect(node.request('a', 'get')).rejects.toThrow('MAX_VALUE_FIELDS')
    expect(readCount).toBe(0)
  })

  it('is not read past the limit if its parts exceed it together', async () => {
    const node = await start({ name: 'a', transport: memoryNetwork() })
    let readCount = 0
    const last = Object.defineProperty({}, 'id', { enumerable: true, get: () => ++readCount })
    node.handle('get', () => [Array(5000).fill(Array(1000).fill(0)), last])
    await expect(node.request('a', 'get')).rejects.toThrow('MAX_VALUE_FIELDS')
    expect(readCount).toBe(0)
  })
})
