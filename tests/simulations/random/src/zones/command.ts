/** `npm run simulate -- zones`: checks that members which are two hops apart stay alive and keep their keys. */
import { parseArgs } from 'node:util'
import { UsageError } from '../command-line/usage-error.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { drawZoneCase, type Shape } from './case.ts'
import { zoneTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its case
  --shape A/B/C the sizes of the zones, instead of random ones. C connects A and B`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, shape: { type: 'string' } } })
  const shape = values.shape === undefined ? undefined : parseShape(values.shape)
  return runSeeds(
    { name: 'zones', usage, values },
    {
      command: shape ? `zones --shape ${values.shape}` : 'zones',
      trial: (seed) => zoneTrial(drawZoneCase(seed, shape)),
      details: (_, seed) => [JSON.stringify(drawZoneCase(seed, shape))],
    },
  )
}

function parseShape(text: string): Shape {
  const [, a, b, c] = /^([1-9]\d*)\/([1-9]\d*)\/([1-9]\d*)$/.exec(text) ?? []
  if (a === undefined) throw new UsageError(`--shape must be three sizes, such as 8/8/1, not "${text}"`)
  return [Number(a), Number(b), Number(c)]
}
