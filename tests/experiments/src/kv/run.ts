/** Runs one seed, in a worker or for a replay. */
import { determinism } from '@hearsay/simulator'
import { drawKvCase, type KvCase, type KvCaseOptions } from './case.ts'
import { type KvResult, type KvTrialOptions, kvTrial } from './trial.ts'

/** One seed in this many runs twice, to check determinism. */
const TWICE_EVERY = 16

/** Runs the case for a seed. */
export const runKvSeed = (seed: number, options: KvCaseOptions): Promise<KvResult> =>
  runKvCase(drawKvCase(seed, options))

/** Runs a case, twice if its seed is due for a determinism check. `options` apply to the first run. */
export async function runKvCase(each: KvCase, options?: KvTrialOptions): Promise<KvResult> {
  const result = await guardedTrial(each, options)
  if (each.seed % TWICE_EVERY !== 0 || result.violations.length > 0) return result
  const runs = [result, await guardedTrial(each)]
  const difference = determinism(() => ({ hash: runs[0]!.hash, count: runs.shift()!.events }))
  return {
    ...result,
    evaluations: { ...result.evaluations, determinism: 1 },
    violations: difference ? [difference] : [],
  }
}

/** Runs a case, and reports any exception or unhandled rejection as a violation. */
export async function guardedTrial(each: KvCase, options: KvTrialOptions = {}): Promise<KvResult> {
  let fail: (error: unknown) => void = () => {}
  const failed = new Promise<never>((_, reject) => {
    fail = reject
  })
  process.on('uncaughtException', fail)
  process.on('unhandledRejection', fail)
  const trial = kvTrial(each, options)
  try {
    return await Promise.race([trial, failed])
  } catch (error) {
    const what = textOf(error)
    return {
      hash: '',
      events: 0,
      nodeHours: 0,
      faults: {},
      counts: {},
      most: {},
      evaluations: {},
      violations: [{ checker: 'no-exception', atMs: 0, node: undefined, what }],
    }
  } finally {
    // Waits for the failed run to finish, so that it cannot affect the next one.
    await trial.catch(() => {})
    process.off('uncaughtException', fail)
    process.off('unhandledRejection', fail)
  }
}

/** Formats an error together with its causes. */
const textOf = (error: unknown): string =>
  error instanceof Error
    ? `${error.stack ?? error.message}${error.cause === undefined ? '' : `\nbecause of ${textOf(error.cause)}`}`
    : String(error)
