/**
 * A mark in a ring entry identifies the member that runs the instance, which neither its id nor its address does. It is one item in the
 * entry's `versions`, which dskit and older releases forward unchanged, and replace when they take over an entry.
 */
import { createHash } from 'node:crypto'

type Versions = ReadonlyMap<bigint, bigint>

/** The component id in `versions`: "hear" in ASCII. Mimir numbers its own components from 0. */
const MARK_COMPONENT = 0x6865_6172n
/** The component id that records only that hearsay wrote the entry. Used where a mark would be misread or may be removed. */
const ORIGIN_COMPONENT = MARK_COMPONENT + 1n
/** Size of a mark in bytes, small enough to be exact as a JSON number. */
const MARK_BYTES = 6

/** The mark of an instance whose process has ended while its member continues in a new process. */
export const ENDED_MARK = 0

/** The mark of a member. The address is part of it, so that two members with one name never claim each other's instances. */
export const markOfMember = ({ name, address }: { readonly name: string; readonly address: string }): number =>
  createHash('sha256').update(`${address} ${name}`).digest().readUIntBE(0, MARK_BYTES) || 1

/** The mark in the `versions` of an entry. */
export function markIn(versions: Versions): number | undefined {
  const mark = versions.size === 0 ? undefined : versions.get(MARK_COMPONENT)
  return mark === undefined ? undefined : Number(mark)
}

/** Returns a copy of `versions` with the mark replaced, or removed if `mark` is `undefined`. */
export function withMark(versions: Versions | undefined, mark: number | undefined): Versions {
  const next = new Map(versions)
  if (mark === undefined) next.delete(MARK_COMPONENT)
  else next.set(MARK_COMPONENT, BigInt(mark))
  return next
}

/** `versions` that identify an entry as hearsay's in a ring that other programs may share. */
export const withOrigin = (versions: Versions | undefined): Versions => new Map(versions).set(ORIGIN_COMPONENT, 1n)

/**
 * Whether hearsay is known to have written an entry. Entries of earlier releases and of the `mimir` profile are recognized only by
 * their member.
 */
export const isOfHearsay = (
  id: string,
  { versions, addr }: { readonly versions: Versions; readonly addr: string },
  marks: MemberMarks | undefined,
): boolean =>
  versions.has(ORIGIN_COMPONENT) || versions.has(MARK_COMPONENT) || (marks?.isHearsayMember?.(id, addr) ?? false)

/** Links ring entries to cluster members through an opaque number, the member's mark. */
export interface MemberMarks {
  /** Whether the member with this mark is alive and not suspect. */
  isAlive(mark: number): boolean
  /** Whether a hearsay member, alive or dead, has this address and is named after this instance id. */
  isHearsayMember?(id: string, address: string): boolean
  /** Records that this process runs an instance until `release` is called. Store `mark` in the instance's entry. */
  claim(key: string, id: string): { readonly mark: number | undefined; readonly release: () => void }
}
