/** Reports pairs of members that cannot connect to each other. Only hearsay members track their broken links. */
import type { Survey } from './facts.ts'
import { type Finding, limited } from './findings.ts'
import { isListedAsRunning } from './member-checks.ts'

export function checkLinks({ views }: Pick<Survey, 'views'>): readonly Finding[] {
  const pairs = views.flatMap((view) =>
    view.members
      .filter((member) => isListedAsRunning(member) && view.brokenLinks?.includes(member.name))
      .map((member) => (view.name < member.name ? ([view, member] as const) : ([member, view] as const))),
  )
  // Both ends usually report the same link.
  const details = new Map(
    pairs.map(([one, other]) => [
      `${one.name} and ${other.name}`,
      `${one.name} at ${one.address} and ${other.name} at ${other.address}`,
    ]),
  )
  if (details.size === 0) return []
  const [first, ...others] = [...details.keys()].sort()
  return [
    {
      code: 'LINK_BROKEN',
      severity: 'warning',
      summary: `The link between ${first} is broken${others.length > 0 ? `, and ${others.length} more` : ''}. Their messages need a third member as a relay`,
      members: [...new Set(pairs.flat().map(({ name }) => name))].sort(),
      details: limited([...details.values()].sort()),
      remedy:
        'Open the gossip port between these addresses in both directions, and check the routes and the MTU between them.',
    },
  ]
}
