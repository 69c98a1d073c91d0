/** `npm run simulate -- nodes`: whole nodes, as `createNode` makes them, under the operations of an ordinary deployment. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { grouped } from '../swarm/report.ts'
import { drawNodesCase } from './case.ts'
import type { NodesViolation } from './laws.ts'
import { type NodesResult, nodesTrial } from './trial.ts'

const usage = `npm run simulate -- nodes [options]
  --seeds N     runs, one a seed (100)
  --from S      the first seed (1)
  --seed S      instead: one run, with its case and every law that it breaks`

/** Every so many seeds, one runs twice. */
const TWICE_EVERY = 16

/** 0: no law was broken. */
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
  return many(wholeNumber('from', values.from, 0), wholeNumber('seeds', values.seeds, 1))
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

async function many(from: number, seeds: number): Promise<number> {
  const sums = new Map<string, number>()
  let brokenCount = 0
  for (let seed = from; seed < from + seeds; seed++) {
    const { violations, counts } = await trialOf(seed, (seed - from) % TWICE_EVERY === 0)
    for (const [name, count] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + count)
    if (violations.length === 0) continue
    brokenCount++
    for (const violation of violations) console.error(`seed ${seed} broke ${described(violation)}`)
    console.error(`  again: npm run simulate -- nodes --seed ${seed}`)
  }
  console.log('What happened:')
  for (const name of [...sums.keys()].sort())
    console.log(`  ${name.padEnd(24)} ${grouped(sums.get(name)!).padStart(15)}`)
  console.log(`\n${grouped(seeds)} runs, ${grouped(brokenCount)} broke a law`)
  return brokenCount > 0 ? 1 : 0
}

async function trialOf(seed: number, isRepeated: boolean): Promise<NodesResult> {
  const result = await nodesTrial(drawNodesCase(seed))
  const { digest } = isRepeated ? await nodesTrial(drawNodesCase(seed)) : result
  if (digest === result.digest) return result
  const what = `two runs have the digests ${result.digest} and ${digest}`
  const violation: NodesViolation = { checker: 'determinism', after: 'shutdown', atMs: 0, node: undefined, what }
  return { ...result, violations: [...result.violations, violation] }
}
