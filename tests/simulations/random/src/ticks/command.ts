/**
 * `npm run simulate -- ticks`: replicas that run a scheduled job once per tick, with crashes, stalls, skewed clocks and
 * an unreliable network.
 */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { commandOptions, type RunResult, runSeeds } from '../harness/run-seeds.ts'
import { tickTrial } from './trial.ts'

const usage = `  --seed S      instead: one run
  --replicas N  replicas at most, besides one with a wrong clock (5)`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { ...commandOptions, replicas: { type: 'string', default: '5' } },
  })
  const maxReplicas = wholeNumber('replicas', values.replicas, 3)
  const trial = async (seed: number): Promise<RunResult> => {
    const counts = {}
    return { violations: await tickTrial(seed, maxReplicas, counts), counts }
  }
  return runSeeds(
    { name: 'ticks', usage, values, defaultSeeds: 12 },
    { command: `ticks --replicas ${maxReplicas}`, trial },
  )
}
