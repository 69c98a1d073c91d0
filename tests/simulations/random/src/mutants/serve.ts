/** The child's side of a replay: a separate program, bundled with the mutants, that runs one case per request. */
import type { Violation } from '@hearsay/simulator'
import { answer } from '../command-line/answer.ts'
import type { CaseId } from './mutant.ts'

export interface TrialRequest extends CaseId {
  readonly simulation: string
  /** The name of the mutant to activate. Without one, the unmodified code runs. */
  readonly mutant?: string
}

export interface TrialResponse {
  /** The names of the violated invariants. */
  readonly violated: readonly string[]
}

type Result = { readonly violations: readonly Violation[] }
export type Trial = (seed: number, scenario: string | undefined) => Result | Promise<Result>

/** Serves the requests of the parent process with the trial of each simulation. */
export function serveTrials(trials: Readonly<Record<string, Trial>>): void {
  process.on('message', async ({ simulation, seed, scenario, mutant }: TrialRequest) => {
    Object.assign(globalThis, { activeMutant: mutant })
    const { violations } = await trials[simulation]!(seed, scenario)
    const response: TrialResponse = { violated: [...new Set(violations.map(({ checker }) => checker))] }
    // Unhandled rejections surface first, so that they cannot be attributed to the next mutant.
    setImmediate(() => answer(response))
  })
}
