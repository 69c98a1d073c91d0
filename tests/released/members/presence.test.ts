// Goal: members of the released commits share a cluster with members that use presence. Method: their real code, on a
// network in memory.

import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'

const patience = { timeout: 60_000 }
const keys = (node: HearsayNode) => () => Array.from(node.presence('room').list().keys()).sort()

it.each([RELEASE])(
  "a member of %s and a current member list each other's entries until a member leaves",
  async (release) => {
    const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
    const network = memoryNetwork()
    const current = await createNode({ name: 'a', transport: network.transport('10.0.0.1:7946') })
    onTestFinished(() => current.close())
    current.presence('room').track('ann')
    const old = await createOld({ name: 'b', join: [current.address], transport: network.transport('10.0.0.2:7946') })
    onTestFinished(() => old.close())
    old.presence('room').track('bob')
    for (const node of [current, old]) await expect.poll(keys(node), patience).toEqual(['ann', 'bob'])
    current.presence('room').track('amy')
    await expect.poll(keys(old), patience).toEqual(['amy', 'ann', 'bob'])
    await old.leave()
    await expect.poll(keys(current), patience).toEqual(['amy', 'ann'])
  },
)
