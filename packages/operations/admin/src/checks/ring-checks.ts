/** Checks that need only one view of a ring. */
import type { InstanceView } from '@hearsay/ring'
import { duration, names } from '../text.ts'
import { checkClocks, isOwnClockSuspect } from './clock-checks.ts'
import { isGatewayRing, isIngesterRing, isQuorumRing } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { byUrgency, counted, type Finding, limited, type Quorum, type UnhealthyInstance } from './findings.ts'
import { hasHandover, isEmpty } from './handover-marks.ts'
import { memberFinder, possiblyRunning } from './member-finder.ts'
import { checkBehind, checkCopies, checkMove, checkUnavailable, STOPPED_HOLDER_REMEDY } from './move-checks.ts'
import { checkPartitions, usesPartitions } from './partition-checks.ts'
import { settingsGroups } from './published-settings.ts'
import { describeQuorum, quorumOf, servesAllKeys } from './quorum.ts'
import { isKept, RESTART_GRACE_MS } from './ring-health.ts'

/** Maximum ratio between the instance counts of the largest and the smallest zone. */
const ZONE_RATIO_TOLERANCE = 1.25

const OWN_CLOCK_REMEDY =
  'The heartbeats of all live members are equally old, so check the clock of this machine first: it is probably ahead. If it is right, check their clocks and logs, and that heartbeat_timeout exceeds heartbeat_period.'

const TIMEOUT_REMEDY =
  "A flag may have set a longer heartbeat timeout on the servers than the assumed one: pass it as --heartbeat-timeout, or the URL of a server's /config page as --config. For hearsayd, set the ring's heartbeat_timeout in its file. If the timeout is right:"

