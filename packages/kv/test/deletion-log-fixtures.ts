/** Helpers shared by the quick and the long tests of the same name. */

import { decodeFullState } from '../src/replica/codec.ts'
import { KvStore } from '../src/store/kv-store.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { lastWriterMap } from '../src/values/last-writer-map.ts'
import { VirtualSystem } from './virtual-system.ts'

export const ABSENCE_MS = 11 * 60_000

export function stores() {
  const system = new VirtualSystem()
  const warnings: unknown[] = []
  const logger = { warn: (_: string, fields?: object) => void warnings.push(fields) }
  const make = (options: KvStoreOptions = {}) => new KvStore({ system, logger, ...options })
  const receive = async (store: KvStore, state: Uint8Array) => {
    store.delegate().mergeRemoteState(state, true, { from: 'x', channel: 'stream' })
    await system.settle()
  }
  const tell = (from: KvStore, to: KvStore) => receive(to, from.delegate().localState(true))
  return { system, warnings, make, receive, tell }
}

export const set = (store: KvStore, name: string) => store.update('k', lastWriterMap, (map) => map.set(name, 1))
export const unset = (store: KvStore, name: string) => store.update('k', lastWriterMap, (map) => map.delete(name))
export const names = (store: KvStore) => [...(store.get('k', lastWriterMap) ?? [])].map(([name]) => name).sort()
export const pairsOf = (store: KvStore) => decodeFullState(store.delegate().localState(true)).pairs
export const hasLog = (store: KvStore) => pairsOf(store).some(({ deletionLog }) => deletionLog)
