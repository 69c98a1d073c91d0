/**
 * The codec IDs of dskit's protocol. A store must classify such values even if it has not been given their types, so
 * the classes go by ID. No other file of this package names a codec that it does not implement.
 */

export const RING_CODEC = 'ringDesc'
export const PARTITION_RING_CODEC = 'partitionRingDesc'
const BEACON_CODEC = 'propagationDelayTracker'

export const isRing = (codecId: string): boolean => codecId === RING_CODEC || codecId === PARTITION_RING_CODEC

/** Maximum clock skew for rings, with dskit's transport. @limit */
export const MAX_DSKIT_RING_SKEW_MS = 600_000

/** Whether timers rewrite the value for as long as its writers run. */
export const isPeriodic = (codecId: string): boolean => isRing(codecId) || codecId === BEACON_CODEC

/** The codecs whose entries are heartbeats. */
export const SOFT_STATE_CODECS: readonly string[] = [RING_CODEC, PARTITION_RING_CODEC, 'replicaDesc', BEACON_CODEC]

/** Codecs of values that Mimir, Loki and Tempo gossip for their own use, and that no other member needs. */
export const SERVER_CODECS: readonly string[] = ['usagestats.jsonCodec', BEACON_CODEC]
