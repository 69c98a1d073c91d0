/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { type ChangeNote, rejectionOf } from './events.ts'
export { flushBeforeLeaving } from './final-flush.ts'
export { Histogram } from './metrics.ts'
export { valueTypeProblems } from './options.ts'
export { PROOF_ROUND_MS } from './propagation.ts'
export { PublishedState } from './published-state.ts'
export {
  type DecodedFullState,
  decodeFullState,
  decodePair,
  decodeSnapshot,
  encodeFullState,
  encodePair,
  encodeSnapshot,
  type KvPair,
  type Snapshot,
} from './replication/codec.ts'
export { concatLogs, EMPTY_LOG, isValidLog } from './replication/deletion-log.ts'
export { Entry } from './replication/entry.ts'
export type {
  Content,
  KvBroadcast,
  KvDeadline,
  KvDeadlineReason,
  KvEffect,
  KvInput,
} from './replication/inputs-effects.ts'
export { KvMachine } from './replication/machine.ts'
export { Reading } from './replication/reading.ts'
export { PUBLISHED_PREFIX } from './replication/reserves.ts'
export { LOG_PAIR } from './replication/stale-data.ts'
export type { SavedStore } from './saved-store.ts'
export { isStorePair } from './shared-channel.ts'
export { storeDelegate } from './store-delegate.ts'
export { StoreHandover } from './store-handover.ts'
export { encodeValueAt } from './values/msgpack.ts'
