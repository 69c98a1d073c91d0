/** Runs many seeds of a simulation of whole nodes, and reports each violation with the command that replays it. */
import type { Violation } from '@hearsay/simulator'
import { grouped } from '../swarm/report.ts'

/** One seed in this many runs twice, to check determinism. */
const TWICE_EVERY = 16

export interface Simulation<Found extends Violation> {
  /** The name of the simulation's `npm run simulate` command. */
  readonly command: string
  trial(seed: number): Promise<{
    readonly violations: readonly Found[]
    readonly digest: string
    readonly counts: Readonly<Record<string, number>>
  }>
  described(violation: Found): string
}

/** Returns 0 if no invariant was violated. */
export async function runSeeds<Found extends Violation>(
  { command, trial, described }: Simulation<Found>,
  from: number,
  seeds: number,
): Promise<number> {
  const sums = new Map<string, number>()
  const add = (name: string, count: number): unknown => sums.set(name, (sums.get(name) ?? 0) + count)
  let failedCount = 0
  for (let seed = from; seed < from + seeds; seed++) {
    const { violations, counts, digest } = await trial(seed)
    const second = (seed - from) % TWICE_EVERY === 0 ? (await trial(seed)).digest : digest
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
  console.log(`\n${grouped(seeds)} runs, ${grouped(failedCount)} violated an invariant`)
  return failedCount > 0 ? 1 : 0
}
