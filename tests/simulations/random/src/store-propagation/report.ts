/** Builds the report page of the experiment. */

import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { published } from '../gossip-spread/published.ts'
import { meanInterval } from '../statistics/intervals.ts'
import { mean } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import { type Arrival, PERIOD_MS, type Published } from './run.ts'

type Result = CellResult<Cell, Published>
const figures = ['p50', 'p99', 'last'] as const

/**
 * Correction for piggybacking: gossip sends 3 packets per 0.2 s, and probes add a ping and an ack per 5 s with Mimir's
 * defaults.
 */
const WITH_PROBES = 15 / (15 + 2 / 5)
const BAND = 0.1
const P99_TARGET_SECONDS = 0.3
const LAST_TARGET_SECONDS = 1

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions, bytes: readonly ByteCheck[]): Evidence {
  const faithful = swept.filter(({ cell }) => cell.profile === 'faithful')
  const ours = swept.filter(({ cell }) => cell.profile === 'improved')
  const largest = Math.max(...swept.map(({ cell }) => cell.size))
  const shown = swept.filter(({ cell }) => cell.size === largest)
  const name = ({ size, profile }: Cell): string => `n = ${size}, ${profile}`
  return {
    id: 'e14',
    title: 'Store propagation',
    about:
      'Every member runs a key-value store. One member publishes a beacon every 15 s, like dskit’s propagation delay tracker. The experiment measures the time until 50 %, 99 % and all of the members have a beacon, averaged over beacons.',
    command: commandOf('store-propagation', options),
    parameters: [
      ['tuning', 'Mimir: gossip to 3 every 0.2 s, probe interval 5 s, push/pull every 30 s before scaling, factor 4'],
      [
        'delay',
        'log-normal, median 0.25 ms, p99 1 ms, three times for each packet: it has a TCP connection of its own',
      ],
      [
        'runs',
        swept.map(({ cell, results }) => `${results.length} × ${cell.beacons} beacons at ${name(cell)}`).join('; '),
      ],
      ['seed of a run', '`seedOf("e14", n, repetition)`, the same for both profiles'],
    ],
    tables: [
      {
        heading: 'Propagation time (s) and traffic',
        columns: ['n', { heading: 'profile', align: 'left' }, 'p50', 'p99', 'last', 'worst', 'missed', 'bytes/s'],
        rows: swept.map(({ cell, results }) => [
          String(cell.size),
          cell.profile,
          ...figures.map((each) => mean(values(results, each))),
          Math.max(...values(results, 'last')),
          String(missed(results)),
          mean(results.map(({ bytesPerSecond }) => bytesPerSecond)),
        ]),
        note: `Bytes are sent per member and second, after compression, including push/pulls and dskit’s framing but not TCP headers. A delivery is missed if it has not arrived when the next beacon is due, ${PERIOD_MS / 1000} s later; missed deliveries are excluded from the times.`,
      },
    ],
    plots: [
      {
        name: 'curve',
        caption: 'Stores that have the beacon over time',
        svg: plot({
          title: `Share of ${largest} stores that have a beacon`,
          x: { label: 'seconds after it was published', min: 0 },
          y: { label: 'share', min: 0, max: 1 },
          series: shown.map(({ cell, results }) => ({ name: cell.profile, points: averageCurve(results) })),
        }),
      },
    ],
    checks: faithful.flatMap(({ cell, results }) => bands(cell, results)),
    targets: ours.flatMap(({ cell, results }) =>
      [
        { what: 'p99 (s)', found: mean(values(results, 'p99')), limit: P99_TARGET_SECONDS },
        { what: 'worst (s)', found: Math.max(...values(results, 'last')), limit: LAST_TARGET_SECONDS },
      ].map(({ what, found, limit }) => ({
        what: `n = ${cell.size}, ${what}`,
        found,
        target: `≤ ${limit}`,
        met: found <= limit && missed(results) === 0,
      })),
    ),
    notes: [
      '**Difference between the profiles.** Both profiles use the same store, which forwards a change if it was new. hearsay gossips a change immediately, whereas memberlist waits for the next gossip tick at every hop.',
      '**Bands.** The bands are the computed times for gossip alone, interpolated by the logarithm of n, and corrected for copies piggybacked on probes.',
    ],
    traces: traceDigests(swept, name),
    bytes,
  }
}

const missed = (results: readonly Published[]): number => results.reduce((sum, each) => sum + each.missed, 0)

const values = (results: readonly Published[], figure: keyof Arrival): readonly number[] =>
  results.flatMap(({ arrivals }) => arrivals.map((each) => each[figure]))

function bands({ size }: Cell, results: readonly Published[]): Check[] {
  return figures.map((figure) => {
    const expected = between(size, figure) * WITH_PROBES
    const found = values(results, figure)
    return {
      what: `n = ${size}: faithful, ${figure}`,
      found: mean(found),
      interval: meanInterval(found),
      low: expected * (1 - BAND),
      high: expected * (1 + BAND),
    }
  })
}

/** Interpolates the published table for a cluster size that it does not list. */
function between(size: number, figure: keyof Arrival): number {
  const above = Math.max(
    1,
    published.findIndex((row) => row.size >= size),
  )
  const [low, high] = [published[above - 1]!, published[above]!]
  const share = Math.log(size / low.size) / Math.log(high.size / low.size)
  return low[figure] + share * (high[figure] - low[figure])
}

function averageCurve(results: readonly Published[]): (readonly [number, number])[] {
  const steps = Math.min(...results.map(({ curve }) => curve.length))
  return Array.from({ length: steps }, (_, step) => [
    mean(results.map(({ curve }) => curve[step]!)),
    (step + 1) / steps,
  ])
}
