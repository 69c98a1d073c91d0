/** Graceful shutdown: leaves the rings, flushes pending work, then leaves the cluster. Each step has a timeout, as does the whole. */
import { whileOthersListen } from '@hearsay/discovery/internal'
import type { KvStore } from '@hearsay/kv'
import { flushBeforeLeaving, type PublishedState } from '@hearsay/kv/internal'
import type { Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import { HANDOVER_TIMEOUT_MS, type Presences, type Topics, type Witness } from '@hearsay/messaging/internal'
import type { Ring, RingError } from '@hearsay/ring'
import { leaveRing } from '@hearsay/ring/internal'
import { OptionProblems } from '@hearsay/runtime'
import { abortSignal, type Checks, checkOptions, must, TimeLimit } from '@hearsay/runtime/internal'
import type { SerfMember } from '@hearsay/serf/internal'
import { throwIfInvalid } from './errors.ts'
import type { LeaveOptions } from './node.ts'
import type { Settings } from './options.ts'

/** How long to broadcast Serf's leave intent before leaving the memberlist. */
const SERF_LEAVE_TIMEOUT_MS = 5000

const leaveChecks: Checks<LeaveOptions> = {
  timeoutMs: must('a number of at least 0', (value) => typeof value === 'number' && value >= 0),
  signal: abortSignal,
}

/** Throws `CONFIG_INVALID`. */
export function checkLeaveOptions(options: LeaveOptions): void {
  const problems = new OptionProblems()
  checkOptions(problems, options, leaveChecks)
  throwIfInvalid(problems.all)
}

/** The components that are involved in leaving. */
export interface LeavingParts {
  readonly rings: readonly Ring[]
  readonly published: PublishedState
  readonly presences: Presences
  readonly witness: Witness
  readonly topics: Topics
  readonly store: KvStore
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  /** Whether another live member has this node's name. Peers would then apply our leave message to that member. */
  readonly isNameInUse: boolean
  readonly serf: SerfMember | undefined
}

/**
 * Leaves the cluster. Once `limit` expires, the current step is abandoned and the leave is announced without waiting for it to propagate. A failure to leave
 * a ring does not stop the other steps; its error is returned.
 */
export async function leaveCluster(
  parts: LeavingParts,
  { flushTimeoutMs, goodbyeTimeoutMs }: Settings,
  limit: TimeLimit,
): Promise<RingError | undefined> {
  const { rings, published, presences, witness, memberlist, messaging, isNameInUse, serf } = parts
  // Rings first: leaving one changes the store, and the change has to be sent before the cluster is left.
  const failures = await Promise.all(rings.map((ring) => leaveRing(ring, limit)))
  await published.unpublishAll()
  presences.stop()
  witness.stop()
  const flushLimit = new TimeLimit(limit.timers, limit.atMost(flushTimeoutMs || Number.POSITIVE_INFINITY), limit.signal)
  await flush(parts, flushLimit)
  const handOver = (): Promise<void> =>
    whileOthersListen(memberlist, limit, HANDOVER_TIMEOUT_MS, (signal) => witness.handOver(signal))
  await handOver()
  await witness.handOverInHaste()
  const failure = failures.find((each) => each !== undefined)
  if (isNameInUse) return failure
  // To an agent, a member that leaves without announcing it has failed.
  if (serf) await whileOthersListen(memberlist, limit, SERF_LEAVE_TIMEOUT_MS, () => serf.announceLeave())
  const timeoutMs = limit.atMost(goodbyeTimeoutMs)
  const left = memberlist.leave({ timeoutMs })
  await (timeoutMs === 0 ? left : limit.allows(left))
  // A partition may have healed just in time for the leave, which would pass for proof that nothing was lost.
  if (witness.isHandoverUnconfirmed) await handOver()
  await within(flushLimit, (signal) => messaging.drain.finishLateArrivals(signal))
  return failure
}

/** Finishes the work of this member, whether or not there are others, and admits less new work with each step. */
async function flush({ topics, store, memberlist, messaging }: LeavingParts, limit: TimeLimit): Promise<void> {
  const { drain } = messaging
  const others = (): string[] =>
    memberlist.members().flatMap(({ name, isSelf, status }) => (!isSelf && status === 'alive' ? [name] : []))
  const flushStore = (): Promise<void> =>
    whileOthersListen(memberlist, limit, Number.POSITIVE_INFINITY, (signal) =>
      flushBeforeLeaving(store, others, limit.timers, signal),
    )
  const finishStarted = (signal: AbortSignal): Promise<void> => drain.finishStarted(signal)
  const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY)
  topics.drain(timeoutMs)
  const stored = flushStore()
  // Half of the time is kept for the requests that are admitted meanwhile.
  await within(new TimeLimit(limit.timers, timeoutMs / 2, limit.signal), async (signal) => {
    // Until the store is flushed, other members may still find this one in a ring.
    const admitCallbacks = (): void => {
      if (!signal.aborted) drain.admits = 'callbacks'
    }
    await Promise.all([stored.then(admitCallbacks), finishStarted(signal)])
  })
  drain.admits = 'none'
  if (others().length === 0) drain.endLocalCalls()
  await within(limit, finishStarted)
  await within(limit, (signal) => drain.finishCalls(signal))
  // Handlers and listeners may have changed the store.
  await (drain.hasAwaitedCallbacks ? stored.then(flushStore) : stored)
}

/** Runs a step, and aborts its signal when it ends or the time is over. */
async function within(limit: TimeLimit, step: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const stop = new AbortController()
  await limit.allows(step(stop.signal)).finally(() => stop.abort())
}
