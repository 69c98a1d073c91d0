/** The options of `node.ring`. */
import type { RingOptions as FullRingOptions, RingInstanceOptions } from './ring-options.ts'

/**
 * Options of `node.ring`. Readers that differ in replication factor, zone awareness or excluded zones place keys
 * differently.
 */
export interface RingOptions
  extends Pick<
    FullRingOptions,
    'replicationFactor' | 'zoneAwareness' | 'excludedZones' | 'heartbeatPeriodMs' | 'heartbeatTimeoutMs'
  > {
  /**
   * The instance, as passed to `new Ring`. `instanceId`, `address` and `zone` override its fields. Default: this node.
   */
  readonly instance?: RingInstanceOptions | undefined
  /** The instance id in the ring. Default: the node's name. */
  readonly instanceId?: string | undefined
  /** The `host:port` advertised in the ring. Default: the node's address. */
  readonly address?: string | undefined
  /** The availability zone. A zone-aware ring places replicas in different zones. Default: none. */
  readonly zone?: string | undefined
  /**
   * While this node is in the ring, remove instances whose last heartbeat is older than this; `Infinity` disables
   * removal. If set, it also applies to the instances of other programs. Default ten times the heartbeat timeout, for
   * hearsay's instances only; never with the `mimir` profile.
   */
  readonly autoForgetAfterMs?: number | undefined
  /**
   * The file that persists this instance's tokens across restarts, in dskit's format. Default: one in `dataDir`, if
   * that is set.
   */
  readonly tokensFile?: string | undefined
  /** @internal Whether `instanceId` is a computed default, which must not take over another program's entry. */
  readonly hasDefaultId?: boolean | undefined
  /** @internal Whether `instanceId` defaults to the host name, which is new in every container. */
  readonly hasHostId?: boolean | undefined
}

/** The names that an error suggests in place of an unknown option of `node.ring`. */
export const nodeRingOptionNames: Readonly<Record<Exclude<keyof RingOptions, 'hasDefaultId' | 'hasHostId'>, true>> = {
  instanceId: true,
  address: true,
  zone: true,
  replicationFactor: true,
  zoneAwareness: true,
  excludedZones: true,
  heartbeatPeriodMs: true,
  heartbeatTimeoutMs: true,
  autoForgetAfterMs: true,
  tokensFile: true,
  instance: true,
}
