export {
  DEFAULT_MIRROR_TIMEOUT_MS,
  type KvClient,
  MultiClient,
  type MultiClientMetrics,
  type MultiClientOptions,
  prefixed,
} from './clients.ts'
export type {
  AnyValueType,
  FindRemoval,
  ImplausibleEntry,
  KnownDeletions,
  MergeContext,
  Merged,
  Removal,
  Trimmed,
  ValueType,
} from './contract.ts'
export { type CrdtKeyDefinition, defineKey, type KeyDefinition } from './define-key.ts'
export type { KvBroadcastEnd, KvDelegate, KvHost, KvPeers, KvSource, QueuedBroadcast } from './delegate.ts'
export * from './deprecated.ts'
export {
  type CasOptions,
  DEFAULT_CAS_ATTEMPTS,
  DEFAULT_NO_CHANGE_RETRY_MS,
  DEFAULT_UPDATE_ATTEMPTS,
  type Decide,
  type UpdatedValue,
  type UpdateResult,
} from './edits.ts'
export { KvError, type KvErrorCode, type KvErrorOptions } from './errors.ts'
export {
  type ChangeOrigin,
  DEFAULT_WATCH_PREFIX_BUFFER_SIZE,
  type KvChange,
  type KvImplausible,
  type KvRejection,
  type KvStoreEvents,
  type KvTypeFailure,
  type WatchOptions,
} from './events.ts'
export { KvStore } from './kv-store.ts'
export { type KvMessage, type KvMessages, MessageHistory } from './message-history.ts'
export {
  DEFAULT_BUCKETS_S,
  type HistogramCounts,
  type KvMetrics,
  type KvRequest,
  type KvRequestTimes,
  type OutcomeCounts,
} from './metrics.ts'
export type { KvMachineOptions, KvStoreOptions } from './options.ts'
export { DEFAULT_INBOX_PAIRS_PER_KEY, MAX_INBOX_BYTES } from './pair-queue.ts'
export type { Propagation, PropagationOptions } from './propagation.ts'
export { DEFAULT_MERGE_SLICE_MS } from './receive.ts'
export type { KeyTombstones } from './replication/entries.ts'
export type { KvEntry, KvEntryInfo } from './replication/entry.ts'
export type { KvOutcome, PairChannel } from './replication/inputs-effects.ts'
export { DEFAULT_MAX_KEYS, DEFAULT_OBSOLETE_TIMEOUT_MS } from './replication/machine.ts'
export { DEFAULT_TOMBSTONE_TIMEOUT_MS } from './replication/merge.ts'
export {
  DEFAULT_HINT_GRACE_MS,
  type KvHint,
  MAX_UNDECLARED_BYTES,
  type UndeclaredPair,
} from './replication/unmerged-pairs.ts'
export { asUnixMs, type Disarm, type KvSystem, MAX_CLOCK_SKEW_MS, nodeSystem, type UnixMs } from './system.ts'
export type { CrdtKey, TypedKey } from './typed-key.ts'
export type { WriteOptions } from './values/common.ts'
export { Counter, type CounterAddOptions, type CounterJson, counter } from './values/counter.ts'
export {
  LastWriterMap,
  type LastWriterMapJson,
  type LastWriterMapType,
  lastWriterMap,
} from './values/last-writer-map.ts'
export { Written, type WrittenJson } from './values/lww-value.ts'
export {
  decodeValue,
  encodeValue,
  MAX_VALUE_DEPTH,
  MAX_VALUE_ITEMS,
  type PlainArgument,
  type PlainData,
  type PlainValue,
} from './values/msgpack.ts'
export { OrSet, type OrSetJson, type OrSetType, orSet } from './values/or-set.ts'
export { Register, type RegisterJson, type RegisterType, register } from './values/register.ts'
