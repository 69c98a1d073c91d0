/** Queries of the member list. A live member is alive or suspect. */
import type { Member, Memberlist } from '@hearsay/membership'

export const isLive = (member: Member | undefined): boolean =>
  member?.status === 'alive' || member?.status === 'suspect'

export const isLiveMember = (memberlist: Memberlist, name: string): boolean => isLive(memberlist.member(name))

/** Returns the names of the live members, except the local one. */
export const otherLiveMembers = (memberlist: Memberlist): string[] =>
  memberlist.members().flatMap((member) => (!member.isSelf && isLive(member) ? [member.name] : []))
