import type { KvStore } from '@hearsay/kv'
import { type RingStore, ringDesc } from '@hearsay/ring'

/** The keys of the instance rings in a store of this package, or in the gossip store. */
export function ringKeysOf(store: RingStore & Partial<Pick<KvStore, 'entries'>>): readonly string[] {
  if (store.ringKeys) return store.ringKeys()
  return store.entries?.().flatMap(({ key, codecId }) => (codecId === ringDesc.codecId ? [key] : [])) ?? []
}
