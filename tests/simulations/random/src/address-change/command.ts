/** Restart at another address: rolling restarts, and pods that crash. */
import { runExperiment } from '../evidence/experiment.ts'
import { type ExperimentOptions, seedCount } from '../evidence/options.ts'
import type { Evidence } from '../evidence/page.ts'
import { job } from '../evidence/pool.ts'
import { byteCheck, sweep } from '../evidence/sweep.ts'
import { report } from './report.ts'
import { type Kind, type Move, move } from './run.ts'

/** The parameters that all repetitions of a cell share. */
export type Cell = Omit<Move, 'repetition' | 'bytes'>

const run23 = job('address-change', move)
const REPETITIONS = 100
/** Combinations of policies: that of the other members, and that of the member that moves. */
const companies: readonly (readonly [others: Kind, mover: Kind])[] = [
  ['faithful', 'faithful'],
  ['faithful', 'improved'],
  ['improved', 'improved'],
]
/**
 * Scenarios: a rolling restart, a crash that is still undetected, and a crash after which the old record has been
 * purged.
 */
const ways = [
  { way: 'leaves', awayMs: 100 },
  { way: 'crashes', awayMs: 1000 },
  { way: 'crashes', awayMs: 20_000 },
] as const

/** `npm run simulate -- address-change [--smoke]`. */
export const run = (args: readonly string[]): Promise<number> => runExperiment(args, experiment)

async function experiment(options: ExperimentOptions): Promise<Evidence> {
  const cells: Cell[] = (options.smoke ? [10] : [100, 60, 10]).flatMap((size) =>
    ways.flatMap((way) => companies.map(([others, mover]) => ({ size, others, mover, ...way }))),
  )
  const swept = await sweep(
    'address-change',
    run23,
    cells,
    () => seedCount(options.smoke ? 5 : REPETITIONS, options),
    options,
  )
  const parameters = {
    size: 10,
    others: 'improved',
    mover: 'improved',
    way: 'crashes',
    awayMs: 1000,
    repetition: 0,
  } as const
  return report(swept, options, [await byteCheck('n = 10, crashes for 1 s, improved', run23, parameters)])
}
