/** The key-value store of a node. */
import { KvStore } from '@hearsay/kv'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { dskitCodecIds, propagationDelayTracker, replicaDesc } from '@hearsay/ring/internal'
import { pick } from '@hearsay/runtime/internal'
import type { Settings } from './options.ts'

export function createStore(settings: Settings, bootId: string): KvStore {
  const { name, logger, system, values = [] } = settings
  return new KvStore({
    isPartOfNode: true,
    types: [
      ...[ringDesc, partitionRingDesc, replicaDesc],
      ...(settings.propagationDelayTracker ? [propagationDelayTracker] : []),
      ...values,
    ],
    // Counters keep one count per writer, so a restarted node needs a new writer ID.
    writer: `${name}/${bootId}`,
    maySend: () => settings.kvTraffic,
    goCodecIds: settings.allowForeignCodecs ? undefined : dskitCodecIds,
    system,
    logger,
    ...pick(
      settings,
      'leftIngestersTimeoutMs',
      'obsoleteEntriesTimeoutMs',
      'notifyIntervalMs',
      'inboxPairsPerKey',
      'messageHistoryBytes',
    ),
  })
}
