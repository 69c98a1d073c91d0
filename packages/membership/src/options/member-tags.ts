/** Decodes the tags in member metadata, and validates the `tags` option. */
import type { OptionProblems } from '@hearsay/runtime/internal'
import { messageOf } from '@hearsay/runtime/internal'
import type { MemberTags } from '@hearsay/wire'
import { decodeMemberTags, encodeMemberTags } from '@hearsay/wire/internal'
import { afterZoneMeta, encodeZoneMeta, ZoneRole } from '../dissemination/zone-routing.ts'
import type { Member, MemberEvent } from '../types/members.ts'
import { MAX_META_BYTES } from '../types/tuning.ts'

/** A snapshot of one member, with its tags. */
export interface TaggedMember extends Member {
  /** The `tags` that the member was started with. Empty if it has none, or if its metadata has another format. */
  readonly tags: MemberTags
}

/** A membership event whose member has its tags. */
export interface TaggedMemberEvent extends MemberEvent {
  readonly member: TaggedMember
}

interface TagOptions {
  readonly tags?: MemberTags | undefined
  readonly meta?: Uint8Array | undefined
  readonly zoneAwareRouting?: { readonly zone: string } | undefined
}

const tagsLimit = {
  maxBytes: MAX_META_BYTES,
  tooLarge: () =>
    new Error(`are too large: the limit is ${MAX_META_BYTES} bytes (MAX_META_BYTES). Use publish() for larger data`),
}

/** Whether the options have tags. An empty object counts as none. */
export const hasTags = ({ tags }: TagOptions): boolean => tags !== undefined && Object.keys(tags).length > 0

/** The metadata of a member, not counting its zone. The options must have passed {@link checkTags}. */
export const ownMeta = (options: TagOptions): Uint8Array | undefined =>
  hasTags(options) ? encodeMemberTags(options.tags!, (message) => new Error(message), tagsLimit) : options.meta

/** Validates the `tags` option and records any problems. */
export function checkTags(problems: OptionProblems, options: TagOptions): void {
  const { tags, meta, zoneAwareRouting } = options
  if (tags === undefined) return
  const isObject = Object.prototype.toString.call(tags) === '[object Object]'
  if (!problems.require(isObject, 'tags', "must be a plain object, such as { role: 'api' }") || !hasTags(options))
    return
  problems.require(
    meta === undefined,
    'tags',
    'cannot be combined with meta, because tags are sent as metadata: put those bytes in a tag',
  )
  try {
    const encoded = ownMeta(options)!
    const zone = zoneAwareRouting?.zone
    const { length } = typeof zone === 'string' ? encodeZoneMeta({ zone, role: ZoneRole.member }, encoded) : encoded
    const size = `${length} bytes when encoded${zone === undefined ? '' : ' with the zone'}`
    problems.require(
      length <= MAX_META_BYTES,
      'tags',
      `are too large: ${size}, and the limit is ${MAX_META_BYTES}. Use publish() for larger data`,
    )
  } catch (error) {
    problems.require(false, 'tags', messageOf(error))
  }
}

/** Returns the tags in a member's metadata, where they follow its zone if it has one. */
export const tagsInMeta = (meta: Uint8Array): MemberTags => decodeMemberTags(afterZoneMeta(meta))
