/** The command line that the whole-node simulations share. It runs seeds, and reports each failure with its replay. */
import { setImmediate } from 'node:timers/promises'
import { inspect, type parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { Tally } from '../command-line/tally.ts'
import { wholeNumber } from '../command-line/values.ts'
import { timeText } from './trace.ts'

const DEFAULT_SEEDS = 100

/** One seed in this many runs twice, to check determinism. */
const TWICE_EVERY = 16

export interface RunResult {
  readonly violations: readonly Violation[]
  readonly counts: Readonly<Record<string, number>>
  /** Equal in all runs of a seed. Without a digest, determinism is not checked. */
  readonly digest?: string
}

export interface Simulation<Result extends RunResult = RunResult> {
  /** The arguments of `npm run simulate`, other than the seed, that replay a run. */
  readonly command: string
  trial(seed: number): Promise<Result>
  /** The lines that `--seed` prints, such as the case and the trace. */
  details?(result: Result, seed: number): readonly string[]
}

export interface CommandLine {
  readonly name: string
  /** The help text of `--seed`, and of the simulation's own options. */
  readonly usage: string
  readonly values: ReturnType<typeof parseArgs<{ options: typeof commandOptions }>>['values']
  readonly defaultSeeds?: number
}

/** The options for `parseArgs`. */
export const commandOptions = {
  ...seedOptions,
  seed: { type: 'string' },
  help: { type: 'boolean' },
} as const

/** Runs each seed in every given variant of a simulation. Returns 0 if all runs passed. */
export async function runSeeds<Result extends RunResult>(
  { name, usage, values, defaultSeeds = DEFAULT_SEEDS }: CommandLine,
  ...variants: readonly Simulation<Result>[]
): Promise<number> {
  if (values.help) {
    console.log(`npm run simulate -- ${name} [options]\n${seedUsage(defaultSeeds)}\n${usage}`)
    return 0
  }
  const tally = new Tally()
  const runners = variants.map((variant) => new Runner(variant, tally))
  if (values.seed === undefined) {
    const seeds = new SeedBudget(values, defaultSeeds)
    for (const seed of seeds)
      for (const runner of runners) await runner.run(seed, { isRepeated: (seed - seeds.first) % TWICE_EVERY === 0 })
  } else {
    const seed = wholeNumber('seed', values.seed, 0)
    for (const runner of runners) await runner.run(seed, { showsDetails: true })
  }
  for (const runner of runners) runner.printCounts()
  return tally.finish()
}

class Runner<Result extends RunResult> {
  readonly #simulation: Simulation<Result>
  readonly #tally: Tally
  readonly #sums = new Map<string, number>()

  constructor(simulation: Simulation<Result>, tally: Tally) {
    this.#simulation = simulation
    this.#tally = tally
  }

  async run(seed: number, { isRepeated = false, showsDetails = false }): Promise<void> {
    const { command, trial, details } = this.#simulation
    const { result, failures } = await attempt(() => trial(seed))
    if (result) this.#addCounts(result)
    if (result && showsDetails) {
      for (const line of details?.(result, seed) ?? []) console.log(line)
      if (result.digest) console.log(`digest ${result.digest}`)
    }
    if (failures.length > 0) return this.#tally.fail(`npm run simulate -- ${command} --seed ${seed}`, ...failures)
    if (isRepeated && result?.digest) {
      const second = await attempt(() => trial(seed))
      if (second.result?.digest !== result.digest || second.failures.length > 0)
        return this.#tally.fail(
          // The first seed of a range runs twice, whereas `--seed` runs once.
          `npm run simulate -- ${command} --from ${seed} --seeds 1`,
          `determinism: two runs have the digests ${result.digest} and ${second.result?.digest}`,
          ...second.failures,
        )
    }
    this.#tally.pass(`${command} --seed ${seed}`)
  }

  printCounts(): void {
    console.log(`\nWhat happened in ${this.#simulation.command}:`)
    for (const name of [...this.#sums.keys()].sort())
      console.log(`  ${name.padEnd(34)} ${this.#sums.get(name)!.toLocaleString('en-US').padStart(15)}`)
  }

  #addCounts({ counts, violations }: Result): void {
    const add = (name: string, count: number): unknown => this.#sums.set(name, (this.#sums.get(name) ?? 0) + count)
    for (const [name, count] of Object.entries(counts)) add(name, count)
    for (const checker of new Set(violations.map(({ checker }) => checker))) add(`violated: ${checker}`, 1)
  }
}

/** Runs a trial, and describes its violations. An error that would end the process is one of them. */
async function attempt<Result extends RunResult>(
  trial: () => Promise<Result>,
): Promise<{ readonly result: Result | undefined; readonly failures: readonly string[] }> {
  const errors: unknown[] = []
  const onError = (error: unknown): void => void errors.push(error)
  let result: Result | undefined
  process.on('unhandledRejection', onError).on('uncaughtException', onError)
  try {
    result = await trial()
  } catch (error) {
    onError(error)
  }
  // Node.js reports unhandled rejections only when the event loop turns, and they must not count against the next seed.
  await setImmediate()
  process.off('unhandledRejection', onError).off('uncaughtException', onError)
  const violations = result?.violations ?? []
  const failures = violations.map(({ checker, atMs, what }) => `${checker} at ${timeText(atMs)}: ${what}`)
  if (errors.length > 0 && !violations.some(({ checker }) => checker === 'no-exception'))
    failures.push(`no-exception: ${inspect(errors[0])}`)
  return { result, failures }
}
