/** Builds the report page of the experiment. */

import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { figure, grouped } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { counts, figures, RUNS_EACH } from '../false-positives/published.ts'
import type { Accusations } from '../false-positives/run.ts'
import { READING_MS } from '../profiles/anomaly.ts'
import type { ProfileName } from '../profiles/profile.ts'
import type { Cell } from './command.ts'

type Result = CellResult<Cell, Accusations>

/** Runs per repetition: one for each combination of D and I. */
const CELLS = 48

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions): Evidence {
  const found = new Found(swept)
  return {
    id: 'e2b',
    title: 'False positives by packet read rate',
    about:
      'In the Interval experiment of the Lifeguard paper, a member is blocked for D, runs for I, and is blocked again. While it runs, it processes its queued packets, including refutations, one at a time. With I = 1 ms, it cannot drain the queue. The paper does not report the processing time per packet, so this experiment varies it from 0 to 0.05 ms.',
    command: commandOf('read-rate', options),
    parameters: [
      ['members, C', `128, ${found.count}`],
      ['D, I (ms)', found.places.map(([name]) => name).join('; ')],
      ['repetitions', String(swept[0]!.results.length)],
      ['everything else', 'as in [false positives](false-positives.md)'],
    ],
    tables: [sumTable(found), placeTable(found)],
    plots: [
      { name: 'share', caption: 'Share of SWIM’s false positives by what a packet takes', svg: sharePlot(found) },
    ],
    checks: [fewer(found)],
    targets: [],
    notes: notes(found),
    traces: traceDigests(
      swept,
      ({ profile, durationMs, pauseMs, readingMs }) => `${profile}, D = ${durationMs}, I = ${pauseMs}, ${readingMs} ms`,
    ),
  }
}

/** False positives by packet read time, for all cells or for one. */
class Found {
  readonly names: readonly ProfileName[]
  readonly readingsMs: readonly number[]
  readonly places: readonly (readonly [name: string, results: readonly Result[]])[]
  readonly count: number
  readonly #swept: readonly Result[]

  constructor(swept: readonly Result[]) {
    this.#swept = swept
    this.names = [...new Set(swept.map(({ cell }) => cell.profile))]
    this.readingsMs = [...new Set(swept.map(({ cell }) => cell.readingMs))]
    const places = new Map<string, Result[]>()
    for (const result of swept) {
      const name = `${result.cell.durationMs}, ${result.cell.pauseMs}`
      places.set(name, [...(places.get(name) ?? []), result])
    }
    this.places = [...places]
    this.count = swept[0]!.cell.count
  }

  sum(profile: ProfileName, readingMs: number, swept = this.#swept): number {
    return swept
      .filter(({ cell }) => cell.profile === profile && cell.readingMs === readingMs)
      .reduce((sum, { results }) => sum + results.reduce((each, run) => each + run.falsePositives, 0), 0)
  }

  percent(profile: ProfileName, readingMs: number): number {
    return (100 * this.sum(profile, readingMs)) / this.sum('SWIM', readingMs)
  }

  /** The published count for this C, scaled to one run of each combination of D and I. */
  published(profile: ProfileName): number {
    const row = figures.find((each) => each.profile === profile)!
    return (row.falsePositives[counts.indexOf(this.count)]! * CELLS) / RUNS_EACH
  }
}

function sumTable(found: Found): Table {
  const others = found.names.filter((name) => name !== 'SWIM')
  const row = (name: string, sum: (profile: ProfileName) => number) => [
    name,
    grouped(sum('SWIM')),
    ...others.flatMap((profile) => [grouped(sum(profile)), (100 * sum(profile)) / sum('SWIM')]),
  ]
  return {
    heading: 'False positives',
    columns: [
      { heading: 'a packet takes', align: 'left' },
      'SWIM',
      ...others.flatMap((profile) => [profile, '% of SWIM']),
    ],
    rows: [
      ...found.readingsMs.map((readingMs) => row(`${readingMs} ms`, (profile) => found.sum(profile, readingMs))),
      row(`published, all ${CELLS} cells`, (profile) => found.published(profile)),
    ],
    note: 'The totals cover the configurations above, with one run each. The published row has the same C but covers every D and I, so only its ratios are comparable.',
  }
}

function placeTable(found: Found): Table {
  return {
    heading: 'By cell',
    onPage: false,
    columns: [
      { heading: 'D, I (ms)', align: 'left' },
      { heading: 'configuration', align: 'left' },
      ...found.readingsMs.map((readingMs) => `${readingMs} ms`),
    ],
    rows: found.places.flatMap(([name, results]) =>
      found.names.map((profile) => [
        name,
        profile,
        ...found.readingsMs.map((readingMs) => grouped(found.sum(profile, readingMs, results))),
      ]),
    ),
  }
}

/**
 * Checks that local health in probes avoids many false positives, as published. The effect disappears if reading takes
 * no time.
 */
function fewer(found: Found): Check {
  return {
    what: `LHA-Probe: FP, % of SWIM, ${READING_MS} ms a packet`,
    found: found.percent('LHA-Probe', READING_MS),
    low: 0,
    high: 75,
  }
}

function sharePlot(found: Found): string {
  const others = found.names.filter((name) => name !== 'SWIM')
  const last = found.readingsMs.at(-1)!
  return plot({
    title: 'False positives in percent of SWIM',
    x: { label: 'ms a packet', min: 0, max: last },
    y: { label: '% of SWIM', min: 0, max: 110 },
    series: [
      ...others.map((profile) => ({
        name: profile,
        points: found.readingsMs.map((readingMs) => [readingMs, found.percent(profile, readingMs)] as const),
      })),
      ...others.map((profile) => {
        const share = (100 * found.published(profile)) / found.published('SWIM')
        return {
          name: `published, ${profile}`,
          style: 'model' as const,
          points: [
            [0, share],
            [last, share],
          ] as const,
        }
      }),
    ],
  })
}

function notes(found: Found): readonly string[] {
  const percent = (profile: ProfileName): string => figure(found.percent(profile, READING_MS))
  const published = (profile: ProfileName): string => figure((100 * found.published(profile)) / found.published('SWIM'))
  const left = (['LHA-Suspicion', 'Lifeguard'] as const).map((profile) => grouped(found.sum(profile, READING_MS)))
  return [
    '**Why the read rate matters.** A suspicion lasts at least 10.5 s. With shorter anomalies, a false suspicion times out only if its refutation is still unread. Only then does LHA-Probe, which extends a probe to nine seconds, prevent false positives. A member that drains its queue instantly always sees the refutation, so the published benefit of LHA-Probe cannot appear.',
    `**Size of the effect.** With ${READING_MS} ms, memberlist’s time for a full packet in [speed.md](../speed.md), ${1 / READING_MS} packets are read in a pause of 1 ms. LHA-Probe has ${percent('LHA-Probe')} % of SWIM’s false positives here; published are ${published('LHA-Probe')} %.`,
    `**Open question.** No single processing time reproduces all published figures. With ${READING_MS} ms, long suspicions leave ${left.join(' and ')} false positives in these cells alone (LHA-Suspicion, Lifeguard). Published for all ${CELLS} cells are ${grouped(found.published('LHA-Suspicion'))} and ${grouped(found.published('Lifeguard'))} with this C, or 51 and 25 when scaled from the mean per anomalous member over all C. Intervals slightly longer than the nominal 1 ms would lower the simulated counts, and the paper does not report its timer accuracy.`,
  ]
}
