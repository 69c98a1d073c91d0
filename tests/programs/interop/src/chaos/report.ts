/** Normalizes the events of Go and hearsay members into common reports. */
import type { GoEvent } from '@hearsay/test-kit/go/go-peer.ts'

/**
 * Kinds of reports. `came`: a member joined. `suspected`: the reporter's own probe failed. `heard`: a hearsay member
 * received a suspicion. `refuted`: the reporter refuted a message about itself. `declared`: the reporter's suspicion
 * timed out. `gone`: the reporter considers a member dead, from any source. `conflict`: another address claims the
 * name.
 */
export type ReportKind = 'came' | 'suspected' | 'heard' | 'refuted' | 'declared' | 'gone' | 'conflict'

/** One event reported by one member. */
export interface Report {
  /** Time at which the line was read, from `performance.now()`. */
  readonly atMs: number
  readonly by: string
  readonly kind: ReportKind
  readonly about: string
}

/** An output line of a member, including the fields that only hearsay emits. */
export interface Line extends GoEvent {
  /** The source of a hearsay event, such as `probe`. */
  readonly source?: string
}

/** Parsers that convert an output line into zero to two reports. `by` is the member that wrote the line. */
export const meaning = { go: ofGo, ours: ofOurs } as const

type Meaning = Pick<Report, 'kind' | 'about'>

const events: Readonly<Record<string, ReportKind>> = { join: 'came', leave: 'gone', fail: 'gone', conflict: 'conflict' }

function ofGo({ event, name, line = '' }: Line, by: string): Meaning[] {
  const kind = events[event]
  if (kind) return [{ kind, about: name! }]
  if (event !== 'log') return []
  // The library has no event for these, but logs them.
  if (/Refuting /.test(line)) return [{ kind: 'refuted', about: by }]
  const [, suspected, declared] = /Suspect (\S+) has failed|Marking (\S+) as failed/.exec(line) ?? []
  if (suspected !== undefined) return [{ kind: 'suspected', about: suspected }]
  return declared === undefined ? [] : [{ kind: 'declared', about: declared }]
}

function ofOurs({ event, name, source }: Line): Meaning[] {
  const about = name!
  if (event === 'refute') return [{ kind: 'refuted', about }]
  if (event === 'suspect') return [{ kind: source === 'probe' ? 'suspected' : 'heard', about }]
  const kind = events[event]
  if (!kind) return []
  return event === 'fail' && source === 'suspicion-timeout'
    ? [
        { kind: 'declared', about },
        { kind, about },
      ]
    : [{ kind, about }]
}
