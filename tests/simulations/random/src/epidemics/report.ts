/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { figure } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import type { Check } from '../evidence/verdict.ts'
import { type Interval, meanInterval, poissonInterval } from '../statistics/intervals.ts'
import { mean } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import { blindCounterResidue, endlessPushAverageRound } from './models.ts'
import { type PublishedRow, published, SITES } from './published.ts'
import type { Spread } from './rounds.ts'

/** Event count below which the confidence interval of a residue is that of a Poisson count. */
const FEW_EVENTS = 30
const BANDS = { residue: 0.15, sent: 0.2, rounds: 0.5 }

/** Builds the page from the results of all cells. */
export function report(
  cells: readonly Cell[],
  seeds: number,
  traces: Evidence['traces'],
  options: ExperimentOptions,
): Evidence {
  const find = (variant: string, k: number): Cell => cells.find((cell) => cell.variant === variant && cell.k === k)!
  const pairs = published.map((row) => ({ row, cell: find(row.variant, row.k) }))
  const queued = cells.filter(({ variant }) => variant === 'push, queue')
  return {
    id: 'e21',
    title: 'Epidemics',
    about:
      'This experiment reproduces tables 1 to 3 of Demers et al. (1987) with the production peer selection (`pickPeers` over a table of 1000 peers). It also runs push gossip with the production broadcast queue, which drops an update after k transmissions. It would reveal biased selection or an incorrect transmission count. Both profiles share this code, so they share one column.',
    command: commandOf('epidemics', options),
    parameters: [
      ['sites', String(SITES)],
      ['seeds of each cell', String(seeds)],
      ['rounds', 'synchronous; contacts of a round happen at once, on what was known when it began'],
      ['seed', '`seedOf("e21", variant, k, 0 …)`'],
    ],
    tables: [
      {
        heading: 'Published and found',
        onPage: ([, k]) => k === '1' || k === '3',
        columns: [
          { heading: 'epidemic', align: 'left' },
          'k',
          's published',
          's found',
          's limit',
          'm published',
          'm found',
          'm limit',
          't_ave published',
          't_ave found',
          'all arrivals',
          't_last published',
          't_last found',
        ],
        rows: pairs.map(({ row, cell }) => [
          row.variant,
          String(row.k),
          row.residue,
          average(cell, 'residue'),
          lawOf(row, cell),
          row.sent,
          average(cell, 'sent'),
          1 - average(cell, 'residue'),
          row.averageRound,
          average(cell, 'averageRound'),
          average(cell, 'everyArrivalRound'),
          row.lastRound,
          average(cell, 'lastRound'),
        ]),
        note: 'The residue s is the fraction of sites that never receive the update, m is the number of updates sent per site, and t is in rounds. The limit of s is e^−m, the theoretical value for push, at the measured m. The limit of m is one update per informed site.',
      },
      {
        heading: 'The queue',
        onPage: false,
        columns: ['k', 's model', 's found', 'm found', 't_ave', 't_last'],
        rows: queued.map((cell) => [
          String(cell.k),
          cell.k === 1 ? undefined : blindCounterResidue(cell.k),
          average(cell, 'residue'),
          average(cell, 'sent'),
          average(cell, 'averageRound'),
          average(cell, 'lastRound'),
        ]),
        note: 'Model: s = e^(−k(1−s)). At k = 1, the update follows a single chain, which ends at the first site that already has it.',
      },
    ],
    plots: [{ name: 'residue', caption: 'Residue against updates sent', svg: residuePlot(pairs, queued) }],
    checks: [...pairs.flatMap(({ row, cell }) => publishedChecks(row, cell)), ...queued.flatMap(queueChecks)],
    targets: [],
    notes,
    traces,
    tracesOf: 'SHA-256 over the figures of a cell’s seeds, in their order.',
  }
}

const average = ({ spreads }: Cell, field: keyof Spread): number => mean(spreads.map((spread) => spread[field]))

/** Push obeys s = e^−m. */
const lawOf = ({ variant }: PublishedRow, cell: Cell): number | undefined =>
  variant.startsWith('push') ? Math.exp(-average(cell, 'sent')) : undefined

