/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence, Table } from '../evidence/page.ts'
import { digest } from '../evidence/run-log.ts'
import type { CellResult } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { type ProfileName, profiles } from '../profiles/profile.ts'
import { percentileInterval } from '../statistics/intervals.ts'
import { distribution, median, percentile } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import { bands, models, shares, tableV } from './published.ts'
import type { Latencies } from './run.ts'

type Result = CellResult<Cell, Latencies>
type What = 'first' | 'full' | 'spread'

const names = Object.keys(profiles) as ProfileName[]
const shareNames = ['median', 'p99', 'p99.9']

/** Builds the page from the results of all cells. */
export function report(
  swept: readonly Result[],
  repetitions: number,
  options: ExperimentOptions,
  bytes: readonly ByteCheck[],
): Evidence {
  const found = new Found(swept)
  return {
    id: 'e1',
    title: 'Detection of a hanging member',
    about:
      'This is the Threshold experiment of the Lifeguard paper (2017, table V), with 128 members. After 15 s, C random members block before each send and after each receive for a duration D, and then resume together. The run ends when all members see each other as healthy, or after 120 s. First detection is the time from the start of the anomaly until another member declares an anomalous member dead. Full dissemination is the time until all healthy members have done so. Only the two longest values of D are detectable, and each run contributes C samples.',
    command: commandOf('hang-detection', options),
    parameters: [
      ['members', '128'],
      ['C', sorted(swept.map(({ cell }) => cell.count)).join(', ')],
      ['D (ms)', sorted(swept.map(({ cell }) => cell.durationMs)).join(', ')],
      ['repetitions', String(repetitions)],
      ['tuning', 'probe interval 1 s, timeout 0.5 s; α = 5, β = 6, K = 3'],
      ['waiting packets', '512 for each member, as many small ones as Linux keeps by default'],
      ['seed of a run', '`seedOf("e1", C, D, repetition)`, the same for all configurations'],
    ],
    tables: [latencyTable(found, 'first'), latencyTable(found, 'full'), otherTable(found), countTable(swept)],
    plots: [{ name: 'first', caption: 'First detection', svg: cdfPlot(found) }],
    checks: tableV.flatMap((row) =>
      (['first', 'full'] as const).flatMap((what) => checks(found, row.profile, what, row[what])),
    ),
    targets: targets(found),
    notes,
    traces: names.map((profile) => [`${profile}, all cells`, digest(found.traces(profile))] as const),
    bytes,
  }
}

/** Samples of all runs of a configuration. */
class Found {
  readonly #swept: readonly Result[]

  constructor(swept: readonly Result[]) {
    this.#swept = swept
  }

  runs(profile: ProfileName): readonly Latencies[] {
    return this.#swept.filter(({ cell }) => cell.profile === profile).flatMap(({ results }) => results)
  }

  samples(profile: ProfileName, what: What): readonly number[] {
    return this.runs(profile).flatMap((run) => run[what])
  }

  /** Times from the end of the anomaly until all members see each other as healthy. */
  recoveries(profile: ProfileName): readonly number[] {
    return this.#swept
      .filter(({ cell }) => cell.profile === profile)
      .flatMap(({ cell, results }) =>
        results.flatMap(({ healthy }) => (healthy === undefined ? [] : [healthy - cell.durationMs / 1000])),
      )
  }

  traces(profile: ProfileName): readonly string[] {
    return this.runs(profile).map(({ trace }) => trace)
  }
}

function latencyTable(found: Found, what: 'first' | 'full'): Table {
  const publishedOf = (profile: ProfileName) => tableV.find((row) => row.profile === profile)?.[what]
  return {
    heading: what === 'first' ? 'First detection (s)' : 'Full dissemination (s)',
    columns: [
      { heading: 'configuration', align: 'left' },
      'samples',
      ...shareNames.flatMap((name) => [`${name} published`, name]),
      ...(what === 'first' ? shareNames.map((name) => `${name} limit`) : []),
    ],
    rows: names.map((profile) => {
      const samples = found.samples(profile, what)
      return [
        profile,
        String(samples.length),
        ...shares.flatMap((share, index) => [publishedOf(profile)?.[index], seconds(percentile(samples, share))]),
        ...(what === 'first' ? models.limit.map(seconds) : []),
      ]
    }),
    ...(what === 'first' && {
      note: `The rows from SWIM to Lifeguard use the faithful profile with the paper’s variants; faithful is memberlist v0.7.0, and improved is hearsay’s default. The limit assumes that every member is probed once per interval (12.14 / 14.40 / 15.72 s); the model for random targets predicts ${models.random.map(seconds).join(' / ')} s.`,
    }),
  }
}

