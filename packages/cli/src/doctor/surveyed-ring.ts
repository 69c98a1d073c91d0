/** Reads one ring as its servers would, and records which of their settings had to be assumed. */
import {
  extendedTimeoutMs,
  isIngesterRing,
  type MemberFacts,
  needsQuorum,
  type PartitionRingFacts,
  RESTART_GRACE_MS,
  type SurveyedRing,
  usesPartitions,
} from '@hearsay/admin/internal'
import type { Config } from '@hearsay/config'
import type { UnixMs } from '@hearsay/kv'
import { type RingDesc, RingView } from '@hearsay/ring'
import { type RingOverrides, ringSettings } from '../ring-settings.ts'
import { entriesOf } from './member-state.ts'

/** A ring and where it was found. */
export interface FoundRing {
  readonly key: string
  readonly ring: RingDesc
  readonly store: string
  readonly partitionRing: PartitionRingFacts | undefined
}

/** The cluster-wide settings and facts that are needed to evaluate a ring. */
export interface RingContext {
  readonly config: Config
  readonly overrides: RingOverrides
  readonly liveMembers: readonly MemberFacts[]
  readonly nowMs: UnixMs
}

export function surveyedRing(
  { key, ring, store, partitionRing }: FoundRing,
  { config, overrides, liveMembers, nowMs }: RingContext,
): SurveyedRing {
  const settings = ringSettings(config, key, overrides)
  const removedFromZones: string[] = []
  let hasZones = false
  ring.forEach((_, { zone, timestamp, isTombstone }) => {
    if (!isTombstone) hasZones ||= zone !== ''
    else if (nowMs - Number(timestamp) * 1000 < RESTART_GRACE_MS) removedFromZones.push(zone)
  })
  const options = { ...settings, zoneAwareness: settings.zoneAwareness ?? hasZones }
  const strict = new RingView(ring, nowMs, options)
  const extendedMs = settings.isTimeoutAssumed ? extendedTimeoutMs({ key, view: strict }, liveMembers) : undefined
  const view = extendedMs ? new RingView(ring, nowMs, { ...options, heartbeatTimeoutMs: extendedMs }, strict) : strict
  const ingestStorage = isIngesterRing(key) ? config.servers?.ingestStorage : undefined
  const facts = { ...settings, key, store, view, partitionRing, ingestStorage, removedFromZones }

  const isReplicated = needsQuorum(key) && !usesPartitions(facts)
  const configured = config.rings.find((each) => each.key === key)
  const isFactorGiven = [key, ''].some((each) => overrides.replicationFactor?.has(each))
  const assumed = [
    settings.isTimeoutAssumed &&
      `--heartbeat-timeout=${Math.ceil((extendedMs ?? settings.heartbeatTimeoutMs) / 1000)}s`,
    isReplicated &&
      !isFactorGiven &&
      configured?.replicationFactor === undefined &&
      `--replication-factor=${settings.replicationFactor ?? 3}`,
    isReplicated && hasZones && settings.zoneAwareness === undefined && '--zone-aware=true',
  ].filter((setting) => setting !== false)
  return { ...facts, assumed, entries: entriesOf(ring) }
}
