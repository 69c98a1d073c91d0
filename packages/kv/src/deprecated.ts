/** Deprecated exports. They are redeclared instead of re-exported, because the build drops JSDoc tags on re-exports. */
import * as internal from './internal.ts'
import { MAX_UNDECLARED_BYTES, type UndeclaredPair } from './replication/unmerged-pairs.ts'

/** @deprecated Import it from `@hearsay/kv/internal`. */
export type ChangeNote = internal.ChangeNote
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type Content = internal.Content
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type DecodedFullState = internal.DecodedFullState
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const Entry = internal.Entry
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type Entry = internal.Entry
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const Histogram = internal.Histogram
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type Histogram = internal.Histogram
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvBroadcast = internal.KvBroadcast
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvDeadline = internal.KvDeadline
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvDeadlineReason = internal.KvDeadlineReason
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvEffect = internal.KvEffect
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvInput = internal.KvInput
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const KvMachine = internal.KvMachine
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvMachine = internal.KvMachine
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type KvPair = internal.KvPair
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const PROOF_ROUND_MS = internal.PROOF_ROUND_MS
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const Reading = internal.Reading
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type Reading = internal.Reading
/** @deprecated Import it from `@hearsay/kv/internal`. */
export type Snapshot = internal.Snapshot
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const decodeFullState = internal.decodeFullState
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const decodePair = internal.decodePair
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const decodeSnapshot = internal.decodeSnapshot
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const encodeFullState = internal.encodeFullState
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const encodePair = internal.encodePair
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const encodeSnapshot = internal.encodeSnapshot
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const rejectionOf = internal.rejectionOf
/** @deprecated Import it from `@hearsay/kv/internal`. */
export const valueTypeProblems = internal.valueTypeProblems
/** @deprecated Use {@link MAX_UNDECLARED_BYTES}. */
export const MAX_FOREIGN_BYTES = MAX_UNDECLARED_BYTES
/** @deprecated Use {@link UndeclaredPair}. */
export type ForeignPair = UndeclaredPair
