/** Cells of an experiment, each repeated over seeds. */
import { machineryCommit } from './commit.ts'
import { KeptRuns } from './kept-runs.ts'
import type { ExperimentOptions } from './options.ts'
import type { ByteCheck } from './page.ts'
import { type Job, runAll } from './pool.ts'
import { digest, RunLog } from './run-log.ts'

/** One cell and the results of its runs, in the order of repetitions. */
export interface CellResult<Cell, Result> {
  readonly cell: Cell
  readonly results: readonly Result[]
}

/** The field that every result has in addition to its measurements. */
export interface Traced {
  /** Hash of the run's trace. */
  readonly trace: string
}

const PROGRESS_INTERVAL_MS = 15_000

/**
 * Runs all repetitions of all cells, and logs each run as a line of `<id>.jsonl`. List the most expensive cells first.
 * A full run reuses results that were cached at the same commit.
 */
export async function sweep<Cell extends object, Result extends Traced>(
  id: string,
  run: Job<Cell & { readonly repetition: number }, Result>,
  cells: readonly Cell[],
  repetitions: (cell: Cell) => number,
  options: ExperimentOptions,
): Promise<readonly CellResult<Cell, Result>[]> {
  const runs = cells.flatMap((cell) =>
    Array.from({ length: repetitions(cell) }, (_, repetition) => ({ ...cell, repetition })),
  )
  const kept = new KeptRuns<(typeof runs)[number], Result>(
    options.runs,
    id,
    options.smoke ? undefined : machineryCommit(id),
  )
  const found = runs.map((each) => kept.get(each))
  const open = [...runs.keys()].filter((index) => found[index] === undefined)
  if (open.length < runs.length)
    console.error(`${id}: ${runs.length - open.length} of ${runs.length} runs were done before`)
  let done = runs.length - open.length
  let toldAt = performance.now()
  const take = (at: number, result: Result): void => {
    const index = open[at]!
    found[index] = result
    kept.add(runs[index]!, result)
    done++
    if (performance.now() - toldAt < PROGRESS_INTERVAL_MS) return
    toldAt = performance.now()
    console.error(`${id}: ${done} of ${runs.length} runs`)
  }
  await runAll(
    run,
    open.map((index) => runs[index]!),
    options.workers,
    take,
  )
  const results = found as Result[]
  const log = new RunLog(options.runs, id)
  for (const [index, result] of results.entries()) log.add({ experiment: id, ...runs[index], ...result })
  let next = 0
  return cells.map((cell) => {
    const count = repetitions(cell)
    next += count
    return { cell, results: results.slice(next - count, next) }
  })
}

/** Returns the trace digest of each cell, for the page. */
export const traceDigests = <Cell>(
  swept: readonly CellResult<Cell, Traced>[],
  name: (cell: Cell) => string,
): readonly (readonly [string, string])[] =>
  swept.map(({ cell, results }) => [name(cell), digest(results.map(({ trace }) => trace))] as const)

/** Runs one cell twice: with messages passed by reference, and with encoded messages. */
export async function byteCheck<Parameters extends object>(
  name: string,
  run: Job<Parameters & { readonly bytes?: boolean }, Traced>,
  parameters: Parameters,
): Promise<ByteCheck> {
  const [byReference, asBytes] = await runAll(
    run,
    [
      { ...parameters, bytes: false },
      { ...parameters, bytes: true },
    ],
    // Two short runs do not justify starting workers.
    0,
  )
  return { cell: name, byReference: byReference!.trace, asBytes: asBytes!.trace }
}
