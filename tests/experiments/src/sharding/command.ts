/** `npm run simulate -- sharding`: a sharded state on whole nodes, through deploys, crashes, pauses and partitions. */
import { parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { wholeNumber } from '../command-line/values.ts'
import { runSeeds } from '../nodes/seeds.ts'
import { shardingTrial } from './trial.ts'

const usage = `npm run simulate -- sharding [options]
  --seeds N     runs, one a seed (100)
  --from S      the first seed (1)
  --seed S      instead: one run, with its trace`

const described = ({ checker, atMs, what }: Violation): string => `${checker} at ${atMs.toFixed(1)} ms: ${what}`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: 'string', default: '100' },
      from: { type: 'string', default: '1' },
      seed: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  if (values.seed === undefined) {
    const simulation = { command: 'sharding', trial: shardingTrial, described }
    return runSeeds(simulation, wholeNumber('from', values.from, 0), wholeNumber('seeds', values.seeds, 1))
  }
  const { violations, trace } = await shardingTrial(wholeNumber('seed', values.seed, 0))
  for (const line of [...trace, ...violations.map(described)]) console.log(line)
  return violations.length > 0 ? 1 : 0
}
