// Goal: notices of departures and the wait for presence work beside members of addca39. Method: its real code, on a network in memory.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, type HearsayNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { importReleased } from './sources.ts'

const patience = { timeout: 60_000 }

async function mixedCluster() {
  const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>('addca39', 'node')
  const network = memoryNetwork()
  const nodes: HearsayNode[] = []
  const start = async (name: string, create = createNode) => {
    const codes: unknown[] = []
    const warn = (_: string, fields?: Record<string, unknown>) => void codes.push(fields?.code)
    const transport = network.transport(`10.0.0.${nodes.length + 1}:7946`)
    const join = nodes.slice(0, 1).map(({ address }) => address)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const node = await create({ name, join, transport, logger, flushTimeoutMs: 200 })
    onTestFinished(() => node.close())
    nodes.push(node)
    const gaps: string[] = []
    node.on('gap', ({ member }) => gaps.push(member))
    return { node, gaps, codes }
  }
  return { network, start, old: await start('old', createOld) }
}

it('a member of addca39 ignores the handover of a leaving sender, which a current witness passes on', async () => {
  const { network, start, old } = await mixedCluster()
  const [witness, sender, cutOff] = [await start('witness'), await start('sender'), await start('cut-off')]
  for (const { node } of [witness, sender, cutOff]) await node.announce()
  for (const { node } of [old, witness, sender]) network.cut(node.address, cutOff.node.address, 'both')
  void sender.node.broadcast('lost', { to: 'all' })
  await sender.node.leave()
  network.heal()
  await expect.poll(() => cutOff.gaps, patience).toContain('sender')
  expect(old.codes).not.toContain('HEARSAY_HANDLER_FAILED')
}, 200_000)

it('announce() waits for the presence entries of a member of addca39, and not for one that has none', async () => {
  const { start, old } = await mixedCluster()
  const first = await start('first')
  await first.node.announce()
  expect(first.codes).not.toContain('HEARSAY_PRESENCE_NOT_REPLICATED')
  for (let user = 0; user < 5000; user++) old.node.presence('room').track(`user-${user}`)
  const { node } = await start('second')
  await node.announce()
  expect(node.presence('room').size).toBe(5000)
}, 200_000)
