/** Finds the member in whose process an instance of a ring runs. */
import { hostOf } from './dead-members.ts'

interface Member {
  readonly name: string
  readonly address: string
  readonly status: string
}

/** Instances have the name of their member, unless they were given another one. Then the address tells, or the host if it has one member. */
export function memberOfInstance(
  { id, address }: { readonly id: string; readonly address: string },
  cluster: { member(name: string): Member | undefined; members(): readonly Member[] },
): string {
  if (isLive(cluster.member(id))) return id
  const live = cluster.members().filter(isLive)
  const onHost = live.filter((member) => hostOf(member.address) === hostOf(address))
  return (
    (live.find((member) => member.address === address) ?? (onHost.length === 1 ? onHost[0] : undefined))?.name ?? id
  )
}

const isLive = (member: Member | undefined): boolean => member?.status === 'alive' || member?.status === 'suspect'
