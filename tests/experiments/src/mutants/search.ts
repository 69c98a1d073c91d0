/** The child's side of a search: a separate program, bundled with the mutants, that runs one seed per request. */
import type { Violation } from '@hearsay/simulator'
import { answer } from '../command-line/answer.ts'

export interface TrialRequest {
  readonly seed: number
  readonly maxNodes: number
  /** The name of the mutant to activate, or `undefined` for the unmodified code. */
  readonly mutant: string | undefined
  /** The invariant that must catch the mutant. Violations of other invariants are ignored. */
  readonly invariant: string | undefined
}

export interface TrialResponse {
  readonly violation: Pick<Violation, 'checker' | 'what'> | undefined
}

/** Serves the requests of the parent process. `run` returns the violations of one seed. */
export function answerSearch(
  run: (seed: number, maxNodes: number) => readonly Violation[] | Promise<readonly Violation[]>,
): void {
  process.on('message', async ({ seed, maxNodes, mutant, invariant }: TrialRequest) => {
    Object.assign(globalThis, { activeMutant: mutant })
    const first = (await run(seed, maxNodes)).find(({ checker }) => invariant === undefined || checker === invariant)
    const response: TrialResponse = { violation: first && { checker: first.checker, what: first.what } }
    // Unhandled rejections surface first, so that they cannot be attributed to the next mutant.
    setImmediate(() => answer(response))
  })
}
