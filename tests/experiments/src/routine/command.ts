/** `npm run simulate -- routine`: checks that routine operation loses nothing, and is quiet and quick. */
import { parseArgs } from 'node:util'
import { timeText } from '../delivery/history.ts'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { drawRoutineCase, type RoutineCase } from './case.ts'
import { drawComposedCase } from './composed-case.ts'
import type { RoutineViolation } from './ledger.ts'
import { routineTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its case and its trace
  --composed    members composed from the individual packages, alone and mixed with nodes`

/** Returns 0 if no invariant was violated. */
export function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, composed: { type: 'boolean' } } })
  const draw = values.composed ? drawComposedCase : drawRoutineCase
  return runCommand(
    {
      command: values.composed ? 'routine --composed' : 'routine',
      replayUsage,
      trial: (seed) => routineTrial(draw(seed)),
      described,
      replay: (seed) => replay(draw(seed)),
    },
    values,
  )
}

const described = ({ checker, atMs, what }: RoutineViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(each: RoutineCase): Promise<number> {
  const { violations, lines, digest } = await routineTrial(each)
  console.log(JSON.stringify(each))
  for (const { atMs, text } of lines) console.log(`${timeText(atMs).padStart(10)}  ${text}`)
  console.log(`digest ${digest}, ${violations.length} invariants were violated`)
  return violations.length > 0 ? 1 : 0
}
