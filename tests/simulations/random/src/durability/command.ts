/** `npm run simulate -- durability`: checks which acknowledged calls a sharded state loses, with and without `save`. */

import { parseArgs } from 'node:util'
import { oneOf } from '../command-line/values.ts'
import type { JournalResult } from '../harness/journal.ts'
import { commandOptions, runSeeds, type Simulation } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { LEVELS, type Level } from './setup.ts'
import { durabilityTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its trace
  --level L     ${LEVELS.join(', ')} (each seed runs at every level)`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, level: { type: 'string' } } })
  const levels = values.level === undefined ? LEVELS : [oneOf('level', values.level, LEVELS)]
  return runSeeds({ name: 'durability', usage, values }, ...levels.map(simulationAt))
}

const simulationAt = (level: Level): Simulation<JournalResult> => ({
  command: `durability --level ${level}`,
  trial: (seed) => durabilityTrial(level, seed),
  details: ({ lines }) => [`Level: ${level}`, ...lines.map(lineText)],
})
