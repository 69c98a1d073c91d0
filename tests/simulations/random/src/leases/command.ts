/**
 * `npm run simulate -- leases`: processes contend for one lease under clock drift, pauses, and lost, delayed or
 * duplicated messages.
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { readCaseText } from '../command-line/case-text.ts'
import { withFewerSteps } from '../command-line/fewer-steps.ts'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import { describeBreak } from '../swarm/failing.ts'
import { isWorker, runPool, type SeedRequest, serve } from '../swarm/pool.ts'
import { grouped } from '../swarm/report.ts'
import { drawLeaseCase, type LeaseCase, leaseCaseForm } from './case.ts'
import { type LeaseCounts, noCounts } from './laws.ts'
import { leaseTrial } from './trial.ts'

const DEFAULT_SEEDS = 100_000

const usage = `npm run simulate -- leases [options]
${seedUsage(DEFAULT_SEEDS)}
  --members MAX processes at most (5)
  --workers W   processes that run at the same time (2)
and one of them again, as small as it can be made:
  --seed S      the seed that was named, with the same --members
  --case JSON   instead: a case as it was printed; @FILE for a file that holds it`

/** Number of histories that a worker runs per request. */
const BLOCK = 1000
/** Number of seeds from which every invariant must have been evaluated. */
const ENOUGH_SEEDS = 100
/** Maximum number of failing seeds to print. */
const MAX_PRINTED = 10

interface Block {
  readonly count: number
  readonly maxMembers: number
}

interface BlockResult extends LeaseCounts {
  /** The first violation of each seed that has failed. */
  readonly breaks: readonly { readonly seed: number; readonly violation: Violation }[]
}

/** Returns 0 if no invariant was violated and all were evaluated. */
export async function run(args: readonly string[]): Promise<number> {
  if (isWorker()) return serve<Block, BlockResult>(runBlock)
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      members: { type: 'string', default: '5' },
      workers: { type: 'string', default: '2' },
      seed: { type: 'string' },
      case: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const maxMembers = wholeNumber('members', values.members, 2)
  if (values.case !== undefined) return again(readCaseText(values.case, leaseCaseForm))
  if (values.seed !== undefined) return again(drawLeaseCase(wholeNumber('seed', values.seed, 0), maxMembers))
  return many(new SeedBudget(values, DEFAULT_SEEDS), wholeNumber('workers', values.workers, 1), maxMembers)
}

function runBlock({ seed: from, options: { count, maxMembers } }: SeedRequest<Block>): BlockResult {
  const counts = noCounts()
  const breaks: { seed: number; violation: Violation }[] = []
  for (let seed = from; seed < from + count; seed++) {
    const [violation] = leaseTrial(drawLeaseCase(seed, maxMembers), counts)
    if (violation) breaks.push({ seed, violation })
  }
  return { ...counts, breaks }
}

async function many(seeds: SeedBudget, workers: number, maxMembers: number): Promise<number> {
  const sums = noCounts()
  let breaks = 0
  function* requests(): Generator<SeedRequest<Block>, void> {
    for (const { seed, count } of seeds.blocks(BLOCK)) yield { seed, options: { count, maxMembers } }
  }
  const program = { file: fileURLToPath(new URL('../src/main.mjs', import.meta.url)), args: ['leases'] }
  await runPool<Block, BlockResult>(program, workers, requests(), ({ result }) => {
    for (const name of ['seen', 'evaluations'] as const)
      for (const [what, count] of Object.entries(result[name])) sums[name][what] = (sums[name][what] ?? 0) + count
    for (const { seed, violation } of result.breaks) {
      if (++breaks > MAX_PRINTED) continue
      console.log(`FAIL npm run simulate -- leases --seed ${seed} --members ${maxMembers}`)
      console.log(`  ${describeBreak(seed, violation)}`)
    }
  })
  for (const [title, counts] of [
    ['What happened:', sums.seen],
    ['How often each law was put to the test:', sums.evaluations],
  ] as const) {
    console.log(`\n${title}`)
    for (const [name, count] of Object.entries(counts).sort(([a], [b]) => a.localeCompare(b)))
      console.log(`  ${name.padEnd(34)} ${grouped(count).padStart(15)}`)
  }
  const isLong = !seeds.isTimed && seeds.usedCount >= ENOUGH_SEEDS
  const unchecked = Object.entries(sums.evaluations).filter(([, count]) => isLong && count === 0)
  for (const [name] of unchecked) console.log(`FAIL invariant "${name}" was never evaluated`)
  const failedCount = breaks + unchecked.length
  console.log(`\n${seeds.usedCount - breaks} passed, ${failedCount} failed`)
  return failedCount > 0 ? 1 : 0
}

/** Replays one history, and prints its violation. */
async function again(each: LeaseCase): Promise<number> {
  const [first] = leaseTrial(each)
  const breaksTheSame = (candidate: LeaseCase): boolean => leaseTrial(candidate)[0]?.checker === first?.checker
  const small = first ? await withFewerSteps(each, breaksTheSame) : each
  const violations = leaseTrial(small)
  for (const { checker, atMs, node, what } of violations)
    console.log(`${atMs.toFixed(3)} ms  ${checker}  ${node ?? ''}  ${what}`)
  console.log(JSON.stringify(small))
  if (violations.length === 0) console.log('it keeps every law')
  return violations.length > 0 ? 1 : 0
}
