/** Distinguishes slow heartbeats from missing ones in a ring whose heartbeat timeout is unknown. */
import { isQuorumRing } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { memberFinder } from './member-finder.ts'

/** The longest heartbeat period in Grafana's Helm charts and jsonnet, two minutes, plus time for gossip. */
export const SLOW_HEARTBEAT_AGE_MS = 150_000
/** The longest heartbeat timeout in Grafana's Helm charts and jsonnet. */
const LONGEST_TIMEOUT_MS = 600_000
/** Twice the longest default heartbeat period. */
const USUAL_HEARTBEAT_AGE_MS = 30_000

/**
 * Returns a longer heartbeat timeout under which the running instances are healthy, or `undefined` if the current
 * timeout is configured or suffices. Instances whose member is gone are ignored, as is a single very old heartbeat
 * among recent ones.
 */
export function extendedTimeoutMs(
  ring: Pick<RingFacts, 'key' | 'role' | 'configured' | 'view'>,
  liveMembers: readonly MemberFacts[],
): number | undefined {
  const { instances, wallNow } = ring.view
  const isOfComponent = ring.role === 'auxiliary' || isQuorumRing(ring.key)
  if (!isOfComponent || ring.configured.heartbeatTimeoutMs !== undefined) return undefined
  if (instances.every(({ isHeartbeatHealthy }) => isHeartbeatHealthy)) return undefined
  const memberOf = memberFinder(ring, liveMembers)
  const withMember = instances.filter((instance) => memberOf(instance) !== undefined)
  // If no instance has a member, as for a ring in etcd, heartbeat ages are the only evidence.
  const running = withMember.length > 0 ? withMember : instances.filter(({ state }) => state !== 'LEAVING')
  const slowCount = withMember.filter(({ heartbeatAtMs }) => wallNow - heartbeatAtMs > USUAL_HEARTBEAT_AGE_MS).length
  const limitMs = slowCount > 1 ? LONGEST_TIMEOUT_MS : SLOW_HEARTBEAT_AGE_MS
  const oldestMs = running
    .filter(({ isHeartbeatHealthy, isDead }) => !isHeartbeatHealthy && !isDead)
    .map(({ heartbeatAtMs }) => wallNow - heartbeatAtMs)
    .reduce((oldest, ageMs) => (ageMs < limitMs ? Math.max(oldest, ageMs) : oldest), 0)
  return oldestMs > 0 ? Math.ceil(oldestMs / 1000) * 1000 : undefined
}
