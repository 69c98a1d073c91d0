/** Converts membership events to timeline sentences that include their evidence. */
import type { TimelineJson } from '../src/overview/overview.ts'
import { names, reasons } from '../src/text.ts'

/** An event, in the light of the member's later events. */
interface Happening extends Omit<TimelineJson, 'type'> {
  readonly type: TimelineJson['type'] | 'replaced'
}

/** A timeline entry: one event, or a group of events of the same type. */
export interface Entry {
  /** The ID of the entry's first event. */
  readonly id: string
  readonly type: Happening['type'] | 'refuted'
  readonly at: string
  /** Names of the affected members. */
  readonly members: readonly string[]
  /** The verb phrase that follows the member names. */
  readonly what: string
  /** The evidence for the event. May be empty. */
  readonly why: string
}

/** Consecutive events of the same type are grouped if they are less than this far apart. */
const GROUP_WINDOW_MS = 5000
/** Minimum number of members in a group that is shown as a single entry. */
const CROWD = 4
/** Maximum time between the alive and the leave message of a takeover, which are sent in one packet. */
const REVIVAL_WINDOW_MS = 1000
/** A takeover's leave is 1 to 3 below the new process's incarnation, which refutations may raise before it joins. */
const MAX_TAKEOVER_LEAD = 8
/** How long a crash may go unnoticed, so that its replacement starts first. */
export const UNNOTICED_MS = 10_000

const verbs: Readonly<Record<Happening['type'], readonly [one: string, many: string]>> = {
  join: ['joined', 'joined'],
  update: ['changed its metadata', 'changed their metadata'],
  suspect: ['is suspected', 'are suspected'],
  alive: ['is alive', 'are alive'],
  leave: ['left', 'left'],
  replaced: ['was replaced by a new process', 'were replaced by new processes'],
  fail: ['is dead', 'are dead'],
  reap: ['was removed from the list', 'were removed from the list'],
  conflict: ['has a name conflict', 'have name conflicts'],
}

/**
 * Marks as a replacement each leave that a new process at another address sent for its crashed predecessor. Such a
 * leave has a new incarnation, just below that of the new process, whereas a member's own leave keeps the one that it
 * had. A dead predecessor first joins again, which is omitted. A new process at the same address sends no leave, and
 * only ends the suspicion.
 */
function withReplacements(events: readonly TimelineJson[]): readonly Happening[] {
  const shown = new Map<string, Happening>()
  const histories = new Map<string, TimelineJson[]>()
  for (const event of events) {
    shown.set(event.id, event)
    if (event.type === 'conflict') continue
    const history = histories.get(event.member.name) ?? []
    histories.set(event.member.name, [...history.slice(-2), event])
    if (isRestart(history.at(-1), event)) shown.set(event.id, { ...event, type: 'replaced' })
    const [leave, previous, accusation] = [history.at(-1), history.at(-2), history.at(-3)]
    if (event.type !== 'join' || leave?.type !== 'leave' || isSameAddress(leave, event)) continue
    const lead = event.member.incarnation - leave.member.incarnation
    if (lead < 1 || lead > MAX_TAKEOVER_LEAD) continue
    if (previous?.member.incarnation === leave.member.incarnation) {
      if (!isRevival(accusation, previous, leave)) continue
      shown.delete(previous.id)
    }
    shown.set(leave.id, { ...leave, type: 'replaced' })
  }
  return [...shown.values()]
}

/**
 * Whether a new process ended the suspicion. A refutation adds 1 to the incarnation, whereas a new process takes it
 * from the clock. The start time rules out a member whose earlier refutations did not arrive here.
 */
const isRestart = (suspicion: TimelineJson | undefined, { type, member, startedAtMs = 0 }: TimelineJson): boolean =>
  type === 'alive' &&
  suspicion?.type === 'suspect' &&
  member.incarnation > suspicion.member.incarnation + 1 &&
  startedAtMs >= Date.parse(suspicion.at) - UNNOTICED_MS

const isSameAddress = ({ member: one }: TimelineJson, { member: other }: TimelineJson): boolean =>
  one.addr === other.addr && one.port === other.port

/** Whether `event` is the join of a dead member that a takeover causes, so that its leave is accepted. */
const isRevival = (accusation: TimelineJson | undefined, event: TimelineJson, leave: TimelineJson): boolean =>
  event.type === 'join' &&
  accusation?.type === 'fail' &&
  isSameAddress(accusation, leave) &&
  Date.parse(leave.at) - Date.parse(event.at) < REVIVAL_WINDOW_MS

/** Converts events to timeline entries, newest first. */
export function timeline(events: readonly TimelineJson[]): readonly Entry[] {
  const groups: Happening[][] = []
  for (const event of withReplacements(events)) {
    const last = groups.at(-1)
    const isSame =
      last?.[0]?.type === event.type && Date.parse(event.at) - Date.parse(last.at(-1)!.at) < GROUP_WINDOW_MS
    if (last && isSame) last.push(event)
    else groups.push([event])
  }
  return groups
    .map(oncePerMember)
    .flatMap((group) => (group.length >= CROWD ? [crowd(group)] : group.map(entry)))
    .reverse()
}

function oncePerMember(events: readonly Happening[]): readonly Happening[] {
  const seen = new Set<string>()
  return events.filter(({ member: { name } }) => !seen.has(name) && seen.add(name))
}

/**
 * Returns the evidence for a member's latest event of this type, as a sentence with a trailing space, or `''` if there
 * is none.
 */
export function reasonFor(events: readonly TimelineJson[], type: TimelineJson['type'], name: string): string {
  const event = events.findLast((each) => each.type === type && each.member.name === name)
  const why = event ? reasons(event).join(', ') : ''
  return why === '' ? '' : `${why[0]!.toUpperCase()}${why.slice(1)}. `
}

function crowd(events: readonly Happening[]): Entry {
  const { id, type, at } = events[0]!
  const accusers = new Set(events.flatMap(({ evidence }) => evidence.accuser ?? []))
  const why = accusers.size === 0 ? '' : `accused by ${names([...accusers])}`
  return { id, type, at, members: events.map(({ member }) => member.name), what: verbs[type][1], why }
}

function entry(event: Happening): Entry {
  const { id, type, at, member } = event
  const refuted = type === 'alive' && event.evidence.source !== 'self'
  return {
    id,
    type: refuted ? 'refuted' : type,
    at,
    members: [member.name],
    what: refuted ? 'refuted the suspicion' : verbs[type][0],
    why: type === 'replaced' ? '' : reasons({ ...event, type }).join('; '),
  }
}
