/** A member of an encrypted cluster: an instance of a replicated store in memory, or its caller. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, defineRequest, defineRing, type Handover } from '@hearsay/node'
import { quantiles } from '../messaging/processes/quantiles.ts'
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'

interface Item {
  readonly key: string
  readonly value: string | Uint8Array
}

/** Interval between the caller's calls, which do not wait for each other. */
const CALL_INTERVAL_MS = 2
const CALLED_KEYS = 1000

const { SEED, CLUSTER_KEY, REPLICAS } = process.env
const put = defineRequest<Item>('put')
const get = defineRequest<string, Item | null>('get')
const node = await createNode({
  bindAddress: '127.0.0.1',
  bindPort: 0,
  join: SEED ? [SEED] : [],
  encryptionKeys: CLUSTER_KEY,
})
const ring = node.ring(defineRing('store', { replicationFactor: Number(REPLICAS) }))

const items = new Map<string, Item>()
let isDiscarding = false
const handover: Handover<Item> = {
  *read(ranges) {
    for (const item of items.values()) if (ranges.includes(item.key)) yield item
  },
  write(batch) {
    if (!isDiscarding) for (const item of batch) items.set(item.key, item)
  },
  // Keeps the items, so that every round can copy them again.
  drop() {},
}
node.rpc(put).handle((item) => void items.set(item.key, item))
node.rpc(get).handle((key) => items.get(key) ?? null)

let stopCalls: (() => Promise<number[]>) | undefined

/** Alternates quorum writes and reads until `signal` aborts. Resolves with their latencies in milliseconds. */
async function call(signal: AbortSignal): Promise<number[]> {
  const latencies: Promise<number>[] = []
  for (let count = 0; !signal.aborted; count++) {
    const [key, startMs] = [`${count % CALLED_KEYS}/called`, performance.now()]
    const done =
      count % 2 ? ring.rpc(get).quorum(key, key, { op: 'read' }) : ring.rpc(put).quorum(key, { key, value: key })
    latencies.push(done.then(() => performance.now() - startMs))
    await sleep(CALL_INTERVAL_MS)
  }
  return Promise.all(latencies)
}

answerLines({
  address: () => node.address,
  cpu: () => String(cpuMs()),
  /** Stores items locally. Small values are strings, and large ones bytes. */
  fill([count, valueBytes]) {
    const bytes = randomBytes(Number(valueBytes))
    const value = bytes.length < 1000 ? bytes.toString('hex', 0, bytes.length / 2) : bytes
    for (let index = 0; index < Number(count); index++) items.set(`${index}/item`, { key: `${index}/item`, value })
    return 'done'
  },
  /** Responds with what the join has copied. With `discard`, the items are decoded and not stored. */
  async join([mode]) {
    const [before, startMs] = [ring.moveMetrics()?.bytesReceived ?? 0, performance.now()]
    isDiscarding = mode === 'discard'
    await ring.join({ keepOnLeave: false, handover })
    return JSON.stringify({ bytes: ring.moveMetrics()!.bytesReceived - before, elapsedMs: performance.now() - startMs })
  },
  /** Leaves without handing anything back. */
  async leave() {
    items.clear()
    await ring.leave()
    return 'done'
  },
  startCalls() {
    const stopped = new AbortController()
    const latencies = call(stopped.signal)
    stopCalls = () => {
      stopped.abort()
      return latencies
    }
    return 'done'
  },
  /** Responds with the p99 in milliseconds. */
  stopCalls: async () => String(quantiles(await stopCalls!())[1]),
})
