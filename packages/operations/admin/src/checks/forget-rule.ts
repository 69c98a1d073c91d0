/** Decides whether the command, the API and the page may forget an instance without `force`. */
import type { InstanceView } from '@hearsay/ring'
import { MAX_CLOCK_DIFFERENCE_MS, runsHearsay } from '@hearsay/runtime/internal'
import type { MemberFacts, RingFacts } from './facts.ts'
import { memberFinder, possiblyRunning } from './member-finder.ts'
import { extendedTimeoutMs } from './slow-heartbeats.ts'

/**
 * Returns why an instance seems to be running, or `undefined` if it may be forgotten. A stale heartbeat alone proves
 * nothing, since the instance may have a longer heartbeat period than the reader assumes.
 */
export function whyNotForgettable(
  ring: RingFacts,
  instance: InstanceView,
  liveMembers: readonly MemberFacts[],
): string | undefined {
  const { id, isHeartbeatHealthy, isDead, heartbeatAtMs } = instance
  // Exclude hearsay members: they give no evidence about servers that register in etcd or Consul and do not gossip.
  const servers = liveMembers.filter(({ incarnation }) => !runsHearsay(incarnation))
  // Allow for slow heartbeats even without a matching member, because a removal needs more evidence than a report. The
  // member may be unrecognized, or a flag may override the heartbeat period.
  const extendedMs = isDead ? undefined : extendedTimeoutMs(ring, servers, { requiresMember: false })
  const isSlow = extendedMs !== undefined && ring.view.wallNow - heartbeatAtMs <= extendedMs
  // A heartbeat far in the future counts as unhealthy, but still shows that the instance is running.
  const hasHeartbeat = isHeartbeatHealthy || isSlow || heartbeatAtMs > ring.view.wallNow + MAX_CLOCK_DIFFERENCE_MS
  const member = memberFinder(ring, liveMembers)(instance)
  if (!hasHeartbeat && member === undefined)
    return possiblyRunning(ring, servers).has(id)
      ? `a live member on the host of ${id} may be running it, and a running instance registers again. Stop it first`
      : undefined
  const reason = hasHeartbeat ? `${id} has a recent heartbeat` : `${member}, the member of ${id}, is alive`
  return `${reason}, and a running instance registers again. Stop it first`
}
