/** Checks that need only one view of a ring. */
import type { InstanceView } from '@hearsay/ring'
import { duration, names } from '../text.ts'
import { checkClocks, isOwnClockSuspect } from './clock-checks.ts'
import { isComponentRing, isIngesterRing, needsQuorum } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { byUrgency, counted, type Finding, groupBy, limited, type Quorum } from './findings.ts'
import { memberFinder } from './member-finder.ts'
import { checkPartitions, usesPartitions } from './partition-checks.ts'
import { describeQuorum, quorumOf } from './quorum.ts'

/** How long a LEAVING instance may go without a heartbeat before it is reported as a fault. */
export const RESTART_GRACE_MS = 300_000
/** Maximum ratio between the instance counts of the largest and the smallest zone. */
const ZONE_RATIO_TOLERANCE = 1.25
/** dskit's default replication factor. */
const USUAL_REPLICAS = 3

const OWN_CLOCK_REMEDY =
  'The heartbeats of all live members are equally old, so check the clock of this machine first: it is probably ahead. If it is right, check their clocks and logs, and that heartbeat_timeout exceeds heartbeat_period.'

/** Runs all single-view checks on the rings. `liveMembers` lists the members that are known to be running. */
export function checkRings(rings: readonly RingFacts[], liveMembers: readonly MemberFacts[]): readonly Finding[] {
  return byUrgency([
    ...rings.flatMap((ring) =>
      [
        ...checkHealth(ring, rings, liveMembers),
        ...checkPartitions(ring),
        ...checkEmpty(ring),
        ...checkAddresses(ring),
        ...checkZones(ring),
      ].map((finding) => ({ ring: ring.key, ...finding })),
    ),
    ...checkClocks(rings),
  ])
}

const ageOf = ({ view }: RingFacts, { heartbeatAtMs }: InstanceView): number => view.wallNow - heartbeatAtMs

/**
 * Whether an instance has stopped sending heartbeats. A heartbeat far in the future is reported as a clock fault
 * instead.
 */
const isStale = (ring: RingFacts, instance: InstanceView): boolean =>
  !instance.isHeartbeatHealthy && (instance.isDead || ageOf(ring, instance) >= 0)

const isRestarting = (ring: RingFacts, instance: InstanceView): boolean =>
  instance.state === 'LEAVING' && ageOf(ring, instance) < RESTART_GRACE_MS

/** Whether a zone-aware ring has fewer zones than replicas. Each zone holds at most one replica of a key. */
const lacksZones = ({ view, zoneAwareness }: RingFacts, replicas: number): boolean =>
  zoneAwareness === true && view.zones.length < replicas && view.zones.some((zone) => zone !== '')

function checkHealth(ring: RingFacts, rings: readonly RingFacts[], liveMembers: readonly MemberFacts[]): Finding[] {
  const { instances } = ring.view
  const stale = instances.filter((instance) => isStale(ring, instance))
  const inactive = instances.filter(({ state }) => state !== 'ACTIVE')
  const replicas = ring.replicationFactor ?? USUAL_REPLICAS
  const isTooSmall = instances.length < replicas || lacksZones(ring, replicas)
  // A small, healthy ring probably has a lower replication factor than the view assumes, so its quorum is not checked.
  const isJudged =
    stale.length > 0 ||
    (isTooSmall && ring.replicationFactor !== undefined) ||
    (inactive.length > 0 && instances.length >= replicas)
  const quorum = isJudged ? quorumOf(ring) : undefined
  const isLost = quorum !== undefined && !(quorum.reads && quorum.writes)
  const restarting = isLost ? [] : stale.filter((instance) => isRestarting(ring, instance))
  const unhealthy = stale.filter((instance) => !restarting.includes(instance))
  const findings: Finding[] = []
  const isClockSuspect = stale.length > 0 && isOwnClockSuspect(ring, rings, liveMembers)
  if (isLost) findings.push(quorumLost(ring, quorum, [...new Set([...stale, ...inactive])], isClockSuspect))
  if (unhealthy.length > 0) findings.push(instancesUnhealthy(ring, quorum, unhealthy, liveMembers, isClockSuspect))
  if (!isJudged && isTooSmall && isComponentRing(ring.key) && quorumOf(ring)?.writes === false)
    findings.push(replicasTooFew(ring))
  if (restarting.length > 0)
    findings.push({
      code: 'INSTANCES_RESTARTING',
      severity: 'note',
      summary: `${names(restarting.map(({ id }) => id))} shut down cleanly and may be restarting in ${ring.key}`,
      details: [],
      remedy: `No action is needed during a rollout. An instance that stays down for ${RESTART_GRACE_MS / 60_000} minutes is reported as unhealthy.`,
    })
  return findings
}

