/** Metric definitions: a name, a type, a help text and a function that reads the values from a node's counters. */
import type { HistogramCounts } from '@hearsay/kv'
import type { MoveMetrics } from '@hearsay/ring'
import type { AdminNode, AdminNodeMetrics } from '../admin-node.ts'
import type { RingFacts } from '../checks/facts.ts'
import type { MeasuredRings } from './labels.ts'

/** The counters of a node at one scrape, read once for all metrics. */
export interface Snapshot extends AdminNodeMetrics, MeasuredRings {
  readonly node: AdminNode
  readonly rings: readonly RingFacts[]
  /** The rings with `handover`. */
  readonly moves: readonly (readonly [key: string, metrics: MoveMetrics])[]
}

/** One value with its labels. A histogram has several series, named by a suffix. */
export type Sample = readonly [
  labels: Readonly<Record<string, string>>,
  value: number,
  series?: '_bucket' | '_sum' | '_count',
]

/** Reads a metric's values from a snapshot. Returns `undefined` if the metric does not apply to the node. */
export type Read = (snapshot: Snapshot) => number | Iterable<Sample> | undefined

export interface Definition {
  readonly name: string
  readonly help: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly read: Read
}

export const counter = (name: string, help: string, read: Read): Definition => ({ name, help, type: 'counter', read })
export const gauge = (name: string, help: string, read: Read): Definition => ({ name, help, type: 'gauge', read })
export const histogram = (name: string, help: string, read: Read): Definition => ({
  name,
  help,
  type: 'histogram',
  read,
})

/** Returns one sample per property of `counts`, labelled with the property's name. */
export const byLabel = (label: string, counts: Readonly<Record<string, number | undefined>>): Sample[] =>
  Object.entries(counts).map(([name, value]) => [{ [label]: name }, value ?? 0])

/** Returns one sample per map entry, labelled with the entry's key. `read` extracts the value. */
export const eachOf = <T>(label: string, all: Iterable<readonly [string, T]>, read: (each: T) => number): Sample[] =>
  Array.from(all, ([name, each]) => [{ [label]: name }, read(each)])

/** The samples of one histogram. */
export const histogramSamples = (
  labels: Readonly<Record<string, string>>,
  { bucketsS, buckets, count, sumSeconds }: HistogramCounts,
): Sample[] => [
  ...bucketsS.map((bound, index): Sample => [{ ...labels, le: String(bound) }, buckets[index] ?? 0, '_bucket']),
  [{ ...labels, le: '+Inf' }, count, '_bucket'],
  [labels, sumSeconds, '_sum'],
  [labels, count, '_count'],
]
