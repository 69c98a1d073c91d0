/** Collects the delivery result of a broadcast for each member. */
import { whenAborted } from '@hearsay/runtime/internal'
import type { BroadcastResult } from '../calls/call-types.ts'
import type { Broadcast } from '../calls/options.ts'
import type { RetainedCall } from '../sessions/call.ts'

type Verdict = 'reached' | 'missed' | 'retained'

export interface BroadcastPlan {
  readonly live: readonly string[]
  /** Members that were declared dead, and for which the broadcast is retained. */
  readonly absent: readonly string[]
  readonly signal: AbortSignal | undefined
  /** Sends the message to a member that speaks only memberlist's protocol. */
  fallBack(member: string): Promise<void>
  /** Called if the message is not retained for a member. */
  discarded(member: string): void
}

export class BroadcastOutcome implements Broadcast {
  readonly members: readonly string[]
  readonly #settlers = Promise.withResolvers<BroadcastResult>()
  readonly result: Promise<BroadcastResult> = this.#settlers.promise
  /** The promise that batched broadcasts share. It is `undefined` if there is a signal, which belongs to one caller. */
  readonly promise: Promise<BroadcastResult> | undefined
  readonly #plan: BroadcastPlan
  readonly #waiting: Set<string>
  readonly #verdicts: Record<Verdict, string[]> = { reached: [], missed: [], retained: [] }
  readonly #stopListening: (() => void) | undefined

  /** Starts collecting results. `plan` must contain at least one member. */
  constructor(plan: BroadcastPlan) {
    const { live, absent, signal } = plan
    this.#plan = plan
    this.members = [...live, ...absent]
    this.#waiting = new Set(this.members)
    this.promise = signal ? undefined : this.result
    this.#stopListening =
      signal &&
      whenAborted(signal, () => {
        for (const member of Array.from(this.#waiting)) this.#note(member, 'missed')
      })
  }

  readonly callFor = (member: string): RetainedCall => {
    const missed = (): void => this.#note(member, 'missed')
    const reached = (): void => this.#note(member, 'reached')
    const reject: RetainedCall['reject'] = ({ code }) => {
      if (code === 'NOT_SUPPORTED') return void this.#plan.fallBack(member).then(reached, missed)
      this.#plan.discarded(member)
      missed()
    }
    return {
      isMessage: true,
      resolve: reached,
      // A member that was alive at the time of the call counts as missed without an acknowledgement, although it may
      // still receive the message.
      retained: () => this.#note(member, this.#plan.absent.includes(member) ? 'retained' : 'missed'),
      reject,
      failedLater: reject,
    }
  }

  #note(member: string, verdict: Verdict): void {
    if (!this.#waiting.delete(member)) return
    this.#verdicts[verdict].push(member)
    if (this.#waiting.size > 0) return
    this.#stopListening?.()
    const { reached, missed, retained } = this.#verdicts
    this.#settlers.resolve({ reached, missed, ...(retained.length > 0 && { retained }) })
  }
}
