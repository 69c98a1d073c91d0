/** `npm run simulate -- routine`: checks that routine operation loses nothing, and is quiet and quick. */
import { parseArgs } from 'node:util'
import { timeText } from '../delivery/history.ts'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { drawRoutineCase } from './case.ts'
import type { RoutineViolation } from './ledger.ts'
import { routineTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its case and its trace`

/** Returns 0 if no invariant was violated. */
export const run = (args: readonly string[]): Promise<number> =>
  runCommand(
    { command: 'routine', replayUsage, trial: (seed) => routineTrial(drawRoutineCase(seed)), described, replay },
    parseArgs({ args: [...args], options: commandOptions }).values,
  )

const described = ({ checker, atMs, what }: RoutineViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(seed: number): Promise<number> {
  const each = drawRoutineCase(seed)
  const { violations, lines, digest } = await routineTrial(each)
  console.log(JSON.stringify(each))
  for (const { atMs, text } of lines) console.log(`${timeText(atMs).padStart(10)}  ${text}`)
  console.log(`digest ${digest}, ${violations.length} invariants were violated`)
  return violations.length > 0 ? 1 : 0
}
