/** `npm run simulate -- nodes`: whole nodes under the operations of an ordinary deployment. */
import { parseArgs } from 'node:util'
import { commandOptions, type RunResult, runSeeds } from '../harness/run-seeds.ts'
import { drawNodesCase } from './case.ts'
import { nodesTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its case`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: commandOptions })
  return runSeeds(
    { name: 'nodes', usage, values },
    { command: 'nodes', trial, details: (_, seed) => [JSON.stringify(drawNodesCase(seed))] },
  )
}

async function trial(seed: number): Promise<RunResult> {
  const result = await nodesTrial(drawNodesCase(seed))
  const violations = result.violations.map((each) => ({ ...each, what: `after ${each.after}, ${each.what}` }))
  return { ...result, violations }
}
