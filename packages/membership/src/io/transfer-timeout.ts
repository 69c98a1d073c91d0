/** The timeout of a stream, which allows for large messages on slow links. */
import type { NodeSystem } from '../options/system.ts'

/** Minimum size of a transfer for which the timeout is extended. */
export const LARGE_TRANSFER_BYTES = 64 * 1024
/** Lowest throughput that still counts as progress: 0.8 Mbit/s. */
export const SLOWEST_BYTES_PER_MS = 100

/** Expires after `timeoutMs`, unless a large message is still being transferred. */
export class TransferTimeout {
  readonly #system: Pick<NodeSystem, 'arm'>
  readonly #timeoutMs: number
  readonly #onExpired: () => void
  /** Bytes sent and received since the timer was last armed. */
  #sentBytes = 0
  #receivedBytes = 0
  #hasProgressed = false
  #graceMs: number
  #disarm: () => void

  /** `graceMs` extends the timeout once, if nothing has been received. */
  constructor(system: Pick<NodeSystem, 'arm'>, timeoutMs: number, onExpired: () => void, graceMs = 0) {
    this.#graceMs = graceMs
    this.#system = system
    this.#timeoutMs = timeoutMs
    this.#onExpired = onExpired
    this.#disarm = system.arm(timeoutMs, () => this.#check())
  }

  /**
   * Extends the timeout by the time needed to send the bytes at the minimum throughput, since streams do not report
   * send progress.
   */
  sent(sizeBytes: number): void {
    this.#sentBytes += sizeBytes
  }

  /**
   * Records received bytes. They extend the timeout by at most one timeout period, so that a stalled peer is detected
   * quickly.
   */
  received(sizeBytes: number): void {
    // A reply shows that the peer has read the request.
    this.#sentBytes = this.#graceMs = 0
    this.#receivedBytes += sizeBytes
  }

  /** Records progress that is known for certain, which extends the timeout by one period at any throughput. */
  progressed(): void {
    this.#hasProgressed = true
  }

  cancel(): void {
    this.#disarm()
  }

  #check(): void {
    const isLarge = this.#sentBytes + this.#receivedBytes >= LARGE_TRANSFER_BYTES
    if (!this.#hasProgressed && !isLarge && this.#graceMs === 0) return this.#onExpired()
    const receivingMs = this.#hasProgressed ? this.#timeoutMs : this.#receivedBytes / SLOWEST_BYTES_PER_MS
    const extraMs = this.#graceMs + this.#sentBytes / SLOWEST_BYTES_PER_MS + Math.min(receivingMs, this.#timeoutMs)
    this.#hasProgressed = false
    this.#sentBytes = this.#receivedBytes = this.#graceMs = 0
    this.#disarm = this.#system.arm(extraMs, () => this.#check())
  }
}
