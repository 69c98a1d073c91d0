/** The recorded operations and reads of a run. The model has no other input. */
import { type Fault, HOUR_MS, type Key, type Lifetime, MINUTE_MS, typeOf } from './case.ts'
import type { Parts } from './values.ts'

export interface Moment {
  /** Monotonic time. */
  readonly atMs: number
  /** Wall-clock time without skew. */
  readonly trueMs: number
}

/** A confirmed edit, and what its member read just before and after it. */
export type Edited = { readonly member: number; readonly key: Key; readonly before: Parts; readonly after: Parts } & (
  | { readonly kind: 'write'; readonly part: string; readonly value: number; readonly lifetime: Lifetime }
  | { readonly kind: 'remove'; readonly parts: readonly string[] }
  | { readonly kind: 'delete' }
  | { readonly kind: 'keep'; readonly id: number }
  | { readonly kind: 'write-back'; readonly id: number; readonly via: string }
)

export type Happening =
  | Fault
  | Edited
  | { readonly kind: 'rejected'; readonly member: number; readonly key: Key; readonly what: string }
  | { readonly kind: 'compact'; readonly member: number; readonly key: Key }
  /** A notification, or the result of an edit, has reported a change to the value that the member already had. */
  | { readonly kind: 'repeat'; readonly member: number; readonly key: Key }
  | { readonly kind: 'warning'; readonly member: number; readonly code: string }
  /**
   * The values read by each member, `undefined` for a stopped member. `isFinal` is set once the cluster has settled
   * after the last fault.
   */
  | {
      readonly kind: 'read'
      readonly values: readonly (Readonly<Record<Key, Parts>> | undefined)[]
      /** The view that each member has built from its notifications. */
      readonly watched?: readonly (Readonly<Record<Key, Parts>> | undefined)[]
      readonly isFinal: boolean
    }

export type Event = Happening & Moment

export function duration(ms: number): string {
  const [unitMs, unit] =
    Math.abs(ms) >= 2 * HOUR_MS ? [HOUR_MS, 'h'] : Math.abs(ms) >= 2 * MINUTE_MS ? [MINUTE_MS, 'min'] : [1000, 's']
  return `${Number((ms / unitMs).toFixed(1))} ${unit}`
}

export function partsText(key: Key, parts: Parts): string {
  const hasValues = typeOf(key) === 'register' || typeOf(key) === 'map'
  const shown = Object.entries(parts).map(([part, value]) => (hasValues || value !== 1 ? `${part}=${value}` : part))
  return `{${shown.join(' ')}}`
}

export const timeText = (atMs: number): string => `${(atMs / 1000).toFixed(3)} s`

/**
 * The lines of a history that concern one key: faults, warnings, its edits, and reads that differ from the previous
 * one.
 */
export function historyOf(events: readonly Event[], key: Key): string[] {
  const lines: string[] = []
  const warned = new Set<string>()
  let lastRead = ''
  for (const event of events) {
    if ('key' in event && event.key !== key && !(event.kind === 'keep' && typeOf(event.key) === typeOf(key))) continue
    const text = eventText(event, key)
    if (event.kind === 'clock') warned.clear()
    if (event.kind === 'read' ? text === lastRead : warned.has(text)) continue
    if (event.kind === 'read') lastRead = text
    if (event.kind === 'warning') warned.add(text)
    lines.push(`${timeText(event.atMs).padStart(11)}  ${text}`)
  }
  return lines
}

function eventText(event: Event, key: Key): string {
  if (event.kind === 'read')
    return `    read ${event.values.map((each, member) => `m${member} ${each ? partsText(key, each[key]) : 'down'}`).join('  ')}`
  if (event.kind === 'skip') return `${duration(event.ms)} pass on all clocks`
  if (event.kind === 'partition')
    return event.members.length > 0
      ? `m${event.members.join(', m')} cut off${event.outage ? ` (${event.outage})` : ''}`
      : 'network healed'
  const outcome = 'after' in event ? `: ${partsText(key, event.before)} -> ${partsText(key, event.after)}` : ''
  return `m${event.member} ${actionText(event)}${outcome}`
}

function actionText(event: Extract<Event, { readonly member: number }>): string {
  switch (event.kind) {
    case 'clock':
      return event.offsetMs === 0
        ? 'clock corrected'
        : `clock ${event.offsetMs > 0 ? '+' : ''}${duration(event.offsetMs)}`
    case 'write': {
      const lifetime = Object.entries(event.lifetime).map(([option, ms]) => ` ${option} ${duration(ms)}`)
      return `writes ${partsText(event.key, { [event.part]: event.value })}${lifetime.join('')}`
    }
    case 'remove':
      return `removes ${event.parts.join(' ')}`
    case 'delete':
      return 'deletes the key'
    case 'compact':
      return 'compacts the counter'
    case 'repeat':
      return 'reports a change to the same value'
    case 'keep':
      return `keeps ${event.key} as copy ${event.id}`
    case 'write-back':
      return `writes back copy ${event.id} by ${event.via}`
    case 'rejected':
      return `is rejected: ${event.what}`
    case 'warning':
      return `is warned: ${event.code}`
    default:
      return event.kind
  }
}
