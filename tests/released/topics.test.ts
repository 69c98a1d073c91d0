// Goal: members of the released commits share a cluster with members that use topics. Method: their real code, on a
// network in memory.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { nightlyOnly } from '../../vitest.runs.ts'
import { importReleased } from '../kit/releases.ts'

it.each(['607bccd', '46ded5b'] as const)(
  'topics keep working through the rollback of a member to %s and its upgrade',
  async (release) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const noticed: unknown[] = []
    const warn = (...line: unknown[]) => void noticed.push(line)
    const a = await createNode({ name: 'a', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => a.close())
    const startB = async (create: typeof createNode) => {
      const logger = { debug() {}, info() {}, warn, error: warn }
      const node = await create({ name: 'b', join: [a.address], transport: network.transport('10.0.0.2:7946'), logger })
      onTestFinished(() => node.close())
      return node
    }
    const heard: unknown[] = []
    const news = a.topic('news')
    const first = await startB(createNode)
    await first.topic('news').subscribe((body) => heard.push(`first ${body}`))
    await news.publish(1)
    await first.close()

    noticed.length = 0
    const old = await startB(createOld)
    old.on('message', (message) => noticed.push(message))
    await news.subscribe((body) => heard.push(`a ${body}`))
    for (const number of [2, 3]) await news.publish(number)
    await expect.poll(() => a.metrics().messaging.remoteSubscriptions, { timeout: 60_000 }).toBe(0)
    expect(noticed).toEqual([])
    await old.close()

    const upgraded = await startB(createNode)
    await upgraded.topic('news').subscribe((body) => heard.push(`upgraded ${body}`))
    await news.publish(4)
    await upgraded.topic('news').publish(5)
    expect(heard.sort()).toEqual(['a 2', 'a 3', 'a 4', 'a 5', 'first 1', 'upgraded 4', 'upgraded 5'])
  },
  200_000,
)

it.each([...nightlyOnly('addca39', 'ac46a89', '9c2d927', '8a3fc914', '459834f2'), 'c45f64cc'] as const)(
  "a member of %s and a current member receive each other's publications in order",
  async (release) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const current = await createNode({ name: 'a', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => current.close())
    const old = await createOld({ name: 'b', join: [current.address], transport: network.transport('10.0.0.2:7946') })
    onTestFinished(() => old.close())
    await expect.poll(() => current.members().length).toBe(2)
    const nodes = [current, old]
    const received: unknown[][] = [[], []]
    for (const [index, node] of nodes.entries())
      await node.topic('news').subscribe((body) => received[index]!.push(body))
    for (const number of [0, 1, 2, 3]) await nodes[number % 2]!.topic('news').publish(number)
    expect(received).toEqual([
      [0, 1, 2, 3],
      [0, 1, 2, 3],
    ])
  },
)
