/** Lifeguard latency: the Threshold experiment of the paper, table V. */
import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { type ProfileName, profiles } from '../profiles/profile.ts'
import { counts, durationsMs } from './published.ts'
import { report } from './report.ts'
import { type Threshold, threshold } from './run.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Pick<Threshold, 'profile' | 'count' | 'durationMs'>

const run1 = job('hang-detection', threshold)
const REPETITIONS = 10
/** Cells of the smoke run. Failures are declared only for the two longest anomalies. */
const smokeCells = { counts: [16], durationsMs: [16_384, 32_768] }

/** `npm run simulate -- hang-detection [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const chosen = options.smoke ? smokeCells : { counts, durationsMs }
  const cells: Cell[] = chosen.durationsMs
    .toReversed()
    .flatMap((durationMs) =>
      chosen.counts
        .toReversed()
        .flatMap((count) =>
          (Object.keys(profiles) as ProfileName[]).map((profile) => ({ profile, count, durationMs })),
        ),
    )
  const repetitions = seedCount(options.smoke ? 1 : REPETITIONS, options)
  const swept = await sweep('hang-detection', run1, cells, () => repetitions, options)
  const parameters = { profile: 'improved', count: 4, durationMs: 2048, repetition: 0 } as const
  const bytes = await byteCheck('4 members, 2048 ms, improved', run1, parameters)
  return report(swept, repetitions, options, [bytes])
}
