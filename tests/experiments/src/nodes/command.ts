/** `npm run simulate -- nodes`: whole nodes, as `createNode` makes them, under the operations of an ordinary deployment. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { drawNodesCase } from './case.ts'
import type { NodesViolation } from './laws.ts'
import { runSeeds } from './seeds.ts'
import { nodesTrial } from './trial.ts'

const usage = `npm run simulate -- nodes [options]
  --seeds N     runs, one a seed (100)
  --from S      the first seed (1)
  --seed S      instead: one run, with its case and every law that it breaks`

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
  if (values.seed !== undefined) return one(wholeNumber('seed', values.seed, 0))
  const simulation = { command: 'nodes', trial: (seed: number) => nodesTrial(drawNodesCase(seed)), described }
  return runSeeds(simulation, wholeNumber('from', values.from, 0), wholeNumber('seeds', values.seeds, 1))
}

const described = ({ checker, after, atMs, what }: NodesViolation): string =>
  `${checker} after ${after}, at ${Math.round(atMs)} ms: ${what}`

async function one(seed: number): Promise<number> {
  const each = drawNodesCase(seed)
  const { violations, digest } = await nodesTrial(each)
  console.log(`${JSON.stringify(each)}\ndigest ${digest}`)
  for (const violation of violations) console.log(described(violation))
  if (violations.length === 0) console.log('it keeps every law')
  return violations.length > 0 ? 1 : 0
}
