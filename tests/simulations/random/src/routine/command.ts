/** `npm run simulate -- routine`: checks that routine operation loses nothing, and is quiet and quick. */
import { parseArgs } from 'node:util'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawRoutineCase } from './case.ts'
import { drawComposedCase } from './composed-case.ts'
import { withInitialValues } from './initial-values.ts'
import { withQuorumCalls } from './quorum.ts'
import { withJobBesideRelease } from './stranded-job.ts'
import { routineTrial } from './trial.ts'
import { withWriteOrder } from './write-order.ts'

const usage = `  --seed S      instead: one run, with its case and its trace
  --composed    members composed from the individual packages, alone and mixed with nodes
  --released    checks initial values and a job with an outdated seed beside members of the release`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { ...commandOptions, composed: { type: 'boolean' }, released: { type: 'boolean' } },
  })
  const draw = values.composed ? drawComposedCase : drawRoutineCase
  return runSeeds(
    { name: 'routine', usage, values },
    {
      command: `routine${values.composed ? ' --composed' : ''}${values.released ? ' --released' : ''}`,
      async trial(seed) {
        const result = await withInitialValues(await routineTrial(draw(seed)), seed, values.released)
        if (values.released) return withJobBesideRelease(result, seed)
        if (values.composed) return withQuorumCalls(result, seed, 'composed')
        return withQuorumCalls(await withWriteOrder(result, seed), seed, 'node')
      },
      details: ({ lines }, seed) => [JSON.stringify(draw(seed)), ...lines.map(lineText)],
    },
  )
}
