/** Detects hosts whose clocks are ahead, from the timestamps of their heartbeats. */
import { duration, names } from '../text.ts'
import { isIngesterRing } from './components.ts'
import type { Heartbeat, MemberFacts, RingFacts } from './facts.ts'
import { byUrgency, type Finding, limited } from './findings.ts'
import { memberFinder } from './member-finder.ts'

/**
 * Tolerance for heartbeat timestamps in the future. Rapid updates of one entry can advance its timestamp by a few
 * seconds.
 */
const CLOCK_TOLERANCE_MS = 30_000

/**
 * Reports clocks that are ahead. A process that is in several rings is reported once, for the ring with the most urgent
 * finding.
 */
export function checkClocks(rings: readonly RingFacts[]): readonly Finding[] {
  const ingesterRings = rings.filter(({ key }) => isIngesterRing(key))
  const ahead = new Map(
    [...new Set([...ingesterRings, ...rings])].flatMap((ring) => {
      const latest = new Map([...ring.view.instances, ...(ring.rejected ?? [])].map((each) => [each.id, each]))
      const instances = [...latest.values()].filter((instance) => leadOf(ring, instance) > CLOCK_TOLERANCE_MS)
      return instances.length === 0 ? [] : [[clockAhead(ring, instances, ingesterRings), instances] as const]
    }),
  )
  const reported = new Set<string>()
  return byUrgency([...ahead.keys()]).filter((finding) => {
    const count = reported.size
    for (const { id } of ahead.get(finding) ?? []) reported.add(id)
    return reported.size > count
  })
}

const leadOf = ({ view }: RingFacts, { heartbeatAtMs }: Heartbeat): number => heartbeatAtMs - view.wallNow

/**
 * Whether the stale heartbeats of a ring are best explained by this machine's clock: all instances with a live member
 * seem to have stopped at the same time, and no ring has a recent heartbeat.
 */
export function isOwnClockSuspect(
  ring: RingFacts,
  rings: readonly RingFacts[],
  liveMembers: readonly MemberFacts[],
): boolean {
  const { view, baseTimeoutMs } = ring
  const recentMs = Math.min(CLOCK_TOLERANCE_MS, baseTimeoutMs)
  if (rings.some((each) => each.view.instances.some((instance) => leadOf(each, instance) > -recentMs))) return false
  const memberOf = memberFinder(ring, liveMembers)
  const running = view.instances.filter((instance) => !instance.isDead && memberOf(instance) !== undefined)
  const latestMs = running.reduce((latest, { heartbeatAtMs }) => Math.max(latest, heartbeatAtMs), 0)
  return (
    running.length >= Math.min(2, view.instances.length) &&
    running.every((each) => !each.isHeartbeatHealthy && latestMs - each.heartbeatAtMs <= baseTimeoutMs / 2)
  )
}

function clockAhead(ring: RingFacts, ahead: readonly Heartbeat[], ingesterRings: readonly RingFacts[]): Finding {
  const clockMs = ahead.reduce((latest, { heartbeatAtMs }) => Math.max(latest, heartbeatAtMs), 0)
  // Include the ingester rings, because a distributor evaluates their heartbeats against its own clock without being in
  // them.
  const misjudged = [...ingesterRings, ring].find(({ view, baseTimeoutMs }) =>
    view.instances.some((each) => each.isHeartbeatHealthy && clockMs - each.heartbeatAtMs > baseTimeoutMs),
  )
  const effect = misjudged && [
    `that exceeds the heartbeat timeout of ${misjudged.key}: such a host sees healthy instances as unhealthy, and fails its writes and queries`,
    ...misjudged.assumed.map((setting) => `assumed: ${setting}`),
  ]
  return {
    code: 'CLOCK_AHEAD',
    severity: misjudged ? 'error' : 'warning',
    ring: ring.key,
    summary: `The heartbeat of ${names(ahead.map(({ id }) => id))} in ${ring.key} is dated in the future`,
    details: [
      ...limited(
        ahead.map(
          (each) => `${each.id}${each.address ? ` at ${each.address}` : ''} is ${duration(leadOf(ring, each))} ahead`,
        ),
      ),
      ...(effect ?? []),
    ],
    remedy:
      !misjudged && ring.view.instances.every(({ id }) => ahead.some((each) => each.id === id))
        ? 'Every instance is ahead, so check the clock of this machine first, and then theirs.'
        : 'Synchronize the clocks of these hosts. Until that time is reached, dskit may ignore these entries, or their updates and a crash.',
  }
}
