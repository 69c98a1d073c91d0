/** `npm run simulate -- sharding`: a sharded state on whole nodes, through deploys, crashes, pauses and partitions. */
import { parseArgs } from 'node:util'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { described, printTrace } from './journal.ts'
import { shardingTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its trace`

const replay = async (seed: number): Promise<number> => printTrace(await shardingTrial(seed))

/** Returns 0 if no invariant was violated. */
export const run = (args: readonly string[]): Promise<number> =>
  runCommand(
    { command: 'sharding', replayUsage, trial: shardingTrial, described, replay },
    parseArgs({ args: [...args], options: commandOptions }).values,
  )
