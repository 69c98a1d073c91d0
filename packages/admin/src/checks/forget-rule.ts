/** The rule by which the command, the API and the page refuse to forget an instance without force. */
import type { InstanceView } from '@hearsay/ring'
import { MAX_CLOCK_DIFFERENCE_MS } from '@hearsay/runtime'
import type { MemberFacts, RingFacts } from './facts.ts'
import { memberFinder } from './member-finder.ts'

/**
 * Returns why an instance seems to be running, or `undefined` if it may be forgotten. A stale heartbeat alone proves nothing, since the
 * instance may have a longer heartbeat period than the reader assumes.
 */
export function whyNotForgettable(
  ring: RingFacts,
  instance: InstanceView,
  liveMembers: readonly MemberFacts[],
): string | undefined {
  const { id, isHeartbeatHealthy, heartbeatAtMs } = instance
  // A host whose clock is far ahead is unhealthy, but running.
  const hasHeartbeat = isHeartbeatHealthy || heartbeatAtMs > ring.view.wallNow + MAX_CLOCK_DIFFERENCE_MS
  const member = memberFinder(ring, liveMembers)(instance)
  if (!hasHeartbeat && member === undefined) return undefined
  const reason = hasHeartbeat ? `${id} has a recent heartbeat` : `${member}, the member of ${id}, is alive`
  return `${reason}, and a running instance registers again. Stop it first`
}
