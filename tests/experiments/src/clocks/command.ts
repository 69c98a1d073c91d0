/** `npm run simulate -- clocks`: tests the store of whole nodes under clock skew, deletions, expiry and write-backs. */
import { parseArgs } from 'node:util'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { grouped } from '../swarm/report.ts'
import { type ClocksCase, type Key, keys, typeOf } from './case.ts'
import { drawClocksCase } from './draw.ts'
import { timeText } from './history.ts'
import type { ClocksViolation } from './invariants.ts'
import { clocksTrial } from './trial.ts'

const DEFAULT_SEEDS = 100

const usage = `npm run simulate -- clocks [options]
${seedUsage(DEFAULT_SEEDS)}
  --brief       omit the history of each violation
  --seed S      instead: one run
  --shrink KEY  with --seed: remove every step that the violation on this key does not need`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      brief: { type: 'boolean', default: false },
      seed: { type: 'string' },
      shrink: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  if (values.seed === undefined) return many(new SeedBudget(values, DEFAULT_SEEDS), values.brief)
  const seed = wholeNumber('seed', values.seed, 0)
  if (values.shrink === undefined) return many(new SeedBudget({ from: values.seed }, 1), values.brief)
  return shrink(drawClocksCase(seed), oneOf('shrink', values.shrink, keys))
}

function report({ seed, size, hasDataDir }: ClocksCase, violation: ClocksViolation, isBrief: boolean): void {
  const { checker, atMs, what, key, history } = violation
  console.error(`seed ${seed} violated ${checker} at ${timeText(atMs)}: ${what}`)
  if (isBrief) return
  console.error([`  ${size} members ${hasDataDir ? 'with' : 'without'} dataDir`, ...history].join('\n'))
  console.error(`  again: npm run simulate -- clocks --seed ${seed}${key ? ` --shrink ${key}` : ''}\n`)
}

async function many(seeds: SeedBudget, isBrief: boolean): Promise<number> {
  const sums = new Map<string, number>()
  let failedCount = 0
  for (const seed of seeds) {
    const each = drawClocksCase(seed)
    const { violations, counts } = await clocksTrial(each)
    for (const [name, count] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + count)
    if (violations.length > 0) failedCount++
    for (const violation of violations) report(each, violation, isBrief)
  }
  console.log('What happened:')
  for (const name of [...sums.keys()].sort())
    console.log(`  ${name.padEnd(24)} ${grouped(sums.get(name)!).padStart(15)}`)
  console.log(`\n${grouped(seeds.usedCount)} runs, ${grouped(failedCount)} violated an invariant`)
  return failedCount > 0 ? 1 : 0
}

async function shrink(whole: ClocksCase, key: Key): Promise<number> {
  const violationIn = async (steps: ClocksCase['steps']): Promise<ClocksViolation | undefined> =>
    (await clocksTrial({ ...whole, steps })).violations.find((each) => each.key === key)
  let { steps } = whole
  let violation = await violationIn(steps)
  if (violation === undefined) {
    console.log(`seed ${whole.seed} violates no invariant on ${key}`)
    return 0
  }
  const attempt = async (fewer: ClocksCase['steps']): Promise<void> => {
    const found = await violationIn(fewer)
    if (found?.checker === violation?.checker) [steps, violation] = [fewer, found]
  }
  await attempt(steps.filter((step) => !('key' in step) || typeOf(step.key) === typeOf(key)))
  for (const length of [16, 4, 1])
    for (let end = steps.length; end > 0; end -= length)
      await attempt(steps.filter((_, index) => index < end - length || index >= end))
  report(whole, violation, false)
  return 1
}
