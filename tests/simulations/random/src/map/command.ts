/** `npm run simulate -- map`: checks the guarantees of a replicated map that Kubernetes runs. */
import { parseArgs } from 'node:util'
import { oneOf } from '../command-line/values.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawMapCase, type MapCase, scenarioCase } from './case.ts'
import { type MapStepName, steps } from './steps.ts'
import { mapTrial } from './trial.ts'

const byScenario = new Map(Object.keys(steps).map((name) => [name.replaceAll(' ', '-'), name as MapStepName]))

const usage = `  --seed S      instead: one run, with its case and its trace
  --verbose     adds every call and the members' logs to the trace
  --scenario N  this step instead of random ones: ${[...byScenario.keys()].join(', ')}`

export function caseOf(seed: number, scenario?: string): MapCase {
  if (scenario === undefined) return drawMapCase(seed)
  return scenarioCase(byScenario.get(oneOf('scenario', scenario, [...byScenario.keys()]))!, seed)
}

export async function run(args: readonly string[]): Promise<number> {
  const options = { ...commandOptions, verbose: { type: 'boolean' }, scenario: { type: 'string' } } as const
  const { values } = parseArgs({ args: [...args], options })
  const { scenario, verbose } = values
  // An unknown scenario is a usage error, and not the failure of each seed.
  caseOf(0, scenario)
  return runSeeds(
    { name: 'map', usage, values },
    {
      command: scenario ? `map --scenario ${scenario}` : 'map',
      trial: (seed) => mapTrial(caseOf(seed, scenario), { verbose }),
      details: ({ lines }, seed) => [JSON.stringify(caseOf(seed, scenario)), ...lines.map(lineText)],
    },
  )
}