const assumptions = ({ assumed = [] }: RingFacts): readonly string[] => assumed.map((setting) => `assumed: ${setting}`)

const replicasTooFew = (ring: RingFacts): Finding => ({
  code: 'REPLICAS_TOO_FEW',
  severity: 'note',
  summary: `Writes to ${ring.key} fail unless the servers use a lower replication factor than the default of ${USUAL_REPLICAS}`,
  details: [`it has ${counted(ring.view.instances.length, 'instance')}`, ...assumptions(ring)],
  remedy: `To be sure, pass --replication-factor, or the URL of a server's /config page as --config. If the factor is ${USUAL_REPLICAS}: ${quorumRemedy(ring, [])}`,
})

function quorumRemedy(ring: RingFacts, failing: readonly InstanceView[]): string {
  if (failing.length > 0)
    return 'Restart these instances, or forget those that are permanently gone. Pause any rollout until then.'
  const replicas = ring.replicationFactor ?? USUAL_REPLICAS
  return lacksZones(ring, replicas)
    ? `Run instances in ${replicas} zones, turn zone awareness off, or lower replication_factor.`
    : `Start more instances, or lower replication_factor from ${replicas}.`
}

const quorumLost = (
  ring: RingFacts,
  quorum: Quorum,
  failing: readonly InstanceView[],
  isClockSuspect: boolean,
): Finding => ({
  code: 'QUORUM_LOST',
  severity: 'error',
  summary: `In ${ring.key}, ${describeQuorum(quorum)}`,
  details: [
    `${ring.view.instances.length - failing.length} of ${counted(ring.view.instances.length, 'instance')} can accept writes`,
    ...limited(failing.map((each) => `${each.id} is ${isStale(ring, each) ? 'unhealthy' : each.state}`)),
    ...assumptions(ring),
  ],
  remedy: isClockSuspect ? OWN_CLOCK_REMEDY : quorumRemedy(ring, failing),
  quorum,
})

function instancesUnhealthy(
  ring: RingFacts,
  quorum: Quorum | undefined,
  unhealthy: readonly InstanceView[],
  liveMembers: readonly MemberFacts[],
  isClockSuspect: boolean,
): Finding {
  const memberOf = memberFinder(ring, liveMembers)
  const instances = unhealthy.map((instance) => {
    const { id, address: addr, zone, state, isDead } = instance
    const liveMember = (isDead ? undefined : memberOf(instance)) ?? null
    return { id, addr, zone, state, heartbeatAgeMs: Math.round(ageOf(ring, instance)), liveMember }
  })
  const lines = instances.map(({ id, addr, state, heartbeatAgeMs, liveMember }) => {
    const unknown =
      liveMembers.length === 0 ? 'no member responded, so it is unknown whether one runs it' : 'no live member runs it'
    const member = liveMember === null ? unknown : `its member ${liveMember} is alive`
    return `${id} at ${addr} is ${state}, last heartbeat ${duration(Math.max(0, heartbeatAgeMs))} ago; ${member}`
  })
  const gone = 'Restart any instance that has no live member, or forget it if it is permanently gone.'
  const stuck = isClockSuspect
    ? OWN_CLOCK_REMEDY
    : 'An instance whose member is alive registers again when forgotten: check its log and its clock, and that heartbeat_timeout exceeds its heartbeat_period.'
  return {
    code: 'INSTANCES_UNHEALTHY',
    severity: 'error',
    summary: `${names(instances.map(({ id }) => id))} ${instances.length === 1 ? 'is' : 'are'} unhealthy in ${ring.key}`,
    details: [...limited(lines), ...(quorum ? [describeQuorum(quorum)] : []), ...assumptions(ring)],
    remedy: [...new Set(instances.map(({ liveMember }) => (liveMember === null ? gone : stuck)))].join(' '),
    instances,
    ...(quorum && { quorum }),
  }
}

