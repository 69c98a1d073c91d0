/** Runs one seed of the swarm, in a worker or for a replay. */
import { determinism } from '@hearsay/simulator/src/laws/all.ts'
import { type Case, type CaseOptions, drawCase } from './case.ts'
import { type TrialOptions, type TrialResult, trial } from './trial.ts'

/** One seed in this many runs twice, to check determinism. */
const TWICE_EVERY = 16

/** Runs the case for a seed. */
export const runSeed = (seed: number, options: CaseOptions): TrialResult => runCase(drawCase(seed, options))

/** Runs a case, twice if its seed is due for a determinism check. `options` apply to the first run. */
export function runCase(each: Case, options?: TrialOptions): TrialResult {
  const result = guarded(() => trial(each, options))
  if (each.seed % TWICE_EVERY !== 0 || result.violations.length > 0) return result
  const runs = [result, guarded(() => trial(each))]
  const difference = determinism(() => ({ hash: runs[0]!.hash, count: runs.shift()!.events }))
  return {
    ...result,
    evaluations: { ...result.evaluations, determinism: 1 },
    violations: difference ? [difference] : [],
  }
}

/** Calls `run`, and reports an exception as a violation. */
export function guarded(run: () => TrialResult): TrialResult {
  try {
    return run()
  } catch (error) {
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error)
    return {
      hash: '',
      events: 0,
      nodeHours: 0,
      faults: {},
      evaluations: {},
      violations: [{ checker: 'no-exception', atMs: 0, node: undefined, what }],
    }
  }
}
