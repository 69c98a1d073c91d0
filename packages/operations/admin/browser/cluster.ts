/** Starts real members on an in-memory network. The tests open the page of the first one. */
import {
  createNode,
  type HearsayNode,
  lastWriterMap,
  type MemoryNetwork,
  memoryNetwork,
  type NodeOptions,
} from '@hearsay/node'

/** Timings that are fast enough for a test and tolerant enough for a busy machine. */
const tuning = {
  probe: { intervalMs: 400, timeoutMs: 200 },
  gossip: { intervalMs: 100 },
  pushPull: { intervalMs: 4000 },
}

/** A running test cluster. */
export interface Cluster {
  readonly nodes: readonly HearsayNode[]
  readonly network: MemoryNetwork
  close(): Promise<void>
}

/** Starts `size` members in three zones, joins them to the ring `workers`, and writes a few settings. */
export async function cluster(size: number, options: NodeOptions = {}): Promise<Cluster> {
  const network = memoryNetwork({ delayMs: 0.4 })
  const nodes: HearsayNode[] = []
  for (let number = 1; number <= size; number++) {
    const seeds = nodes.slice(0, 1).map(({ address }) => address)
    const node = await createNode({ name: `api-${number}`, transport: network, join: seeds, tuning, ...options })
    const zone = `eu-${'abc'[number % 3]}`
    await node.ring('workers', { zone, heartbeatPeriodMs: 2000, heartbeatTimeoutMs: 10_000 }).join({ tokens: 64 })
    nodes.push(node)
  }
  await nodes[0]!.kv.update('settings/search', lastWriterMap, (map) => map.set('limit', 50).set('language', 'en'))
  return { nodes, network, close: async () => void (await Promise.all(nodes.map((node) => node.close()))) }
}