/**
 * Reports an empty ingester ring. Other components may be scaled to zero on purpose, and partition owners need no
 * tokens.
 */
function checkEmpty(ring: RingFacts): Finding[] {
  const isEmpty = usesPartitions(ring) ? ring.view.instances.length === 0 : ring.view.tokenCount === 0
  return isIngesterRing(ring.key) && isEmpty ? [ringEmpty(ring)] : []
}

export const ringEmpty = ({ key, view }: RingFacts): Finding => ({
  code: 'RING_EMPTY',
  severity: 'error',
  ring: key,
  summary: `${key} is empty: no instance holds a token`,
  details: limited(view.instances.map(({ id, state }) => `${id} is ${state} and has no tokens`)),
  remedy:
    'Start the instances of this ring. If they are running, check that their kvstore block names the same store and prefix.',
})

function checkAddresses(ring: RingFacts): Finding[] {
  // Ignore instances with port 0, such as Loki distributors, which accept no connections.
  const reachable = ring.view.instances.filter(({ address }) => address !== '' && !address.endsWith(':0'))
  // During a rollout, a new instance may get the address of one that has just shut down.
  const present = reachable.filter((instance) => !isRestarting(ring, instance))
  const shared = [...groupBy(present, ({ address }) => address)].filter(
    // Instances of the same hearsay member may legitimately share an address.
    ([, group]) => new Set(group.map(({ id, memberMark }) => memberMark ?? id)).size > 1,
  )
  if (shared.length === 0) return []
  return [
    {
      code: 'ADDRESS_SHARED',
      severity: 'error',
      summary: `Several instances of ${ring.key} have the address ${names(shared.map(([address]) => address))}`,
      details: limited(
        shared.map(
          ([address, group]) =>
            `${address}: ${names(
              group.map(({ id }) => id),
              6,
            )}`,
        ),
      ),
      remedy:
        'One process receives the replicas of all of them. Give each instance its own instance_addr, or forget the entry left over from an earlier name.',
    },
  ]
}

function checkZones(ring: RingFacts): Finding[] {
  const { key, view, zoneAwareness, replicationFactor = 0, removedFromZones } = ring
  if (zoneAwareness === false || !needsQuorum(key) || view.zones.every((zone) => zone === '')) return []
  const sizes = [...groupBy(view.instances, ({ zone }) => zone)].map(([zone, { length }]) => ({ zone, length }))
  // An instance that unregisters on shutdown is missing from its zone for the time of a restart.
  const restarting = (zone: string): number => removedFromZones?.filter((each) => each === zone).length ?? 1
  const smallest = sizes.reduce((least, { zone, length }) => Math.min(least, length + restarting(zone)), Infinity)
  const isUneven = sizes.some(({ length }) => length > smallest * ZONE_RATIO_TOLERANCE)
  const zoneCount = new Set([...view.zones, ...(removedFromZones ?? [])]).size
  const isShort = zoneAwareness && !usesPartitions(ring) && zoneCount < replicationFactor
  if (!isUneven && !isShort) return []
  return [
    {
      code: 'ZONES_UNBALANCED',
      severity: 'warning',
      summary: isShort
        ? `${key} has fewer zones than its ${replicationFactor} replicas`
        : `The zones of ${key} are unbalanced`,
      details: [
        ...limited(sizes.map(({ zone, length }) => `${zone || '(no zone)'}: ${counted(length, 'instance')}`)),
        ...assumptions(ring),
      ],
      remedy:
        'Each zone holds one replica of every key. Run one zone for each replica, with the same number of instances in each.',
    },
  ]
}
