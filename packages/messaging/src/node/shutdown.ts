/** The steps of messaging in a member's leave, in the order in which `replicate` of `@hearsay/kv` calls them. */
import type { Memberlist } from '@hearsay/membership'
import { whileOthersListen } from '@hearsay/membership/internal'
import type { TimeLimit } from '@hearsay/runtime/internal'
import type { Messaging } from '../calls/messaging.ts'
import type { Presences } from '../presence/presences.ts'
import type { Topics } from '../topics/topics.ts'
import { type Goodbye, HANDOVER_TIMEOUT_MS } from './goodbye.ts'
import type { Reports } from './reports.ts'
import type { Witness } from './witness.ts'

/** Maximum wait for the calls that were made while the leave was being announced. */
const LAST_CALLS_MS = 1000

/** Only a node has the optional parts. */
interface ShutdownParts {
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  readonly reports: Reports
  readonly topics?: Topics
  readonly presences?: Presences
  readonly witness?: Witness
  readonly goodbye?: Goodbye
}

export class Shutdown {
  readonly #parts: ShutdownParts

  constructor(parts: ShutdownParts) {
    this.#parts = parts
  }

  /** Awaits the whole leave. The drain does not wait for a handler or listener that awaits the result. */
  follow(leaving: Promise<void>): Promise<void> {
    return this.#parts.messaging.drain.follow(leaving)
  }

  begin(): void {
    this.#parts.presences?.stop()
    this.#parts.witness?.stop()
  }

  /**
   * Drains this member's pending work, even if it has no peers. New requests are restricted first, and then rejected.
   */
  async drain(stored: Promise<void>, limit: TimeLimit): Promise<void> {
    const { memberlist, messaging, topics } = this.#parts
    const { drain } = messaging
    const finishStarted = (signal: AbortSignal): Promise<void> => drain.finishStarted(signal)
    const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY)
    topics?.drain(timeoutMs)
    // Reserve half of the timeout for the requests that are admitted during this step.
    await limit.part(timeoutMs / 2).run(async (signal) => {
      // Keep admitting requests until the store has been sent, because peers may still see this member in a ring.
      const admitCallbacks = (): void => {
        if (!signal.aborted) drain.admits = 'callbacks'
      }
      await Promise.all([stored.then(admitCallbacks), finishStarted(signal)])
    })
    drain.admits = 'none'
    if (memberlist.members().every(({ isSelf, status }) => isSelf || status !== 'alive')) drain.endLocalCalls()
    await limit.run(finishStarted)
    await limit.run((signal) => drain.finishCalls(signal))
  }

  async beforeLeaveMessage(limit: TimeLimit): Promise<void> {
    const { goodbye } = this.#parts
    if (!goodbye) return
    await this.#say(goodbye, limit)
    await goodbye.sayInHaste()
  }

  async afterLeaveMessage(limit: TimeLimit, flushLimit: TimeLimit): Promise<void> {
    const { messaging, goodbye } = this.#parts
    // Retry an unacknowledged goodbye: if a partition has just healed, peers would take the leave as proof that no
    // broadcast was lost.
    if (goodbye?.isUnconfirmed) await this.#say(goodbye, limit)
    await flushLimit.run((signal) => messaging.drain.finishLateArrivals(signal))
  }

  /** The application may send until `leave()` resolves, so a call can be in flight long after the drain. */
  async beforeClose(flushLimit: TimeLimit): Promise<void> {
    const { messaging } = this.#parts
    const isUnacknowledged = (): boolean => messaging.unfinished().members.length > 0
    await flushLimit.part(LAST_CALLS_MS).run((signal) => messaging.drain.finishLastCalls(isUnacknowledged, signal))
  }

  /** Warns of the work that closing will interrupt. */
  reportUnfinished(): void {
    this.#parts.reports.cutShort(this.#parts.messaging)
  }

  #say(goodbye: Goodbye, limit: TimeLimit): Promise<void> {
    return whileOthersListen(this.#parts.memberlist, limit, HANDOVER_TIMEOUT_MS, (signal) => goodbye.say(signal))
  }
}
