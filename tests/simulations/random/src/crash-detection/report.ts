/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { figure } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { meanInterval, slope } from '../statistics/intervals.ts'
import { distribution, mean, percentile } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import { ENDLESS_PERIODS, EXPONENTIAL_P99, meanPeriods, meanWait } from './models.ts'
import type { Detection, Detections } from './run.ts'

type Result = CellResult<Cell, Detections>
type Kind = 'faithful' | 'improved' | 'synchronous'

const BAND = 0.05

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions, bytes: readonly ByteCheck[]): Evidence {
  const found = new Found(swept)
  return {
    id: 'e5',
    title: 'Crash detection by cluster size',
    about:
      'A random member of a converged cluster crashes at a random time. The experiment measures the time to the first unanswered ping (the wait), to the first suspicion, and to the first declaration of death, in probe intervals of T = 1 s. The SWIM paper (2002, figure 3a) derives 1.582 periods, and measures means of 1.1 to 3.3 for 8 to 40 members, without a trend. Its members probe synchronously, so the faithful profile is also run with synchronous probes, counting whole periods.',
    command: commandOf('crash-detection', options),
    parameters: [
      ['tuning', 'LAN: probe interval 1 s, timeout 0.5 s, suspicion multiplier 4'],
      ['crashes', found.sizes.map((size) => `${found.of(size, 'faithful').length} at n = ${size}`).join(', ')],
      [
        '… waited for to the end',
        found.sizes.map((size) => `${found.stages(size, 'faithful').length} at n = ${size}`).join(', '),
      ],
      ['seed of a run', '`seedOf("e5", n, repetition)`, the same for all profiles'],
    ],
    tables: [waitTable(found), stageTable(found)],
    plots: [
      { name: 'wait', caption: 'Mean wait against size', svg: waitPlot(found) },
      { name: 'distribution', caption: 'Distribution of the wait', svg: distributionPlot(found) },
    ],
    checks: [...found.sizes.flatMap((size) => checks(found, size)), ...slopes(found)],
    targets: found.sizes.flatMap((size) => targets(found, size)),
    notes,
    traces: traceDigests(
      swept,
      ({ size, profile, isSynchronous, isWaitOnly }) =>
        `n = ${size}, ${profile}${isSynchronous ? ', synchronous' : ''}${isWaitOnly ? ', wait only' : ''}`,
    ),
    bytes,
  }
}

/** Detections by size and kind. */
class Found {
  readonly sizes: readonly number[]
  readonly #swept: readonly Result[]

  constructor(swept: readonly Result[]) {
    this.#swept = swept
    this.sizes = [...new Set(swept.map(({ cell }) => cell.size))].sort((a, b) => a - b)
  }

  of(size: number, kind: Kind): readonly Detection[] {
    return this.#swept
      .filter(
        ({ cell }) =>
          cell.size === size &&
          cell.isSynchronous === (kind === 'synchronous') &&
          (kind === 'synchronous' || cell.profile === kind),
      )
      .flatMap(({ results }) => results.flatMap(({ detections }) => detections))
  }

  /** Detections that were followed until the member was declared dead. */
  stages(size: number, kind: Kind): readonly Detection[] {
    return this.of(size, kind).filter(({ dead }) => !Number.isNaN(dead))
  }

  waits(size: number, kind: Kind): readonly number[] {
    return this.of(size, kind).map(({ probe }) => probe)
  }

  /** Number of ticks until the first probe, counting from the first tick after the crash. */
  periods(size: number): readonly number[] {
    return this.waits(size, 'synchronous').map((wait) => Math.floor(wait) + 1)
  }
}

function waitTable(found: Found): Table {
  return {
    heading: 'The wait for the first probe, published, faithful, ours, limit (T)',
    columns: [
      'n',
      'periods published',
      'periods model',
      'synchronous periods',
      'wait model',
      'faithful mean',
      'faithful p99',
      'improved mean',
      'improved p99',
      'limit mean',
      'limit p99',
    ],
    rows: found.sizes.map((size) => [
      String(size),
      ENDLESS_PERIODS,
      meanPeriods(size),
      mean(found.periods(size)),
      meanWait(size),
      mean(found.waits(size, 'faithful')),
      percentile(found.waits(size, 'faithful'), 0.99),
      mean(found.waits(size, 'improved')),
      percentile(found.waits(size, 'improved'), 0.99),
      0.5,
      1,
    ]),
    note: `The models assume round-robin probing: each of the n − 1 other members probes the target once per pass, in random order. They converge to 1.582 periods and to a mean wait of 1 T, exponential, with a p99 of ${figure(EXPONENTIAL_P99)} T. The limit assumes one probe of every member per T.`,
  }
}

