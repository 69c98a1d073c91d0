/** The steps of messaging in a member's leave. */
import type { Memberlist } from '@hearsay/membership'
import { type MessagingPart, whileOthersListen } from '@hearsay/membership/internal'
import type { TimeLimit } from '@hearsay/runtime/internal'
import type { MessagingCore } from '../calls/core.ts'
import type { Reports } from '../calls/reports.ts'
import { type Goodbye, HANDOVER_TIMEOUT_MS } from '../gaps/goodbye.ts'
import type { Witness } from '../gaps/witness.ts'
import type { Presences } from '../presence/presences.ts'
import type { Streams } from '../streams/streams.ts'
import type { Topics } from '../topics/topics.ts'

/** Maximum wait for the calls that were made while the leave was being announced. */
const LAST_CALLS_MS = 1000

interface ShutdownParts {
  readonly memberlist: Memberlist
  readonly messaging: MessagingCore
  readonly reports: Reports
  readonly topics: Topics
  readonly presences: Presences
  readonly witness: Witness
  readonly streams: Streams
  readonly goodbye: Goodbye
}

type LeaveStep = 'follow' | 'prepareLeave' | 'drain' | 'sayGoodbye' | 'finishLateCalls' | 'finishLastCalls'

export function leaveSteps(parts: ShutdownParts): Pick<MessagingPart, LeaveStep> {
  const { memberlist, messaging, reports, presences, witness, goodbye } = parts
  const say = (limit: TimeLimit): Promise<void> =>
    whileOthersListen(memberlist, limit, HANDOVER_TIMEOUT_MS, (signal) => goodbye.say(signal))
  return {
    follow: (leaving) => messaging.drain.follow(leaving),
    prepareLeave() {
      presences.stop()
      witness.stop()
    },
    async drain(limit, stored) {
      // First, because the handlers of streams may still call and be called.
      const finishStreams = parts.streams.beginLeave() ? await parts.streams.drain(limit) : undefined
      await drainWork(parts, limit, stored, finishStreams)
    },
    async sayGoodbye(limit) {
      await say(limit)
      await goodbye.sayInHaste()
    },
    async finishLateCalls(limit, flushLimit) {
      // Retry an unacknowledged goodbye: if a partition has just healed, peers would take the leave as proof that no
      // broadcast was lost.
      if (goodbye.isUnconfirmed) await say(limit)
      await flushLimit.run((signal) => messaging.drain.finishLateArrivals(signal))
    },
    // The application may send until `leave()` resolves, so a call can be in flight long after the drain.
    async finishLastCalls(limit, mayWait) {
      const isUnacknowledged = (): boolean => messaging.unfinished().members.length > 0
      if (mayWait)
        await limit.part(LAST_CALLS_MS).run((signal) => messaging.drain.finishLastCalls(isUnacknowledged, signal))
      if (!messaging.isClosed) reports.cutShort(messaging)
    },
  }
}

/** Drains this member's pending work, even if it has no peers. New requests are restricted first, and then rejected. */
async function drainWork(
  { memberlist, messaging, topics }: ShutdownParts,
  limit: TimeLimit,
  stored: Promise<void>,
  finishStreams: (() => Promise<void>) | undefined,
): Promise<void> {
  const { drain } = messaging
  const finishStarted = (signal: AbortSignal): Promise<void> => drain.finishStarted(signal)
  const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY)
  topics.drain(timeoutMs)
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
  if (finishStreams) await finishStreams()
  await limit.run((signal) => drain.finishCalls(signal))
}
