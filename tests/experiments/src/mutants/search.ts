/** Searches for the first seed that catches a mutant. The search is a separate program, bundled with the mutated source. */
import type { Violation } from '@hearsay/simulator'
import { answer } from '../command-line/answer.ts'

export interface SearchRequest {
  readonly from: number
  readonly seeds: number
  readonly maxNodes: number
  /** The invariant that must catch the mutant. Violations of other invariants are ignored. */
  readonly invariant?: string | undefined
}

/** The number of seeds needed to catch the mutant, and the invariant that caught it. */
export interface SearchResult {
  readonly seeds: number
  readonly caught: { readonly seed: number; readonly checker: string; readonly what: string } | undefined
}

/** Serves a single search request from the parent process. `run` returns the violations of one seed. */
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
