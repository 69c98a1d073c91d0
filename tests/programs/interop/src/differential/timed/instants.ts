/** Extracts named, timestamped events from a trace, so that two traces can be compared. */
import { describeMessage, OwnPings } from '../describe.ts'
import type { SentPacket } from '../observation.ts'
import { DELAY_MS } from './script.ts'
import type { Trace } from './trace.ts'

/** Tolerance for a member's timers, which covers the clock's sampling interval. */
export const EXACT_MS = DELAY_MS

/** A named event and its time. */
export interface Instant {
  readonly what: string
  readonly atMs: number
}

const STATES = ['alive', 'suspect', 'dead', 'left'] as const
const stateOf = (belief: { readonly state: number; readonly incarnation: number } | undefined): string =>
  belief === undefined ? 'forgotten' : `${STATES[belief.state]}@${belief.incarnation}`

/** Returns the state transitions of one member, or of all members. */
export const transitions =
  (name?: string) =>
  (trace: Trace): readonly Instant[] =>
    trace.transitions
      .filter((each) => name === undefined || each.name === name)
      .map(({ atMs, after }) => ({ atMs, what: stateOf(after) }))

/** Returns the changes of the health score. */
export const health = ({ health: changes }: Trace): readonly Instant[] =>
  changes.map(({ atMs, score }) => ({ atMs, what: `score ${score}` }))

/** Returns the times of all sent pings, regardless of target. */
export const pings = ({ packets }: Trace): readonly Instant[] =>
  packets.filter(({ messages }) => isOf(messages, 'ping')).map(({ atMs }) => ({ atMs, what: 'ping' }))

/** Returns the application events of one type. */
export const told =
  (type: string) =>
  (trace: Trace): readonly Instant[] =>
    trace.told.filter((each) => each.type === type).map(({ atMs, detail }) => ({ atMs, what: detail }))

/** Returns the acks and nacks that the member sent. */
export const answers = ({ packets }: Trace): readonly Instant[] =>
  packets.flatMap(({ atMs, to, messages }) =>
    messages
      .filter(({ type }) => type === 'ack' || type === 'nack')
      .map((message) => ({ atMs, what: `${describeMessage(message, new OwnPings())} to ${to}` })),
  )

/** Returns one event for each packet that contains the message. */
export const sayings =
  (text: string) =>
  ({ packets }: Trace): readonly Instant[] =>
    packets.filter(({ messages }) => says(messages, text)).map(({ atMs }) => ({ atMs, what: text }))

/** Returns the intervals between consecutive push/pulls. */
export const exchangeGaps = ({ dials }: Trace): readonly Instant[] => {
  const times = dials.filter(({ message }) => message?.type === 'push-pull').map(({ atMs }) => atMs)
  // Compares intervals, because the next wait starts only after a push/pull has finished.
  return times.slice(1).map((atMs, index) => ({ atMs: atMs - times[index]!, what: 'exchange after the one before' }))
}

/** Returns the events that follow a host's first unanswered ping, until the end of that probe's window. */
export const failure =
  (host: number, fromMs: number, windowMs: number) =>
  (trace: Trace): readonly Instant[] => {
    const to = `10.0.0.${host}:7946`
    const first = trace.packets.find((each) => each.to === to && each.atMs >= fromMs && isOf(each.messages, 'ping'))
    if (!first) return []
    const since = first.atMs
    const relays = trace.packets.filter(({ messages }) => isOf(messages, 'indirect-ping'))
    const streams = trace.dials.filter((dial) => dial.to === to)
    return [
      ...relays.map(({ atMs }) => ({ atMs, what: 'asks a relay' })),
      ...streams.map(({ atMs }) => ({ atMs, what: 'tries a stream' })),
      ...transitions(`n${host}`)(trace),
      ...health(trace),
    ]
      .map(({ atMs, what }) => ({ atMs: atMs - since, what }))
      .filter(({ atMs }) => atMs > 0 && atMs <= windowMs + EXACT_MS)
  }

const isOf = (messages: SentPacket['messages'], type: string): boolean => messages.some((each) => each.type === type)

const says = (messages: SentPacket['messages'], text: string): boolean =>
  messages.some((message) => describeMessage(message, new OwnPings()).startsWith(text))
