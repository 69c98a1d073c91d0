/** Which member runs an instance. An entry of dskit does not say, so it is inferred. */
import type { InstanceView } from '@hearsay/ring'
import { hostOf, stableName } from './components.ts'
import type { MemberFacts, RingFacts } from './facts.ts'
import { groupBy } from './findings.ts'

/** Returns the name of the member; `undefined` when none fits. */
type MemberFinder = (instance: InstanceView) => string | undefined

/**
 * By default a member is named like its instance. Hosts are compared only in a ring where no name fits, since the address of a dead instance
 * often passes to another process.
 */
export function memberFinder({ view }: RingFacts, members: readonly MemberFacts[]): MemberFinder {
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
