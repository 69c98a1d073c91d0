/** Converts membership events to timeline sentences that include their evidence. */
import type { TimelineJson } from '../src/overview/overview.ts'
import { names, reasons } from '../src/text.ts'

/** A timeline entry: one event, or a group of events of the same type. */
export interface Entry {
  /** The ID of the entry's first event. */
  readonly id: string
  readonly type: TimelineJson['type'] | 'refuted'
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
/** Minimum number of events in a group that is shown as a single entry. */
const CROWD = 4

const verbs: Readonly<Record<TimelineJson['type'], readonly [one: string, many: string]>> = {
  join: ['joined', 'joined'],
  update: ['changed its metadata', 'changed their metadata'],
  suspect: ['is suspected', 'are suspected'],
  alive: ['is alive', 'are alive'],
  leave: ['left', 'left'],
  fail: ['is dead', 'are dead'],
  reap: ['was removed from the list', 'were removed from the list'],
  conflict: ['has a name conflict', 'have name conflicts'],
}

/** Converts events to timeline entries, newest first. */
export function timeline(events: readonly TimelineJson[]): readonly Entry[] {
  const groups: TimelineJson[][] = []
  for (const event of events) {
    const last = groups.at(-1)
    const isSame =
      last?.[0]?.type === event.type && Date.parse(event.at) - Date.parse(last.at(-1)!.at) < GROUP_WINDOW_MS
    if (last && isSame) last.push(event)
    else groups.push([event])
  }
  return groups.flatMap((group) => (group.length >= CROWD ? [crowd(group)] : group.map(entry))).reverse()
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

function crowd(events: readonly TimelineJson[]): Entry {
  const { id, type, at } = events[0]!
  const accusers = new Set(events.flatMap(({ evidence }) => evidence.accuser ?? []))
  const why = accusers.size === 0 ? '' : `accused by ${names([...accusers])}`
  return { id, type, at, members: events.map(({ member }) => member.name), what: verbs[type][1], why }
}

function entry(event: TimelineJson): Entry {
  const { id, type, at, member } = event
  const refuted = type === 'alive' && event.evidence.source !== 'self'
  return {
    id,
    type: refuted ? 'refuted' : type,
    at,
    members: [member.name],
    what: refuted ? 'refuted the suspicion' : verbs[type][0],
    why: reasons(event).join('; '),
  }
}
