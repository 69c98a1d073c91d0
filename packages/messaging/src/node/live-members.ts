/** Queries of the member list. A live member is alive or suspect. */
import type { Member, Memberlist } from '@hearsay/membership'
import type { Messaging } from '../calls/messaging.ts'

export const isLive = (member: Member | undefined): boolean =>
  member?.status === 'alive' || member?.status === 'suspect'

export const isLiveMember = (memberlist: Memberlist, name: string): boolean => isLive(memberlist.member(name))

/** Returns the other live members, except those that are known to speak only memberlist's protocol. */
export const livePeers = (memberlist: Memberlist, messaging: Messaging): string[] =>
  memberlist
    .members()
    .flatMap((each) => (!each.isSelf && isLive(each) && !messaging.isMemberlistOnly(each.name) ? [each.name] : []))
