/** Lookup plans, which are computed once for all keys and shared between the snapshots of a ring. */
import type { Operation } from './operations.ts'

/** Bit flags for an instance's role in a lookup. */
export const Role = {
  /** The instance's state and heartbeat allow it to serve. */
  SERVES: 1,
  /** The instance is selected but not counted, so the replica set is extended by one. */
  EXTENDS: 2,
  /** The instance is skipped. */
  ABSENT: 4,
} as const

/** The key-independent inputs of a lookup. */
export interface LookupPlan {
  /** The {@link Role} flags of each instance. */
  readonly roles: Uint8Array
  /** Number of replicas to find. */
  readonly wanted: number
  /** Maximum number of replicas per zone. It does not apply to the group `ReplicaSearch.unlimited`. */
  readonly perGroup: number
  /** Number of eligible instances in each replica group (zone). The search skips groups with 0. */
  readonly holders: Uint32Array
  /** Number of replica groups (zones) that the search visits. */
  readonly openGroups: number
  /**
   * Number of candidate replicas in the zones that the search skips. They are the same for every key, and none of them
   * can serve.
   */
  readonly certainCandidates: number
  /** Bitmask of the zones when the lookup needs one instance per zone, otherwise 0. */
  readonly firstOfEach: number
}

/** A lookup plan shared by all views whose instances have the same tokens, states and health. */
export interface SharedPlan {
  readonly purpose: Operation | 'preferred'
  readonly plan: LookupPlan
}
