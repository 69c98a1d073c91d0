/** Compares the member lists of all members, to distinguish a partition from a crash. */

import { stableName } from '@hearsay/runtime/internal'
import { names } from '../text.ts'
import type { MemberFacts, MemberView, Survey } from './facts.ts'
import { counted, type Finding, limited } from './findings.ts'

export const isListedAsRunning = ({ status }: MemberFacts): boolean => status === 'alive' || status === 'suspect'

export const checkMembers = (survey: Survey): readonly Finding[] => [
  ...checkSilences(survey),
  ...checkConnections(survey),
  ...checkLabels(survey),
]

/** Returns a member's records with the highest incarnation. A refutation or a restart under the same name raises it. */
function latest(records: readonly MemberFacts[]): readonly MemberFacts[] {
  const incarnation = records.reduce((highest, each) => Math.max(highest, each.incarnation), 0)
  return records.filter((each) => each.incarnation === incarnation)
}

/**
 * Returns the members that responded, plus those that are unreachable from this machine but listed as alive by the
 * others. A firewall must not make an instance look abandoned.
 */
export function liveMembersOf({ views, silences }: Pick<Survey, 'views' | 'silences'>): readonly MemberFacts[] {
  const silent = new Set(silences.map(({ address }) => address))
  const records = Map.groupBy(
    views.flatMap(({ members }) => members.filter(({ address }) => silent.has(address))),
    ({ name }) => name,
  )
  const vouchedFor = [...records.values()]
    .map(latest)
    .filter((current) => current.every(({ status }) => status === 'alive'))
  return [
    ...views.flatMap((view) =>
      view.members.filter(({ name, address }) => name === view.name && address === view.address),
    ),
    ...vouchedFor.flatMap((current) => current.slice(0, 1)),
  ]
}

function checkSilences({ views, silences, areSeedsUnused }: Survey): Finding[] {
  const records = Map.groupBy(
    views.flatMap(({ members }) => members),
    ({ name }) => name,
  )
  const running = new Set(views.map(({ name }) => stableName(name)))
  const byAddress = new Map(silences.map((silence) => [silence.address, silence]))
  const down = new Map<string, string>()
  const unreachable = new Map<string, string>()
  const listed = new Set<string>()
  for (const [name, all] of records) {
    const current = latest(all)
    const { address } = current[0]!
    const silence = byAddress.get(address)
    listed.add(address)
    if (!silence || current.some(({ status }) => status === 'left')) continue
    const doubts = current.filter(({ status }) => status !== 'alive').length
    const line = `${name} at ${address} ${silence.reason}`
    if (doubts === 0) unreachable.set(name, line)
    // A member that has restarted under a new random suffix is not reported as down.
    else if (!running.has(stableName(name)))
      down.set(name, `${line}; suspect or dead according to ${doubts} of ${counted(views.length, 'member')}`)
  }
  const seeds = silences.filter(({ isSeed, address }) => isSeed && !areSeedsUnused && !listed.has(address))
  const seedLine = ({ address, reason }: (typeof seeds)[number]): string => `${address} ${reason}`
  const findings: Finding[] = []
  if (down.size > 0)
    findings.push({
      code: 'MEMBERS_DOWN',
      severity: 'error',
      summary: `${names([...down.keys()])} ${down.size === 1 ? 'is' : 'are'} down: unreachable from the other members and from this machine`,
      members: [...down.keys()],
      details: limited([...down.values()]),
      remedy:
        'This looks like a crash. Check the process and its host. If the process is running, it is also partitioned from this machine: run doctor on its host.',
    })
  if (unreachable.size > 0)
    findings.push({
      code: 'MEMBERS_UNREACHABLE',
      severity: 'warning',
      summary: `${names([...unreachable.keys()])} cannot be reached from this machine, but the other members see no fault`,
      members: [...unreachable.keys()],
      details: limited([...unreachable.values()]),
      remedy:
        'Run doctor again in a minute, by which time the members will have detected a crash. If nothing changes, open the gossip port to this machine, or raise --timeout.',
    })
  for (const isRefusal of [true, false]) {
    const group = seeds.filter((seed) => seed.isRefusal === isRefusal)
    if (group.length > 0)
      findings.push({
        code: 'SEEDS_UNREACHABLE',
        // An unreachable seed may only be restarting. A seed that rejects the request is misconfigured.
        severity: isRefusal || views.length === 0 ? 'warning' : 'note',
        summary: `${counted(group.length, 'seed')} ${isRefusal ? 'refused the request' : 'did not answer'}, and no member lists ${group.length === 1 ? 'it' : 'them'}`,
        members: group.map(({ address }) => address),
        details: limited(group.map(seedLine)),
        remedy: isRefusal
          ? 'Give it the same cluster_label, keys and TLS settings as the other members, or remove it from the seeds.'
          : 'Remove the seed from join_members if it is permanently gone.',
      })
  }
  return findings
}

