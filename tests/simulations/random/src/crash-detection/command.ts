/** Detection by cluster size: the time until a crashed member is probed, suspected and declared dead. */
import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { report } from './report.ts'
import { type Crashes, crash } from './run.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Pick<Crashes, 'size' | 'profile' | 'isSynchronous' | 'crashes' | 'isWaitOnly'>

const run5 = job('crash-detection', crash)

/** Crashes per cluster, and the number of clusters in a full run and in a smoke run. */
interface Plan {
  readonly size: number
  readonly crashes: number
  readonly full: number
  readonly smoke: number
  readonly isWaitOnly?: true
}

/**
 * Plans, most expensive first. A death is gossiped to all members, which is expensive in large clusters, so few of
 * their crashes are followed until the member is declared dead, and none at 10,000 members. The other runs end at the
 * first probe.
 */
const plans: readonly Plan[] = [
  { size: 10_000, crashes: 20, full: 10, smoke: 0, isWaitOnly: true },
  { size: 1000, crashes: 10, full: 1, smoke: 0 },
  { size: 1000, crashes: 4, full: 50, smoke: 6, isWaitOnly: true },
  { size: 128, crashes: 2, full: 25, smoke: 0 },
  { size: 128, crashes: 1, full: 200, smoke: 30, isWaitOnly: true },
  { size: 56, crashes: 1, full: 200, smoke: 20 },
  { size: 32, crashes: 1, full: 200, smoke: 25 },
  { size: 16, crashes: 1, full: 200, smoke: 25 },
  { size: 8, crashes: 1, full: 200, smoke: 25 },
]

const kinds = [
  ['faithful', false],
  ['improved', false],
  ['faithful', true],
] as const

/** `npm run simulate -- crash-detection [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const { smoke } = options
  const counts = new Map<Cell, number>()
  for (const { size, crashes, full, smoke: few, isWaitOnly = false } of plans) {
    if ((smoke ? few : full) === 0) continue
    // Synchronous clusters measure only the wait for the first probe, and large clusters have separate runs for that.
    for (const [profile, isSynchronous] of kinds)
      if (!isSynchronous || isWaitOnly || size < 100)
        counts.set({ size, profile, isSynchronous, crashes, isWaitOnly }, seedCount(smoke ? few : full, options))
  }
  const swept = await sweep('crash-detection', run5, [...counts.keys()], (cell) => counts.get(cell)!, options)
  const parameters = {
    size: 32,
    profile: 'improved',
    isSynchronous: false,
    crashes: 1,
    isWaitOnly: false,
    repetition: 0,
  } as const
  const bytes = await byteCheck('n = 32, improved', run5, parameters)
  return report(swept, options, [bytes])
}
