/** Adds the decoded tags to the snapshots of members. */
import type { MemberTags } from '@hearsay/wire'
import type { TaggedMember } from '../options/member-tags.ts'
import type { Member } from '../types/members.ts'

/** Whether freezing protects a value, which it does not for dates and bytes. */
const isFreezable = (value: unknown): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (!(value instanceof Date || value instanceof Uint8Array) && Object.values(value).every(isFreezable))

function freeze<Value>(value: Value): Value {
  if (typeof value === 'object' && value !== null) for (const item of Object.values(value)) freeze(item)
  return Object.freeze(value)
}

/**
 * Returns a function that adds the tags to a member. A frozen snapshot is shared by its readers, and so is the result.
 */
export function withTags(decodeTags: (meta: Uint8Array) => MemberTags): (member: Member) => TaggedMember {
  const shared = new WeakMap<Member, TaggedMember>()
  return (member) => {
    const known = shared.get(member)
    if (known) return known
    const tags = decodeTags(member.meta)
    const tagged = { ...member, tags }
    if (!Object.isFrozen(member) || !isFreezable(tags)) return tagged
    freeze(tags)
    shared.set(member, Object.freeze(tagged))
    return tagged
  }
}
