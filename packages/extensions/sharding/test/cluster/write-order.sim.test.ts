// Goal: a method runs after its caller's earlier writes to the store. Method: whole nodes on virtual time.
import { defineKey } from '@hearsay/node'
import { type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { expect, it } from 'vitest'
import { shardedState } from '../../src/index.ts'

const key = defineKey<number>('key')

const host = ({ node, process }: Member) =>
  shardedState(node, 'rooms', {
    system: process.options.system,
    load: () => ({}),
    methods: { read: () => ({ holder: node.name, value: node.kv.key(key).get() }) },
  })

it('a method reads the value that its caller has just written to the store', async () => {
  const { cluster, a, b, c } = await trio()
  const [rooms] = await cluster.finish(Promise.all([host(a), host(b), host(c)]))
  await cluster.wait(3000)
  const holders = new Set<string>()
  for (const index of upTo(40)) {
    await a.node.kv.key(key).set(index)
    const { holder, value } = await cluster.finish(rooms.for(`room ${index % 20}`).read())
    expect(value).toBe(index)
    holders.add(holder)
  }
  expect(holders.size).toBe(3)
})
