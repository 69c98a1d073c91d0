import type { KvStore } from '@hearsay/kv'
import type { RingStore } from '@hearsay/ring'

/** The codec id of instance rings or of partition rings. */
export type RingCodecId = 'ringDesc' | 'partitionRingDesc'

/** The keys of the rings of one kind in a store of this package, or in the gossip store. */
export function ringKeysOf(
  store: RingStore & Partial<Pick<KvStore, 'entries'>>,
  wanted: RingCodecId = 'ringDesc',
): readonly string[] {
  if (store.ringKeys) return store.ringKeys(wanted)
  return store.entries?.().flatMap(({ key, codecId }) => (codecId === wanted ? [key] : [])) ?? []
}
