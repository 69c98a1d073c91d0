// Goal: members of the released commits share a cluster with members that use topics. Method: their real code, on a
// network in memory.

import { createNode, memoryNetwork } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

it.each([RELEASE])(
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
