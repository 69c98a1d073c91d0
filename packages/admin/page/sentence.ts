/** Membership events as sentences, with who said so and why. */
import type { TimelineJson } from '../src/overview/overview.ts'
import { names, reasons } from '../src/text.ts'

/** What happened to one member, or to several at once. */
export interface Entry {
  /** Of the first event. */
  readonly id: string
  readonly type: TimelineJson['type'] | 'refuted'
  readonly at: string
  /** Whom it is about. */
  readonly members: readonly string[]
  /** What happened, after the names. */
  readonly what: string
  /** How it is known; may be empty. */
  readonly why: string
}

/** Events of one kind so close to each other are told as one. */
const TOGETHER_MS = 5000
/** From so many on. */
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

/** The timeline, newest first. */
export function timeline(events: readonly TimelineJson[]): readonly Entry[] {
  const groups: TimelineJson[][] = []
  for (const event of events) {
    const last = groups.at(-1)
    const isSame = last?.[0]?.type === event.type && Date.parse(event.at) - Date.parse(last.at(-1)!.at) < TOGETHER_MS
    if (last && isSame) last.push(event)
    else groups.push([event])
  }
  return groups.flatMap((group) => (group.length >= CROWD ? [crowd(group)] : group.map(entry))).reverse()
}

/** Why that was last said of a member, as a sentence with a space after it; empty if the timeline does not know. */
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
