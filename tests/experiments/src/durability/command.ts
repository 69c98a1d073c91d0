/** `npm run simulate -- durability`: checks which acknowledged calls a sharded state loses, at each level. */
import { parseArgs } from 'node:util'
import { oneOf, positiveNumber } from '../command-line/values.ts'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { described, printTrace, type TrialResult } from '../sharding/journal.ts'
import { LEVELS } from './setup.ts'
import { durabilityTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its trace
  --level L     ${LEVELS.join(', ')} (all, which share the --minutes)`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, level: { type: 'string' } } })
  const levels = values.level === undefined ? LEVELS : [oneOf('level', values.level, LEVELS)]
  if (values.minutes !== undefined) values.minutes = `${positiveNumber('minutes', values.minutes) / levels.length}`
  let status = 0
  for (const level of levels) {
    const trial = (seed: number): Promise<TrialResult> => durabilityTrial(level, seed)
    const replay = async (seed: number): Promise<number> => printTrace(await trial(seed))
    const simulation = { replayUsage, trial, described, replay }
    if (values.help) return runCommand({ ...simulation, command: 'durability' }, values)
    console.log(`Level: ${level}`)
    status |= await runCommand({ ...simulation, command: `durability --level ${level}` }, values)
  }
  return status
}
