/** Leaving a cluster: the rings, then what was not sent or answered yet, then the cluster. Each has a time limit, and all have one. */
import type { KvStore } from '@hearsay/kv'
import type { Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import { type Ring, RingError } from '@hearsay/ring'
import { nodeClock, OptionProblems } from '@hearsay/runtime'
import { abortSignal, type Checks, checkOptions, must, pause, withTimeout } from '@hearsay/runtime/internal'
import { throwIfInvalid } from './errors.ts'
import { isAlone } from './joining.ts'
import type { LeaveOptions } from './node.ts'
import type { Settings } from './options.ts'
import type { PublishedState } from './published-state.ts'
import type { SerfMember } from './serf.ts'

/** How long a Serf agent announces that it leaves, before the memberlist does. */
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

/** The parts of a node that are left. */
export interface LeavingParts {
  readonly rings: readonly Ring[]
  readonly published: PublishedState
  readonly store: KvStore
  readonly memberlist: Memberlist
  readonly messaging: Messaging
  /** Whether another living member has this node's name. Others would take a leave message for one of that member. */
  readonly isNameInUse: boolean
  readonly serf: SerfMember | undefined
}

/**
 * Leaves. When the limit is over, the current step is given up, and the cluster is left without waiting until others know. Returns the error
 * of a ring that could not be left, which does not stop the rest.
 */
export async function leaveCluster(
  { rings, published, store, memberlist, messaging, isNameInUse, serf }: LeavingParts,
  { flushTimeoutMs, goodbyeTimeoutMs }: Settings,
  limit: TimeLimit,
): Promise<RingError | undefined> {
  // Rings first: leaving one changes the store, and the change has to be sent before the cluster is left.
  const failures = await Promise.all(rings.map((ring) => leaveRing(ring, limit)))
  await published.unpublishAll()
  const flushMs = limit.atMost(flushTimeoutMs || Number.POSITIVE_INFINITY)
  const finish = (signal: AbortSignal): Promise<unknown> =>
    Promise.all([sendChanges(store, memberlist, signal), messaging.idle(signal)])
  await limit.allows(whileOthersListen(memberlist, flushMs, finish))
  const failure = failures.find((each) => each !== undefined)
  if (isNameInUse) return failure
  // To an agent, a member that leaves without announcing it has failed.
  if (serf)
    await limit.allows(whileOthersListen(memberlist, limit.atMost(SERF_LEAVE_TIMEOUT_MS), () => serf.announceLeave()))
  const timeoutMs = limit.atMost(goodbyeTimeoutMs)
  const left = memberlist.leave({ timeoutMs })
  await (timeoutMs === 0 ? left : limit.allows(left))
  return failure
}

/** How long gossip alone may take to send the last changes. In a second these are some hundreds. */
const GOSSIP_ONLY_MS = 1000

/**
 * Sends local changes that were not sent yet. When they are many, or one is too large for gossip, some members get the whole store, and pass
 * it on.
 */
async function sendChanges(store: KvStore, memberlist: Memberlist, signal: AbortSignal): Promise<void> {
  if (await withTimeout(nodeClock, GOSSIP_ONLY_MS, signal, (gossipOnly) => store.flushed(gossipOnly))) return
  const others = memberlist.members().filter(({ isSelf, status }) => !isSelf && status === 'alive')
  const names = others.map(({ name }) => name)
  const sent = store.sendTo(names, signal)
  // A member that does not answer holds up nobody when gossip was enough.
  await Promise.race([sent, store.flushed(signal).then((isComplete) => (isComplete ? undefined : sent))])
}

/** The share of the time for what an application does before it gives up its keys. The rest is for telling the others. */
const SHARE_FOR_HOOKS = 0.75

async function leaveRing(ring: Ring, limit: TimeLimit): Promise<RingError | undefined> {
  try {
    const timeoutMs = limit.atMost(Number.POSITIVE_INFINITY) * SHARE_FOR_HOOKS
    if (await limit.allows(withTimeout(nodeClock, timeoutMs, limit.signal, (signal) => ring.leave({ signal }))))
      return undefined
    return new RingError('LEAVE_FAILED', `there was no time to take ${ring.instance.id} out of ${ring.key}`)
  } catch (error) {
    return error as RingError
  }
}

/** Waits until the work is done, no other member is left, the memberlist closes, or the time is over. */
async function whileOthersListen(
  memberlist: Memberlist,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const stop = new AbortController()
  const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve))
  // Without other members nothing leaves the queue, and the last one may leave while we wait.
  const checkMembers = (): void => {
    if (isAlone(memberlist)) stop.abort()
  }
  memberlist.on('member', checkMembers)
  try {
    checkMembers()
    await new TimeLimit(timeoutMs).allows(Promise.race([work(stop.signal), stopped]))
  } finally {
    memberlist.off('member', checkMembers)
    stop.abort()
  }
}

/** A time limit for several steps, one after the other. */
export class TimeLimit {
  readonly #until: number
  readonly signal: AbortSignal

  /** Begins now. `Infinity` is no limit. When `signal` aborts, the time is over. */
  constructor(timeoutMs: number, signal: AbortSignal = new AbortController().signal) {
    this.#until = performance.now() + timeoutMs
    this.signal = signal
  }

  /** The time for a step that has a limit of its own. */
  atMost(timeoutMs: number): number {
    return this.signal.aborted ? 0 : Math.min(timeoutMs, Math.max(0, this.#until - performance.now()))
  }

  /** Waits for a step while there is time. False: it was not done by then. Rejects when the step does. */
  allows(step: Promise<unknown>): Promise<boolean> {
    const stopTimer = new AbortController()
    const timeIsOver = pause(
      nodeClock,
      this.atMost(Number.POSITIVE_INFINITY),
      AbortSignal.any([stopTimer.signal, this.signal]),
    )
    const outcomes = [step.then(() => true), timeIsOver.then(() => false)]
    return Promise.race(outcomes).finally(() => stopTimer.abort())
  }
}
