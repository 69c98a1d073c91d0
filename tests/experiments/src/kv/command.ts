/** `npm run simulate -- kv`: checks the invariants of key-value stores in clusters with random faults. */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { readCaseText } from '../command-line/case-text.ts'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { wholeNumber } from '../command-line/values.ts'
import { isWorker, runPool, type SeedRequest, serve } from '../swarm/pool.ts'
import { drawKvCase, type KvCase, type KvCaseOptions } from './case.ts'
import { kvCaseForm } from './case-form.ts'
import { kvReport, nothing, plusRun, vacantRows } from './report.ts'
import { runKvCase, runKvSeed } from './run.ts'
import { storeLog } from './store-log.ts'
import type { KvResult } from './trial.ts'

const DEFAULT_SEEDS = 200

const usage = `npm run simulate -- kv [options]
${seedUsage(DEFAULT_SEEDS)}
  --nodes MAX   members at most (20)
  --workers W   processes that run at the same time (2)
and one of them again:
  --seed S      the seed that was named, with the same --nodes
  --case JSON   instead: a case as it was printed; @FILE for a file that holds it
  --about TEXT  write down what stores did, as far as it mentions this; "" for all of it`

/** Number of seeds from which every fault and invariant must have been exercised. */
const ENOUGH_SEEDS = 300
/** Number of seeds between progress reports. */
const SEEDS_A_SIGN = 50

/** Returns 0 if no invariant was violated and coverage is complete. */
export async function run(args: readonly string[]): Promise<number> {
  if (isWorker()) return serve<KvCaseOptions, KvResult>(({ seed, options }) => runKvSeed(seed, options))
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      nodes: { type: 'string', default: '20' },
      workers: { type: 'string', default: '2' },
      seed: { type: 'string' },
      case: { type: 'string' },
      about: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const options: KvCaseOptions = { maxNodes: wholeNumber('nodes', values.nodes, 3) }
  const { seed, case: text, about } = values
  if (text !== undefined) return again(readCaseText(text, kvCaseForm), about)
  if (seed !== undefined) return again(drawKvCase(wholeNumber('seed', seed, 0), options), about)
  return many(new SeedBudget(values, DEFAULT_SEEDS), wholeNumber('workers', values.workers, 1), options)
}

async function many(seeds: SeedBudget, workers: number, options: KvCaseOptions): Promise<number> {
  let total = nothing
  function* requests(): Generator<SeedRequest<KvCaseOptions>, void> {
    for (const seed of seeds) yield { seed, options }
  }
  const program = { file: fileURLToPath(new URL('../src/main.mjs', import.meta.url)), args: ['kv'] }
  await runPool<KvCaseOptions, KvResult>(program, workers, requests(), ({ seed, result }) => {
    total = plusRun(total, seed, result)
    const [first] = result.violations
    if (first) console.error(describe(seed, first, options))
    if (total.seeds % SEEDS_A_SIGN === 0) console.error(`${total.seeds} seeds so far`)
  })
  console.log(kvReport(total))
  const missing = vacantRows(total)
  for (const each of missing) console.log(each)
  return total.breaks.length > 0 || (!seeds.isTimed && seeds.usedCount >= ENOUGH_SEEDS && missing.length > 0) ? 1 : 0
}

/** Replays one case, and prints all of its violations. */
async function again(each: KvCase, about: string | undefined): Promise<number> {
  const result = await runKvCase(each, about === undefined ? {} : { observer: storeLog(about) })
  for (const { checker, atMs, node, what } of result.violations)
    console.log(`${atMs.toFixed(3)} ms  ${checker}  ${node ?? ''}  ${what}`)
  console.log(JSON.stringify(each))
  console.log(`${result.events} events, ${result.nodeHours.toFixed(2)} node-hours, trace ${result.hash}`)
  return result.violations.length > 0 ? 1 : 0
}

const describe = (seed: number, { checker, atMs, node, what }: Violation, { maxNodes }: KvCaseOptions): string =>
  [
    `seed ${seed} broke ${checker} at ${atMs.toFixed(3)} ms${node ? `, ${node}` : ''}: ${what}`,
    `  again: npm run simulate -- kv --seed ${seed} --nodes ${maxNodes}`,
  ].join('\n')
