/** Records the result of `crowd` in tests/measurements/many-members.md. */
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import type { Outcome } from './crowd.ts'

const PAGE = 'tests/measurements/many-members.md'

/** Replaces the first table of the page. `npm run figures` aligns its columns. */
export function writeCrowdTable(outcome: Outcome, processes: number, formedAfterMs: number): void {
  const rows = [
    [`${outcome.nodes} members in ${processes} processes`, 'measured'],
    ['---', '---'],
    ['machine', `${cpus().length} × ${cpus()[0]?.model}, Node ${process.versions.node}`],
    ['time to full membership', `${(formedAfterMs / 1000).toFixed(1)} s, with sequential starts`],
    ['convergence after the last change', `${(outcome.agreedAfterMs / 1000).toFixed(1)} s`],
    ['CPU per member', `${(outcome.cpuMillis / 10).toFixed(2)} % of one core`],
    [
      'memory per member (process memory divided by member count)',
      `${(outcome.rssBytesPerNode / 2 ** 20).toFixed(1)} MiB`,
    ],
    ['pings that were not answered within half a second', outcome.lostProbes],
    ['suspicions', outcome.suspicions],
  ]
  const table = rows.map((cells) => `| ${cells.join(' | ')} |\n`).join('')
  writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(/(^\|.*\n)+/m, table))
}
