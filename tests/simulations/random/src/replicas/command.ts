/** `npm run simulate -- replicas`: checks that a replicated store keeps its data while its ring changes. */
import { parseArgs } from 'node:util'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawCase } from './case.ts'
import * as checkout from './trial.ts'

const usage = `  --seed S      instead: one run, with its case and its trace
  --verbose     adds every call, every hook and the members' logs to the trace
  --handover    the instances join with handover, so that data moves with its replicas
  --faults      adds one partition, broken link or pause at a time
${commitUsage}`

const options = {
  handover: { type: 'boolean' },
  faults: { type: 'boolean' },
  verbose: { type: 'boolean' },
  commit: { type: 'string' },
} as const

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, ...options } })
  const { handover, faults, commit } = values
  const { replicasTrial } =
    commit === undefined ? checkout : await importAt<typeof checkout>(commit, 'replicas/trial.ts')
  const words = ['replicas', handover && '--handover', faults && '--faults', commit && `--commit ${commit}`]
  return runSeeds(
    { name: 'replicas', usage, values },
    {
      command: words.filter(Boolean).join(' '),
      trial: (seed) => replicasTrial(seed, values),
      details: ({ lines }, seed) => [JSON.stringify(drawCase(seed, values)), ...lines.map(lineText)],
    },
  )
}
