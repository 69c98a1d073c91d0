/** Summarizes the health of the cluster in one sentence. */
import type { MemberJson } from '../src/api/members.ts'
import type { NodeJson, TimelineJson } from '../src/overview/overview.ts'
import { names } from '../src/text.ts'
import { clock, count } from './format.ts'
import { reasonFor, UNNOTICED_MS } from './sentence.ts'

/** The cluster status that the page displays. */
export interface Verdict {
  readonly tone: 'good' | 'calm' | 'warn' | 'bad'
  readonly headline: string
  readonly detail: string
}

/** How long a dead member is reported as missing. It matches the GossipMembersDead alert. */
const MISSED_MS = 3_600_000
/** How long a name conflict is reported. Its event recurs whenever the rejected process tries to join. */
const CONFLICT_MS = 60_000

/** How long after a change of the members the health score may still be due to that change. */
const SETTLING_MS = 60_000

const RING_PROBLEMS: readonly string[] = ['HEARSAY_RING_WAITING', 'HEARSAY_RING_FEW_COPIES']

const UNKNOWN_CAUSE = 'From here, a crash and a network partition look the same.'

/** Returns the status of a page whose member has sent nothing since `receivedAtMs`. */
export const contactLost = (receivedAtMs: number): Verdict => ({
  tone: 'bad',
  headline: 'Contact lost',
  detail: `This member has not answered since ${clock(receivedAtMs)}. The data below is from that time, and may be out of date.`,
})

/** Determines the cluster status from this node's view. */
export function verdict(
  node: NodeJson,
  members: readonly MemberJson[],
  events: readonly TimelineJson[] = [],
  nowMs: number = Date.now(),
): Verdict {
  const named = (state: MemberJson['state']) =>
    members.flatMap((member) => (member.state === state ? [member.name] : []))
  const [alive, suspect, dead] = [named('alive'), named('suspect'), named('dead')]
  const missing = missed(members, events, nowMs)
  const lost = [...missing, ...dead, ...suspect]
  const known = alive.length + lost.length
  if (!node.joined) return notJoined(node, alive.length)
  const skews = node.problems?.filter(({ code }) => code === 'HEARSAY_CLOCK_SKEW') ?? []
  const links = node.problems?.filter(({ code }) => code === 'HEARSAY_LINK_BROKEN') ?? []
  const rings = node.problems?.filter(({ code }) => RING_PROBLEMS.includes(code)) ?? []
  // It follows from the loss of other members, which the status names instead.
  const isolation = node.problems?.find(({ code }) => code === 'HEARSAY_MEMBER_ISOLATED')
  // Clock skew and broken links are only warnings, so that they cannot hide a failure: the skew may be remote, and
  // links are relayed. So are the problems of rings, which often follow from a failure.
  const problem = node.problems?.find((each) => ![isolation, ...skews, ...links, ...rings].includes(each))
  const disputes = conflicts(members, events, nowMs)
  const warnings = [
    ...disputes.slice(0, 3).map(describeConflict),
    ...[...rings.slice(0, 3), ...links.slice(0, 3), ...skews.slice(0, 3)].map(({ message }) => sentence(message)),
  ]
  if (problem) return { tone: 'bad', headline: 'This node needs attention', detail: sentence(problem.message) }
  const finding = node.findings?.[0]
  const otherFaults = [...(finding ? [`${finding.summary}.`] : []), ...warnings].map((text) => ` ${text}`).join('')
  if (lost.length >= 2 && lost.length * 3 >= known) {
    const cause =
      missing.length > 0
        ? ` stopped answering within the last hour. ${UNKNOWN_CAUSE}`
        : '. This many failures at once suggest a network partition.'
    return {
      tone: 'bad',
      headline: `${count(lost.length)} of ${count(known)} members are unreachable`,
      detail: `${names(lost, 6)}${cause}${otherFaults}`,
    }
  }
  const alsoMissing = missing.length > 0 ? `Still missing: ${names(missing, 6)}. ` : ''
  if (dead.length > 0)
    return {
      tone: 'bad',
      headline: dead.length === 1 ? `${dead[0]} is dead` : `${count(dead.length)} members are dead`,
      detail: `${dead.length > 1 ? `${names(dead, 6)}. ` : reasonFor(events, 'fail', dead[0]!)}${UNKNOWN_CAUSE} ${alsoMissing}${others(alive.length)}${otherFaults}`,
    }
  if (finding?.severity === 'error')
    return { tone: 'bad', headline: finding.summary, detail: [alsoMissing + advice(node), ...warnings].join(' ') }
  if (disputes.length > 0)
    return {
      tone: 'warn',
      headline:
        disputes.length === 1
          ? `${disputes[0]!.member.name} has a name conflict`
          : `${count(disputes.length)} members have name conflicts`,
      detail: `${otherFaults.trim()} Give each member a unique name.`,
    }
  if (rings.length > 0) return { tone: 'warn', headline: 'A ring needs attention', detail: otherFaults.trim() }
  if (links.length > 0)
    return {
      tone: 'warn',
      headline: links.length === 1 ? 'A link is broken' : 'Several links are broken',
      detail: otherFaults.trim(),
    }
  if (skews.length > 0) return { tone: 'warn', headline: 'Clocks disagree', detail: otherFaults.trim() }
  if (suspect.length > 0)
    return {
      tone: 'warn',
      headline: suspect.length === 1 ? `${suspect[0]} is suspected` : `${count(suspect.length)} members are suspected`,
      detail: `${suspect.length > 1 ? `${names(suspect, 6)}. ` : reasonFor(events, 'suspect', suspect[0]!)}A live member can still refute the suspicion.${otherFaults}`,
    }
  // Probes of a lost member raise the score too, and only successful probes of other members lower it again.
  const isDegraded = node.healthScore > 0 && alive.length > 1
  if (isDegraded && !events.some(({ type, at }) => type !== 'update' && Date.parse(at) >= nowMs - SETTLING_MS))
    return {
      tone: 'warn',
      headline: 'This node is falling behind',
      detail: `Its own probes are late or lost (health score ${node.healthScore}). ${alsoMissing}The listed members appear healthy.${otherFaults}`,
    }
  if (finding?.severity === 'warning')
    return { tone: 'warn', headline: finding.summary, detail: alsoMissing + advice(node) }
  if (missing.length > 0)
    return {
      tone: 'warn',
      headline: missing.length === 1 ? `${missing[0]} is missing` : `${count(missing.length)} members are missing`,
      detail: `${missing.length === 1 ? 'It' : names(missing, 6)} stopped answering within the last hour and did not rejoin. ${UNKNOWN_CAUSE} ${others(alive.length)}`,
    }
  if (isolation) return { tone: 'warn', headline: 'No other member is reachable', detail: sentence(isolation.message) }
  if (isDegraded)
    return {
      tone: 'warn',
      headline: 'Probes have failed recently',
      detail: `The health score is ${node.healthScore}. It also rises when another member stops answering, and then falls within seconds.`,
    }
  const note = finding && `${finding.summary}. ${finding.remedy}`
  if (alive.length < 2)
    return {
      tone: 'calm',
      headline: 'Healthy, with no peers',
      detail: note ?? 'There is no other member in this cluster.',
    }
  return {
    tone: 'good',
    headline: `All ${count(alive.length)} members are healthy`,
    detail: note ?? 'No member is suspected or missing.',
  }
}

