/**
 * Graceful shutdown: leaves the rings, flushes pending work, then leaves the cluster. Each step has a timeout, as does
 * the whole.
 */
import type { SeedJoiner } from '@hearsay/discovery'
import { whileOthersListen } from '@hearsay/discovery/internal'
import type { KvStore } from '@hearsay/kv'
import { flushBeforeLeaving, type PublishedState, StoreHandover } from '@hearsay/kv/internal'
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

/** Validates the options of `node.leave`. Throws `CONFIG_INVALID` if any is invalid. */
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
  readonly seeds: SeedJoiner
  /** Returns the addresses at which members may be running that this part of the cluster has never met. */
  readonly unreachedSeeds: () => readonly string[]
  readonly messaging: Messaging
  /** Tests whether this node was in contact with the cluster when it last published. */
  readonly confirmContact: (signal: AbortSignal) => Promise<void>
  readonly serf: SerfMember | undefined
}

/**
 * Leaves the cluster. Once `limit` expires, the current step is abandoned and the leave is announced without waiting
 * for it to propagate. A failure to leave a ring does not stop the other steps; its error is returned.
 */
export async function leaveCluster(
  parts: LeavingParts,
  { flushTimeoutMs, transferTimeoutMs, goodbyeTimeoutMs, logger, kvTraffic, dataDir }: Settings,
  limit: TimeLimit,
): Promise<RingError | undefined> {
  const { rings, published, presences, witness, store, memberlist, messaging, seeds, serf } = parts
  // Peers would apply our leave message to the other member with this name.
  const { isNameInUse } = seeds
  // Leave the rings first: that changes the store, and the change must be sent before leaving the cluster.
  const failures = await Promise.all(rings.map((ring) => leaveRing(ring, limit)))
  await published.unpublishAll()
  presences.stop()
  witness.stop()
  const limitOf = (timeoutMs: number): TimeLimit =>
    new TimeLimit(limit.timers, limit.atMost(timeoutMs || Number.POSITIVE_INFINITY), limit.signal)
  const flushLimit = limitOf(flushTimeoutMs)
  // A member that has just restarted at a new address is still listed as left, and may be the only one that stays.
  if (memberlist.hasPendingMoves) await within(flushLimit, (signal) => memberlist.finishMoves(signal))
  // Peers reject a member whose name is in use, so there is nobody to hand the store to.
  const storeHandover = isNameInUse ? undefined : new StoreHandover(store, memberlist, limitOf(transferTimeoutMs))
  const confirmContact = async (): Promise<void> => {
    if (!isNameInUse && flushLimit.atMost(1) > 0) await within(flushLimit, parts.confirmContact)
  }
  // The flush may use up the time, and the handlers that it awaits may publish again.
  await Promise.all([confirmContact(), flush(parts, flushLimit)])
  await Promise.all([confirmContact(), storeHandover?.finish()])
  const handOver = (): Promise<void> =>
    whileOthersListen(memberlist, limit, HANDOVER_TIMEOUT_MS, (signal) => witness.handOver(signal))
  await handOver()
  await witness.handOverInHaste()
  const failure = failures.find((each) => each !== undefined)
  if (isNameInUse) return failure
  // Serf agents treat a member that leaves without a leave intent as failed.
  if (serf) await whileOthersListen(memberlist, limit, SERF_LEAVE_TIMEOUT_MS, () => serf.announceLeave())
  const timeoutMs = limit.atMost(goodbyeTimeoutMs)
  const left = memberlist.leave({ timeoutMs })
  await (timeoutMs === 0 ? left : limit.allows(left))
  // Retry an unacknowledged handover: if a partition has just healed, peers would take the leave as proof that no
  // broadcast was lost.
  if (witness.isHandoverUnconfirmed) await handOver()
  await within(flushLimit, (signal) => messaging.drain.finishLateArrivals(signal))
  await storeHandover?.finishAfterAnnouncement()
  const balancers = dataDir === undefined ? seeds.balancers : []
  storeHandover?.report(logger, [...new Set([...parts.unreachedSeeds(), ...balancers])])
  if (kvTraffic && dataDir === undefined) storeHandover?.reportUnsent(logger)
  return failure
}

/** Drains this member's pending work, even if it has no peers. New requests are restricted first, and then rejected. */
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
  // Reserve half of the timeout for the requests that are admitted during this step.
  await within(new TimeLimit(limit.timers, timeoutMs / 2, limit.signal), async (signal) => {
    // Keep admitting requests until the store is flushed, because peers may still see this member in a ring.
    const admitCallbacks = (): void => {
      if (!signal.aborted) drain.admits = 'callbacks'
    }
    await Promise.all([stored.then(admitCallbacks), finishStarted(signal)])
  })
  drain.admits = 'none'
  if (others().length === 0) drain.endLocalCalls()
  await within(limit, finishStarted)
  await within(limit, (signal) => drain.finishCalls(signal))
  // Flush the store again if handlers or listeners ran during the drain, because they may have changed it.
  await (drain.hasAwaitedCallbacks ? stored.then(flushStore) : stored)
}

/** Runs a step, and aborts its signal when the step finishes or the time limit expires. */
async function within(limit: TimeLimit, step: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const stop = new AbortController()
  await limit.allows(step(stop.signal)).finally(() => stop.abort())
}
