/** `npm run simulate -- replicas`: checks that a replicated store keeps its data while its ring changes. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { DEFAULT_STEPS, drawCase } from './case.ts'
import * as checkout from './trial.ts'

const usage = `  --seed S      instead: one run, with its case and its trace
  --verbose     adds every call, every hook and the members' logs to the trace
  --handover    the instances join with handover, so that data moves with its replicas
  --faults      adds one partition, broken link or pause at a time
  --steps N     number of steps in a run (${DEFAULT_STEPS})
${commitUsage}`

const options = {
  handover: { type: 'boolean' },
  faults: { type: 'boolean' },
  verbose: { type: 'boolean' },
  steps: { type: 'string' },
  commit: { type: 'string' },
} as const

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, ...options } })
  const { handover, faults, steps, commit } = values
  const mode = { ...values, stepCount: steps === undefined ? DEFAULT_STEPS : wholeNumber('steps', steps, 1) }
  const { replicasTrial } =
    commit === undefined ? checkout : await importAt<typeof checkout>(commit, 'replicas/trial.ts')
  const words = [
    'replicas',
    handover && '--handover',
    faults && '--faults',
    steps && `--steps ${steps}`,
    commit && `--commit ${commit}`,
  ]
  return runSeeds(
    { name: 'replicas', usage, values },
    {
      command: words.filter(Boolean).join(' '),
      trial: (seed) => replicasTrial(seed, mode),
      details: ({ lines }, seed) => [JSON.stringify(drawCase(seed, mode)), ...lines.map(lineText)],
    },
  )
}
