/** Repeats `false-positives` with the real memberlist implementation. */

import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { sweep } from '../evidence/sweep.ts'
import { durationsMs, pausesMs } from '../false-positives/published.ts'
import { type Configuration, configurations, type MembersRun, memberlistProgram, run as runOne } from './members.ts'
import { report } from './report.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Omit<MembersRun, 'repetition'>

const run2 = job('memberlist-baseline', runOne)
const names = Object.keys(configurations) as Configuration[]
const COUNT = 16
/** Cells of the smoke run: among the fast cells, the one in which long suspicions cost most. */
const smokeGrid = { durationsMs: [16_384], pausesMs: [1024], names: ['SWIM', 'LHA-Suspicion'] as const }

/** `npm run simulate -- memberlist-baseline [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const program = memberlistProgram()
  const grid = options.smoke ? smokeGrid : { durationsMs, pausesMs, names }
  const cells: Cell[] = grid.durationsMs.flatMap((durationMs) =>
    grid.pausesMs.flatMap((pauseMs) =>
      grid.names.flatMap((profile) =>
        (['memberlist', 'hearsay'] as const).map((members) => {
          return { members, profile, count: COUNT, durationMs, pauseMs, program }
        }),
      ),
    ),
  )
  return report(await sweep('memberlist-baseline', run2, cells, () => seedCount(1, options), options), options)
}
