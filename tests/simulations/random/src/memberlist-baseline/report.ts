/** Builds the report page of the experiment. */

import { figure, grouped } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { Evidence, Table } from '../evidence/page.ts'
import { digest } from '../evidence/run-log.ts'
import type { CellResult } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { figures } from '../false-positives/published.ts'
import type { Accusations } from '../false-positives/run.ts'
import { Z999 } from '../statistics/intervals.ts'
import type { Cell } from './command.ts'
import type { Configuration, Members } from './members.ts'

type Result = CellResult<Cell, Accusations>
type Load = 'packets' | 'bytes'

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions): Evidence {
  const found = new Found(swept)
  return {
    id: 'e2c',
    title: 'False positives of memberlist itself',
    about:
      'This experiment repeats the Interval experiment of the Lifeguard paper with 128 members of memberlist v0.7.0, in one process on virtual time. The library runs with a transport that blocks before each send and after each receive, as the paper describes. It is compared with hearsay’s faithful profile in the simulator. If the two agree with each other but not with the paper, the discrepancy is caused neither by hearsay nor by the anomaly model.',
    command: commandOf('memberlist-baseline', options),
    parameters: [
      ['members, C', `128, ${swept[0]!.cell.count}`],
      ['D (ms)', found.durationsMs.join(', ')],
      ['I (ms)', [...new Set(swept.map(({ cell }) => cell.pauseMs))].join(', ')],
      ['repetitions', String(swept[0]!.results.length)],
      ['everything else', 'as in [false positives](false-positives.md)'],
    ],
    tables: [loadTable(found), falseTable(found), durationTable(found)],
    plots: [],
    checks: checks(found, options.smoke ? swept[0]!.results.length : undefined),
    targets: [],
    notes: notes(found),
    traces: found.names.map(
      (profile) =>
        [`hearsay, ${profile}, all cells`, digest(found.runs('hearsay', profile).map(({ trace }) => trace))] as const,
    ),
  }
}

/** Sums over cells. */
class Found {
  readonly names: readonly Configuration[]
  readonly durationsMs: readonly number[]
  readonly #swept: readonly Result[]

  constructor(swept: readonly Result[]) {
    this.#swept = swept
    this.names = [...new Set(swept.map(({ cell }) => cell.profile))]
    this.durationsMs = [...new Set(swept.map(({ cell }) => cell.durationMs))]
  }

  runs(members: Members, profile: Configuration, durationMs?: number): readonly Accusations[] {
    return this.#swept
      .filter(({ cell }) => cell.members === members && cell.profile === profile)
      .filter(({ cell }) => durationMs === undefined || cell.durationMs === durationMs)
      .flatMap(({ results }) => results)
  }

  falsePositives(members: Members, profile: Configuration): number {
    return this.runs(members, profile).reduce((sum, run) => sum + run.falsePositives, 0)
  }

  /** Load per member and second. */
  rate(load: Load, members: Members, profile: Configuration, durationMs?: number): number {
    const runs = this.runs(members, profile, durationMs)
    return runs.reduce((sum, run) => sum + run[load], 0) / runs.reduce((sum, run) => sum + run.seconds, 0) / 128
  }

  percent(load: Load, members: Members, profile: Configuration): number {
    return (100 * this.rate(load, members, profile)) / this.rate(load, members, 'SWIM')
  }
}

const published = (load: Load, profile: Configuration): number | undefined => {
  const row = figures.find((each) => each.profile === (profile === 'faithful' ? 'Lifeguard' : profile))!
  return load === 'packets' ? row.packetsPercent : row.bytesPercent
}

function loadTable(found: Found): Table {
  const columns = (['packets', 'bytes'] as const).flatMap((load) => [
    `${load} % published`,
    `${load} % memberlist`,
    `${load} % hearsay`,
  ])
  return {
    heading: 'Load, in percent of SWIM',
    columns: [{ heading: 'configuration', align: 'left' }, ...columns, 'packets/s memberlist', 'packets/s hearsay'],
    rows: found.names.map((profile) => [
      profile,
      ...(['packets', 'bytes'] as const).flatMap((load) => [
        published(load, profile),
        found.percent(load, 'memberlist', profile),
        found.percent(load, 'hearsay', profile),
      ]),
      found.rate('packets', 'memberlist', profile),
      found.rate('packets', 'hearsay', profile),
    ]),
    note: 'Packet rates are per member. `faithful` is unmodified memberlist, and its published figures are those of Lifeguard.',
  }
}

