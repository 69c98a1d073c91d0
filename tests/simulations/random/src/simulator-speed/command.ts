/** Simulator: rate, determinism, scale. */

import { machineryCommit } from '../evidence/commit.ts'
import { runExperiment } from '../evidence/experiment.ts'
import { KeptRuns } from '../evidence/kept-runs.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job, runAll } from '../evidence/pool.ts'
import { RunLog } from '../evidence/run-log.ts'
import { byteCheck } from '../evidence/sweep.ts'
import { report } from './report.ts'
import { type Cost, cost, type Load } from './run.ts'

/** A cluster size, its number of seeds, and the virtual durations in seconds of the idle and crash workloads. */
interface Plan {
  readonly size: number
  readonly seeds: number
  readonly idle: number
  readonly crashing: number
}

const plans: readonly Plan[] = [
  { size: 128, seeds: 3, idle: 60, crashing: 60 },
  { size: 1000, seeds: 3, idle: 60, crashing: 60 },
  { size: 10_000, seeds: 1, idle: 60, crashing: 60 },
]
const smokePlans: readonly Plan[] = [
  { size: 128, seeds: 1, idle: 15, crashing: 15 },
  { size: 1000, seeds: 1, idle: 15, crashing: 15 },
]

/** The results of one configuration, in which every seed runs twice. */
export interface Cell {
  readonly size: number
  readonly crashes: boolean
  readonly seconds: number
  /** The two runs of each seed, each made in a separate process. */
  readonly pairs: readonly (readonly [Cost, Cost])[]
}

const run0 = job('simulator-speed', cost)

/** `npm run simulate -- simulator-speed [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const { smoke } = options
  const log = new RunLog(options.runs, 'simulator-speed')
  const kept = new KeptRuns<Load, [Cost, Cost]>(
    options.runs,
    'simulator-speed',
    smoke ? undefined : machineryCommit('simulator-speed'),
  )
  const cells: Cell[] = []
  for (const { size, seeds: planned, idle, crashing } of smoke ? smokePlans : plans) {
    const seeds = seedCount(planned, options)
    for (const crashes of [false, true]) {
      const seconds = crashes ? crashing : idle
      const pairs: [Cost, Cost][] = []
      for (let repetition = 0; repetition < seeds; repetition++) {
        const load: Load = { size, crashes, seconds, repetition }
        const pair = kept.get(load) ?? (await runTwice(load, options))
        kept.add(load, pair)
        pairs.push(pair)
        for (const result of pair) log.add({ experiment: 'simulator-speed', ...load, ...result })
        console.error(
          `e0: ${size} members, ${crashes ? 'a crash a second' : 'idle'}, seed ${repetition + 1} of ${seeds}`,
        )
      }
      cells.push({ size, crashes, seconds, pairs })
    }
  }
  const load = { size: 128, crashes: true, seconds: 15, repetition: 0 }
  return report(cells, [await byteCheck('n = 128, a crash a second', run0, load)])
}

/** Runs a workload in two separate processes, so that memory is measured per run and no state leaks between runs. */
async function runTwice(load: Load, { workers }: ExperimentOptions): Promise<[Cost, Cost]> {
  const [first, second] = await runAll(run0, [load, load], Math.max(1, workers))
  return [first!, second!]
}
