/** The key-value store of a node. */
import { KvStore, type KvSystem, nodeSystem } from '@hearsay/kv'
import { MAX_BURST_BYTES } from '@hearsay/membership/internal'
import { partitionRingDesc, propagationDelayTracker, replicaDesc, ringDesc } from '@hearsay/ring'
import { partOfNode, pick } from '@hearsay/runtime/internal'
import { MAX_FRAME_BYTES } from '@hearsay/wire'
import type { Settings } from './options.ts'

/** Space reserved for the member list in an encrypted push/pull state. Each member takes about 150 bytes. */
const MEMBERS_BYTES = 1024 * 1024

/** Creates the store. `packetBytes` is the capacity of a packet, and `maySend` decides whether a codec's values are replicated. */
export function createStore(
  settings: Settings,
  bootId: string,
  packetBytes: number,
  maySend: (codecId: string) => boolean,
  clocks: Pick<KvSystem, 'clusterOffsetMs' | 'isClockOutvoted'>,
): KvStore {
  const { name, logger, values = [] } = settings
  return new KvStore({
    ...partOfNode,
    types: [
      ...[ringDesc, partitionRingDesc, replicaDesc],
      ...(settings.propagationDelayTracker ? [propagationDelayTracker] : []),
      ...values,
    ],
    // Members refuse larger messages on encrypted streams. Each member has an entry in the same message.
    ...(settings.encryptionKeys?.length ? { maxStateBytes: MAX_FRAME_BYTES - MEMBERS_BYTES } : {}),
    // A counter counts by writer, so that a restarted node needs another one.
    writer: `${name}/${bootId}`,
    maySend,
    system: { ...(settings.system ?? nodeSystem), ...clocks },
    logger,
    // So each round of gossip is full, and a new change waits for no other.
    maxGossipedBytes: Math.max(packetBytes, MAX_BURST_BYTES),
    ...pick(
      settings,
      'leftIngestersTimeoutMs',
      'obsoleteEntriesTimeoutMs',
      'notifyIntervalMs',
      'inboxPairsPerKey',
      'watchPrefixBufferSize',
      'messageHistoryBytes',
    ),
  })
}
