/**
 * Estimates how long to wait for an acknowledgement before falling back to gossip. All links share one estimate,
 * because a single link has too few samples to detect overload in time, and spurious timeouts add load to a cluster
 * that is already slow.
 */

/**
 * Minimum acknowledgement timeout. It is below the gossip interval, so that the fallback starts within the first gossip
 * round.
 */
export const MIN_ACK_TIMEOUT_MS = 75
export const MAX_ACK_TIMEOUT_MS = 2000
/**
 * Gossip throughput assumed for acknowledgement timeouts. A batch's timeout grows by 1 ms per this many bytes, because
 * gossip could not deliver it faster.
 */
const GOSSIP_BYTES_PER_MS = 50
/** The timeout is this multiple of the slowest recent round trip. */
const HEADROOM = 2

export class AckTimeout {
  // Invariant: `#peakRttMs` is between 0 and MAX_ACK_TIMEOUT_MS / HEADROOM.
  #peakRttMs = 0

  /**
   * Records a round-trip time. The peak rises immediately, and decays by about 40% per round of samples from all
   * `peerCount` peers.
   */
  sample(rttMs: number, peerCount: number): void {
    const decayedMs = this.#peakRttMs * (1 - 0.5 / Math.max(2, peerCount))
    this.#peakRttMs = Math.max(decayedMs, Math.min(rttMs, MAX_ACK_TIMEOUT_MS / HEADROOM))
  }

  /** The timeout of a batch, in milliseconds. */
  of(sizeBytes: number): number {
    const roundTripMs = Math.max(MIN_ACK_TIMEOUT_MS, HEADROOM * this.#peakRttMs)
    return Math.min(MAX_ACK_TIMEOUT_MS, roundTripMs + sizeBytes / GOSSIP_BYTES_PER_MS)
  }
}
