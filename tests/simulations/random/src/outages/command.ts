/** `npm run simulate -- outages`: checks that one member's broken network does not harm the others. */
import { parseArgs } from 'node:util'
import { oneOf } from '../command-line/values.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawOutageCase, scenarioNames } from './scenarios.ts'
import { outageTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its case and its trace of member events, warnings and gaps
  --scenario X  variants of one named scenario, instead of random cases`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, scenario: { type: 'string' } } })
  const scenario = values.scenario === undefined ? undefined : oneOf('scenario', values.scenario, scenarioNames)
  return runSeeds(
    { name: 'outages', usage, values },
    {
      command: scenario ? `outages --scenario ${scenario}` : 'outages',
      trial: (seed) => outageTrial(drawOutageCase(seed, scenario)),
      details: ({ lines }, seed) => [JSON.stringify(drawOutageCase(seed, scenario)), ...lines.map(lineText)],
    },
  )
}