function intervalOf(cell: Cell, field: keyof Spread): Interval {
  const values = cell.spreads.map((spread) => spread[field])
  if (field === 'residue') {
    const events = Math.round(mean(values) * SITES * values.length)
    if (events < FEW_EVENTS) {
      const { low, high } = poissonInterval(events, 0.999)
      return { low: low / SITES / values.length, high: high / SITES / values.length }
    }
  }
  return meanInterval(values)
}

const check = (cell: Cell, what: string, field: keyof Spread, expected: number, margin: number): Check => ({
  what: `${cell.variant}, k = ${cell.k}: ${what}`,
  found: average(cell, field),
  interval: intervalOf(cell, field),
  low: expected - margin,
  high: expected + margin,
})

function publishedChecks(row: PublishedRow, cell: Cell): Check[] {
  const checks = [
    check(cell, 's', 'residue', row.residue, BANDS.residue * row.residue),
    check(cell, 'm', 'sent', row.sent, BANDS.sent),
    check(cell, 't_last', 'lastRound', row.lastRound, BANDS.rounds),
  ]
  if (row.variant === 'pull, feedback and counter')
    checks.push(check(cell, 't_ave', 'averageRound', row.averageRound, BANDS.rounds))
  // The published t_ave of push measures a different quantity, as the page's notes explain.
  if (row.variant === 'push, feedback and counter')
    checks.push(check(cell, 't_ave by growth', 'averageRound', endlessPushAverageRound(SITES), BANDS.rounds))
  return checks
}

function queueChecks(cell: Cell): Check[] {
  const { k } = cell
  if (k === 1) return []
  const residue = blindCounterResidue(k)
  return [
    check(cell, 's by model', 'residue', residue, BANDS.residue * residue),
    check(cell, 'm = k(1 − s)', 'sent', k * (1 - residue), BANDS.sent),
  ]
}

function residuePlot(pairs: readonly { row: PublishedRow; cell: Cell }[], queued: readonly Cell[]): string {
  const variants = ['push, feedback and counter', 'push, blind and coin', 'pull, feedback and counter'] as const
  return plot({
    title: 'Residue against updates sent, 1000 sites',
    x: { label: 'm, updates sent for each site', min: 0, max: 7 },
    y: { label: 's, share that never hears of it', logarithmic: true },
    series: [
      ...variants.map((variant) => ({
        name: variant,
        points: pairs
          .filter(({ row }) => row.variant === variant)
          .map(({ cell }) => [average(cell, 'sent'), average(cell, 'residue')] as const),
      })),
      {
        name: 'push, queue',
        points: queued.map((cell) => [average(cell, 'sent'), average(cell, 'residue')] as const),
      },
      {
        name: 'published',
        style: 'points' as const,
        points: pairs.map(({ row }) => [row.sent, row.residue] as const),
      },
      {
        name: 's = e^−m',
        style: 'model' as const,
        points: Array.from({ length: 29 }, (_, index) => [index / 4, Math.exp(-index / 4)] as const),
      },
    ],
  })
}

const notes = [
  `**Interpretation of the tables.** The published values are reproduced if the counter resets after each useful contact (k *consecutive* unnecessary contacts), and if all contacts of a round use the state from before the round. Without the reset, s at k = 2 is 0.048 (published: 0.037). If contacts within a round affect each other, it is 0.046.`,
  `**t_ave of push.** The published means (11.0 … 12.8 for counters, 17 … 13.8 for coins) cannot be the mean round of the first arrival: the number of informed sites at most doubles per round, and even if no site ever stops sending, the mean is ${figure(endlessPushAverageRound(SITES), 4)} rounds from growth alone, with the published t_last. With pull, which does not send a site an update twice in a round, the published 9.97 … 10.08 match the measured first arrivals. The values also agree for coins at k = 1, where all arrivals but one are first arrivals. Counting every arrival gives 10.8 … 13.7 and 17.9 … 16.9, close to the published ones in most rows but not in all: the paper does not say how repeated arrivals enter its mean. The band for t_ave therefore uses the published figure for pull, and the growth model for push with counters. For coins, t_ave is reported without a band.`,
]