/**
 * Returns the members that were declared dead and reaped. Restarts often change names, so each replacement stands for
 * one of them, the earliest first.
 */
function missed(members: readonly MemberJson[], events: readonly TimelineJson[], nowMs: number): readonly string[] {
  const known = new Set(members.map(({ name }) => name))
  const dead = new Set<string>()
  const recent = events.filter(({ at }) => Date.parse(at) >= nowMs - MISSED_MS)
  for (const { type, member } of recent)
    if (type === 'fail') dead.add(member.name)
    else if (type === 'leave') dead.delete(member.name)
  const firstSign = recent.find(({ type, member }) => (type === 'suspect' || type === 'fail') && dead.has(member.name))
  const sinceMs = firstSign ? Date.parse(firstSign.at) - UNNOTICED_MS : nowMs
  return [...dead].filter((name) => !known.has(name)).slice(countNewcomers(events, sinceMs))
}

/**
 * Counts the members that have joined under a new name since a time. Leaves are ignored: a deploy looks like a
 * replacement and a scale-down, which must cause no warning.
 */
function countNewcomers(events: readonly TimelineJson[], sinceMs: number): number {
  const byName = Map.groupBy(events, ({ member }) => member.name)
  return [...byName.values()].filter(([first]) => first!.type === 'join' && Date.parse(first!.at) >= sinceMs).length
}

/** Returns the latest recent conflict of each member that still holds its name. */
function conflicts(members: readonly MemberJson[], events: readonly TimelineJson[], nowMs: number): TimelineJson[] {
  const latest = new Map<string, TimelineJson>()
  for (const event of events)
    if (event.type === 'conflict' && Date.parse(event.at) >= nowMs - CONFLICT_MS) latest.set(event.member.name, event)
  return members.flatMap(({ name, state, addr, port }) => {
    const event = latest.get(name)
    return state === 'alive' && event?.member.addr === addr && event.member.port === port ? [event] : []
  })
}

const describeConflict = ({ member, claimedBy }: TimelineJson): string =>
  `Within the last minute, a second process at ${claimedBy} claimed the name ${member.name}.`

/** Returns the remedy of the first finding, followed by the summaries of the next two. */
function advice({ findings = [] }: NodeJson): string {
  const further = findings.slice(1, 3).map(({ summary }) => `${summary}.`)
  return [findings[0]?.remedy, ...further, 'Run hearsay doctor for details.'].join(' ')
}

const sentence = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1)}.`

const others = (alive: number): string =>
  alive === 1 ? 'Only this node is left.' : `The other ${count(alive)} are healthy.`

function notJoined({ seeds }: NodeJson, alive: number): Verdict {
  const failed = seeds.find(({ outcome }) => outcome === 'failed')
  return {
    tone: failed ? 'bad' : 'warn',
    headline: failed ? 'Could not join any seed' : 'Joining …',
    detail: `${failed?.reason ?? 'Each seed is tried in turn.'}${alive > 1 ? ` This node nevertheless knows ${count(alive)} members.` : ''}`,
  }
}
