/**
 * Tracks the push/pulls that carry a large state, so that a leaving member can finish them. A stream does not show how
 * much of a write has arrived, so the receiver of a reply reports its progress by packet.
 */
import { hostOf } from '../types/members.ts'
import { LARGE_TRANSFER_BYTES, SLOWEST_BYTES_PER_MS } from './transfer-timeout.ts'

/** The packet notice that a large reply is still arriving. */
export const PROGRESS_NOTICE: Uint8Array = Uint8Array.of(0x83)
/** Minimum interval between the progress notices of one transfer. */
const PROGRESS_INTERVAL_MS = 500
/** Silence after which a reply no longer counts as arriving. Its stream may have been reset at the sender only. */
const SILENT_MS = 3000

/** A snapshot of a large push/pull. */
export interface StateTransferStatus {
  readonly startedAtMs: number
  /** The time of the latest visible progress. */
  readonly progressAtMs: number
  /** Whether the transfer has made no progress for a stream timeout. */
  readonly isStalled: boolean
}

export class StateTransfer {
  readonly peer: string
  readonly isInbound: boolean
  readonly startedAtMs: number
  sentBytes = 0
  receivedBytes = 0
  /** The time of the latest visible progress. */
  progressAtMs: number
  /** Time allowed for sending at the minimum throughput. It applies until the peer reports progress. */
  allowanceMs = 0
  /** Called when the peer reports progress. */
  onProgress: (() => void) | undefined
  #reportedAtMs: number
  // Invariant: at most `receivedBytes`.
  #reportedBytes = 0
  #receivedAtMs = 0

  constructor(peer: string, isInbound: boolean, now: number) {
    this.peer = peer
    this.isInbound = isInbound
    this.startedAtMs = this.progressAtMs = this.#reportedAtMs = now
  }

  get isLarge(): boolean {
    return this.sentBytes + this.receivedBytes >= LARGE_TRANSFER_BYTES
  }

  isReceivingLargeState(now: number): boolean {
    return this.receivedBytes >= LARGE_TRANSFER_BYTES && now - this.#receivedAtMs < SILENT_MS
  }

  sent(sizeBytes: number, now: number): void {
    this.sentBytes += sizeBytes
    this.progressAtMs = now
    this.allowanceMs = sizeBytes / SLOWEST_BYTES_PER_MS
  }

  /** Records received bytes. Returns whether enough has arrived since the last time to report it as progress. */
  received(sizeBytes: number, now: number): boolean {
    this.receivedBytes += sizeBytes
    this.#receivedAtMs = now
    // A reply shows that the peer has read the request.
    this.allowanceMs = 0
    const isDue = now - this.#reportedAtMs >= PROGRESS_INTERVAL_MS
    if (!isDue || this.receivedBytes - this.#reportedBytes < LARGE_TRANSFER_BYTES) return false
    this.progressAtMs = this.#reportedAtMs = now
    this.#reportedBytes = this.receivedBytes
    return true
  }
}

export class StateTransfers {
  readonly open = new Set<StateTransfer>()

  /** Handles a progress notice. It applies to every reply to that host, because streams come from ephemeral ports. */
  progressed(from: string, now: number): void {
    for (const transfer of this.open) {
      if (!transfer.isInbound || transfer.sentBytes === 0 || hostOf(transfer.peer) !== hostOf(from)) continue
      transfer.progressAtMs = now
      transfer.allowanceMs = 0
      transfer.onProgress?.()
    }
  }

  /** Whether an accepted stream may turn out to be a push/pull, because its request has not been answered yet. */
  get hasPendingRequest(): boolean {
    return Array.from(this.open).some(({ isInbound, sentBytes }) => isInbound && sentBytes === 0)
  }

  /** `mayBeLive` returns false if the peer of a transfer has certainly died or left. */
  statuses(now: number, timeoutMs: number, mayBeLive: (transfer: StateTransfer) => boolean): StateTransferStatus[] {
    return Array.from(this.open)
      .filter(({ isLarge }) => isLarge)
      .map((transfer) => {
        const { startedAtMs, progressAtMs, allowanceMs } = transfer
        const isStalled = now - progressAtMs >= timeoutMs + (mayBeLive(transfer) ? allowanceMs : 0)
        return { startedAtMs, progressAtMs, isStalled }
      })
  }
}
