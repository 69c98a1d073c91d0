/** Infers which member runs a ring instance, because dskit's entries do not record it. */
import type { InstanceView } from '@hearsay/ring'
import { runsHearsay, stableName } from '@hearsay/runtime/internal'
import { hostOf } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { mayRun } from './member-marks.ts'

/** The longest heartbeat timeout in Grafana's Helm charts and jsonnet. */
const LONGEST_TIMEOUT_MS = 600_000
/** Heartbeats that are this close do not show which instance outlived the other. */
const SIMULTANEOUS_MS = 5000

/** Returns the name of the member that runs an instance, or `undefined` if none matches. */
type MemberFinder = (instance: InstanceView) => string | undefined

/**
 * Matches instances to members by name, which equals the instance ID by default. Falls back to comparing hosts only if
 * no name in the ring matches, because the address of a dead instance is often reused by another process. A survivor on
 * the same host is not taken for the member of an entry that identifies another one, or that another program wrote.
 */
export function memberFinder({ view }: Pick<RingFacts, 'view'>, members: readonly MemberFacts[]): MemberFinder {
  const byName = new Map(members.flatMap(({ name }) => [[stableName(name), name] as const, [name, name] as const]))
  if (view.instances.some(({ id }) => byName.has(id))) return ({ id }) => byName.get(id)
  const membersByHost = Map.groupBy(members, ({ address }) => hostOf(address))
  const instancesByHost = Map.groupBy(view.instances, ({ address }) => hostOf(address))
  return (instance) => {
    const { address } = instance
    const onHost = membersByHost.get(hostOf(address)) ?? []
    const isOnlyPair = onHost.length === 1 && instancesByHost.get(hostOf(address))?.length === 1
    return onHost.find((member) => member.address === address || (isOnlyPair && mayRun(member, instance)))?.name
  }
}

/**
 * Returns the IDs of the unmatched instances that an unmatched Go member on their host may be running. Each member
 * accounts for one instance, starting with the latest heartbeat. Empty if a configured timeout decides instead.
 */
export function possiblyRunning(
  ring: Pick<RingFacts, 'view' | 'configured'>,
  members: readonly MemberFacts[],
): ReadonlySet<string> {
  if (ring.configured.heartbeatTimeoutMs !== undefined) return new Set()
  const { instances, wallNow } = ring.view
  const memberOf = memberFinder(ring, members)
  const matched = new Set(instances.map(memberOf))
  const spare = members.filter(({ name, incarnation }) => !matched.has(name) && !runsHearsay(incarnation))
  const spareByHost = Map.groupBy(spare, ({ address }) => hostOf(address))
  const candidates = instances
    .filter((each) => memberOf(each) === undefined && !each.isDead && each.state !== 'LEAVING')
    .filter(({ heartbeatAtMs }) => wallNow - heartbeatAtMs < LONGEST_TIMEOUT_MS)
    .sort((a, b) => b.heartbeatAtMs - a.heartbeatAtMs)
  const running = [...Map.groupBy(candidates, ({ address }) => hostOf(address))].flatMap(([host, onHost]) => {
    const firstGone = onHost[spareByHost.get(host)?.length ?? 0]
    return onHost.filter(({ heartbeatAtMs }) => !firstGone || heartbeatAtMs > firstGone.heartbeatAtMs + SIMULTANEOUS_MS)
  })
  return new Set(running.map(({ id }) => id))
}
