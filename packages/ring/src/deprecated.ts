/**
 * Deprecated exports that have moved or been renamed. Each is a declaration, because the build drops the tag from a
 * re-export.
 */

import * as internal from './internal.ts'
import type { LifecyclerMetrics } from './lifecycler/registration.ts'
import type { InstanceView } from './lookup/instance-view.ts'
import type { Ring } from './node/ring.ts'

/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_PARTITIONS = internal.MAX_PARTITIONS
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_RING_BYTES = internal.MAX_RING_BYTES
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_RING_INSTANCES = internal.MAX_RING_INSTANCES
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_SKEW_MS = internal.MAX_SKEW_MS
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_SPREAD_INSTANCES = internal.MAX_SPREAD_INSTANCES
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_SPREAD_ZONES = internal.MAX_SPREAD_ZONES
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const MAX_TOKENS_FILE_BYTES = internal.MAX_TOKENS_FILE_BYTES
/** @deprecated Import it from `@hearsay/ring/internal`. */
export type NamedInstance = internal.NamedInstance
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const SPREAD_TOKENS = internal.SPREAD_TOKENS
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const SpreadTable = internal.SpreadTable
/** @deprecated Import it from `@hearsay/ring/internal`. */
export type SpreadTable = internal.SpreadTable
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const bytesOf = internal.bytesOf
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const decodeRing = internal.decodeRing
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const dropTombstones = internal.dropTombstones
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const encodeRing = internal.encodeRing
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const encodeRingMessage = internal.encodeRingMessage
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const endable = internal.endable
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const extendsIn = internal.extendsIn
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const formatTokensFile = internal.formatTokensFile
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const instanceIndexOf = internal.instanceIndexOf
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const isDeletedOwner = internal.isDeletedOwner
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const isDeletedPartition = internal.isDeletedPartition
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const mergePartitionRings = internal.mergePartitionRings
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const mergeRings = internal.mergeRings
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const movedRanges = internal.movedRanges
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const nodeSystem = internal.nodeSystem
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const ownerStateNumber = internal.ownerStateNumber
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const parseTokensFile = internal.parseTokensFile
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const partitionStateNumber = internal.partitionStateNumber
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const reduceSeed = internal.reduceSeed
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const servesIn = internal.servesIn
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const tokenList = internal.tokenList
/** @deprecated Import it from `@hearsay/ring/internal`. */
export const tombstone = internal.tombstone
/** @deprecated Use {@link LifecyclerMetrics}. */
export type ParticipationMetrics = LifecyclerMetrics
/** @deprecated Use `ring.owner(token)?.instance`. */
export const ownerOfToken = (ring: Ring, token: number): InstanceView | undefined => ring.ownerOfToken(token)