function otherTable(found: Found): Table {
  return {
    heading: 'Other measurements',
    onPage: false,
    columns: [
      { heading: 'configuration', align: 'left' },
      'full − first, median (s)',
      'all healthy after the end, median (s)',
      'runs not healthy by 120 s',
      'false positives',
    ],
    rows: names.map((profile) => {
      const runs = found.runs(profile)
      return [
        profile,
        median(found.samples(profile, 'spread')),
        median(found.recoveries(profile)),
        String(runs.filter(({ healthy }) => healthy === undefined).length),
        String(runs.reduce((sum, run) => sum + run.falsePositives, 0)),
      ]
    }),
    note: 'False positives are declarations, by any member, that a healthy member has failed. For SWIM, the published medians of full dissemination and first detection differ by 0.46 s.',
  }
}

function countTable(swept: readonly Result[]): Table {
  return {
    heading: 'First detection of improved, by how many are blocked (s)',
    onPage: false,
    columns: ['C', 'samples', 'median', 'p99'],
    rows: sorted(swept.map(({ cell }) => cell.count)).map((count) => {
      const samples = new Found(swept.filter(({ cell }) => cell.count === count)).samples('improved', 'first')
      return [String(count), String(samples.length), ...[0.5, 0.99].map((share) => seconds(percentile(samples, share)))]
    }),
    note: 'Each member is probed by one other member per interval. If that prober is blocked, the next probe comes one interval later.',
  }
}

function checks(
  found: Found,
  profile: ProfileName,
  what: 'first' | 'full',
  published: readonly [number, number, number],
): Check[] {
  const samples = found.samples(profile, what)
  return shares.map((share, index) => ({
    what: `${profile}, ${what === 'first' ? 'first detection' : 'full dissemination'}, ${shareNames[index]}`,
    found: percentile(samples, share),
    interval: percentileInterval(samples, share),
    low: published[index]! - bands[index]!,
    high: published[index]! + bands[index]!,
  }))
}

function targets(found: Found): Evidence['targets'] {
  const first = found.samples('improved', 'first')
  const of = (what: string, value: number, limit: number) => ({
    what,
    found: value,
    target: `≤ ${limit}`,
    met: value <= limit,
  })
  return [
    of('first detection, median (s)', percentile(first, 0.5), 12.3),
    of('first detection, p99 (s)', percentile(first, 0.99), 14.7),
    of('first detection, p99.9 (s)', percentile(first, 0.999), 16.2),
    of('full dissemination − first detection, median (s)', median(found.samples('improved', 'spread')), 0.2),
  ]
}

function cdfPlot(found: Found): string {
  const shown: readonly ProfileName[] = ['SWIM', 'Lifeguard', 'faithful', 'improved']
  return plot({
    title: 'First detection of an anomalous member',
    x: { label: 'seconds after the start of the anomaly', min: 11, max: 20 },
    y: { label: 'share of detections', min: 0, max: 1 },
    series: [
      ...shown.map((profile) => ({
        name: profile,
        style: 'step' as const,
        points: distribution(found.samples(profile, 'first'), 400).filter(([at]) => at <= 20),
      })),
      {
        name: 'published, SWIM',
        style: 'points' as const,
        points: tableV[0]!.first.map((at, index) => [at, shares[index]!] as const),
      },
      {
        name: 'limit',
        style: 'points' as const,
        points: models.limit.map((at, index) => [at, shares[index]!] as const),
      },
    ],
  })
}

/** Returns the distinct values in ascending order. */
const sorted = (values: readonly number[]): number[] => [...new Set(values)].sort((a, b) => a - b)

const seconds = (value: number): string => (Number.isNaN(value) ? '–' : value.toFixed(2))

const notes = [
  '**Anomaly model.** Packets and streams to and from a blocked member are delayed until the anomaly ends. Its timers run until its probe loop sends something. A Go process would block in that send while its deadlines keep running, so the member is paused completely from then on. On resuming, it has an overdue probe, expired suspicions and queued input. The faithful profiles fire overdue timers before they read the input. hearsay reads first, and treats a probe that spanned the pause as inconclusive.',
]
