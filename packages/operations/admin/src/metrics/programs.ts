/**
 * Exports metrics under the names that Mimir, Loki or Tempo use, so that their dashboards and alerts include a hearsay
 * member.
 */
import { type Definition, gauge, type Sample } from './definition.ts'

/** Each program's name prefix for `memberlist_*` metrics, and its prefix for all other metrics. */
const prefixes = {
  mimir: { memberlist: '', others: 'cortex_' },
  loki: { memberlist: 'loki_', others: 'loki_' },
  tempo: { memberlist: 'tempo_', others: 'tempo_' },
} as const

/** A program whose metric names the node can also export, so that its dashboards include the node. */
export type MetricsProgram = keyof typeof prefixes
export const metricsPrograms = Object.keys(prefixes) as readonly MetricsProgram[]

/** Names of rings that differ from the last part of their key in the store. */
const ringNames: Readonly<Record<string, string>> = {
  'collectors/ring': 'ingester',
  'rulers/ring': 'ruler',
  'rulers/rulers': 'ruler',
  'collectors/ingester-partitions-key': 'ingester-partitions',
}
const ringName = (key: string): string => ringNames[key] ?? key.slice(key.lastIndexOf('/') + 1)

/**
 * Returns the metrics that a program also exports, renamed to its names. Metrics whose names would not change are
 * omitted.
 */
export function definitionsOf(program: MetricsProgram, definitions: readonly Definition[]): readonly Definition[] {
  const { memberlist, others } = prefixes[program]
  const shared = definitions.flatMap((definition): readonly Definition[] => {
    const { name, read } = definition
    if (name.startsWith('hearsay_')) return []
    if (name.startsWith('memberlist_')) return memberlist === '' ? [] : [{ ...definition, name: memberlist + name }]
    const samples: Definition['read'] = (snapshot) => {
      const found = read(snapshot)
      if (found === undefined) return undefined
      const all: Iterable<Sample> = typeof found === 'number' ? [[{}, found]] : found
      return name.startsWith('dns_') ? labelled(all, () => 'memberlist') : withRingNames(all)
    }
    return [{ ...definition, name: others + name, read: samples }]
  })
  // The dashboards list only the clusters that export `build_info`.
  return [...shared, gauge(`${others}build_info`, 'Always 1', () => [[{ version: 'hearsay' }, 1]])]
}

const labelled = (samples: Iterable<Sample>, nameOf: (name: string | undefined) => string | undefined): Sample[] =>
  Array.from(samples, ([labels, ...rest]) => {
    const name = nameOf(labels.name)
    return [name === undefined ? labels : { ...labels, name }, ...rest]
  })

/**
 * Replaces ring keys with ring names in the labels. On a collision the key is kept, because Prometheus would drop one
 * series.
 */
function withRingNames(samples: Iterable<Sample>): Sample[] {
  const keys = new Map<string, string>()
  return labelled(samples, (key) => {
    if (key === undefined) return undefined
    const name = ringName(key)
    return keys.getOrInsert(name, key) === key ? name : key
  })
}
