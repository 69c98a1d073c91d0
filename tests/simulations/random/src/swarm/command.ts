/** `npm run simulate -- swarm`: checks all membership invariants in random clusters with random faults. */
import { fileURLToPath } from 'node:url'
import { type CaseOptions, drawCase } from './case.ts'
import { disjoint, gaps, type Span, spansText } from './coverage.ts'
import { describeBreak, shrinkCase } from './failing.ts'
import { readSwarmOptions, type SwarmOptions, swarmUsage } from './options.ts'
import { isWorker, runPool, type SeedRequest, serve } from './pool.ts'
import { grouped, report, vacant } from './report.ts'
import {
  appendResults,
  type Break,
  emptyEntry,
  fingerprint,
  readResults,
  type SwarmKey,
  type SwarmResults,
  total,
  withTrial,
} from './results.ts'
import { runSeed } from './run.ts'
import type { TrialResult } from './trial.ts'

/** Number of seeds per line of the results file. */
const SEEDS_A_LINE = 50
/** Node-hours from which every fault and invariant must have been exercised. */
const ENOUGH_HOURS = 250
/** Maximum number of failing cases to shrink. */
const SHRUNK = 3

/** Runs the swarm. Returns 0 if no invariant was violated and coverage is complete. */
export async function run(args: readonly string[]): Promise<number> {
  if (isWorker()) return serve<CaseOptions, TrialResult>(({ seed, options }) => runSeed(seed, options))
  const options = readSwarmOptions(args)
  if (options === 'help') {
    console.log(swarmUsage)
    return 0
  }
  const { seeds, profile, maxNodes, results } = options
  const key = { sources: fingerprint(), profile, maxNodes }
  const before = disjoint(readResults(results, key))
  const lines = gaps([seeds.first, seeds.last], before, SEEDS_A_LINE)
  const entries = before.concat(await runLines(lines, options, key))
  const all = total(entries, key)
  console.log(report(all, spansText(entries)))
  printBreaks(all.breaks, options)
  const missing = vacant(all)
  const isLong = !seeds.isTimed && all.nodeHours >= ENOUGH_HOURS && profile === 'improved'
  for (const each of missing) console.log(isLong ? `FAIL ${each}` : each)
  const seedCount = entries.reduce((sum, { seeds: [first, last] }) => sum + last - first + 1, 0)
  const failedCount = all.breaks.length + (isLong ? missing.length : 0)
  console.log(`\n${seedCount - all.breaks.length} passed, ${failedCount} failed`)
  return failedCount > 0 ? 1 : 0
}

/** Runs all seeds in the given ranges, and writes each line of results as soon as it is complete. */
async function runLines(lines: Iterable<Span>, options: SwarmOptions, key: SwarmKey): Promise<SwarmResults[]> {
  const { seeds, workers, results } = options
  const caseOptions: CaseOptions = { profile: options.profile, maxNodes: options.maxNodes }
  const open = new Map<Span, { entry: SwarmResults; left: number }>()
  const done: SwarmResults[] = []
  let hours = 0
  function* requests(): Generator<SeedRequest<CaseOptions>, void> {
    for (const [first, last] of lines) {
      open.set([first, last], { entry: emptyEntry(key), left: last - first + 1 })
      for (let seed = first; seed <= last; seed++) {
        yield { seed, options: caseOptions }
        if (seeds.isExpired) return
      }
    }
  }
  const close = (entry: SwarmResults): void => {
    done.push(entry)
    appendResults(results, entry)
    console.error(`seeds ${entry.seeds.join(' to ')}: ${grouped(hours, 1)} node-hours so far`)
  }
  const program = { file: fileURLToPath(new URL('../src/main.mjs', import.meta.url)), args: ['swarm'] }
  await runPool<CaseOptions, TrialResult>(program, workers, requests(), ({ seed, result }) => {
    const span = [...open.keys()].findLast(([first]) => first <= seed)!
    const line = open.get(span)!
    line.entry = withTrial(line.entry, seed, result)
    hours += result.nodeHours
    if (result.violations[0]) console.error(describeBreak(seed, result.violations[0]))
    if (--line.left > 0) return
    open.delete(span)
    close(line.entry)
  })
  // Saves the lines that the time limit interrupted. Seeds start in order, so the finished ones form a prefix of each
  // range.
  for (const { entry } of open.values()) if (entry.seeds[0] <= entry.seeds[1]) close(entry)
  return done
}

/** Prints all known violations, including those from earlier invocations. */
function printBreaks(breaks: readonly Break[], { profile, maxNodes, shrink }: SwarmOptions): void {
  for (const [index, { seed, violation }] of breaks.entries()) {
    const each = drawCase(seed, { profile, maxNodes })
    const caseArguments = `--profile ${profile} --nodes ${maxNodes}`
    console.log(`\nFAIL npm run simulate -- swarm --from ${seed} --seeds 1 ${caseArguments}`)
    console.log(`  ${describeBreak(seed, violation)}`)
    console.log(`  details: npm run simulate -- replay --seed ${seed} ${caseArguments}`)
    if (shrink === 0 || index >= SHRUNK) continue
    const smaller = shrinkCase(each, violation.checker, shrink)
    console.log(smaller ? '  shrunk, for --case:' : '  no smaller case did; for --case:')
    console.log(`  ${JSON.stringify(smaller ?? each)}`)
  }
}
