/** Internals for the other packages of hearsay. They may change with every release. */

export { isStorePair } from './member/shared-channel.ts'
export { leaveChecks, type StoreMethods } from './member/store-replication.ts'
export {
  decodeFullState,
  decodePair,
  decodeSnapshot,
  type EncodedPair,
  encodeFullState,
  encodePair,
  encodeSnapshotInSteps,
  type KvPair,
  LENGTH_BYTES,
  type Snapshot,
  snapshotHeader,
} from './replica/codec.ts'
export { concatLogs, EMPTY_LOG, isValidLog } from './replica/deletion-log.ts'
export { LOG_PAIR } from './replica/stale-data.ts'
export { holdsClusterData } from './store/cluster-data.ts'
export type { SavedStore, SavedValues } from './store/saved-store.ts'
export { Histogram } from './telemetry/metrics.ts'
export { valueTypeProblems } from './types/options.ts'
export type { StoreMember } from './types/store-files.ts'
export { toJsonValue } from './values/msgpack.ts'
