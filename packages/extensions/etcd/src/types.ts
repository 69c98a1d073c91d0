/** The arguments and results of the client's methods. */
import type { EtcdError } from './errors.ts'

/** A key or a value. Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array

/** One key, or all keys that start with a prefix. */
export type Keys = { readonly key: Bytes } | { readonly prefix: Bytes }

/** A key with its value. */
export interface Entry {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision at which the key was created. */
  readonly createRevision: number
  /** The revision of the last write to the key. */
  readonly modRevision: number
  /** The number of writes since the key was created. */
  readonly version: number
  /** The ID of the lease that the key is attached to, or `0n`. */
  readonly lease: bigint
}

/** Entries in key order, as they were at `revision`. */
export interface RangeResult {
  readonly revision: number
  readonly entries: readonly Entry[]
}

/**
 * A condition that holds if one property of a key has the given value. The version and the revisions of a missing key
 * are 0.
 */
export type Comparison = { readonly key: Bytes } & (
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
  | { readonly value: Bytes }
)

/** One step of a transaction. */
export type Operation =
  | { readonly type: 'put'; readonly key: Bytes; readonly value: Bytes; readonly lease?: bigint | undefined }
  | ({ readonly type: 'range' | 'delete' } & Keys)

/** Runs `success` if all comparisons hold and `failure` otherwise, atomically. */
export interface Transaction {
  readonly compare: readonly Comparison[]
  readonly success: readonly Operation[]
  readonly failure?: readonly Operation[] | undefined
}

/** The result of one step of a transaction. */
export type OperationResult =
  | { readonly type: 'put' }
  | { readonly type: 'range'; readonly entries: readonly Entry[] }
  | { readonly type: 'delete'; readonly deleted: number }

/** The outcome of a transaction. */
export interface TransactionResult {
  readonly revision: number
  /** Whether all comparisons held. */
  readonly succeeded: boolean
  /** One result for each operation of the branch that ran. */
  readonly results: readonly OperationResult[]
}

/** Options of a call. */
export interface CallOptions {
  /** Cancels the call. A write that was already sent may still be applied. */
  readonly signal?: AbortSignal | undefined
  /** Timeout for this call, including failover and authentication. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined
}

/** Options of a write. */
export interface WriteOptions extends CallOptions {
  /**
   * Marks the write as idempotent, so that it is retried if it gets no response. It may then be applied twice, or after
   * a later write. Default `false`.
   */
  readonly repeatable?: boolean | undefined
}

/** Options of `put()`. */
export interface PutOptions extends WriteOptions {
  /** Attaches the key to this lease, so that etcd deletes it when the lease ends. */
  readonly lease?: bigint | undefined
}

/** Options of `watch()`. */
export interface WatchOptions {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined
}

/** A write to a key. For a deletion, only `key` and `modRevision` of the entry are set. */
export interface KeyChange {
  readonly type: 'put' | 'delete'
  readonly entry: Entry
}

/** What a watch yields. */
export type WatchUpdate =
  /**
   * All watched keys, replacing everything yielded before. It comes first, and again whenever the missed changes cannot
   * be replayed.
   */
  | ({ readonly type: 'snapshot' } & RangeResult)
  /** The changes since the previous update, in order. Empty if the watch has only recovered from `unavailable`. */
  | { readonly type: 'changes'; readonly revision: number; readonly changes: readonly KeyChange[] }
  /** No member has served the watch for `timeoutMs`, so the known state may be stale. The watch keeps retrying. */
  | { readonly type: 'unavailable'; readonly error: EtcdError }
