/** The false positives for closely spaced anomalies, as a function of the time to read one packet. */

import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { sweep } from '../evidence/sweep.ts'
import { type IntervalRun, interval } from '../false-positives/run.ts'
import { READING_MS } from '../profiles/anomaly.ts'
import { report } from './report.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Required<Pick<IntervalRun, 'profile' | 'count' | 'durationMs' | 'pauseMs' | 'readingMs'>>

const run2 = job('read-rate', interval)

/** The paper's cells whose pause is too short to read all queued packets. */
const places = [
  { durationMs: 2048, pauseMs: 1 },
  { durationMs: 8192, pauseMs: 1 },
  { durationMs: 16_384, pauseMs: 1 },
]
const readingsMs = [0, 0.02, READING_MS]
const names = ['SWIM', 'LHA-Probe', 'LHA-Suspicion', 'Lifeguard'] as const
const COUNT = 8

/** `npm run simulate -- read-rate`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const { smoke } = options
  const cells: Cell[] = (smoke ? places.slice(0, 1) : places).flatMap((place) =>
    (smoke ? [0, READING_MS] : readingsMs).flatMap((readingMs) =>
      names.map((profile) => ({ profile, count: COUNT, ...place, readingMs })),
    ),
  )
  return report(await sweep('read-rate', run2, cells, () => seedCount(1, options), options), options)
}
