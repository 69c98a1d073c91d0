/** Distinguishes slow heartbeats from missing ones in a ring whose heartbeat timeout is unknown. */
import type { InstanceView } from '@hearsay/ring'
import { stableName } from '@hearsay/runtime/internal'
import { isQuorumRing } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { memberFinder, possiblyRunning } from './member-finder.ts'

/** The longest heartbeat period in Grafana's Helm charts and jsonnet. */
const LONGEST_PERIOD_MS = 120_000
/** Time allowed for a heartbeat to reach a reader. */
const GOSSIP_DELAY_MS = 30_000
export const SLOW_HEARTBEAT_AGE_MS = LONGEST_PERIOD_MS + GOSSIP_DELAY_MS
/** Twice the longest default heartbeat period. */
const USUAL_HEARTBEAT_AGE_MS = 30_000

/**
 * Returns a longer heartbeat timeout under which the running instances are healthy, or `undefined` if the current
 * timeout is configured, or suffices for the heartbeat period. It covers one period, or two if several instances are
 * slow. Instances that no member may run are ignored, unless none is matched and `requiresMember` is false, as in etcd.
 */
export function extendedTimeoutMs(
  ring: Pick<RingFacts, 'key' | 'role' | 'configured' | 'view' | 'baseTimeoutMs'>,
  liveMembers: readonly MemberFacts[],
  { requiresMember, periodMs = LONGEST_PERIOD_MS }: { requiresMember: boolean; periodMs?: number | undefined },
): number | undefined {
  const { instances, wallNow } = ring.view
  const isOfComponent = ring.role === 'auxiliary' || isQuorumRing(ring.key)
  if (!isOfComponent || ring.configured.heartbeatTimeoutMs !== undefined) return undefined
  if (periodMs + GOSSIP_DELAY_MS <= ring.baseTimeoutMs) return undefined
  if (instances.every(({ isHeartbeatHealthy }) => isHeartbeatHealthy)) return undefined
  const memberOf = memberFinder(ring, liveMembers)
  const isSlow = ({ heartbeatAtMs }: InstanceView): boolean => wallNow - heartbeatAtMs > USUAL_HEARTBEAT_AGE_MS
  const names = new Set(liveMembers.map(({ name }) => stableName(name)))
  const named = instances.filter(({ id }) => names.has(id))
  // Do not match members by host if all instances that are matched by name have timely heartbeats.
  const possible = named.length === 0 || named.some(isSlow) ? possiblyRunning(ring, liveMembers) : new Set()
  const withMember = instances.filter((instance) => memberOf(instance) !== undefined || possible.has(instance.id))
  const running =
    requiresMember || instances.some(memberOf) ? withMember : instances.filter(({ state }) => state !== 'LEAVING')
  const slowCount = withMember.filter(isSlow).length
  const limitMs = (slowCount > 1 ? 2 : 1) * periodMs + GOSSIP_DELAY_MS
  const oldestMs = running
    .filter(({ isHeartbeatHealthy, isDead }) => !isHeartbeatHealthy && !isDead)
    .map(({ heartbeatAtMs }) => wallNow - heartbeatAtMs)
    .reduce((oldest, ageMs) => (ageMs < limitMs ? Math.max(oldest, ageMs) : oldest), 0)
  return oldestMs > 0 ? Math.ceil(oldestMs / 1000) * 1000 : undefined
}
