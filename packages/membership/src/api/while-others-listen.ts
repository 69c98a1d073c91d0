/** Waits for a shutdown step, with a timeout, but only as long as the cluster has other members. */
import type { TimeLimit } from '@hearsay/runtime/internal'
import type { Memberlist } from './memberlist.ts'

/** Whether no other member is alive. */
export const isAlone = (memberlist: Memberlist): boolean =>
  memberlist.members().every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')

/** Waits until `work` completes, no other member remains, the memberlist closes, or the timeout expires. */
export async function whileOthersListen(
  memberlist: Memberlist,
  limit: TimeLimit,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const stop = new AbortController()
  const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve))
  // The gossip queue never drains without other members, and the last one may leave during the wait.
  const checkMembers = (): void => {
    if (isAlone(memberlist)) stop.abort()
  }
  memberlist.on('member', checkMembers)
  try {
    checkMembers()
    await limit.part(timeoutMs).allows(Promise.race([work(stop.signal), stopped]))
  } finally {
    memberlist.off('member', checkMembers)
    stop.abort()
  }
}
