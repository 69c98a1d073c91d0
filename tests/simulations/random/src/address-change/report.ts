/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { distribution, median, percentile } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import type { Moved } from './run.ts'

type Result = CellResult<Cell, Moved>

/** Time for which memberlist retains dead members and their addresses. */
const REMEMBERED_SECONDS = 30
/** Maximum suspicion timeout in a cluster of 100. */
const SUSPICION_SECONDS = 48
const TARGET_SECONDS = 5

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions, bytes: readonly ByteCheck[]): Evidence {
  return {
    id: 'e23',
    title: 'Restart at another address',
    about:
      'A member of a converged cluster leaves gracefully or crashes, and restarts under the same name at another address, as a pod does. The experiment measures the time until all other members have the new address, and counts the runs in which a member reports a name conflict.',
    command: commandOf('address-change', options),
    parameters: [
      ['repetitions', String(swept[0]!.results.length)],
      ['tuning', 'memberlist’s for a LAN; a dead member’s name cannot be reused until its record is removed'],
      ['limit of a run', '300 s after its return, which counts as the time of a run that takes longer'],
      ['seed of a run', '`seedOf("e23", n, way, time away, repetition)`, the same for all policy combinations'],
    ],
    tables: [moveTable(swept)],
    plots: [{ name: 'moves', caption: 'Known to everybody, after a crash', svg: movePlot(swept) }],
    checks: swept.flatMap(checks),
    targets: swept.flatMap(targets),
    notes,
    traces: traceDigests(swept, nameOf),
    bytes,
  }
}

const nameOf = ({ size, others, mover, way, awayMs }: Cell): string =>
  `n = ${size}, ${mover} among ${others}, ${way} for ${awayMs / 1000} s`

const secondsOf = ({ results }: Result): readonly number[] => results.map(({ known }) => known ?? 300)
const deceivedRuns = ({ results }: Result): number => results.filter(({ deceived }) => deceived > 0).length

function moveTable(swept: readonly Result[]): Table {
  return {
    heading: 'Results by policy',
    onPage: ([members, , , , awayS]) => members !== '10' && awayS !== 20,
    columns: [
      'members',
      { heading: 'others', align: 'left' },
      { heading: 'who moves', align: 'left' },
      { heading: 'how it goes', align: 'left' },
      'away (s)',
      'all know: median (s)',
      '99 % (s)',
      'worst (s)',
      'runs with a conflict',
    ],
    rows: swept.map((each) => {
      const { size, others, mover, way, awayMs } = each.cell
      const seconds = secondsOf(each)
      return [
        String(size),
        others,
        mover,
        way,
        awayMs / 1000,
        median(seconds),
        percentile(seconds, 0.99),
        Math.max(...seconds),
        `${deceivedRuns(each)} of ${each.results.length}`,
      ]
    }),
    note: 'There are no published figures for this experiment. Reports in the issue trackers of memberlist, Consul and Cortex mention about a minute.',
  }
}

/** Checks one cell. After a crash, memberlist must first detect the failure and then purge the old record. */
function checks(each: Result): Check[] {
  const { size, others, mover, way, awayMs } = each.cell
  if (others !== 'faithful' || mover !== 'faithful' || way !== 'crashes') return []
  const high = REMEMBERED_SECONDS + SUSPICION_SECONDS + 2 * size
  const what = `${nameOf(each.cell)}: median (s)`
  return [{ what, found: median(secondsOf(each)), low: REMEMBERED_SECONDS - awayMs / 1000, high }]
}

function targets(each: Result): Evidence['targets'] {
  if (each.cell.mover !== 'improved') return []
  const name = nameOf(each.cell)
  if (each.cell.way === 'leaves') {
    const found = deceivedRuns(each)
    return [{ what: `${name}: runs with a conflict`, found, target: '0', met: found === 0 }]
  }
  const found = median(secondsOf(each))
  return [{ what: `${name}: median (s)`, found, target: `≤ ${TARGET_SECONDS}`, met: found <= TARGET_SECONDS }]
}

function movePlot(swept: readonly Result[]): string {
  const size = Math.max(...swept.map(({ cell }) => cell.size))
  const shown = swept.filter(({ cell }) => cell.size === size && cell.way === 'crashes' && cell.awayMs === 1000)
  return plot({
    title: `${size} members; one crashed and is back after a second at another address`,
    x: { label: 'seconds after its return', min: 0, max: 150 },
    y: { label: 'share of runs in which all know', min: 0, max: 1 },
    series: shown.map((each) => ({
      name: `${each.cell.mover} among ${each.cell.others}`,
      style: 'step' as const,
      points: distribution(secondsOf(each)),
    })),
  })
}

const notes = [
  '**After a crash.** memberlist accepts a new address for a name only after its owner has left, or has been declared dead and its record removed 30 s later. A restarted hearsay member pings its old address. If no ack arrives, it sends a leave message for the old address, after which every member accepts the new one.',
  '**After a graceful leave.** Gossip occasionally misses a member, especially just below a cluster size at which the retransmit limit rises: the limit is the same for sixty members as for ten, and 50 % higher for a hundred. A member that missed the leave treats the restart as a name conflict, and keeps the old address until that record is declared dead and removed. hearsay also sends the leave message directly to every member.',
]
