/** The command line of a whole-node simulation: runs many seeds and reports their violations, or replays one. */
import type { parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import { grouped } from '../swarm/report.ts'

const DEFAULT_SEEDS = 100

/** One seed in this many runs twice, to check determinism. */
const TWICE_EVERY = 16

export interface Simulation<Found extends Violation> {
  /** The name of the simulation's `npm run simulate` command. */
  readonly command: string
  /** The help text of `--seed`, and of the simulation's own options. */
  readonly replayUsage: string
  trial(seed: number): Promise<{
    readonly violations: readonly Found[]
    readonly digest: string
    readonly counts: Readonly<Record<string, number>>
  }>
  described(violation: Found): string
  /** Runs one seed and prints its details. Resolves with the exit status. */
  replay(seed: number): Promise<number>
}

/** The options for `parseArgs`. */
export const commandOptions = {
  ...seedOptions,
  seed: { type: 'string' },
  help: { type: 'boolean' },
} as const

type CommandValues = ReturnType<typeof parseArgs<{ options: typeof commandOptions }>>['values']

/** Returns 0 if no invariant was violated. */
export async function runCommand<Found extends Violation>(
  simulation: Simulation<Found>,
  values: CommandValues,
): Promise<number> {
  if (values.help) {
    console.log(`npm run simulate -- ${simulation.command} [options]
${seedUsage(DEFAULT_SEEDS)}
${simulation.replayUsage}`)
    return 0
  }
  if (values.seed !== undefined) return simulation.replay(wholeNumber('seed', values.seed, 0))
  return runSeeds(simulation, new SeedBudget(values, DEFAULT_SEEDS))
}

async function runSeeds<Found extends Violation>(
  { command, trial, described }: Simulation<Found>,
  seeds: SeedBudget,
): Promise<number> {
  const sums = new Map<string, number>()
  const add = (name: string, count: number): unknown => sums.set(name, (sums.get(name) ?? 0) + count)
  let failedCount = 0
  for (const seed of seeds) {
    const { violations, counts, digest } = await trial(seed)
    const second = (seed - seeds.first) % TWICE_EVERY === 0 ? (await trial(seed)).digest : digest
    const texts = violations.map(described)
    if (second !== digest) texts.push(`determinism: two runs have the digests ${digest} and ${second}`)
    for (const [name, count] of Object.entries(counts)) add(name, count)
    for (const checker of new Set(violations.map(({ checker }) => checker))) add(`violated: ${checker}`, 1)
    if (texts.length === 0) continue
    failedCount++
    for (const text of texts) console.error(`seed ${seed} violated ${text}`)
    console.error(`  again: npm run simulate -- ${command} --seed ${seed}`)
  }
  console.log('What happened:')
  for (const name of [...sums.keys()].sort())
    console.log(`  ${name.padEnd(28)} ${grouped(sums.get(name)!).padStart(15)}`)
  console.log(`\n${grouped(seeds.usedCount)} runs, ${grouped(failedCount)} violated an invariant`)
  return failedCount > 0 ? 1 : 0
}
