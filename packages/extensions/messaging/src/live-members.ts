/** Queries of the member list. A live member is alive or suspect. */
import type { Member, Memberlist } from '@hearsay/membership'

export const isLive = (member: Member | undefined): boolean =>
  member?.status === 'alive' || member?.status === 'suspect'

export const isLiveMember = (memberlist: Memberlist, name: string): boolean => isLive(memberlist.member(name))
