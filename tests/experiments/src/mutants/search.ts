/** The search for the first seed that catches a mutant. It is a program of its own, built with the mutant in it. */
import type { Violation } from '@hearsay/simulator'
import { answer } from '../command-line/answer.ts'

export interface SearchRequest {
  readonly from: number
  readonly seeds: number
  readonly maxNodes: number
  /** Violations of other invariants do not count. */
  readonly invariant?: string | undefined
}

/** After how many seeds the mutant was caught, and by which law. */
export interface SearchResult {
  readonly seeds: number
  readonly caught: { readonly seed: number; readonly checker: string; readonly what: string } | undefined
}

/** Answers the one request that comes, and ends. `run` gives what one seed violates. */
export function answerSearch(
  run: (seed: number, maxNodes: number) => readonly Violation[] | Promise<readonly Violation[]>,
): void {
  process.on('message', async (request: SearchRequest) => {
    answer(await search(run, request), () => process.connected && process.disconnect())
  })
}

async function search(
  run: Parameters<typeof answerSearch>[0],
  { from, seeds, maxNodes, invariant }: SearchRequest,
): Promise<SearchResult> {
  for (let tried = 0; tried < seeds; tried++) {
    const seed = from + tried
    const first = (await run(seed, maxNodes)).find(({ checker }) => invariant === undefined || checker === invariant)
    if (first) return { seeds: tried + 1, caught: { seed, checker: first.checker, what: first.what } }
  }
  return { seeds, caught: undefined }
}
