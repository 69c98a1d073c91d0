/** `npm run simulate -- nodes`: whole nodes under the operations of an ordinary deployment. */

import { parseArgs } from 'node:util'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawNodesCase } from './case.ts'
import * as checkout from './trial.ts'

const usage = `  --seed S      instead: one run, with its case and its trace of member events
${commitUsage}`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, commit: { type: 'string' } } })
  const { commit } = values
  const { nodesTrial } = commit === undefined ? checkout : await importAt<typeof checkout>(commit, 'nodes/trial.ts')
  return runSeeds(
    { name: 'nodes', usage, values },
    {
      command: commit === undefined ? 'nodes' : `nodes --commit ${commit}`,
      trial: (seed) => nodesTrial(drawNodesCase(seed)),
      details: ({ lines }, seed) => [
        JSON.stringify(drawNodesCase(seed)),
        ...lines.filter(({ isTraffic }) => !isTraffic).map(lineText),
      ],
    },
  )
}
