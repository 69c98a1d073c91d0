/**
 * `npm run simulate -- ticks`: replicas that run a scheduled job once per tick, with crashes, stalls, skewed clocks and
 * an unreliable network.
 */
import { parseArgs } from 'node:util'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import type { Counts } from '../leases/laws.ts'
import { grouped } from '../swarm/report.ts'
import { TICKS, tickTrial } from './trial.ts'

const DEFAULT_SEEDS = 12

const usage = `npm run simulate -- ticks [options]
${seedUsage(DEFAULT_SEEDS)}
  --replicas MAX replicas at most, besides one with a wrong clock (5)`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      replicas: { type: 'string', default: '5' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const seeds = new SeedBudget(values, DEFAULT_SEEDS)
  const maxReplicas = wholeNumber('replicas', values.replicas, 3)
  const counts: Counts = {}
  let breaks = 0
  for (const seed of seeds)
    for (const { checker, atMs, what } of await tickTrial(seed, maxReplicas, counts)) {
      breaks++
      console.error(`seed ${seed} broke ${checker} at ${atMs.toFixed(3)} ms: ${what}`)
      console.error(`  again: npm run simulate -- ticks --from ${seed} --seeds 1 --replicas ${maxReplicas}`)
    }
  for (const [name, count] of Object.entries(counts).sort(([a], [b]) => a.localeCompare(b)))
    console.log(`  ${name.padEnd(34)} ${grouped(count).padStart(15)}`)
  console.log(`\n${grouped(seeds.usedCount)} histories of ${grouped(TICKS)} ticks, ${grouped(breaks)} broke a law`)
  return breaks > 0 ? 1 : 0
}
