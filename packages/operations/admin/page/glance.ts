/** The top section of the live page: the cluster status and four headline figures. */
import type { TrafficJson } from '../src/overview/overview.ts'
import { duration } from '../src/text.ts'
import { byId, mark, say } from './dom.ts'
import { bytes, count } from './format.ts'
import type { State } from './state.ts'
import { type Verdict, verdict } from './verdict.ts'

/** Returns a function that renders the cluster status and the headline figures. */
export function glanceView(state: State): () => void {
  return () => {
    const { node } = state
    if (!node) return
    const members = [...state.rows.members.values()]
    say(byId('node-name'), node.name)
    say(byId('node-address'), node.address)
    showVerdict(verdict(node, members, [...state.rows.events.values()]))
    roundTrips(members.flatMap(({ rttMs }) => rttMs ?? []))
    traffic([...state.rows.traffic.values()])
    spread(node.spread)
  }
}

/** Shows a status in the headline and in the title of the tab. */
export function showVerdict({ tone, headline, detail }: Verdict): void {
  mark(document.documentElement, 'data-tone', tone)
  document.title = `${tone === 'good' || tone === 'calm' ? '' : '⚠ '}${byId('node-name').textContent}: ${headline}`
  say(byId('verdict-headline'), headline)
  say(byId('verdict-detail'), detail)
}

function roundTrips(times: readonly number[]): void {
  const sorted = [...times].sort((left, right) => left - right)
  const at = (share: number) => duration(sorted[Math.ceil(share * sorted.length) - 1] ?? 0)
  say(byId('rtt'), sorted.length === 0 ? '–' : at(0.5))
  say(byId('rtt-note'), sorted.length === 0 ? 'no probes yet' : `median; slowest ${at(1)}`)
}

function spread({ count: samples, exact, medianMs, p95Ms }: NonNullable<State['node']>['spread']): void {
  say(byId('spread'), samples === 0 ? '–' : `${exact ? '' : '< '}${duration(Math.max(1, medianMs))}`)
  say(
    byId('spread-note'),
    samples === 0
      ? 'no timestamped remote change yet'
      : samples < 5
        ? samples === 1
          ? 'latest change'
          : `median of ${samples}`
        : `median of ${samples}; 95\u202f% in ${exact ? '' : '< '}${duration(Math.max(1, p95Ms))}`,
  )
}

/** Renders the average traffic of the last five seconds, and the sparklines. */
function traffic(rows: readonly TrafficJson[]): void {
  const last = rows.slice(-5)
  const mean = (read: (row: TrafficJson) => number) =>
    last.reduce((sum, row) => sum + read(row), 0) / Math.max(1, last.length)
  say(
    byId('messages'),
    last.length === 0 ? '–' : count(mean(({ messagesIn, messagesOut }) => messagesIn + messagesOut)),
  )
  say(
    byId('messages-note'),
    `${count(mean(({ messagesIn }) => messagesIn))} in, ${count(mean(({ messagesOut }) => messagesOut))} out`,
  )
  say(byId('bytes'), last.length === 0 ? '–' : bytes(mean(({ bytesIn, bytesOut }) => bytesIn + bytesOut)))
  say(byId('bytes-note'), `${bytes(mean(({ bytesIn }) => bytesIn))} in, ${bytes(mean(({ bytesOut }) => bytesOut))} out`)
  curve(
    'messages-curve',
    rows.map(({ messagesIn, messagesOut }) => messagesIn + messagesOut),
  )
  curve(
    'bytes-curve',
    rows.map(({ bytesIn, bytesOut }) => bytesIn + bytesOut),
  )
}

/**
 * Draws a sparkline of the last 60 seconds, with the newest value on the right. Each point is a three-second average.
 */
function curve(id: string, values: readonly number[]): void {
  const means = values.flatMap((value, index) =>
    index < 2 ? [] : [(value + values[index - 1]! + values[index - 2]!) / 3],
  )
  const shown = means.slice(-60)
  const highest = Math.max(1, ...shown)
  const points = shown.map(
    (value, index) => `${60 - shown.length + index + 1} ${(31 - (28 * value) / highest).toFixed(1)}`,
  )
  mark(byId(id), 'd', points.length < 12 ? '' : `M${points.join('L')}`)
}
