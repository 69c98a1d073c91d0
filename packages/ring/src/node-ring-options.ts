/** The options of `node.ring`. */
import type { RingOptions as FullRingOptions } from './ring-options.ts'

/** How a ring is read, and how this node takes part. All readers need the same replicas, zone awareness and excluded zones. */
export interface RingOptions
  extends Pick<
    FullRingOptions,
    'replicationFactor' | 'zoneAwareness' | 'excludedZones' | 'heartbeatPeriodMs' | 'heartbeatTimeoutMs'
  > {
  /** The id in the ring. Default: the node's name. */
  readonly instanceId?: string | undefined
  /** `host:port` in the ring. Default: the node's address. */
  readonly address?: string | undefined
  /** Where the instance runs: replicas are in different zones. Default: none. */
  readonly zone?: string | undefined
  /**
   * Instances that were silent for longer are removed while this node takes part. `Infinity`: never. Default ten times the heartbeat timeout;
   * never under the profile `mimir`, where Mimir itself looks after its rings.
   */
  readonly autoForgetAfterMs?: number | undefined
  /** The file that keeps our tokens over restarts, in dskit's format. Default: one in `dataDir`, if that is set. */
  readonly tokensFile?: string | undefined
}