/**
 * Reports members that respond to this machine but do not list each other, which indicates a network fault between
 * them.
 */
export function checkConnections(survey: Survey): Finding[] {
  const views = survey.views.filter(({ isIdentified }) => isIdentified)
  const listed = new Map(
    views.map((view) => [view, new Set(view.members.filter(isListedAsRunning).map(({ address }) => address))]),
  )
  const sees = (view: MemberView, other: MemberView): boolean => listed.get(view)!.has(other.address)
  const groups = connectedGroups(views, (left, right) => sees(left, right) && sees(right, left))
  if (groups.length > 1)
    return [
      {
        code: 'CLUSTER_PARTITIONED',
        severity: 'error',
        summary: `The members form ${groups.length} groups that do not see each other. All of them respond, so this is a partition and not a crash`,
        members: groups.slice(1).flatMap((group) => group.map(({ name }) => name)),
        details: limited(
          groups.map(
            (group) =>
              `${counted(group.length, 'member')}: ${names(
                group.map(({ name }) => name),
                6,
              )}`,
          ),
        ),
        remedy:
          'Open the gossip port between the groups in both directions, and check advertise_addr and join_members. Set rejoin_interval, so that the groups find each other again. Do not forget their instances.',
      },
    ]
  const lines = views.flatMap((view) => {
    const missed = views.filter((other) => !sees(view, other)).map(({ name }) => name)
    return missed.length === 0 ? [] : [`${view.name} does not see ${names(missed)}`]
  })
  if (lines.length === 0) return []
  return [
    {
      code: 'VIEWS_DIFFER',
      severity: 'warning',
      summary: 'Some members do not see others that are running',
      members: views.filter((other) => views.some((view) => !sees(view, other))).map(({ name }) => name),
      details: limited(lines),
      remedy:
        'If this lasts for more than a minute, look for HEARSAY_ADDRESS_NOT_ALLOWED in their logs, check the network between these members, and check them for CPU starvation.',
    },
  ]
}

/** Returns the connected components of a graph, largest first. */
function connectedGroups<Item>(items: readonly Item[], areLinked: (left: Item, right: Item) => boolean): Item[][] {
  const rest = new Set(items)
  const groups: Item[][] = []
  for (const first of rest) {
    rest.delete(first)
    const group = [first]
    for (const item of group)
      for (const other of rest) if (areLinked(item, other) && rest.delete(other)) group.push(other)
    groups.push(group)
  }
  return groups.sort((left, right) => right.length - left.length)
}

function checkLabels({ views, label, hasDskit }: Survey): Finding[] {
  const unlabelled = views.filter(({ lacksLabel }) => lacksLabel)
  if (unlabelled.length > 0)
    return [
      {
        code: 'LABEL_MISSING',
        severity: 'error',
        summary: `${names(unlabelled.map(({ name }) => name))} ${unlabelled.length === 1 ? 'lacks' : 'lack'} the cluster label ${JSON.stringify(label)}`,
        members: unlabelled.map(({ name }) => name),
        details: limited(unlabelled.map(({ name, address }) => `${name} at ${address} answers only without a label`)),
        remedy:
          'Set the same cluster_label on every member. Members with the label drop the messages of those without it.',
      },
    ]
  if (label !== '' || !hasDskit) return []
  return [
    {
      code: 'LABEL_NOT_SET',
      severity: 'note',
      summary:
        'The cluster has no label, so it merges with any other unlabelled cluster that reuses the address of a member',
      details: [],
      remedy:
        'Roll out cluster_label_verification_disabled: true, then cluster_label, and then enable the verification again.',
    },
  ]
}
