/** `npm run simulate -- sharding`: a sharded state on whole nodes, through deploys, crashes, pauses and partitions. */
import type { Violation } from '@hearsay/simulator'
import { runCommand } from '../nodes/seeds.ts'
import { shardingTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its trace`

const described = ({ checker, atMs, what }: Violation): string => `${checker} at ${atMs.toFixed(1)} ms: ${what}`

/** Returns 0 if no invariant was violated. */
export const run = (args: readonly string[]): Promise<number> =>
  runCommand({ command: 'sharding', replayUsage, trial: shardingTrial, described, replay }, args)

async function replay(seed: number): Promise<number> {
  const { violations, trace } = await shardingTrial(seed)
  for (const line of [...trace, ...violations.map(described)]) console.log(line)
  return violations.length > 0 ? 1 : 0
}
