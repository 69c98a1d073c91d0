/** The key-value store of a node. */
import { KvStore, type KvSystem, nodeSystem } from '@hearsay/kv'
import { MAX_BURST_BYTES } from '@hearsay/membership/internal'
import { partitionRingDesc, propagationDelayTracker, replicaDesc, ringDesc } from '@hearsay/ring'
import { pick } from '@hearsay/runtime/internal'
import { MAX_FRAME_BYTES } from '@hearsay/wire'
import type { Settings } from './options.ts'

/** Space reserved for the member list in an encrypted push/pull state. Each member takes about 150 bytes. */
const MEMBERS_BYTES = 1024 * 1024

/**
 * Creates the store. `packetBytes` is the capacity of a packet, and `maySend` decides whether a codec's values are
 * replicated.
 */
export function createStore(
  settings: Settings,
  bootId: string,
  packetBytes: number,
  maySend: (codecId: string) => boolean,
  clocks: Pick<KvSystem, 'clusterOffsetMs' | 'isClockOutvoted'>,
): KvStore {
  const { name, logger, values = [] } = settings
  return new KvStore({
    isPartOfNode: true,
    types: [
      ...[ringDesc, partitionRingDesc, replicaDesc],
      ...(settings.propagationDelayTracker ? [propagationDelayTracker] : []),
      ...values,
    ],
    // Members reject larger messages on encrypted streams, and the member list shares the message with the store's
    // state.
    ...(settings.encryptionKeys?.length ? { maxStateBytes: MAX_FRAME_BYTES - MEMBERS_BYTES } : {}),
    // Counters keep one count per writer, so a restarted node needs a new writer ID.
    writer: `${name}/${bootId}`,
    maySend,
    system: { ...(settings.system ?? nodeSystem), ...clocks },
    logger,
    // Limit the gossip queue to about what one gossip round can send, so that a new change does not wait behind a
    // backlog.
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
