/** Tells members directly that the local one leaves: in a packet, and on a stream where no packet gets through. */
import type { Dead } from '@hearsay/wire'
import type { Context } from './context.ts'
import { deadlineOrder, NEVER } from './deadlines.ts'
import { isLivePeer, NO_PEER } from './members.ts'
import type { PushPulls } from './push-pull.ts'

/** Shortest wait for the streams. A longer probe interval replaces it, since it stands for a slower network. */
const MIN_STREAM_WAIT_MS = 1000

/**
 * Without UDP, members stay in the cluster through pings on streams, but get no gossip, and would take a leave for a crash. So each leave
 * message comes with a ping. A member that does not acknowledge it gets a push/pull, the only way to tell memberlist of a leave on a stream.
 */
export class LeaveNotices {
  readonly #context: Context
  readonly #pushPulls: PushPulls
  readonly #onDone: () => void
  /** Endpoints that may not know of the leave yet, by the sequence number of their ping. */
  readonly #unconfirmed = new Map<number, string>()
  #phase: 'packets' | 'streams' = 'packets'

  /** `onDone` is called when {@link isPending} has become false. */
  constructor(context: Context, pushPulls: PushPulls, onDone: () => void) {
    this.#context = context
    this.#pushPulls = pushPulls
    this.#onDone = onDone
  }

  /** Whether a member may still have to be told. */
  get isPending(): boolean {
    return this.#unconfirmed.size > 0
  }

  send(endpoints: readonly string[], message: Dead, now: number): void {
    const { out, tuning, deadlines } = this.#context
    this.stop()
    // Without pings on streams, a member whose packets are blocked does not stay in a cluster.
    if (!tuning.probe.streamFallback) {
      for (const to of endpoints) out.send(to, [message], 'probe')
      return
    }
    for (const to of endpoints) {
      const seqNo = this.#context.nextSeqNo()
      this.#unconfirmed.set(seqNo, to)
      // Without a name, since a member that is alone joins whoever pings it by name.
      out.send(to, [message, this.#context.ping('', seqNo)], 'probe')
    }
    if (this.isPending) deadlines.set(deadlineOrder['leave-notice'], now + tuning.probe.timeoutMs)
  }

  /** True if the sequence number is that of a leave message that was not confirmed before. */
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

  /** The time for acks, or then that for streams, is over. */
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
