/** What a ring entry shows about the member that wrote it. */
import { createHash } from 'node:crypto'
import type { InstanceView } from '@hearsay/ring'
import { runsHearsay } from '@hearsay/runtime/internal'
import type { MemberFacts } from './facts.ts'

/**
 * The key in `versions` that marks hearsay's entries in rings that other programs may share. Its value identifies the
 * member, unless it is 1.
 */
const ORIGIN_COMPONENT = 0x6865_6173n

/** Whether an entry shows that hearsay wrote it. */
export const isMarked = ({ memberMark, versions }: InstanceView): boolean =>
  memberMark !== undefined || versions.has(ORIGIN_COMPONENT)

/** Whether an entry identifies this member or, if it identifies none, was written by the same program. */
export function mayRun(member: MemberFacts, instance: InstanceView): boolean {
  const origin = Number(instance.versions.get(ORIGIN_COMPONENT))
  const mark = instance.memberMark ?? (origin > 1 ? origin : undefined)
  return mark === undefined ? runsHearsay(member.incarnation) === isMarked(instance) : mark === markOf(member)
}

/** Equal to `markOfMember` of `@hearsay/ring`, of which this package imports only types. */
const markOf = ({ name, address }: MemberFacts): number =>
  createHash('sha256').update(`${address} ${name}`).digest().readUIntBE(0, 6) || 1
