/** `npm run simulate -- sharding`: a sharded state on whole nodes, through deploys, crashes, pauses and partitions. */

import { parseArgs } from 'node:util'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { shardingTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its trace`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: commandOptions })
  return runSeeds(
    { name: 'sharding', usage, values },
    { command: 'sharding', trial: shardingTrial, details: ({ lines }) => lines.map(lineText) },
  )
}