function falseTable(found: Found): Table {
  return {
    heading: 'False positives',
    columns: [
      { heading: 'configuration', align: 'left' },
      'memberlist',
      'hearsay',
      '% of SWIM memberlist',
      '% of SWIM hearsay',
    ],
    rows: found.names.map((profile) => {
      const [theirs, ours] = (['memberlist', 'hearsay'] as const).map((members) =>
        found.falsePositives(members, profile),
      ) as [number, number]
      const share = (members: Members, count: number): number => (100 * count) / found.falsePositives(members, 'SWIM')
      return [profile, grouped(theirs), grouped(ours), share('memberlist', theirs), share('hearsay', ours)]
    }),
  }
}

function durationTable(found: Found): Table {
  return {
    heading: 'Packets a second by D',
    onPage: false,
    columns: ['D (ms)', ...found.names.flatMap((profile) => [`${profile} memberlist`, `${profile} hearsay`])],
    rows: found.durationsMs.map((durationMs) => [
      String(durationMs),
      ...found.names.flatMap((profile) =>
        (['memberlist', 'hearsay'] as const).map((members) => found.rate('packets', members, profile, durationMs)),
      ),
    ]),
  }
}

function notes(found: Found): readonly string[] {
  const percent = (load: Load): string => `${figure(found.percent(load, 'memberlist', 'LHA-Suspicion'))} %`
  return [
    `**Result.** With long suspicions memberlist’s own members send ${percent('packets')} of SWIM’s packets and ${percent('bytes')} of its bytes. hearsay differs from memberlist by no more than the variation between runs. The library misses the same bands of [false positives](false-positives.md) as hearsay, so the paper’s setup must differ in a way that it does not report.`,
    '**Other variants.** These were measured with unpinned memberlist sources, so this command does not reproduce them. The sources of April 2017, when the paper was written, send 119 % of the packets and 119 % of the bytes in 16 configurations, against 119 % and 122 % here. Without gossip to suspects, as before December 2016, the packet count is unchanged, but most false positives occur at healthy members, against a published 0.4 %. Compression and 90 bytes of metadata raise one configuration from 128 % to 132 %.',
    '**Method.** The library is unmodified. To emulate plain SWIM, the harness removes confirmations from open suspicions. It also disables the buddy system, by resending each ping to a suspect without the suspect message.',
  ]
}

/** Relative standard deviation of the load between runs, measured over 24 runs of the smoke cell. */
const VARIATION = { packets: 0.034, bytes: 0.014 } as const

/**
 * Applies the tolerances of `false-positives` around memberlist's results instead of the published ones. `repetitions`
 * is set for a single cell.
 */
function checks(found: Found, repetitions: number | undefined): readonly Check[] {
  const others = found.names.filter((name) => name !== 'SWIM')
  /**
   * A figure with its confidence interval. `loads` is the number of measured loads that it derives from, including
   * memberlist’s.
   */
  const around = (figure: number, load: Load, loads: number): Pick<Check, 'found' | 'interval'> => {
    if (repetitions === undefined) return { found: figure }
    const margin = figure * Z999 * VARIATION[load] * Math.sqrt(loads / repetitions)
    return { found: figure, interval: { low: figure - margin, high: figure + margin } }
  }
  const points = (load: Load, profile: Configuration): Check => {
    const theirs = found.percent(load, 'memberlist', profile)
    return {
      what: `${profile}: ${load}, % of SWIM`,
      ...around(found.percent(load, 'hearsay', profile), load, 4),
      low: theirs - 5,
      high: theirs + 5,
    }
  }
  const absolute = (load: Load): Check => {
    const theirs = found.rate(load, 'memberlist', 'SWIM')
    return {
      what: `SWIM: ${load} a second`,
      ...around(found.rate(load, 'hearsay', 'SWIM'), load, 2),
      low: theirs * 0.9,
      high: theirs * 1.1,
    }
  }
  return [
    absolute('packets'),
    absolute('bytes'),
    ...others.flatMap((profile) => [points('packets', profile), points('bytes', profile)]),
  ]
}
