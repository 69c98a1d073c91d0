/** A member of an encrypted cluster: an instance of a replicated store in memory, or its caller. */
import { randomBytes } from 'node:crypto'
import { ByteWriter } from '@hearsay/encoding'
import { appendData, decodeDataRange } from '@hearsay/encoding/plain-data'
import { createNode, defineRequest, defineRing, type Handover } from '@hearsay/node'
import { KeyRanges } from '@hearsay/ring'
import { answerLines } from '../processes/lines.ts'
import { cpuMs } from '../processes/machine.ts'
import { callCommands } from './calls.ts'

interface Item {
  readonly key: string
  readonly value: unknown
}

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

const text = (length: number): string => randomBytes(length / 2).toString('hex')
const values: Readonly<Record<string, (bytes: number) => unknown>> = {
  text,
  bytes: randomBytes,
  /** An order, whose lines take about 70 bytes each. */
  record: (bytes) => ({
    createdAt: new Date(),
    lines: Array.from({ length: bytes / 70 }, (_, id) => ({
      id,
      name: `Größe ${text(16)}`,
      price: id + 0.5,
      tags: ['new', text(8)],
    })),
  }),
}

answerLines({
  address: () => node.address,
  cpu: () => String(cpuMs()),
  /** Stores items locally. Responds with the size of their values. */
  fill([count, kind, valueBytes]) {
    const value = values[kind!]!(Number(valueBytes))
    for (let index = 0; index < Number(count); index++) items.set(`${index}/item`, { key: `${index}/item`, value })
    return String(Number(count) * Number(valueBytes))
  },
  /** Responds with what the join has copied. With `discard`, the items are decoded and not stored. */
  async join([mode]) {
    const [before, startMs] = [ring.moveMetrics()?.bytesReceived ?? 0, performance.now()]
    isDiscarding = mode === 'discard'
    await ring.join({ keepOnLeave: false, handover })
    return JSON.stringify({ bytes: ring.moveMetrics()!.bytesReceived - before, elapsedMs: performance.now() - startMs })
  },
  /** Does what no transport can save: reads, encodes and decodes every item. Responds like `join`. */
  transcode() {
    const [out, startMs] = [new ByteWriter(), performance.now()]
    const invalid = (message: string): Error => new Error(message)
    let bytes = 0
    for (const item of handover.read(KeyRanges.all) as Iterable<Item>) {
      out.seek(0)
      appendData(out, item, 'an item', invalid)
      decodeDataRange(out.claim(0), 0, out.size, invalid)
      bytes += out.size
    }
    return JSON.stringify({ bytes, elapsedMs: performance.now() - startMs })
  },
  /** Leaves without handing anything back. */
  async leave() {
    items.clear()
    await ring.leave()
    return 'done'
  },
  ...callCommands((count) => {
    const key = `${count % CALLED_KEYS}/called`
    return count % 2 ? ring.rpc(get).quorum(key, key, { op: 'read' }) : ring.rpc(put).quorum(key, { key, value: key })
  }),
})
