// Goal: current members share a store with members of the release, and relay each other's changes.

import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'
import type { Version } from '../src/nodes/build.ts'
import { NodeProcess } from '../src/nodes/node-process.ts'

const CHANGES = 20
/** A periodic push/pull could overtake gossip, and the changes that it delivers are not counted. */
const tuning = { pushPull: { intervalMs: 3_600_000 } }

it.each<readonly Version[]>([[RELEASE, 'today', RELEASE, 'today', RELEASE]])(
  'every member gets every change in a cluster of %s, %s, %s and more',
  async (...versions) => {
    const nodes: NodeProcess[] = []
    onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))))
    for (const [index, version] of versions.entries())
      nodes.push(
        await NodeProcess.start(`m${index}`, version, {
          tuning,
          join: nodes.slice(0, 1).map(({ address }) => address),
        }),
      )
    for (const node of nodes)
      await waitFor(`${node.name} knows all`, async () => (await node.states()).length === nodes.length)
    for (const node of nodes)
      await waitFor(
        `${node.name} is connected`,
        async () => (await node.metrics()).messaging.openConnections >= nodes.length - 1,
      )

    const writeEverywhere = async (round: string, writers = nodes): Promise<void> => {
      for (const writer of writers) {
        const prefix = `${round}-${writer.name}-`
        await writer.write(prefix, 'by', writer.name, CHANGES)
        for (const node of nodes)
          await waitFor(
            `${node.name} has the changes of ${writer.name}`,
            async () => (await node.written(prefix, 'by', writer.name)) === CHANGES,
          )
      }
    }
    // The exchanges of state that follow a join or a new connection may deliver the first changes.
    await writeEverywhere('first')
    const before = await Promise.all(nodes.map(async (node) => (await node.metrics()).kv.broadcastOutcomes.stored ?? 0))
    await writeEverywhere('counted', nodes)
    for (const [index, node] of nodes.entries()) {
      const { kv } = await node.metrics()
      const stored = (kv.broadcastOutcomes.stored ?? 0) - before[index]!
      expect([stored, kv.peerMessagesInvalid], node.name).toEqual([CHANGES * (nodes.length - 1), 0])
      expect(node.complaints()).toEqual([])
    }
  },
)
