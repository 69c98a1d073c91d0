/** All checks of `hearsay doctor`. */
import { runsHearsay } from '@hearsay/runtime/internal'
import { duration, names } from '../text.ts'
import type { MemberView, Survey } from './facts.ts'
import { byUrgency, type Finding, limited } from './findings.ts'
import { checkLinks } from './link-checks.ts'
import { checkConnections, checkMembers, isListedAsRunning, liveMembersOf } from './member-checks.ts'
import { checkMerge } from './merge-checks.ts'
import { checkPlacement } from './placement-checks.ts'
import { checkRings } from './ring-checks.ts'

/** Runs all checks on a survey and returns the findings, most urgent first. */
export const checkSurvey = (survey: Survey): readonly Finding[] =>
  byUrgency(
    withConsequences(
      survey,
      withoutWithheldRings(survey, [
        ...checkRings(survey.rings, liveMembersOf(survey)),
        ...checkMembers(survey),
        ...checkLinks(survey),
        ...checkMerge(survey),
        ...checkPlacement(survey),
        ...checkAssumedTimeouts(survey),
        ...checkCompleteness(survey),
      ]),
    ),
  )

/**
 * Whether a Go program may have sent this view. An unidentified sender, as behind a forwarded port, could be any
 * running member.
 */
const mayBeOfGo = ({ name, isIdentified, members }: MemberView): boolean =>
  members.some(
    (each) => !runsHearsay(each.incarnation) && (isIdentified ? each.name === name : isListedAsRunning(each)),
  )

/**
 * Replaces the findings about missing and empty gossiped rings if only hearsay members responded. Those stop sending
 * the entries of Go members once they have lost contact with all of them.
 */
function withoutWithheldRings(
  { hasDskit, views, rings, otherStores }: Survey,
  findings: readonly Finding[],
): readonly Finding[] {
  if (!hasDskit || views.some(mayBeOfGo)) return findings
  const isStored = (key: string): boolean =>
    otherStores.has(key) || rings.some((ring) => ring.key === key && ring.store !== 'memberlist')
  const kept = findings.filter(
    ({ code, ring = '' }) => (code !== 'RING_MISSING' && code !== 'RING_EMPTY') || isStored(ring),
  )
  if (kept.length === findings.length) return findings
  return [
    ...kept,
    {
      code: 'SURVEY_INCOMPLETE',
      severity: 'error',
      summary: 'The rings cannot be checked, because only hearsay members answered',
      details: ['hearsay members withhold the ring entries of servers while they cannot reach any server'],
      remedy: "Check that the servers are running, and pass one as a seed. hearsay ring shows a daemon's last copy.",
    },
  ]
}

/**
 * Nests partition and divergence findings under LABEL_MISSING, which causes them. Their own remedies would be
 * misleading.
 */
function withConsequences(survey: Survey, findings: readonly Finding[]): readonly Finding[] {
  const cause = findings.find(({ code }) => code === 'LABEL_MISSING')
  if (!cause) return findings
  const effects = findings.filter(({ code }) => code === 'CLUSTER_PARTITIONED' || code === 'VIEWS_DIFFER')
  const rings = effects.flatMap(({ ring }) => ring ?? [])
  const consequences: NonNullable<Finding['consequences']> = [
    ...effects
      .filter(({ ring }) => ring === undefined)
      .map(({ code }) => ({ code, summary: 'Members with and without the label do not see each other' })),
    ...(rings.length > 0 ? [{ code: 'VIEWS_DIFFER', summary: `Their copies of ${names(rings)} differ` } as const] : []),
  ]
  return [
    { ...cause, consequences },
    ...findings.filter((finding) => finding !== cause && !effects.includes(finding)),
    // Check the labelled members separately, because a missing label cannot explain a partition among them.
    ...checkConnections({ ...survey, views: survey.views.filter(({ lacksLabel }) => !lacksLabel) }),
  ]
}

/** Reports instances that are healthy only because an assumed timeout was extended. */
function checkAssumedTimeouts({ nowMs, rings }: Survey): readonly Finding[] {
  const details = rings.flatMap(({ key, view, baseTimeoutMs }) =>
    view.instances
      .filter(({ isHeartbeatHealthy, heartbeatAtMs }) => isHeartbeatHealthy && nowMs - heartbeatAtMs > baseTimeoutMs)
      .map(({ id, heartbeatAtMs }) => `${id} in ${key}: last heartbeat ${duration(nowMs - heartbeatAtMs)} ago`),
  )
  if (details.length === 0) return []
  return [
    {
      code: 'HEARTBEATS_SLOW',
      severity: 'note',
      summary:
        "Some heartbeats are older than the default timeout. The servers are assumed to use a longer one, as Grafana's Helm charts and jsonnet do",
      details: limited(details),
      remedy:
        "To be sure, pass --heartbeat-timeout, or the URL of a server's /config page as --config. With the default timeout, these instances are unhealthy.",
    },
  ]
}

function checkCompleteness({ unaskedCount }: Survey): readonly Finding[] {
  if (unaskedCount === 0) return []
  return [
    {
      code: 'SURVEY_INCOMPLETE',
      severity: 'warning',
      summary: `${unaskedCount} addresses were not queried because the cluster exceeds doctor's member limit`,
      details: [],
      remedy: 'Pass the most important members as seeds, which are queried first.',
    },
  ]
}
