/**
 * Notifies peers directly that the local member is leaving: by packet, or over a stream if packets do not get through.
 */
import type { Dead } from '@hearsay/wire'
import type { Context } from '../status/context.ts'
import type { PushPulls } from '../sync/push-pull.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { indices, isLivePeer, NO_PEER } from '../types/members.ts'

/**
 * Minimum timeout for the stream phase. A longer probe interval is used instead, since it indicates a slower network.
 */
const MIN_STREAM_WAIT_MS = 1000
/** Maximum wait for an ack before a stream is tried too, which a crashed member refuses at once. */
const MAX_PACKET_WAIT_MS = 500
/** How long after its leave message a member may still be running, and relying on this one to stay. */
const STILL_LEAVING_MS = 5000

/**
 * Sends the leave message directly and tracks its acknowledgement. Where UDP is blocked, members stay in the cluster
 * through stream pings but receive no gossip, so they would mistake a leave for a crash. Each leave message is
 * therefore sent with a ping. A member that does not acknowledge it gets a push/pull, the only way to announce a leave
 * to memberlist over a stream.
 */
export class LeaveNotices {
  readonly #context: Context
  readonly #pushPulls: PushPulls
  readonly #onDone: () => void
  // Invariant: the deadline is set exactly while there are any, and `#phase` is `packets` while there are none.
  /** Endpoints that have not acknowledged the leave, by the sequence number of their ping. */
  readonly #unconfirmed = new Map<number, string>()
  #phase: 'packets' | 'streams' = 'packets'

  /** `onDone` is called when {@link isPending} has become false. */
  constructor(context: Context, pushPulls: PushPulls, onDone: () => void) {
    this.#context = context
    this.#pushPulls = pushPulls
    this.#onDone = onDone
  }

  /** Whether any member has yet to acknowledge the leave. */
  get isPending(): boolean {
    return this.#unconfirmed.size > 0
  }

  send(endpoints: readonly string[], message: Dead, now: number): void {
    const { out, tuning, deadlines } = this.#context
    this.stop()
    this.#notifyLeaving(message, now)
    // Without stream fallback pings, a peer whose UDP is blocked is declared dead anyway, so no ack is needed.
    if (!tuning.probe.streamFallback) {
      for (const to of endpoints) out.send(to, [message], 'probe')
      return
    }
    for (const to of endpoints) {
      const seqNo = this.#context.nextSeqNo()
      this.#unconfirmed.set(seqNo, to)
      // The ping has no target name, because an isolated member joins any sender that pings it by name.
      out.send(to, [message, this.#context.ping('', seqNo)], 'probe')
    }
    if (this.isPending)
      deadlines.set(deadlineOrder['leave-notice'], now + Math.min(MAX_PACKET_WAIT_MS, tuning.probe.timeoutMs))
  }

  /** Gossip skips the members that have just left, so they would mistake this leave for a crash. Awaits no ack. */
  #notifyLeaving(message: Dead, now: number): void {
    const { out, table } = this.#context
    for (const peer of indices(table))
      if (
        peer !== table.selfIndex &&
        table.status(peer) === 'left' &&
        now - table.statusSinceMs(peer) < STILL_LEAVING_MS
      )
        out.send(table.endpoint(peer), [message], 'probe')
  }

  /** Handles an ack. Returns true if its sequence number belongs to a leave message that was still unacknowledged. */
  confirm(seqNo: number): boolean {
    if (!this.#unconfirmed.delete(seqNo)) return false
    if (!this.isPending) this.#finish()
    return true
  }

  /** Stops waiting for members that have left or failed meanwhile. */
  dropGone(): void {
    const { table } = this.#context
    for (const [seqNo, to] of this.#unconfirmed) {
      const peer = table.findEndpoint(to)
      if (peer === NO_PEER || !isLivePeer(table, peer)) this.confirm(seqNo)
    }
  }

  /**
   * Handles the timeout of the current phase: falls back from packets to streams, or gives up after the stream phase.
   */
  expire(now: number): void {
    if (this.#phase === 'streams') return this.#finish()
    const { tuning, deadlines } = this.#context
    this.#phase = 'streams'
    deadlines.set(deadlineOrder['leave-notice'], now + Math.max(MIN_STREAM_WAIT_MS, tuning.probe.intervalMs))
    for (const [seqNo, to] of this.#unconfirmed)
      this.#pushPulls.begin({ to, membersOnly: true, onEnd: () => void this.confirm(seqNo) })
  }

  stop(): void {
    this.#unconfirmed.clear()
    this.#phase = 'packets'
    this.#context.deadlines.set(deadlineOrder['leave-notice'], NEVER)
  }

  #finish(): void {
    this.stop()
    this.#onDone()
  }
}
