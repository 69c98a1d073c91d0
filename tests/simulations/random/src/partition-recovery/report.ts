/** Builds the report page of the experiment. */
import { plot } from '@hearsay/test-kit/reports/plot.ts'
import { grouped } from '@hearsay/test-kit/reports/table.ts'
import { commandOf, type ExperimentOptions } from '../evidence/options.ts'
import type { ByteCheck, Evidence, Table } from '../evidence/page.ts'
import { type CellResult, traceDigests } from '../evidence/sweep.ts'
import type { Check } from '../evidence/verdict.ts'
import { mean } from '../statistics/summary.ts'
import type { Cell } from './command.ts'
import type { Healing } from './run.ts'

type Result = CellResult<Cell, Healing>

/**
 * A partition that outlasts suspicion (8 s) and gossip to the dead (30 s), after which plain memberlist never contacts
 * the other side.
 */
const FORGOTTEN_MS = 600_000
const TARGET_SECONDS = 5

/** Builds the page from the results of all cells. */
export function report(swept: readonly Result[], options: ExperimentOptions, bytes: readonly ByteCheck[]): Evidence {
  const size = swept[0]!.cell.size
  return {
    id: 'e13',
    title: 'Partition recovery',
    about:
      'A converged cluster is partitioned into groups, and the network is later restored. The experiment measures the time until all members see each other as alive. It compares plain memberlist (`faithful`), memberlist with Serf’s reconnect, memberlist with dskit’s rejoin, and hearsay.',
    command: commandOf('partition-recovery', options),
    parameters: [
      ['members', String(size)],
      ['repetitions', String(swept[0]!.results.length)],
      ['limit of a run', '300 s after the partition'],
      ['Serf', 'every 30 s, with a chance of failed ÷ alive, join one that failed'],
      ['dskit', 'every 60 s join three fixed seeds (a third of the members apart)'],
      [
        'ours',
        'as by default: every 30 s ± 20 %, with a chance of lost ÷ alive, exchange states with one that was lost',
      ],
      ['seed of a run', '`seedOf("e13", n, split, length, repetition)`, the same for all variants'],
    ],
    tables: [healTable(swept)],
    plots: [{ name: 'heal', caption: 'Pairs after the partition', svg: healPlot(swept) }],
    checks: swept.flatMap(checks),
    targets: swept.flatMap(targets),
    notes,
    traces: traceDigests(swept, ({ variant, split, lengthMs }) => `${split}, ${lengthMs / 1000} s, ${variant}`),
    bytes,
  }
}

const healTimes = ({ results }: Result): readonly number[] =>
  results.flatMap(({ healed }) => (healed === undefined ? [] : [healed]))

/**
 * Mean time until 99 % of pairs see each other, or `undefined` unless all runs reach that within the recorded curve.
 */
function nearlyAll({ results }: Result): number | undefined {
  const times = results.map(({ curve, healed }) => curve.find(([, share]) => share >= 0.99)?.[0] ?? healed)
  return times.includes(undefined) ? undefined : mean(times as number[])
}

function healTable(swept: readonly Result[]): Table {
  return {
    heading: 'Faithful, its applications, ours, limit',
    onPage: ([split, length]) => split === '90/10' || (split === '50/50' && length === '600 s'),
    columns: [
      { heading: 'split', align: 'left' },
      'length',
      { heading: 'variant', align: 'left' },
      'healed runs',
      '99 % of pairs (s)',
      'all, mean (s)',
      'all, worst (s)',
      'pairs missing at the end',
      'packet bytes each',
      'limit (s)',
    ],
    rows: swept.map((each) => {
      const { cell, results } = each
      const times = healTimes(each)
      return [
        cell.split,
        `${cell.lengthMs / 1000} s`,
        cell.variant,
        `${times.length} of ${results.length}`,
        nearlyAll(each),
        times.length > 0 ? mean(times) : undefined,
        times.length > 0 ? Math.max(...times) : undefined,
        grouped(mean(results.map(({ missingPairs }) => missingPairs))),
        grouped(mean(results.map(({ bytesEach }) => bytesEach))),
        limitOf(cell),
      ]
    }),
    note: 'There are no published figures for this experiment. The limit is the time to the first contact between groups, plus 0.4 s to disseminate the refutations. A variant that never contacts the other group has no limit. Packet bytes are uncompressed, and counted from the end of the partition until convergence or the end of the run.',
  }
}

/**
 * Model of the healing time: the first attempt among n members that each try once per interval, plus one dissemination.
 */
function limitOf({ variant, size }: Cell): number | undefined {
  const intervalSeconds = {
    faithful: undefined,
    'faithful, Serf reconnect': 30,
    'faithful, dskit rejoin': 60,
    improved: 30,
  }[variant]
  return intervalSeconds === undefined ? undefined : intervalSeconds / size + 0.4
}

function checks(each: Result): Check[] {
  const { cell, results } = each
  const { variant, split, lengthMs } = cell
  const healed = healTimes(each).length
  const what = `${split}, ${lengthMs / 1000} s, ${variant}: healed runs`
  if (variant === 'faithful') return lengthMs >= FORGOTTEN_MS ? [{ what, found: healed, low: 0, high: 0 }] : []
  return [{ what, found: healed, low: results.length, high: results.length }]
}

function targets(each: Result): Evidence['targets'] {
  const { variant, split, lengthMs } = each.cell
  if (variant !== 'improved') return []
  const times = healTimes(each)
  const found = times.length < each.results.length ? Number.POSITIVE_INFINITY : Math.max(...times)
  return [
    {
      what: `${split}, ${lengthMs / 1000} s: worst heal time (s)`,
      found,
      target: `≤ ${TARGET_SECONDS}`,
      met: found <= TARGET_SECONDS,
    },
  ]
}

function healPlot(swept: readonly Result[]): string {
  const longest = Math.max(...swept.map(({ cell }) => cell.lengthMs))
  return plot({
    title: `Pairs that see one another, 50/50 for ${longest / 1000} s, first seed`,
    x: { label: 'seconds after the partition', min: 0, max: 60 },
    y: { label: 'share of pairs', min: 0, max: 1 },
    series: swept
      .filter(({ cell }) => cell.split === '50/50' && cell.lengthMs === longest)
      .map(({ cell, results }) => {
        const { curve } = results[0]!
        const last = curve.at(-1)!
        return {
          name: cell.variant,
          style: 'step' as const,
          points: [...curve, [60, Math.max(last[1], results[0]!.healed === undefined ? 0 : 1)]] as const,
        }
      }),
  })
}

const notes = [
  '**Tail latency.** After the first exchange between groups, 99 % of member pairs converge within a second or two, in every variant that recovers. The remaining pairs missed a refutation. A member sends 4·⌈log10(n + 1)⌉ copies for the n members that it knows, which is 8 while it knows only its own group. With 8 copies, one delivery in three thousand is missed, or three of ten thousand pairs. Only the periodic push/pull, every 90 s here, repairs these pairs. For a given seed it occurs at the same time in all variants, so their worst cases coincide.',
  '**Plain memberlist.** Dead members are no longer probed, and receive gossip for only 30 s. After that, no member contacts the other group, and the split is permanent. This is a known limitation, and the experiment checks that the faithful profile reproduces it.',
]
