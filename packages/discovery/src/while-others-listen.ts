/** Bounds a step of leaving that only makes sense while there are other members. */
import type { Memberlist } from '@hearsay/membership'
import { TimeLimit } from '@hearsay/runtime/internal'
import { isAlone } from './seed-joiner.ts'

/** Waits until the work is done, no other member is left, the memberlist closes, or the time is over. */
export async function whileOthersListen(
  memberlist: Memberlist,
  limit: TimeLimit,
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
    const stepLimit = new TimeLimit(limit.timers, limit.atMost(timeoutMs), limit.signal)
    await stepLimit.allows(Promise.race([work(stop.signal), stopped]))
  } finally {
    memberlist.off('member', checkMembers)
    stop.abort()
  }
}
