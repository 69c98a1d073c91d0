/** `npm run simulate -- nodes`: whole nodes, as `createNode` makes them, under the operations of an ordinary deployment. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { grouped } from '../swarm/report.ts'
import { drawNodesCase } from './case.ts'
import { explains, isKnown, knownFailures } from './known-failures.ts'
import type { NodesViolation } from './laws.ts'
import { type NodesResult, nodesTrial } from './trial.ts'

const usage = `npm run simulate -- nodes [options]
  --seeds N     runs, one a seed (100)
  --from S      the first seed (1)
  --seed S      instead: one run, with its case and every law that it breaks, known failures included`

/** Every so many seeds, one runs twice. */
const TWICE_EVERY = 16

/** 0: no law was broken except by known failures, and each of these still fails with its seed. */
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
  for (const violation of violations) console.log(`${isKnown(violation) ? 'known' : 'new'}: ${described(violation)}`)
  if (violations.length === 0) console.log('it keeps every law')
  return violations.length > 0 ? 1 : 0
}

async function many(from: number, seeds: number): Promise<number> {
  const sums = new Map<string, number>()
  const bySeed = new Map<number, readonly NodesViolation[]>()
  let brokenCount = 0
  for (let seed = from; seed < from + seeds; seed++) {
    const { violations, counts } = await trialOf(seed, (seed - from) % TWICE_EVERY === 0)
    for (const [name, count] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + count)
    bySeed.set(seed, violations)
    const unknown = violations.filter((violation) => !isKnown(violation))
    if (unknown.length === 0) continue
    brokenCount++
    for (const violation of unknown) console.error(`seed ${seed} broke ${described(violation)}`)
    console.error(`  again: npm run simulate -- nodes --seed ${seed}`)
  }
  console.log('What happened:')
  for (const name of [...sums.keys()].sort())
    console.log(`  ${name.padEnd(24)} ${grouped(sums.get(name)!).padStart(15)}`)
  const staleCount = await verifyKnownFailures(bySeed)
  const knownCount = [...bySeed.values()].filter((violations) => violations.some(isKnown)).length
  console.log(
    `\n${grouped(seeds)} runs, ${grouped(knownCount)} met a known failure, ${grouped(brokenCount)} broke a law otherwise`,
  )
  return brokenCount + staleCount > 0 ? 1 : 0
}

async function trialOf(seed: number, isRepeated: boolean): Promise<NodesResult> {
  const result = await nodesTrial(drawNodesCase(seed))
  const { digest } = isRepeated ? await nodesTrial(drawNodesCase(seed)) : result
  if (digest === result.digest) return result
  const what = `two runs have the digests ${result.digest} and ${digest}`
  const violation: NodesViolation = { checker: 'determinism', after: 'shutdown', atMs: 0, node: undefined, what }
  return { ...result, violations: [...result.violations, violation] }
}

/** Prints the table. Returns how many of its seeds do not fail as recorded. */
async function verifyKnownFailures(bySeed: ReadonlyMap<number, readonly NodesViolation[]>): Promise<number> {
  let staleCount = 0
  console.log('\nKnown failures:')
  for (const known of knownFailures) {
    const shows = (violations: readonly NodesViolation[]): boolean => violations.some((each) => explains(known, each))
    const { law, after, seed, cause } = known
    console.log(
      `  ${law} after ${after}: seed ${seed}; met by ${[...bySeed.values()].filter(shows).length} runs\n    ${cause}`,
    )
    if (shows(bySeed.get(seed) ?? (await nodesTrial(drawNodesCase(seed))).violations)) continue
    staleCount++
    console.error(`seed ${seed} no longer breaks ${law} after ${after}: remove the row, or record a seed that does`)
  }
  return staleCount
}
