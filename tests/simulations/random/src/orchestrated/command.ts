/** `npm run simulate -- orchestrated`: checks the guarantees of a replicated store that Kubernetes runs. */
import { parseArgs } from 'node:util'
import { UsageError } from '../command-line/usage-error.ts'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import type { JournalResult } from '../harness/journal.ts'
import { commandOptions, runSeeds, type Simulation } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawCase } from './case.ts'
import { type ScenarioName, scenarioCase, scenarios } from './scenarios.ts'
import * as checkout from './trial.ts'

const names = Object.keys(scenarios) as ScenarioName[]

const usage = `  --seed S      instead: one run, with its case and its trace
  --verbose     adds every call, every hook and the members' logs to the trace
  --scenario N  a named case instead of a random one, or all: ${names.join(', ')}
${commitUsage}`

const options = {
  verbose: { type: 'boolean' },
  scenario: { type: 'string' },
  commit: { type: 'string' },
} as const

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, ...options } })
  const { scenario, commit } = values
  const selected = scenario === undefined ? [undefined] : names.filter((name) => [name, 'all'].includes(scenario))
  if (selected.length === 0) throw new UsageError(`--scenario must be all, or one of ${names.join(', ')}`)
  const { orchestratedTrial } =
    commit === undefined ? checkout : await importAt<typeof checkout>(commit, 'orchestrated/trial.ts')
  const variants = selected.map((name): Simulation<JournalResult> => {
    const caseOf = (seed: number) => (name ? scenarioCase(name, seed) : drawCase(seed))
    return {
      command: ['orchestrated', name && `--scenario ${name}`, commit && `--commit ${commit}`].filter(Boolean).join(' '),
      trial: (seed) => orchestratedTrial(caseOf(seed), values),
      details: ({ lines }, seed) => [JSON.stringify(caseOf(seed)), ...lines.map(lineText)],
    }
  })
  return runSeeds({ name: 'orchestrated', usage, values }, ...variants)
}
