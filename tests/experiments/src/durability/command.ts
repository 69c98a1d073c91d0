/** `npm run simulate -- durability`: checks which acknowledged calls a sharded state loses, at each level. */
import { parseArgs } from 'node:util'
import { oneOf } from '../command-line/values.ts'
import { runCommand } from '../nodes/seeds.ts'
import { described, printTrace, type TrialResult } from '../sharding/journal.ts'
import { LEVELS } from './setup.ts'
import { durabilityTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its trace
  --level L     ${LEVELS.join(', ')} (all)`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const text = { type: 'string' } as const
  const options = { level: text, seeds: text, from: text, seed: text, help: { type: 'boolean' } } as const
  const { level: only, help, ...seeds } = parseArgs({ args: [...args], options }).values
  const seedArgs = Object.entries(seeds).map(([name, value]) => `--${name}=${value}`)
  let status = 0
  for (const level of only === undefined ? LEVELS : [oneOf('level', only, LEVELS)]) {
    const trial = (seed: number): Promise<TrialResult> => durabilityTrial(level, seed)
    const replay = async (seed: number): Promise<number> => printTrace(await trial(seed))
    const simulation = { replayUsage, trial, described, replay }
    if (help) return runCommand({ ...simulation, command: 'durability' }, ['--help'])
    console.log(`Level: ${level}`)
    status |= await runCommand({ ...simulation, command: `durability --level ${level}` }, seedArgs)
  }
  return status
}
