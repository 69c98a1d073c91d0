/** The store of a node with default options. */
import { counter, createNode, lastWriterMap, register } from '@hearsay/node'
import { ENTRY, type Kind, type Open, type Replica, TTL_MS } from './system.ts'

export const open: Open = async (kind, seed) => {
  const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, join: seed ? [seed] : [], logger: false })
  const { kv } = node
  const readRegister = (key: string): unknown => kv.get(key, register)?.value
  const kinds: Record<Kind, Pick<Replica, 'write' | 'read'>> = {
    register: {
      write: (key, value) => kv.update(key, register, (state) => state.set(value)),
      read: readRegister,
    },
    map: {
      write: (key, value) => kv.update(key, lastWriterMap, (state) => state.set(ENTRY, value)),
      read: (key) => kv.get(key, lastWriterMap)?.get(ENTRY),
    },
    counter: {
      write: (key, value) => kv.update(key, counter, (state) => state.add(value as number)),
      read: (key) => kv.get(key, counter)?.value,
    },
    ttl: {
      write: (key, value) => kv.update(key, register, (state) => state.set(value, { ttlMs: TTL_MS })),
      read: readRegister,
    },
  }
  return {
    address: node.address,
    ...kinds[kind],
    delete: (key) => kv.delete(key),
    isComplete: (count) => kv.metrics().storeCount >= count,
  }
}
