/** Formats the results of a swarm as tables. */

import { faultLabels } from '@hearsay/simulator/src/faults/counts.ts'
import { allLaws } from '@hearsay/simulator/src/laws/all.ts'
import type { SwarmResults } from './results.ts'

/** Lists the faults that never occurred, and the invariants that were never evaluated. */
export function vacant({ faults, evaluations }: SwarmResults): string[] {
  return [
    ...faultLabels.filter((label) => (faults[label] ?? 0) === 0).map((label) => `fault "${label}" never occurred`),
    ...[...allLaws.map(({ about }) => about.name), 'determinism']
      .filter((name) => (evaluations[name] ?? 0) === 0)
      .map((name) => `law "${name}" was never put to the test`),
  ]
}

/**
 * Formats the counts of faults and invariant evaluations, followed by the totals. `seeds` describes the seeds covered.
 */
export function report(entry: SwarmResults, seeds: string): string {
  const { faults, evaluations, breaks, nodeHours, events, sources, profile } = entry
  const lines = ['', 'What happened, as members and packets went through it:']
  for (const label of faultLabels) lines.push(row(label, faults[label] ?? 0))
  lines.push('', 'How often each law was put to the test, and broken:')
  for (const name of [...allLaws.map(({ about }) => about.name), 'determinism']) {
    const broken = breaks.filter(({ violation }) => violation.checker === name).length
    lines.push(row(name, evaluations[name] ?? 0) + (broken > 0 ? `   broken by ${broken} seeds` : ''))
  }
  lines.push(
    '',
    `${grouped(nodeHours, 1)} node-hours, ${grouped(events)} events, seeds ${seeds}, profile ${profile}, sources ${sources}`,
  )
  return lines.join('\n')
}

const row = (name: string, count: number): string => `  ${name.padEnd(34)} ${grouped(count).padStart(15)}`

/** Formats a number with thousands separators. */
export const grouped = (value: number, digits = 0): string =>
  value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits })
