/** The store of a node with default options, with and without a key. */
import { counter, createNode, lastWriterMap, register } from '@hearsay/node'
import { ENTRY, type Kind, type Open, type Replica, TTL_MS } from './system.ts'

export const open: Open = (kind, seed) => openWith(undefined, kind, seed)
export const openEncrypted: Open = (kind, seed) => openWith([new Uint8Array(32).fill(7)], kind, seed)

async function openWith(encryptionKeys: Uint8Array[] | undefined, kind: Kind, seed?: string): Promise<Replica> {
  const join = seed ? [seed] : []
  const node = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, join, encryptionKeys, logger: false })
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
