/** The two ways to check the mutants of a target: a search through all seeds, and a replay of the recorded ones. */
import type { Tally } from '../command-line/tally.ts'
import type { Mutant } from './mutant.ts'
import { type Outcome, type Program, Runner } from './program.ts'

export interface Check {
  /** The name of the target. */
  readonly of: string
  readonly program: Program
  readonly tally: Tally
  /** The first seed of a search. */
  readonly from: number
  readonly timeoutMs?: number
}

/** The seed that catches each mutant of a target, by the mutant's name. */
export type RecordedSeeds = Record<string, number>

/** Searches for every mutant in a process of its own. The unmodified code must pass all seeds of the search. */
export async function search(check: Check, workers: number): Promise<void> {
  const queue = [undefined, ...check.program.target.mutants]
  const work = async (): Promise<void> => {
    while (queue.length > 0) {
      const mutant = queue.shift()
      const runner = new Runner(check.program, check.timeoutMs)
      report(check, mutant, await runner.run(mutant, searchSeeds(check)))
      runner.stop()
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
}

/** Replays the recorded seeds. With `record`, searches for a replacement of each missing or stale seed. */
export async function replay(
  check: Check,
  recorded: Readonly<RecordedSeeds>,
  record?: (mutant: string, seed: number) => void,
): Promise<void> {
  const runner = new Runner(check.program, check.timeoutMs)
  const used = new Set<number>()
  for (const mutant of check.program.target.mutants) {
    const seed = recorded[mutant.name]
    let outcome = await runner.run(mutant, seed === undefined ? [] : [seed])
    if (record && outcome.kind !== 'violated') {
      // The seeds of other mutants come first, since they add no run of the unmodified code to a replay.
      const candidates = new Set([...used, ...Object.values(recorded), ...searchSeeds(check)])
      if (seed !== undefined) candidates.delete(seed)
      outcome = await runner.run(mutant, candidates)
      if (outcome.kind === 'violated') record(mutant.name, outcome.seed)
    }
    if (outcome.kind === 'violated') used.add(outcome.seed)
    const cause = seed === undefined ? 'no seed is recorded' : `the recorded seed ${seed} is stale`
    const remedy = `${cause}; run: npm run simulate -- mutants --record --of ${check.of}`
    report(check, mutant, outcome, record ? [] : [remedy])
  }
  // Last and in the same process, so that it also fails if a mutant has damaged state that outlives a run.
  report(check, undefined, await runner.run(undefined, used))
  runner.stop()
}

const searchSeeds = ({ from, program }: Check): number[] =>
  Array.from({ length: program.target.seeds }, (_, index) => from + index)

function report({ of, tally }: Check, mutant: Mutant | undefined, outcome: Outcome, hints: string[] = []): void {
  const title = `${of}: ${mutant?.name ?? 'unmodified code'}`
  if (outcome.kind === 'aborted') tally.fail(title, `seed ${outcome.seed} ${outcome.what}`, ...hints)
  else if (outcome.kind === 'passed') {
    if (mutant) tally.fail(title, 'not caught', ...hints)
    else tally.pass(title)
  } else if (mutant) tally.pass(`${title.padEnd(64)} caught by ${outcome.checker}, seed ${outcome.seed}`)
  else tally.fail(title, `seed ${outcome.seed} violated ${outcome.checker}: ${outcome.what}`)
}
