/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { grouped } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { meanInterval } from '../statistics/intervals.ts'
import { mean } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import { figure5, limitSeconds, table1, targets } from './published.ts'
import type { JoinResult } from './run.ts'

type Result = CellResult<Cell, JoinResult>

const BAND = 0.25

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions, bytes: readonly ByteCheck[]): Evidence {
  return {
    id: 'e9',
    title: 'Mass join',
    about:
      'One seed starts, and ten seconds later N − 1 processes join it. The experiment measures the time until every process sees N members (Rapid 2018, figure 5). The joins are spread evenly over half a second, to model a simultaneous start, or over five seconds.',
    command: commandOf('mass-join', options),
    parameters: [
      ['tuning', 'LAN (memberlist’s DefaultLANConfig); packets of 1400 bytes, names of 10 bytes, no metadata'],
      [
        'seeds',
        [...new Map(swept.map(({ cell, results }) => [cell.size, results.length]))]
          .map(([size, count]) => `${count} at N = ${size}`)
          .join(', '),
      ],
      ['limit of a run', '400 s'],
      ['seed of a run', '`seedOf("e9", N, spread, repetition)`, the same for both profiles'],
      ['not modelled', 'time to serve a packet (20 µs: 2 % of a core here), and a bound on how fast the seed accepts'],
    ],
    tables: [timeTable(swept), costTable(swept)],
    plots: [{ name: 'pairs', caption: 'Pairs over time', svg: pairPlot(swept) }],
    checks: swept.flatMap(checks),
    targets: swept.flatMap(targetsOf),
    notes,
    traces: traceDigests(
      swept,
      ({ size, profile, spreadMs }) => `N = ${size}, ${profile}, within ${spreadMs / 1000} s`,
    ),
    bytes,
  }
}

const completes = ({ results }: Result): readonly number[] =>
  results.flatMap(({ complete }) => (complete === undefined ? [] : [complete]))

const meanPair = ({ results }: Result, index: number): number | undefined => {
  const times = results.map(({ pairs }) => pairs[index])
  return times.includes(undefined) ? undefined : mean(times as number[])
}

function timeTable(swept: readonly Result[]): Table {
  return {
    heading: 'Until all see all, published, faithful, ours, limit (s)',
    onPage: ([size]) => size !== '500',
    columns: [
      'N',
      'within',
      { heading: 'profile', align: 'left' },
      'ZooKeeper published',
      'memberlist published',
      'Rapid published',
      'model',
      'complete',
      'worst',
      '50 % of pairs',
      '90 %',
      '99 %',
      '99.9 %',
      'runs timed out',
      'limit',
    ],
    rows: swept.map((each) => {
      const { cell, results } = each
      const published = cell.spreadMs === 500 ? figure5.find(({ size }) => size === cell.size) : undefined
      const found = completes(each)
      return [
        String(cell.size),
        `${cell.spreadMs / 1000} s`,
        cell.profile,
        published?.zookeeper,
        published && `${published.memberlist} ± ${published.half}`,
        published?.rapid,
        published?.model,
        mean(found),
        Math.max(...found),
        ...[0, 1, 2, 3].map((index) => meanPair(each, index)),
        String(results.length - found.length),
        limitSeconds(cell.size),
      ]
    }),
    note: 'Values are means over seeds, and member pairs are sampled four times per second. The limit is ⌈log2 N⌉ rounds of pairwise exchange, at four rounds per second. It does not bound `improved`, which forwards updates without waiting for the next round.',
  }
}

function costTable(swept: readonly Result[]): Table {
  return {
    heading: 'Cost',
    onPage: ([size]) => size === '1000',
    columns: [
      'N',
      'within',
      { heading: 'profile', align: 'left' },
      'sizes seen published',
      'sizes seen',
      'packet bytes each',
      'packets of the seed',
      'streams',
      'longest queue',
    ],
    rows: swept.map(({ cell, results }) => [
      String(cell.size),
      `${cell.spreadMs / 1000} s`,
      cell.profile,
      cell.size === 1000 && cell.spreadMs === 500 && cell.profile === 'faithful'
        ? String(table1.memberlist)
        : undefined,
      mean(results.map(({ sizes }) => sizes)),
      grouped(mean(results.map(({ bytesEach }) => bytesEach))),
      grouped(mean(results.map(({ seedPackets }) => seedPackets))),
      grouped(mean(results.map(({ streams }) => streams))),
      grouped(Math.max(...results.map(({ peakQueue }) => peakQueue))),
    ]),
    note: 'Cluster sizes and queues are sampled once per second. Packet bytes are counted before compression.',
  }
}

function checks(each: Result): Check[] {
  const { cell, results } = each
  const found = completes(each)
  const all: Check = {
    what: `N = ${cell.size}, ${cell.profile}, within ${cell.spreadMs / 1000} s: runs complete`,
    found: found.length,
    low: results.length,
    high: results.length,
  }
  const published = figure5.find(({ size }) => size === cell.size)
  if (cell.profile !== 'faithful' || cell.spreadMs !== 500 || !published) return [all]
  return [
    all,
    {
      what: `N = ${cell.size}, faithful: complete (s)`,
      found: mean(found),
      interval: meanInterval(found),
      low: published.memberlist * (1 - BAND),
      high: published.memberlist * (1 + BAND),
    },
  ]
}

function targetsOf(each: Result): Evidence['targets'] {
  const { cell } = each
  if (cell.profile !== 'improved' || cell.size !== 1000) return []
  const limit = targets[cell.spreadMs as keyof typeof targets]
  const found = mean(completes(each))
  return [
    {
      what: `N = 1000 within ${cell.spreadMs / 1000} s, complete (s)`,
      found,
      target: `≤ ${limit}`,
      met: found <= limit,
    },
  ]
}

function pairPlot(swept: readonly Result[]): string {
  const size = Math.max(...swept.map(({ cell }) => cell.size))
  return plot({
    title: `Share of (observer, member) pairs at N = ${size}, first seed`,
    x: { label: 'seconds after the joiners began to start', min: 0 },
    y: { label: 'share', min: 0, max: 1 },
    series: swept
      .filter(({ cell }) => cell.size === size)
      .map(({ cell, results }) => ({
        name: `${cell.profile}, within ${cell.spreadMs / 1000} s`,
        style: 'step' as const,
        points: results[0]!.curve,
      })),
  })
}

const notes = [
  '**Bottleneck.** In the model, a burst of N alive messages takes N·λ/C_u seconds to drain through gossip, with λ copies of each and a capacity of C_u updates per second. The push/pull of the join makes half of the member pairs known within a second, and gossip delivers the rest gradually.',
]
