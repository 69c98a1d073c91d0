/** Lifeguard false positives and load: the Interval experiment of the paper, tables IV and VI, figures 2 and 3. */
import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { type ProfileName, profiles } from '../profiles/profile.ts'
import { counts, durationsMs, pausesMs } from './published.ts'
import { report } from './report.ts'
import { type IntervalRun, interval } from './run.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Pick<IntervalRun, 'profile' | 'count' | 'durationMs' | 'pauseMs' | 'hasDefaults'>

const run2 = job('false-positives', interval)
const names = Object.keys(profiles) as ProfileName[]

/** The paper's cells for one of its nine values of C. A `--share` large enough for a full repetition runs all nine. */
const grid = { counts: [16], durationsMs, pausesMs }
/**
 * Cells of the smoke run: long anomalies with pauses just long enough to read queued packets, where SWIM has its false
 * positives.
 */
const smokeGrid = { counts: [8], durationsMs: [16_384], pausesMs: [64] }
const smokeNames: readonly ProfileName[] = ['SWIM', 'Lifeguard', 'improved']

/** `npm run simulate -- false-positives [--smoke]`; `--share 10` is the paper's whole experiment. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const { smoke, share } = options
  const chosen = smoke ? smokeGrid : share > 1 ? { ...grid, counts } : grid
  const cells: Cell[] = chosen.durationsMs
    .toReversed()
    .flatMap((durationMs) =>
      chosen.pausesMs.flatMap((pauseMs) =>
        chosen.counts.flatMap((count) =>
          (smoke ? smokeNames : names).map((profile) => ({ profile, count, durationMs, pauseMs })),
        ),
      ),
    )
  const withDefaults = cells
    .filter(({ profile }) => !smoke && (profile === 'faithful' || profile === 'improved'))
    .map((cell) => ({ ...cell, hasDefaults: true }))
  const swept = await sweep('false-positives', run2, [...cells, ...withDefaults], () => seedCount(1, options), options)
  const parameters = { profile: 'improved', count: 4, durationMs: 2048, pauseMs: 1024, repetition: 0 } as const
  const bytes = smoke ? [] : [await byteCheck('4 members, 2048 ms, pause 1024 ms, improved', run2, parameters)]
  return report(swept, options, bytes)
}
