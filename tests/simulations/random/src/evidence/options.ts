/** Command-line options that all experiments share. */
import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join } from 'node:path'
import { UsageError } from '../command-line/usage-error.ts'

/** How an experiment is run. */
export interface ExperimentOptions {
  /** Runs a reduced size for CI: the same cells where possible, with fewer seeds. */
  readonly smoke: boolean
  /** Multiplier for the experiment's number of seeds. 1 is the full experiment. */
  readonly share: number
  /** Number of worker processes; 0 runs everything in this process. Default: the number of cores, at most 4. */
  readonly workers: number
  /** Folder for pages and plots: `tests/measurements/experiments` for full runs, otherwise the same as `runs`. */
  readonly pages: string
  /** Folder for the logs of individual runs. */
  readonly runs: string
}

/** Reads `[--smoke] [--share S] [--workers N]`. */
export function readOptions(args: readonly string[]): ExperimentOptions {
  let smoke = false
  let share = 1
  let workers = Math.min(4, availableParallelism())
  for (let index = 0; index < args.length; index++) {
    const flag = args[index]
    if (flag === '--smoke') smoke = true
    else if (flag === '--share')
      share = number(flag, args[++index], 'above 0', (value) => value > 0 && Number.isFinite(value))
    else if (flag === '--workers')
      workers = number(flag, args[++index], '0 or more, whole', (value) => value >= 0 && Number.isInteger(value))
    else throw new UsageError(`unknown option ${flag}; there are --smoke, --share S, --workers N`)
  }
  const root = checkout()
  const out = join(root, 'tests/simulations/random/out')
  const runs = smoke ? join(out, 'smoke') : out
  // A partial run must never overwrite the published page.
  const isWhole = !smoke && share >= 1
  return {
    smoke,
    share,
    workers,
    pages: isWhole ? join(root, 'tests', 'measurements', 'experiments') : runs,
    runs,
  }
}

function number(flag: string, text: string | undefined, wanted: string, isGood: (value: number) => boolean): number {
  const value = Number(text)
  if (text === undefined || text.trim() === '' || !isGood(value))
    throw new UsageError(`${flag} needs a number: ${wanted}`)
  return value
}

/** Scales a planned number of seeds by `--share`, to at least one. */
export const seedCount = (planned: number, { share }: ExperimentOptions): number =>
  Math.max(1, Math.round(planned * share))

/** Returns the command that reproduces the experiment. */
export const commandOf = (id: string, { smoke, share }: ExperimentOptions): string =>
  `npm run simulate -- ${id}${smoke ? ' --smoke' : ''}${share === 1 ? '' : ` --share ${share}`}`

/** Returns the root of the checkout, whether called from source or from a bundle. */
export function checkout(): string {
  let folder = import.meta.dirname
  while (!existsSync(join(folder, 'pnpm-workspace.yaml'))) {
    if (dirname(folder) === folder) throw new UsageError('run this in a checkout of hearsay')
    folder = dirname(folder)
  }
  return folder
}
