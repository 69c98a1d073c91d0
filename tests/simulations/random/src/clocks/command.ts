/** `npm run simulate -- clocks`: tests the store of whole nodes under clock skew, deletions, expiry and write-backs. */
import { parseArgs } from 'node:util'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf } from '../command-line/values.ts'
import { commandOptions, type RunResult, runSeeds } from '../harness/run-seeds.ts'
import { type ClocksCase, type Key, keys, typeOf } from './case.ts'
import { drawClocksCase } from './draw.ts'
import type { ClocksViolation } from './invariants.ts'
import { type ClocksResult, clocksTrial } from './trial.ts'

const usage = `  --seed S      instead: one run
  --shrink KEY  with --seed: remove every step that the violation on this key does not need
  --brief       omit the history of each violation`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { ...commandOptions, brief: { type: 'boolean' }, shrink: { type: 'string' } },
  })
  const key = values.shrink === undefined ? undefined : oneOf('shrink', values.shrink, keys)
  if (key && values.seed === undefined) throw new UsageError('--shrink needs --seed')
  const trial = async (seed: number): Promise<RunResult> => {
    const each = drawClocksCase(seed)
    const { violations, counts } = await (key ? shrink(each, key) : clocksTrial(each))
    return { violations: values.brief ? violations : violations.map((found) => withHistory(each, found)), counts }
  }
  return runSeeds({ name: 'clocks', usage, values }, { command: key ? `clocks --shrink ${key}` : 'clocks', trial })
}

function withHistory({ size, hasDataDir }: ClocksCase, violation: ClocksViolation): ClocksViolation {
  const { what, key, history } = violation
  const cluster = `  ${size} members ${hasDataDir ? 'with' : 'without'} dataDir`
  const hint = key ? [`  --shrink ${key} finds the shortest such history`] : []
  return { ...violation, what: [what, cluster, ...history, ...hint].join('\n') }
}

/** Returns the shortest run that still violates the same invariant on a key, without its other violations. */
async function shrink(whole: ClocksCase, key: Key): Promise<ClocksResult> {
  const resultOf = async (steps: ClocksCase['steps']): Promise<ClocksResult> => {
    const result = await clocksTrial({ ...whole, steps })
    return { ...result, violations: result.violations.filter((each) => each.key === key) }
  }
  let { steps } = whole
  let result = await resultOf(steps)
  const checker = result.violations[0]?.checker
  if (checker === undefined) return result
  const attempt = async (fewer: ClocksCase['steps']): Promise<void> => {
    const found = await resultOf(fewer)
    if (found.violations[0]?.checker === checker) [steps, result] = [fewer, found]
  }
  await attempt(steps.filter((step) => !('key' in step) || typeOf(step.key) === typeOf(key)))
  for (const length of [16, 4, 1])
    for (let end = steps.length; end > 0; end -= length)
      await attempt(steps.filter((_, index) => index < end - length || index >= end))
  return result
}
