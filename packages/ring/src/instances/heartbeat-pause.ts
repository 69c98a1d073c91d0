/**
 * Every heartbeat goes to every member, so its cost would grow with the ring. In a large ring, an instance therefore
 * pauses between heartbeats, and states the pause in its entry. Readers take its member's status in their place.
 */
import type { InstanceDesc } from './instance-desc.ts'
import { ENDED_MARK, markIn, markOfMember, PAUSE_COMPONENT } from './marks.ts'

/** The default heartbeat period, as in dskit. Implied heartbeats have this period too. */
export const HEARTBEAT_PERIOD_MS = 15_000
/** The largest ring whose instances never pause. */
const MAX_SIZE_WITHOUT_PAUSE = 30
/** The pause for each instance of the ring, at least. The ring as a whole then writes a heartbeat every 2 to 4 s. */
const PAUSE_SECONDS_PER_INSTANCE = 2
/** The longest pause that an entry may state, in seconds. */
const MAX_PAUSE_SECONDS = 15_360

/** Time from the last heartbeat that a member would have written until it is suspected: a period, and some probes. */
const SUSPECTED_AFTER_MS = HEARTBEAT_PERIOD_MS + 10_000

/** What membership knows of the members that run instances. */
export interface MemberSilences {
  /** Changes whenever a result of `silentSince` does. */
  readonly version: number
  /**
   * Returns when the member with this mark stopped responding, in Unix milliseconds. Returns `Infinity` if it is alive,
   * and `undefined` if it is unknown.
   */
  silentSince(mark: number): number | undefined
}

/** Returns the pause for a ring of this size in seconds, or 0 for none. It doubles, so that it rarely changes. */
export function pauseFor(ringSize: number): number {
  if (ringSize <= MAX_SIZE_WITHOUT_PAUSE) return 0
  let seconds = HEARTBEAT_PERIOD_MS / 1000
  while (seconds < ringSize * PAUSE_SECONDS_PER_INSTANCE) seconds *= 2
  return Math.min(seconds, MAX_PAUSE_SECONDS)
}

/** Returns the pause that an entry states in seconds, or 0. It counts only while the entry names a running member. */
export function pauseOf({ versions, isTombstone }: InstanceDesc): number {
  const item = versions.size === 0 ? undefined : versions.get(PAUSE_COMPONENT)
  if (item === undefined || isTombstone || (markIn(versions) ?? ENDED_MARK) === ENDED_MARK) return 0
  return Math.min(Number(item), MAX_PAUSE_SECONDS)
}

/** Returns a copy of `versions` that states this pause, or none if it is 0. */
export function withPause(versions: ReadonlyMap<bigint, bigint>, seconds: number): ReadonlyMap<bigint, bigint> {
  const next = new Map(versions)
  if (seconds === 0) next.delete(PAUSE_COMPONENT)
  else next.set(PAUSE_COMPONENT, BigInt(seconds))
  return next
}

/** Whether the pause after an entry's heartbeat still lasts. The marks spread the ends of a ring's pauses evenly. */
export function isPausing(entry: InstanceDesc, wallNow: number): boolean {
  const seconds = pauseOf(entry)
  const turnAt = (second: number): number => Math.floor((second + markIn(entry.versions)!) / seconds)
  return seconds > 0 && turnAt(wallNow / 1000) <= turnAt(Number(entry.timestamp))
}

/** Returns when an entry's pause ends at the latest, in Unix milliseconds. Without a pause, that is its heartbeat. */
export const pauseEndMs = (entry: InstanceDesc): number => (Number(entry.timestamp) + pauseOf(entry)) * 1000

/** Returns the time of the latest implied heartbeat of an instance whose member is alive. */
export const periodStartMs = (wallNow: number): number => wallNow - (wallNow % HEARTBEAT_PERIOD_MS)

/**
 * Returns the last heartbeat that an instance would have written without its pause, in Unix milliseconds. A reader
 * without `silences` must assume that the instance ran until the end of the pause.
 */
export function impliedHeartbeatMs(entry: InstanceDesc, wallNow: number, silences: MemberSilences | undefined): number {
  const writtenMs = Number(entry.timestamp) * 1000
  if (pauseOf(entry) === 0) return writtenMs
  const untilMs = silences
    ? (silences.silentSince(markIn(entry.versions)!) ?? 0) - SUSPECTED_AFTER_MS
    : pauseEndMs(entry)
  return Math.max(writtenMs, Math.min(untilMs, periodStartMs(wallNow)))
}

/** Returns the silences that a list of members shows. It does not say since when a member has been dead. */
export function silencesOf(
  members: readonly (Parameters<typeof markOfMember>[0] & { readonly status: string })[],
): MemberSilences {
  const live = new Set(members.filter(({ status }) => status === 'alive' || status === 'suspect').map(markOfMember))
  return { version: 0, silentSince: (mark) => (live.has(mark) ? Number.POSITIVE_INFINITY : undefined) }
}
