// Goal: members of the released commits share a cluster with members that use presence. Method: their real code, on a
// network in memory.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, type HearsayNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { nightlyOnly } from '../../vitest.runs.ts'
import { importReleased } from '../kit/releases.ts'

const patience = { timeout: 60_000 }
const keys = (node: HearsayNode) => () => Array.from(node.presence('room').list().keys()).sort()

it.each([...nightlyOnly('607bccd'), '46ded5b'] as const)(
  'presence survives the rollback of a member to %s and its upgrade',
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
    const first = await startB(createNode)
    a.presence('room').track('ann')
    first.presence('room').track('bob')
    await expect.poll(keys(a), patience).toEqual(['ann', 'bob'])
    await first.close()

    noticed.length = 0
    const old = await startB(createOld)
    old.on('message', (message) => noticed.push(message))
    a.presence('room').track('amy')
    await expect.poll(keys(a), patience).toEqual(['amy', 'ann'])
    const refusal = release === '46ded5b' ? 'NO_HANDLER' : 'NOT_SUPPORTED'
    await expect.poll(() => a.metrics().messaging.failures.has(refusal), patience).toBe(true)
    expect(noticed).toEqual([])
    await old.close()

    await expect.poll(keys(await startB(createNode)), patience).toEqual(['amy', 'ann'])
  },
  200_000,
)

it.each([...nightlyOnly('addca39', 'ac46a89', '9c2d927', '8a3fc914', '459834f2'), 'c45f64cc'] as const)(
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
