/** The options for reading a ring, including the replication strategies, and their defaults. */
import type { Given } from '@hearsay/runtime'
import { assertOptions, count, must } from '@hearsay/runtime/internal'
import { invalidOptions } from '../errors.ts'
import type { MemberSilences } from '../instances/heartbeat-pause.ts'
import type { MemberMarks } from '../instances/marks.ts'
import {
  DEFAULT_HEARTBEAT_TIMEOUT_MS,
  DEFAULT_REPLICATION_FACTOR,
  type RingSettings,
} from '../instances/stated-settings.ts'
import type { InstanceView } from './instance-view.ts'

/** Determines how many of a key's replicas must be healthy. */
export interface ReplicationStrategy {
  /** Whether a lookup may ask for more replicas than the ring's own factor. */
  readonly supportsExpansion: boolean
  /**
   * Returns the number of healthy replicas required, given the replication factor and the number of instances found.
   */
  needed(replicationFactor: number, candidates: number): number
}

/**
 * Requires a majority of healthy replicas. Instances that extend the replica set also raise the quorum;
 * `write-no-extend` avoids that during rolling restarts.
 */
export const quorumReplication: ReplicationStrategy = {
  supportsExpansion: false,
  needed: (replicationFactor, candidates) => Math.floor(Math.max(replicationFactor, candidates) / 2) + 1,
}

/** One healthy replica is enough. */
export const ignoreUnhealthyReplication: ReplicationStrategy = {
  supportsExpansion: true,
  needed: () => 1,
}

/**
 * Options for reading a ring. All readers must use the same `replicationFactor` and `zoneAwareness`, or they will place
 * keys differently.
 */
export interface RingViewOptions extends RingSettings {
  /** Zones whose instances are ignored. Default none. */
  readonly excludedZones?: readonly string[] | undefined
  /** Determines how many replicas must be healthy. Default {@link quorumReplication}. */
  readonly strategy?: ReplicationStrategy | undefined
}

export { DEFAULT_HEARTBEAT_TIMEOUT_MS }

/** Options for creating a {@link RingView}. */
export interface ViewOptions extends RingViewOptions {
  /** The ring's key in the store, which errors name. Default: none. */
  readonly key?: string | undefined
  /**
   * Reports instances whose process is dead, which are treated as having no recent heartbeat. Default: only heartbeats
   * are used.
   */
  readonly deaths?: { isDead(instance: InstanceView): boolean } | undefined
  /**
   * Reports members that are alive, whose instances stay healthy despite clock skew. Default: only heartbeats are used.
   */
  readonly marks?: Pick<MemberMarks, 'isAlive'> | undefined
  /** @internal Dates the heartbeats of instances that pause. Default: they count as running until the pause ends. */
  readonly silences?: MemberSilences | undefined
  /** @internal Set if the program has not stated `zoneAwareness`. Replicas are then refused in a ring with zones. */
  readonly isZoneAwarenessMissing?: boolean | undefined
}

/** The view options with defaults applied. */
export type ViewRules = Required<Given<RingViewOptions>> & Omit<ViewOptions, keyof RingViewOptions>

/** Fills in defaults. Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export function viewRules(options: ViewOptions): ViewRules {
  const { replicationFactor, heartbeatTimeoutMs } = options
  assertOptions({ replicationFactor, heartbeatTimeoutMs }, viewChecks, invalidOptions())
  return {
    replicationFactor: options.replicationFactor ?? DEFAULT_REPLICATION_FACTOR,
    zoneAwareness: options.zoneAwareness ?? false,
    heartbeatTimeoutMs: options.heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS,
    excludedZones: options.excludedZones ?? [],
    strategy: options.strategy ?? quorumReplication,
    key: options.key,
    deaths: options.deaths,
    marks: options.marks,
    silences: options.silences,
    isZoneAwarenessMissing: options.isZoneAwarenessMissing,
  }
}

export const ZONE_AWARENESS_REQUIRED =
  "is required in a ring with zones and replicas. Set it to true to place a key's replicas in different zones, or to false to ignore the zones"

export const aboveZero = must('above 0', (value) => (value as number) > 0)
export const viewChecks = { replicationFactor: count(1), heartbeatTimeoutMs: aboveZero }