function stageTable(found: Found): Table {
  const means = (size: number, kind: Kind) => [
    mean(found.stages(size, kind).map(({ suspect }) => suspect)),
    mean(found.stages(size, kind).map(({ dead }) => dead)),
    percentile(
      found.stages(size, kind).map(({ dead }) => dead),
      0.99,
    ),
  ]
  return {
    heading: 'Suspicion and death (T)',
    columns: [
      'n',
      'model suspect',
      'faithful suspect',
      'faithful dead',
      'faithful dead p99',
      'improved suspect',
      'improved dead',
      'improved dead p99',
      'limit dead',
    ],
    rows: found.sizes.map((size) => [
      String(size),
      meanWait(size) + 1,
      ...means(size, 'faithful'),
      ...means(size, 'improved'),
      0.5 + 1 + 4 * Math.max(1, Math.log10(size)),
    ]),
    note: 'Values are mean times to the first event at any member, over the crashes that were simulated to completion. The model for suspicion is the wait plus one probe interval. The limit is the sum of half an interval, one interval, and the minimum suspicion timeout α·max(1, log10 n)·T.',
  }
}

function checks(found: Found, size: number): Check[] {
  const near = (what: string, values: readonly number[], expected: number): Check => ({
    what: `n = ${size}: ${what}`,
    found: mean(values),
    interval: meanInterval(values),
    low: expected * (1 - BAND),
    high: expected * (1 + BAND),
  })
  return [
    near('faithful, mean wait', found.waits(size, 'faithful'), meanWait(size)),
    near('faithful synchronous, mean periods', found.periods(size), meanPeriods(size)),
  ]
}

/** Checks that the ratio of the measured wait to the model does not depend on the cluster size. */
function slopes(found: Found): Check[] {
  const trend = (what: string, values: (size: number) => readonly number[], model: (size: number) => number): Check => {
    const points = found.sizes.flatMap((size) => {
      const expected = model(size)
      return values(size).map((value) => [Math.log10(size), value / expected] as const)
    })
    const { slope: at, low, high } = slope(points)
    return { what, found: at, interval: { low, high }, low: 0, high: 0 }
  }
  return [
    trend('faithful, wait ÷ model against log10 n, slope', (size) => found.waits(size, 'faithful'), meanWait),
    trend('faithful synchronous, periods ÷ model against log10 n, slope', (size) => found.periods(size), meanPeriods),
  ]
}

function targets(found: Found, size: number): Evidence['targets'] {
  const waits = found.waits(size, 'improved')
  const of = (what: string, value: number, limit: number) => ({
    what: `n = ${size}, ${what} (T)`,
    found: value,
    target: `≤ ${limit}`,
    met: value <= limit,
  })
  return [of('mean wait', mean(waits), 0.55), of('p99 of the wait', percentile(waits, 0.99), 1.05)]
}

function waitPlot(found: Found): string {
  const means = (values: (size: number) => readonly number[]) =>
    found.sizes.map((size) => [size, mean(values(size))] as const)
  const flat = (value: number) => [found.sizes[0]!, found.sizes.at(-1)!].map((size) => [size, value] as const)
  return plot({
    title: 'Until the first probe of a crashed member',
    x: { label: 'members', logarithmic: true },
    y: { label: 'probe intervals', min: 0, max: 2 },
    series: [
      { name: 'faithful, mean wait', points: means((size) => found.waits(size, 'faithful')) },
      { name: 'improved, mean wait', points: means((size) => found.waits(size, 'improved')) },
      { name: 'faithful synchronous, periods', points: means((size) => found.periods(size)) },
      { name: '1.582 periods', style: 'model', points: flat(ENDLESS_PERIODS) },
      { name: 'mean 1 T', style: 'model', points: flat(1) },
      { name: 'limit 0.5 T', style: 'model', points: flat(0.5) },
    ],
  })
}

function distributionPlot(found: Found): string {
  const size = found.sizes.includes(1000) ? 1000 : found.sizes.at(-1)!
  return plot({
    title: `The wait at n = ${size}`,
    x: { label: 'probe intervals', min: 0, max: 6 },
    y: { label: 'share of crashes', min: 0, max: 1 },
    series: [
      ...(['faithful', 'improved'] as const).map((kind) => ({
        name: kind,
        style: 'step' as const,
        points: distribution(found.waits(size, kind)).filter(([wait]) => wait <= 6),
      })),
      {
        name: 'exponential, mean 1 T',
        style: 'model' as const,
        points: Array.from({ length: 61 }, (_, index) => [index / 10, 1 - Math.exp(-index / 10)] as const),
      },
      {
        name: 'limit',
        style: 'model' as const,
        points: [
          [0, 0],
          [1, 1],
          [6, 1],
        ] as const,
      },
    ],
  })
}

const notes = [
  '**Small clusters.** The published model applies to large clusters. In a cluster of 8, each of the seven other members probes the target once in seven intervals, which detects a crash sooner than independent random choices. The model here covers round-robin probing at any size, and the band is ± 5 % around it. The test for a trend uses wait ÷ model.',
  '**hearsay.** Members with the `improved` policy derive a common probe schedule from the wall clock and the list of live members. Each member is probed once per interval, at its own offset. If the scheduled prober has also crashed, the next probe comes one interval later.',
]
