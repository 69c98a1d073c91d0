/** KV propagation: the time until a write reaches every store, with Mimir's defaults. */
import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { report } from './report.ts'
import { type Publishing, publish } from './run.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Pick<Publishing, 'size' | 'profile' | 'beacons'>

const run14 = job('store-propagation', publish)

/** Numbers of seeds and of beacons per seed. `--share 10` runs ten times as many seeds. */
const planned = { size: 300, seeds: 3, beacons: 10 } as const
/** Size of the smoke run, which covers one minute. */
const smallest = { size: 128, seeds: 1, beacons: 4 } as const

/** `npm run simulate -- store-propagation [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const { smoke } = options
  const { size, seeds, beacons } = smoke ? smallest : planned
  const cells: Cell[] = (['faithful', 'improved'] as const).map((profile) => ({ size, profile, beacons }))
  const swept = await sweep('store-propagation', run14, cells, () => seedCount(seeds, options), options)
  const parameters = { size: 32, profile: 'improved', beacons: 2, repetition: 0 } as const
  const bytes = await byteCheck('n = 32, improved', run14, parameters)
  return report(swept, options, [bytes])
}
