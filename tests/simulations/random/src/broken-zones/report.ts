/** Builds the report page of the experiment. */

import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { grouped } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { Z999 } from '../statistics/intervals.ts'
import { mean, variance } from '../statistics/summary.ts'
import {
  type Accusations,
  type Cell,
  COUNTED_SECONDS,
  FAULT_SECONDS,
  type Implementation,
  implementations,
  type Totals,
} from './run.ts'

type Swept = readonly CellResult<Cell, Accusations>[]
type Event = keyof Totals

const events = ['deaths', 'suspicions'] as const
/** The share by which the suspicions of `faithful` may differ from memberlist's. */
const TOLERANCE = 0.25

/** Builds the page from the results of all cells, of which the first has the largest shape. */
export function report(swept: Swept, options: ExperimentOptions): Evidence {
  const shapes = [...new Set(swept.map(({ cell }) => cell.shape))].reverse()
  return {
    id: 'e24',
    title: 'A broken link between two zones',
    about:
      'Zones A and B lose their link, while zone C still reaches both. Every member keeps running and is at most two hops from every other, so each suspicion and each death is false. The experiment compares hearsay’s membership protocol in the simulator with the unmodified memberlist v0.7.0 library, which runs in one Go process on virtual time.',
    command: commandOf('broken-zones', options),
    parameters: [
      ['settings', 'the LAN defaults of each implementation, without compression'],
      ['fault', `all packets and dials between A and B are dropped for ${FAULT_SECONDS} s`],
      ['counted', `the fault, and ${COUNTED_SECONDS - FAULT_SECONDS} s after the repair`],
      ['network', 'one-way delay of 0.25 ms (median) and 1 ms (p99), no other loss'],
      ['runs of each shape', String(swept[0]!.results.length)],
    ],
    tables: events.map((event) => totalsTable(swept, shapes, event)),
    plots: [deathsPlot(swept, shapes.at(-1)!)],
    checks: shapes.map((shape) => agreement(swept, shape)),
    targets: events.map((event) => {
      const found = sum(shapes.flatMap((shape) => counts(swept, 'hearsay', shape, event)))
      return { what: `false ${event} in all runs`, found, target: '0', met: found === 0 }
    }),
    notes: [
      '**Cause.** After an unanswered ping, memberlist asks three random members to relay it, and suspects the target if none of them is in C. The target is declared dead wherever its refutation does not arrive through C in time. hearsay asks up to 128 members before it suspects one, and remembers the relay that answered.',
      '**Control.** `faithful` is hearsay’s state machine with memberlist’s rules. Its suspicions during the fault are compared with the library’s, to check that the simulator and the Go harness inject the same fault. After the repair of 1/40/1, it raises more suspicions than the library and declares fewer deaths, for a reason that is not known. memberlist’s random numbers are not seeded, so its figures change each time, the deaths most of all: one verdict is gossiped to many members.',
      '**Scope.** Only membership runs here. `npm run simulate -- zones` checks whole nodes, also with packet loss and one-way faults, and [network faults](../network-faults.md#two-zones-without-a-link) has a test with real processes.',
    ],
    traces: traceDigests(
      swept.filter(({ cell }) => cell.members !== 'memberlist'),
      ({ members, shape }) => `${members}, ${shape}`,
    ),
  }
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

/** Returns each run's number of events in its first `seconds`. */
function counts(
  swept: Swept,
  members: Implementation,
  shape: string,
  event: Event,
  seconds = COUNTED_SECONDS,
): number[] {
  const { results } = swept.find(({ cell }) => cell.members === members && cell.shape === shape)!
  return results.map(({ totals }) => totals[seconds - 1]![event])
}

function totalsTable(swept: Swept, shapes: readonly string[], event: Event): Table {
  return {
    heading: `False ${event}`,
    columns: [{ heading: 'A/B/C', align: 'left' }, ...implementations, 'memberlist, range of single runs'],
    rows: shapes.map((shape) => {
      const theirs = counts(swept, 'memberlist', shape, event)
      return [
        shape,
        ...implementations.map((members) => grouped(sum(counts(swept, members, shape, event)))),
        `${grouped(Math.min(...theirs))} – ${grouped(Math.max(...theirs))}`,
      ]
    }),
    note: `The ${event} are summed over all runs, and count once at each member that records them.`,
  }
}

function deathsPlot(swept: Swept, shape: string): Evidence['plots'][number] {
  const caption = `False deaths in zones of ${shape}`
  const seconds = Array.from({ length: COUNTED_SECONDS }, (_, index) => index + 1)
  const svg = plot({
    title: caption,
    x: { label: `seconds since the link broke; it is repaired at ${FAULT_SECONDS}`, min: 0 },
    y: { label: 'deaths recorded so far, mean of the runs', min: 0 },
    series: implementations.map((members) => ({
      name: members === 'faithful' ? 'faithful (control)' : members,
      style: members === 'faithful' ? 'model' : 'line',
      points: seconds.map((second) => [second, mean(counts(swept, members, shape, 'deaths', second))]),
    })),
  })
  return { name: 'deaths', caption, svg }
}

/** Compares the control with the library. The interval includes the sampling errors of both. */
function agreement(swept: Swept, shape: string): Check {
  const ours = counts(swept, 'faithful', shape, 'suspicions', FAULT_SECONDS)
  const theirs = counts(swept, 'memberlist', shape, 'suspicions', FAULT_SECONDS)
  const margin = Z999 * Math.sqrt((variance(ours) + variance(theirs)) / ours.length)
  return {
    what: `${shape}: suspicions during the fault, per run`,
    found: mean(ours),
    interval: { low: mean(ours) - margin, high: mean(ours) + margin },
    low: mean(theirs) * (1 - TOLERANCE),
    high: mean(theirs) * (1 + TOLERANCE),
  }
}
