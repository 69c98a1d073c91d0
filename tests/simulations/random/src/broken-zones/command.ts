/** Counts false deaths and suspicions while two zones have no link, beside the real memberlist implementation. */

import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { memberlistProgram } from '../memberlist-baseline/members.ts'
import { report } from './report.ts'
import { breakLink, type Cell, implementations } from './run.ts'

const runOne = job('broken-zones', breakLink)
const smallShapes = ['8/8/1', '4/4/4']
const allShapes = ['30/30/1', '1/40/1', ...smallShapes]

/** `npm run simulate -- broken-zones [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const program = memberlistProgram()
  const shapes = options.smoke ? smallShapes : allShapes
  const cells: Cell[] = shapes.flatMap((shape) => implementations.map((members) => ({ members, shape, program })))
  const swept = await sweep('broken-zones', runOne, cells, () => seedCount(10, options), options)
  const encoded: Cell = { members: 'hearsay', shape: '8/8/1', program }
  const bytes = await byteCheck(`hearsay, ${encoded.shape}`, runOne, { ...encoded, repetition: 0 })
  return { ...report(swept, options), bytes: [bytes] }
}
