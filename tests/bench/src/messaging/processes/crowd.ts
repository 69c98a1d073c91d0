/**
 * A process with many passive members, or with the one member that connects to all of them. It accepts these line
 * commands:
 *
 *   start FIRST COUNT ADDRESS   starts members and joins; the address of the first
 *   members                     how many members the first one considers alive
 *   open                        the first member sends a message to each other one, and so opens a connection; how many
 *                               are open
 *   memory                      bytes of the heap and outside of it, after a full collection, and those of the whole
 *                               process
 *   close                       closes the first member; how long it took, in nanoseconds
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createNode, type HearsayNode } from '@hearsay/node'
import { answerLines } from '../../processes/lines.ts'

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')

// Hundreds of members that probe and gossip would need the whole machine.
const tuning = { probe: { intervalMs: 0 }, gossip: { intervalMs: 0 }, pushPull: { intervalMs: 0 } }
const AT_ONCE = 20
const nodes: HearsayNode[] = []

async function start(first: number, count: number, address: string): Promise<string> {
  const join = address === 'none' ? [] : [address]
  const requireJoin = join.length > 0
  const options = { join, requireJoin, tuning, kvTraffic: false, bindAddress: '127.0.0.1', bindPort: 0 }
  for (let from = first; from < first + count; from += AT_ONCE) {
    const indexes = Array.from({ length: Math.min(AT_ONCE, first + count - from) }, (_, index) => from + index)
    nodes.push(...(await Promise.all(indexes.map((index) => createNode({ name: `member-${index}`, ...options })))))
  }
  return nodes[0]!.address
}

async function open(): Promise<string> {
  const { reached } = await nodes[0]!.broadcast(Uint8Array.of(1), { to: 'all' })
  return String(reached.length)
}

function memory(): string {
  for (let time = 0; time < 3; time++) collectGarbage()
  const { heapUsed, external, rss } = process.memoryUsage()
  return `${heapUsed + external} ${rss}`
}

async function close(): Promise<string> {
  const startedAt = process.hrtime.bigint()
  await nodes[0]!.close()
  return String(process.hrtime.bigint() - startedAt)
}

answerLines({
  start: ([first, count, address]) => start(Number(first), Number(count), address!),
  members: () => String(nodes[0]!.members().filter(({ status }) => status === 'alive').length),
  open,
  memory,
  close,
})
