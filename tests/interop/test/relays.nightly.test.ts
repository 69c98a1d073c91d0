// Goal: current members share a store with members of 46ded5b, which have connections but do not relay, and of later
// releases, which relay. Method: real processes whose names alternate, so that each is in the range of the other kind.
// Only delivered changes count, not repairs by push/pull or anti-entropy.
import { expect, it, onTestFinished } from 'vitest'
import { waitFor } from '../../kit/processes/wait-for.ts'
import type { Version } from '../src/nodes/build.ts'
import { NodeProcess } from '../src/nodes/node-process.ts'

const CHANGES = 20
/** A periodic push/pull could overtake gossip, and the changes that it delivers are not counted. */
const tuning = { pushPull: { intervalMs: 3_600_000 } }

it.each<readonly Version[]>([
  ['today', '46ded5b', '607bccd', 'today'],
  ['today', '46ded5b', 'today', '46ded5b', '46ded5b'],
  ['addca39', 'today', 'addca39', 'today', '46ded5b'],
  ['ac46a89', 'today', 'ac46a89', 'today'],
  ['9c2d927', 'today', '9c2d927', 'today', 'ac46a89'],
  ['8a3fc914', 'today', '8a3fc914', 'today', '9c2d927'],
  ['459834f2', 'today', '459834f2', 'today', '8a3fc914'],
  ['c45f64cc', 'today', 'c45f64cc', 'today', '459834f2'],
])('every member gets every change in a cluster of %s, %s, %s and more', async (...versions) => {
  const nodes: NodeProcess[] = []
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))))
  for (const [index, version] of versions.entries())
    nodes.push(
      await NodeProcess.start(`m${index}`, version, { tuning, join: nodes.slice(0, 1).map(({ address }) => address) }),
    )
  const connected = nodes.filter(({ version }) => version !== '607bccd')
  for (const node of nodes)
    await waitFor(`${node.name} knows all`, async () => (await node.states()).length === nodes.length)
  for (const node of connected)
    await waitFor(
      `${node.name} is connected`,
      async () => (await node.metrics()).messaging.openConnections >= connected.length - 1,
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
  const before = await Promise.all(
    connected.map(async (node) => (await node.metrics()).kv.broadcastOutcomes.stored ?? 0),
  )
  // 607bccd only gossips, so a repair may overtake its changes.
  await writeEverywhere('counted', connected)
  for (const [index, node] of connected.entries()) {
    const { kv } = await node.metrics()
    const stored = (kv.broadcastOutcomes.stored ?? 0) - before[index]!
    expect([stored, kv.peerMessagesInvalid], node.name).toEqual([CHANGES * (connected.length - 1), 0])
    expect(node.complaints()).toEqual([])
  }
})
