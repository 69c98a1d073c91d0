/** Builds the report page of the experiment. */
import { availableParallelism, loadavg } from 'node:os'
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { figure, grouped } from '@hearsay/test-kit/reports/table.ts'
import type { ByteCheck, Evidence } from '../evidence/page.ts'
import { digest } from '../evidence/run-log.ts'
import type { Cell } from './command.ts'
import type { Cost } from './run.ts'

const MIB = 2 ** 20

/** Builds the page from the results of all cells. */
export function report(cells: readonly Cell[], bytes: readonly ByteCheck[]): Evidence {
  const unequal = cells.flatMap(({ pairs }) => pairs).filter(([first, second]) => first.trace !== second.trace).length
  const thousand = find(cells, 1000)
  const tenThousand = find(cells, 10_000)
  return {
    id: 'e0',
    title: 'Simulator: rate, determinism, scale',
    about:
      'This experiment measures the speed and determinism of the simulator. A converged cluster runs with the LAN preset and the default policy, on a network with 0.25 ms latency (p99: 1 ms), both idle and with one crash per second. Every seed runs twice, in separate processes, and the traces must be equal. An event is a delivery or a timer firing. Rates and memory are medians over a configuration’s runs, and depend on the machine; all other figures are deterministic. The published comparison is a JVM simulator that was tested with up to 100,000 nodes, and reports no rates.',
    command: 'npm run simulate -- simulator-speed',
    parameters: [
      ['seed', '`seedOf("e0", n, repetition)`'],
      ['machine', `${availableParallelism()} cores, load average ${figure(loadavg()[1]!)} during the run`],
    ],
    tables: [
      {
        heading: 'What happened',
        onPage: false,
        columns: [
          'n',
          { heading: 'load', align: 'left' },
          'virtual s',
          'seeds, each twice',
          'events',
          'inputs of machines',
          'packets',
          'events a member and second',
          'live members misclassified',
        ],
        rows: cells.map((cell) => {
          const [first] = cell.pairs[0]!
          return [
            String(cell.size),
            loadOf(cell),
            String(cell.seconds),
            String(cell.pairs.length),
            grouped(first.events),
            grouped(first.inputs),
            grouped(first.packets),
            first.events / cell.size / cell.seconds,
            grouped(first.wrongBeliefs),
          ]
        }),
        note: 'Counts are those of the first seed.',
      },
      {
        heading: 'What it cost here',
        columns: [
          'n',
          { heading: 'load', align: 'left' },
          'setting up, s',
          'processor, s',
          'events a processor second',
          '… in the second half',
          'peak memory, MiB',
        ],
        rows: cells.map((cell) => [
          String(cell.size),
          loadOf(cell),
          median(cell, ({ formMs }) => formMs) / 1000,
          median(cell, ({ processorMs }) => processorMs) / 1000,
          grouped(rate(cell)),
          grouped(median(cell, ({ laterRate }) => laterRate)),
          median(cell, ({ peakBytes }) => peakBytes) / MIB,
        ]),
        note: 'Each run is a separate process, and all times are CPU times. JIT compilation takes much of the first 10 s, and is complete after 30 s.',
      },
    ],
    plots: [{ name: 'rate', caption: 'Events a processor second against size', svg: ratePlot(cells) }],
    checks: [
      { what: 'pairs of runs whose traces differ', found: unequal, low: 0, high: 0 },
      {
        what: 'live members misclassified, all runs',
        found: cells.flatMap(({ pairs }) => pairs.flat()).reduce((sum, { wrongBeliefs }) => sum + wrongBeliefs, 0),
        low: 0,
        high: 0,
      },
    ],
    targets: [
      {
        what: 'n = 1000, idle: events a processor second',
        found: thousand ? rate(thousand) : Number.NaN,
        target: '≥ 1,000,000',
        met: thousand !== undefined && rate(thousand) >= 1e6,
      },
      ...(tenThousand ? [longRun(tenThousand)] : []),
    ],
    notes: [
      `An idle member processes ${figure(perSecond(cells[0]!))} events per second: its probe timer, the ack, an incoming ping, and one timer with no work. The gossip timer runs only while broadcasts are queued.`,
    ],
    traces: cells.map((cell) => [
      `n = ${cell.size}, ${loadOf(cell)}`,
      digest(cell.pairs.map(([first]) => first.trace)),
    ]),
    bytes,
  }
}

/** Extrapolates the cost of a long run from the measured one. Idle members use CPU at a constant rate. */
function longRun(cell: Cell): Evidence['targets'][number] {
  const found = (median(cell, ({ processorMs }) => processorMs) / 1000) * (60 / cell.seconds)
  return { what: 'n = 10,000, idle: processor seconds for 60 s', found, target: '≤ 10', met: found <= 10 }
}

function ratePlot(cells: readonly Cell[]): string {
  const of = (crashes: boolean) =>
    cells.filter((cell) => cell.crashes === crashes).map((cell) => [cell.size, rate(cell) / 1000] as const)
  return plot({
    title: 'What a core gets through',
    x: { label: 'members', logarithmic: true },
    y: { label: 'thousand events a processor second', min: 0 },
    series: [
      { name: 'idle', points: of(false) },
      { name: 'a crash a second', points: of(true) },
    ],
  })
}

const loadOf = ({ crashes }: Cell): string => (crashes ? 'a crash a second' : 'idle')

const find = (cells: readonly Cell[], size: number): Cell | undefined =>
  cells.find((cell) => cell.size === size && !cell.crashes)

const perSecond = ({ pairs, size, seconds }: Cell): number => pairs[0]![0].events / size / seconds

const rate = (cell: Cell): number => median(cell, ({ events, processorMs }) => (events / processorMs) * 1000)

function median({ pairs }: Cell, of: (cost: Cost) => number): number {
  const values = pairs
    .flat()
    .map(of)
    .sort((a, b) => a - b)
  const middle = values.length / 2
  return (values[Math.floor(middle - 0.5)]! + values[Math.ceil(middle - 0.5)]!) / 2
}
