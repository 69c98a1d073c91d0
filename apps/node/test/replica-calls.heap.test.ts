// Tests the memory of calls to replicas that are made faster than they are answered.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it, onTestFinished } from 'vitest'
import { createNode, defineRequest, defineRing, type HearsayNode, memoryNetwork } from '../src/index.ts'

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

function heapBytes(): number {
  collectGarbage()
  return process.memoryUsage().heapUsed
}

const store = defineRing('store', { replicationFactor: 3 })
const put = defineRequest<number[], void>('put')

async function cluster(hasHandover: boolean) {
  const transport = memoryNetwork()
  const nodes: HearsayNode[] = []
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close()))))
  for (const name of ['a', 'b', 'c']) {
    const node = await createNode({ name, transport, logger: false, join: nodes.map(({ address }) => address) })
    nodes.push(node)
    node.rpc(put).handle(() => {})
    const handover = { read: () => [], write() {}, drop() {} }
    await node.ring(store).join({ keepOnLeave: !hasHandover, ...(hasHandover && { handover }) })
  }
  return nodes[0]!.ring(store).rpc(put)
}

it.each([false, true])(
  'calls beyond the bound take under 2.5 kB each, and succeed (handover: %s)',
  async (hasHandover) => {
    const rpc = await cluster(hasHandover)
    const kinds = {
      quorum: (index: number) => rpc.quorum(`key-${index}`, [index]),
      batch: (index: number) => rpc.batch([index], { key: String }),
      all: (index: number) => rpc.all([index]),
      instance: (index: number) => rpc.instance('b', [index]),
    }
    await kinds.quorum(0)
    const calls: Promise<unknown>[] = []
    // No response can arrive meanwhile, since the test does not yield.
    for (const call of Object.values(kinds)) for (let index = 0; index < 2400; index++) calls.push(call(index))
    for (const [kind, call] of Object.entries(kinds)) {
      const before = heapBytes()
      for (let index = 0; index < 1000; index++) calls.push(call(index))
      expect.soft((heapBytes() - before) / 1000, kind).toBeLessThan(2500)
    }
    await Promise.all(calls)
  },
)
