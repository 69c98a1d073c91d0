/** Metrics under the names of Mimir, Loki or Tempo, so that their dashboards and alerts show a member, too. */
import { type Definition, gauge, type Sample } from './definition.ts'

/** What stands before the names of membership and the store, and before all others. */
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

/** The definitions that a program has as well, under its names. Those whose names would be the same are left out. */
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
  // Their dashboards offer the clusters that have this one.
  return [...shared, gauge(`${others}build_info`, 'Always 1', () => [[{ version: 'hearsay' }, 1]])]
}

const labelled = (samples: Iterable<Sample>, nameOf: (name: string | undefined) => string | undefined): Sample[] =>
  Array.from(samples, ([labels, ...rest]) => {
    const name = nameOf(labels.name)
    return [name === undefined ? labels : { ...labels, name }, ...rest]
  })

/** Two rings never get the same name: Prometheus would keep one of them. */
function withRingNames(samples: Iterable<Sample>): Sample[] {
  const keys = new Map<string, string>()
  return labelled(samples, (key) => {
    if (key === undefined) return undefined
    const name = ringName(key)
    if (!keys.has(name)) keys.set(name, key)
    return keys.get(name) === key ? name : key
  })
}
