/** `npm run simulate -- nodes`: whole nodes under the operations of an ordinary deployment. */

import { parseArgs } from 'node:util'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawNodesCase } from './case.ts'
import { nodesTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its case and its trace of member events`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: commandOptions })
  return runSeeds(
    { name: 'nodes', usage, values },
    {
      command: 'nodes',
      trial: (seed) => nodesTrial(drawNodesCase(seed)),
      details: ({ lines }, seed) => [
        JSON.stringify(drawNodesCase(seed)),
        ...lines.filter(({ isTraffic }) => !isTraffic).map(lineText),
      ],
    },
  )
}
