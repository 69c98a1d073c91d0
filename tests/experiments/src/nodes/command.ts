/**
 * `npm run simulate -- nodes`: whole nodes, as `createNode` makes them, under the operations of an ordinary deployment.
 */

import { parseArgs } from 'node:util'
import { drawNodesCase } from './case.ts'
import type { NodesViolation } from './laws.ts'
import { commandOptions, runCommand } from './seeds.ts'
import { nodesTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its case and its violations`

/** Returns 0 if no invariant was violated. */
export const run = (args: readonly string[]): Promise<number> =>
  runCommand(
    { command: 'nodes', replayUsage, trial: (seed) => nodesTrial(drawNodesCase(seed)), described, replay },
    parseArgs({ args: [...args], options: commandOptions }).values,
  )

const described = ({ checker, after, atMs, what }: NodesViolation): string =>
  `${checker} after ${after}, at ${Math.round(atMs)} ms: ${what}`

async function replay(seed: number): Promise<number> {
  const each = drawNodesCase(seed)
  const { violations, digest } = await nodesTrial(each)
  console.log(`${JSON.stringify(each)}\ndigest ${digest}`)
  for (const violation of violations) console.log(described(violation))
  if (violations.length === 0) console.log('it keeps every law')
  return violations.length > 0 ? 1 : 0
}
