/** Formats the tour's output as sentences or as JSON lines. */

import { styleText } from 'node:util'
import { printable } from '@hearsay/node/internal'
import { duration } from './duration.ts'
import type { Settings } from './settings.ts'

/** Something that happened during the tour, with its measurements. `--json` prints these fields unchanged. */
export interface TourEvent {
  readonly chapter: string
  /** The main clause of the sentence. */
  readonly what: string
  readonly accuser?: string | undefined
  readonly afterMs?: number
  /** Time until the first member noticed. */
  readonly firstAfterMs?: number
  /** Time until the last member noticed. */
  readonly lastAfterMs?: number
  /** The ring's instances: a count or a list of names. */
  readonly instances?: number | string
  readonly hash?: string
  /** The errors found in a member's copy of the ring. */
  readonly wrong?: string
  readonly agreed?: boolean
  /** For each member, whether it has the change. */
  readonly holders?: readonly boolean[]
}

/** Prints events as they happen. */
export interface Printer {
  chapter(title: string, explanation: string): void
  event(event: TourEvent): void
}

/** Prints one JSON object per line. */
export const jsonPrinter = (write: (line: string) => void): Printer => ({
  chapter: (title, explanation) => write(JSON.stringify({ chapter: title, what: 'begins', explanation })),
  event: (event) => write(JSON.stringify(event)),
})

/** Prints sentences, with the figures highlighted. */
export function textPrinter(write: (line: string) => void, hasColours: boolean): Printer {
  const paint = (style: Parameters<typeof styleText>[0], text: string) => (hasColours ? styleText(style, text) : text)
  return {
    chapter: (title, explanation) => write(`\n${paint('bold', title)}\n${paint('dim', `  ${explanation}`)}`),
    event: (event) => write(`  ${describeEvent(event, (text) => paint('cyan', printable(text)))}`),
  }
}

function describeEvent(event: TourEvent, highlight: (text: string) => string): string {
  const { accuser, firstAfterMs, instances, hash, wrong } = event
  const count = (value: number, noun: string): string =>
    highlight(`${value.toLocaleString('en-US')} ${noun}${value === 1 ? '' : 's'}`)
  const lastMs = event.lastAfterMs ?? event.afterMs
  let text = printable(event.what)
  if (event.holders) text = `${highlight(event.holders.map((has) => (has ? '●' : '○')).join(' '))}  ${text}`
  if (accuser !== undefined) text += `, as reported by ${highlight(accuser)}`
  if (instances !== undefined)
    text += ` (${typeof instances === 'number' ? count(instances, 'instance') : highlight(instances)}${hash === undefined ? '' : `; hash ${highlight(hash)}`})`
  if (lastMs !== undefined) text += ` after ${highlight(duration(lastMs))}`
  if (firstAfterMs !== undefined) text += ` (the first after ${highlight(duration(firstAfterMs))})`
  if (wrong !== undefined) text += `, which is wrong: ${printable(wrong)}`
  return `${text}.`
}

/** Says how changes spread, in at most one line of a terminal. */
export function describeSettings({ replication, gossipIntervalMs, gossipNodes, pushPullIntervalMs }: Settings): string {
  if (replication === 'direct') return 'direct replication over persistent connections'
  const targets = `${gossipNodes} member${gossipNodes === 1 ? '' : 's'}`
  const gossip = gossipIntervalMs > 0 && gossipNodes > 0 ? `to ${targets} every ${duration(gossipIntervalMs)}` : 'off'
  return `gossip ${gossip}, push/pull ${pushPullIntervalMs > 0 ? `every ${duration(pushPullIntervalMs)}` : 'off'}`
}