/** Runs all single-view checks on the rings. `liveMembers` lists the members that are known to be running. */
export function checkRings(rings: readonly RingFacts[], liveMembers: readonly MemberFacts[]): readonly Finding[] {
  return byUrgency([
    ...rings.flatMap((ring) =>
      [
        ...checkHealth(ring, rings, liveMembers),
        ...checkMove(ring),
        ...checkBehind(ring),
        ...checkCopies(ring),
        ...checkPartitions(ring),
        ...checkEmpty(ring),
        ...checkAddresses(ring),
        ...checkSettings(ring),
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
const lacksZones = ({ view, reading }: RingFacts): boolean =>
  reading.zoneAwareness && view.zones.length < reading.replicationFactor && view.zones.some((zone) => zone !== '')

function checkHealth(ring: RingFacts, rings: readonly RingFacts[], liveMembers: readonly MemberFacts[]): Finding[] {
  const { instances } = ring.view
  const stale = instances.filter((instance) => isStale(ring, instance))
  const failing = instances.filter((each) => isStale(ring, each) || each.state !== 'ACTIVE' || each.isReadOnly)
  // A ring that is merely too small for an assumed replication factor probably has a lower one.
  const isFactorInDoubt =
    ring.configured.replicationFactor === undefined &&
    failing.every((each) => each.tokens.length === 0 || (each.isReadOnly && !isStale(ring, each)))
  // Heartbeats far in the future fail lookups too, but are reported as a clock fault.
  const isAtRisk = failing.length > 0 || instances.length < ring.reading.replicationFactor || lacksZones(ring)
  const found = isAtRisk ? quorumOf(ring) : undefined
  const isTooSmall = isFactorInDoubt && found?.writes === false
  const isUncertain = !isTooSmall && isBroken(found) && dependsOnZoneAwareness(ring)
  const quorum = isTooSmall || isUncertain ? undefined : found
  const isLost = isBroken(quorum)
  // With one replica, writes fail as soon as an instance stops, before its heartbeat is stale. A ring with several
  // zones is assumed to have more replicas.
  const mayHaveOneReplica = ring.configured.replicationFactor === undefined && ring.view.zones.length <= 1
  const memberOf = quorum && mayHaveOneReplica && memberFinder(ring, liveMembers)
  const stopped = memberOf ? failing.filter((each) => isStale(ring, each) || memberOf(each) === undefined) : stale
  const restarting = isLost || lacksGateways(ring) ? [] : stopped.filter((instance) => isRestarting(ring, instance))
  const unhealthy = stale.filter((instance) => !restarting.includes(instance))
  let findings: Finding[] = []
  const isClockSuspect = stale.length > 0 && isOwnClockSuspect(ring, rings, liveMembers)
  if (found && isUncertain) findings.push(quorumUncertain(ring, found, failing))
  if (quorum && isLost) findings.push(quorumLost(ring, quorum, failing, isClockSuspect))
  if (unhealthy.length > 0) findings.push(instancesUnhealthy(ring, quorum, unhealthy, liveMembers, isClockSuspect))
  if (unhealthy.length > 0 && isTimeoutSuspect(ring, stale, liveMembers))
    findings = findings.map((finding) => ({ ...finding, remedy: `${TIMEOUT_REMEDY} ${finding.remedy}` }))
  if (isTooSmall && isQuorumRing(ring.key)) findings.push(replicasTooFew(ring))
  if (restarting.length > 0) findings.push(instancesRestarting(ring, quorum, restarting))
  // A kept instance that has shut down is unavailable at once, long before its heartbeat is stale.
  const reported = instances.filter((each) => isStale(ring, each) || (isKept(each) && isRestarting(ring, each)))
  return [
    ...findings,
    ...checkUnavailable(
      ring,
      reported.map(({ id }) => id),
    ),
  ]
}

/** Whether the servers' timeout is assumed, and every stale instance may be running. */
function isTimeoutSuspect(ring: RingFacts, stale: readonly InstanceView[], members: readonly MemberFacts[]): boolean {
  if (ring.configured.heartbeatTimeoutMs !== undefined || ring.role === 'owner') return false
  const [memberOf, possible] = [memberFinder(ring, members), possiblyRunning(ring, members)]
  return stale.every((each) => !each.isDead && (memberOf(each) !== undefined || possible.has(each.id)))
}

const isBroken = (quorum: Quorum | undefined): boolean => quorum !== undefined && !(quorum.reads && quorum.writes)

/** Whether quorum would hold if the assumption about zone awareness were wrong. */
const dependsOnZoneAwareness = (ring: RingFacts): boolean =>
  ring.otherZoneView !== undefined && !isBroken(quorumOf({ ...ring, view: ring.otherZoneView() }))

const lacksGateways = ({ key, view }: RingFacts): boolean => isGatewayRing(key) && !servesAllKeys(view)

/** Whether the ring needs no quorum, holds no recent data, and still has instances that do its work. */
const toleratesFailures = (ring: RingFacts): boolean =>
  ring.role === 'auxiliary' &&
  !usesPartitions(ring) &&
  !lacksGateways(ring) &&
  ring.view.instances.some(({ isHeartbeatHealthy }) => isHeartbeatHealthy)

/** A node removes an instance after ten heartbeat timeouts by default. One more covers the delay until it does. */
const FORGOTTEN_AFTER_TIMEOUTS = 11

/** Whether lookups skip these stopped instances of an application's ring, and a running one is yet to remove them. */
const willBeForgotten = (ring: RingFacts, stopped: readonly UnhealthyInstance[]): boolean =>
  ring.role === 'owner' &&
  ring.view.instances.some(({ isHeartbeatHealthy }) => isHeartbeatHealthy) &&
  stopped.every(
    ({ id, liveMember, heartbeatAgeMs }) =>
      liveMember === null &&
      !ring.view.instances.some((each) => each.id === id && isKept(each)) &&
      heartbeatAgeMs < FORGOTTEN_AFTER_TIMEOUTS * ring.baseTimeoutMs,
  )

const assumptions = ({ assumed }: RingFacts): readonly string[] => assumed.map((setting) => `assumed: ${setting}`)

function instancesRestarting(
  ring: RingFacts,
  quorum: Quorum | undefined,
  restarting: readonly InstanceView[],
): Finding {
  const advice =
    quorum && ring.configured.replicationFactor === undefined
      ? `Writes fail if the servers use a replication factor below the assumed ${ring.reading.replicationFactor}: to be sure, pass --replication-factor.`
      : 'No action is needed during a rollout.'
  return {
    code: 'INSTANCES_RESTARTING',
    severity: 'note',
    summary: `${names(restarting.map(({ id }) => id))} shut down cleanly and may be restarting in ${ring.key}`,
    details: [],
    remedy: `${advice} An instance that stays down for ${RESTART_GRACE_MS / 60_000} minutes is reported as unhealthy.`,
  }
}

const replicasTooFew = (ring: RingFacts): Finding => ({
  code: 'REPLICAS_TOO_FEW',
  severity: 'note',
  summary: `Writes to ${ring.key} fail unless the servers use a lower replication factor than the default of ${ring.reading.replicationFactor}`,
  details: [`it has ${counted(ring.view.instances.length, 'instance')}`, ...assumptions(ring)],
  remedy: `To be sure, pass --replication-factor, or the URL of a server's /config page as --config. If the factor is ${ring.reading.replicationFactor}: ${quorumRemedy(ring, [])}`,
})

function quorumRemedy(ring: RingFacts, failing: readonly InstanceView[]): string {
  if (hasHandover(ring.view)) return quorumRemedyWithHandover(ring, failing)
  if (failing.length > 0)
    return 'Rule out a network partition. Then restart these instances, or forget those that are permanently gone. Pause any rollout until then.'
  const replicas = ring.reading.replicationFactor
  return lacksZones(ring)
    ? `Run instances in ${replicas} zones, turn zone awareness off, or lower replication_factor.`
    : `Start more instances, or lower replication_factor from ${replicas}.`
}

/** The settings of such a ring cannot be changed, and a running instance without data must not be restarted. */
function quorumRemedyWithHandover(ring: RingFacts, failing: readonly InstanceView[]): string {
  if (failing.some((each) => isStale(ring, each) || !isEmpty(each))) return STOPPED_HOLDER_REMEDY
  return 'Wait until these instances have copied their data. If they do not, check their logs.'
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
    ...limited(
      failing.map(
        (each) => `${each.id} is ${isStale(ring, each) ? 'unhealthy' : each.isReadOnly ? 'read-only' : each.state}`,
      ),
    ),
    ...assumptions(ring),
  ],
  remedy: isClockSuspect ? OWN_CLOCK_REMEDY : quorumRemedy(ring, failing),
  quorum,
})

function quorumUncertain(ring: RingFacts, quorum: Quorum, failing: readonly InstanceView[]): Finding {
  const { zoneAwareness } = ring.reading
  const { summary, details, remedy } = quorumLost(ring, quorum, failing, false)
  return {
    code: 'QUORUM_UNCERTAIN',
    severity: 'warning',
    summary: `${summary}, but only if zone awareness is ${zoneAwareness ? 'on' : 'off'}, as assumed`,
    details,
    remedy: `To be sure, pass --zone-aware, or the URL of a server's /config page as --config. If quorum is lost: ${remedy}`,
  }
}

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
  const possible = possiblyRunning(ring, liveMembers)
  const lines = instances.map(({ id, addr, state, heartbeatAgeMs, liveMember }) => {
    const unknown =
      liveMembers.length === 0 ? 'no member responded, so it is unknown whether one runs it' : 'no live member runs it'
    const unmatched = possible.has(id) ? 'a live member on its host may be running it' : unknown
    const member = liveMember === null ? unmatched : `its member ${liveMember} is alive`
    return `${id} at ${addr} is ${state}, last heartbeat ${duration(Math.max(0, heartbeatAgeMs))} ago; ${member}`
  })
  const subject = names(instances.map(({ id }) => id))
  if (!isClockSuspect && willBeForgotten(ring, instances))
    return {
      code: 'INSTANCES_UNHEALTHY',
      severity: 'note',
      summary: `${subject} became unreachable without leaving ${ring.key}`,
      details: limited(lines),
      remedy:
        'No action is needed: lookups skip an unreachable instance, and it is removed after autoForgetAfterMs unless it returns.',
      instances,
    }
  const gone = hasHandover(ring.view)
    ? STOPPED_HOLDER_REMEDY
    : 'Rule out a network partition. Then restart any instance that has no live member, or forget it if it is permanently gone.'
  const stuck = isClockSuspect
    ? OWN_CLOCK_REMEDY
    : 'An instance whose member is alive registers again when forgotten: check its log and its clock, and that heartbeat_timeout exceeds its heartbeat_period.'
  return {
    code: 'INSTANCES_UNHEALTHY',
    severity: toleratesFailures(ring) ? 'warning' : 'error',
    summary: `${subject} ${instances.length === 1 ? 'is' : 'are'} unhealthy in ${ring.key}`,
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
  const isRingEmpty = usesPartitions(ring) ? ring.view.instances.length === 0 : ring.view.tokenCount === 0
  return isIngesterRing(ring.key) && isRingEmpty ? [ringEmpty(ring)] : []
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
  const shared = [...Map.groupBy(present, ({ address }) => address)].filter(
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

function checkSettings({ key, view }: RingFacts): Finding[] {
  const groups = settingsGroups(view)
  if (groups.length < 2) return []
  return [
    {
      code: 'SETTINGS_DIFFER',
      severity: 'warning',
      summary: `The instances of ${key} use different settings`,
      details: limited(
        groups.map(
          ({ options, instances }) =>
            `${options}: ${counted(instances.length, 'instance')}, such as ${instances[0]!.id}`,
        ),
      ),
      remedy:
        "They may disagree on a key's owner or replicas. Share one defineRing() between all programs, or finish the deploy that changes the settings.",
    },
  ]
}

function checkZones(ring: RingFacts): Finding[] {
  const { key, view, role, removedFromZones } = ring
  const { zoneAwareness, replicationFactor = 0 } = ring.configured
  if (zoneAwareness === false || role === 'auxiliary' || view.zones.every((zone) => zone === '')) return []
  // The zone of a rejected entry is unknown, and its clock is reported.
  if (ring.rejected?.length) return []
  const sizes = [...Map.groupBy(view.instances, ({ zone }) => zone)].map(([zone, { length }]) => ({ zone, length }))
  // An instance that unregisters on shutdown is missing from its zone for the time of a restart.
  const restarting = (zone: string): number => removedFromZones.filter((each) => each === zone).length
  const smallest = sizes.reduce((least, { zone, length }) => Math.min(least, length + restarting(zone)), Infinity)
  const isUneven = sizes.some(({ length }) => length > smallest * ZONE_RATIO_TOLERANCE)
  const zoneCount = new Set([...view.zones, ...removedFromZones]).size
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
