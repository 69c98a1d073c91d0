export { createEtcdClient, EtcdClient } from './client.ts'
export { EtcdError, type EtcdErrorCode } from './errors.ts'
export type { EtcdClientOptions, EtcdTlsOptions } from './options.ts'
export type {
  Bytes,
  CallOptions,
  Comparison,
  Entry,
  KeyChange,
  Keys,
  Operation,
  OperationResult,
  PutOptions,
  RangeResult,
  Transaction,
  TransactionResult,
  WatchOptions,
  WatchUpdate,
  WriteOptions,
} from './types.ts'
