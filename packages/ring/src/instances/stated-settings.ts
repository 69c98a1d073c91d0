/**
 * The ring settings that an instance's program has stated, packed into one item of its entry's `versions` map. From the
 * lowest bit: zone awareness, replication factor and heartbeat timeout, each 0 if it is not stated. The item is exact
 * as a JSON number.
 */
import { InstanceState } from './instance-desc.ts'
import { hasNoData, isDurable, isKept, SETTINGS_COMPONENT, showsHearsay } from './marks.ts'

type Versions = ReadonlyMap<bigint, bigint>

/** The settings on which all programs that use a ring must agree, or they place keys differently. */
export interface RingSettings {
  /** Number of replicas per key, at least 1. Default 3. */
  readonly replicationFactor?: number | undefined
  /**
   * Place a key's replicas in different zones. A ring with zones and replicas must state it. Default false.
   */
  readonly zoneAwareness?: boolean | undefined
  /** An instance whose last heartbeat is older than this is unhealthy. Default 60,000 milliseconds. */
  readonly heartbeatTimeoutMs?: number | undefined
}

const ZONE_AWARENESS = [undefined, false, true] as const
/** Number of values of each field. The largest timeout stands for all longer ones, and is read as `Infinity`. */
const [ZONE_VALUES, FACTOR_VALUES, TIMEOUT_VALUES] = [2 ** 2, 2 ** 17, 2 ** 32]

/** Packs settings into the value of the item. */
export function packSettings({ zoneAwareness, replicationFactor, heartbeatTimeoutMs }: RingSettings): bigint {
  const timeout = Math.min(Math.ceil(heartbeatTimeoutMs ?? 0), TIMEOUT_VALUES - 1)
  const factor = Math.min(replicationFactor ?? 0, FACTOR_VALUES - 1)
  return BigInt((timeout * FACTOR_VALUES + factor) * ZONE_VALUES + ZONE_AWARENESS.indexOf(zoneAwareness ?? undefined))
}

/** The inverse of {@link packSettings}. Higher bits are ignored, so that later versions can use them. */
export function unpackSettings(item: bigint): RingSettings {
  const packed = Number(item % BigInt(ZONE_VALUES * FACTOR_VALUES * TIMEOUT_VALUES))
  const timeout = Math.floor(packed / ZONE_VALUES / FACTOR_VALUES)
  return {
    replicationFactor: Math.floor(packed / ZONE_VALUES) % FACTOR_VALUES || undefined,
    zoneAwareness: ZONE_AWARENESS[packed % ZONE_VALUES],
    heartbeatTimeoutMs: timeout === TIMEOUT_VALUES - 1 ? Number.POSITIVE_INFINITY : timeout || undefined,
  }
}

/** Returns `versions` plus the settings, if the entry shows that hearsay wrote it. */
export const withSettings = (versions: Versions | undefined, settings: RingSettings): Versions | undefined =>
  versions && showsHearsay(versions) ? new Map(versions).set(SETTINGS_COMPONENT, packSettings(settings)) : versions

/** Returns the settings in an entry's `versions`, or `undefined` if its program does not publish them. */
export function settingsIn(versions: Versions): RingSettings | undefined {
  const item = versions.size === 0 ? undefined : versions.get(SETTINGS_COMPONENT)
  return item === undefined ? undefined : unpackSettings(item)
}

/** Whether a program has asked for replicas: with a factor above 1, or with zone awareness and the default factor. */
export const asksForReplicas = ({ replicationFactor, zoneAwareness }: RingSettings): boolean =>
  typeof replicationFactor === 'number' ? replicationFactor > 1 : zoneAwareness === true

/**
 * Whether an entry stands for data that outlasts its process, because it is kept on purpose, or its program has asked
 * for replicas and has not ruled out data. Removing it would let a quorum form without the data.
 */
export const holdsData = ({ versions, state }: { readonly versions: Versions; readonly state: number }): boolean =>
  isDurable(versions) ||
  isKept(versions, state === InstanceState.LEAVING) ||
  (asksForReplicas(settingsIn(versions) ?? {}) && !hasNoData(versions))

export const DEFAULT_REPLICATION_FACTOR = 3
export const DEFAULT_HEARTBEAT_TIMEOUT_MS = 60_000
/** Number of heartbeat timeouts after which an unresponsive instance is removed, as in most of Mimir's rings. */
export const FORGET_AFTER_TIMEOUTS = 10
