/**
 * `npm run simulate -- messaging`: members exchange messages and requests over persistent connections, under random
 * faults.
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { readCaseText } from '../command-line/case-text.ts'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import { isWorker, runPool, type SeedRequest, serve } from '../swarm/pool.ts'
import { drawMessagingCase, type MessagingCase, messagingCaseForm } from './case.ts'
import { messagingLaws } from './journal.ts'
import { guardedMessagingTrial, smallerCase } from './run.ts'
import type { MessagingResult } from './trial.ts'

const DEFAULT_SEEDS = 500

const usage = `npm run simulate -- messaging [options]
${seedUsage(DEFAULT_SEEDS)}
  --nodes MAX   members at most (5)
  --workers W   processes that run at the same time (2)
and one of them again, as small as it can be made:
  --seed S      the seed that was named, with the same --nodes
  --case JSON   instead: a case as it was printed; @FILE for a file that holds it`

/** Number of seeds from which every invariant must have been evaluated. */
const ENOUGH_SEEDS = 100

/** Returns 0 if no invariant was violated and all were evaluated. */
export async function run(args: readonly string[]): Promise<number> {
  if (isWorker())
    return serve<number, MessagingResult>(({ seed, options }) =>
      guardedMessagingTrial(drawMessagingCase(seed, options)),
    )
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      nodes: { type: 'string', default: '5' },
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
  const maxNodes = wholeNumber('nodes', values.nodes, 2)
  if (values.case !== undefined) return again(readCaseText(values.case, messagingCaseForm))
  if (values.seed !== undefined) return again(drawMessagingCase(wholeNumber('seed', values.seed, 0), maxNodes))
  return many(new SeedBudget(values, DEFAULT_SEEDS), wholeNumber('workers', values.workers, 1), maxNodes)
}

async function many(seeds: SeedBudget, workers: number, maxNodes: number): Promise<number> {
  const counts = new Map<string, number>()
  const evaluations = new Map<string, number>(Object.keys(messagingLaws).map((law) => [law, 0]))
  let failedCount = 0
  let events = 0
  function* requests(): Generator<SeedRequest<number>, void> {
    for (const seed of seeds) yield { seed, options: maxNodes }
  }
  const program = { file: fileURLToPath(new URL('../src/main.mjs', import.meta.url)), args: ['messaging'] }
  await runPool<number, MessagingResult>(program, workers, requests(), ({ seed, result }) => {
    events += result.events
    for (const [sums, more] of [
      [counts, result.counts],
      [evaluations, result.evaluations],
    ] as const)
      for (const [name, value] of Object.entries(more)) sums.set(name, (sums.get(name) ?? 0) + value)
    const [first] = result.violations
    if (!first) return
    failedCount++
    console.log(`FAIL npm run simulate -- messaging --seed ${seed} --nodes ${maxNodes}`)
    console.log(`  ${first.checker} at ${first.atMs.toFixed(3)} ms, ${first.node}: ${first.what}`)
  })
  for (const [title, sums] of [
    ['What happened:', counts],
    ['How often each law was put to the test:', evaluations],
  ] as const) {
    console.log(`\n${title}`)
    for (const [name, value] of Array.from(sums).sort(([a], [b]) => a.localeCompare(b)))
      console.log(`  ${name.padEnd(40)} ${String(value).padStart(12)}`)
  }
  const isLong = !seeds.isTimed && seeds.usedCount >= ENOUGH_SEEDS
  const unchecked = Array.from(evaluations).flatMap(([law, count]) =>
    isLong && count === 0 && law !== 'no-exception' ? [law] : [],
  )
  if (unchecked.length > 0) console.log(`\nInvariants that were never checked: ${unchecked.join(', ')}`)
  console.log(`\n${events} events\n${seeds.usedCount - failedCount} passed, ${failedCount} failed`)
  return failedCount > 0 || unchecked.length > 0 ? 1 : 0
}

/** Replays one case, and prints all of its violations. */
async function again(each: MessagingCase): Promise<number> {
  const [first] = (await guardedMessagingTrial(each)).violations
  const small = first ? await smallerCase(each, first.checker) : each
  const { events, violations } = await guardedMessagingTrial(small)
  for (const { checker, atMs, node, what } of violations)
    console.log(`${atMs.toFixed(3)} ms  ${checker}  ${node ?? ''}  ${what}`)
  console.log(JSON.stringify(small))
  console.log(`${events} events`)
  return violations.length > 0 ? 1 : 0
}
