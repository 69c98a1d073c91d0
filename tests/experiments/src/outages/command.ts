/** `npm run simulate -- outages`: checks that one member's broken network does not harm the others. */

import { parseArgs } from 'node:util'
import { oneOf } from '../command-line/values.ts'
import { timeText } from '../delivery/history.ts'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import type { OutageCase } from './case.ts'
import type { OutageViolation } from './invariants.ts'
import { drawOutageCase, scenarioNames } from './scenarios.ts'
import { outageTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its case and its trace of member events, warnings and gaps
  --scenario X  variants of one named scenario, instead of random cases`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, scenario: { type: 'string' } } })
  const scenario = values.scenario === undefined ? undefined : oneOf('scenario', values.scenario, scenarioNames)
  return runCommand(
    {
      command: scenario ? `outages --scenario ${scenario}` : 'outages',
      replayUsage,
      trial: (seed) => outageTrial(drawOutageCase(seed, scenario)),
      described,
      replay: (seed) => replay(drawOutageCase(seed, scenario)),
    },
    values,
  )
}

const described = ({ checker, atMs, what }: OutageViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(each: OutageCase): Promise<number> {
  const { violations, lines, digest } = await outageTrial(each)
  console.log(JSON.stringify(each))
  for (const { atMs, text } of lines) console.log(`${timeText(atMs).padStart(10)}  ${text}`)
  for (const violation of violations) console.log(`VIOLATED ${described(violation)}`)
  console.log(`digest ${digest}, ${violations.length} invariants were violated`)
  return violations.length > 0 ? 1 : 0
}
