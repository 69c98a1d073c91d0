/** Infers which member runs a ring instance, because dskit's entries do not record it. */
import type { InstanceView } from '@hearsay/ring'
import { hostOf, stableName } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { groupBy } from './findings.ts'

/** Returns the name of the member that runs an instance, or `undefined` if none matches. */
type MemberFinder = (instance: InstanceView) => string | undefined

/**
 * Matches instances to members by name, which equals the instance ID by default. Falls back to comparing hosts only if
 * no name in the ring matches, because the address of a dead instance is often reused by another process.
 */
export function memberFinder({ view }: Pick<RingFacts, 'view'>, members: readonly MemberFacts[]): MemberFinder {
  const byName = new Map(members.flatMap(({ name }) => [[stableName(name), name] as const, [name, name] as const]))
  if (view.instances.some(({ id }) => byName.has(id))) return ({ id }) => byName.get(id)
  const membersByHost = groupBy(members, ({ address }) => hostOf(address))
  const instancesByHost = groupBy(view.instances, ({ address }) => hostOf(address))
  return ({ address }) => {
    const onHost = membersByHost.get(hostOf(address)) ?? []
    const isOnlyPair = onHost.length === 1 && instancesByHost.get(hostOf(address))?.length === 1
    return (isOnlyPair ? onHost[0] : onHost.find((member) => member.address === address))?.name
  }
}
