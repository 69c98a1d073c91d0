/** `npm run simulate -- zones`: checks that members which are two hops apart stay alive and keep their keys. */

import { parseArgs } from 'node:util'
import type { Violation } from '@hearsay/simulator'
import { UsageError } from '../command-line/usage-error.ts'
import { timeText } from '../delivery/history.ts'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { drawZoneCase, type Shape, type ZoneCase } from './case.ts'
import { zoneTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its case
  --shape A/B/C the sizes of the zones, instead of random ones. C connects A and B`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, shape: { type: 'string' } } })
  const shape = values.shape === undefined ? undefined : parseShape(values.shape)
  return runCommand(
    {
      command: shape ? `zones --shape ${values.shape}` : 'zones',
      replayUsage,
      trial: (seed) => zoneTrial(drawZoneCase(seed, shape)),
      described,
      replay: (seed) => replay(drawZoneCase(seed, shape)),
    },
    values,
  )
}

function parseShape(text: string): Shape {
  const [, a, b, c] = /^([1-9]\d*)\/([1-9]\d*)\/([1-9]\d*)$/.exec(text) ?? []
  if (a === undefined) throw new UsageError(`--shape must be three sizes, such as 8/8/1, not "${text}"`)
  return [Number(a), Number(b), Number(c)]
}

const described = ({ checker, atMs, what }: Violation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(each: ZoneCase): Promise<number> {
  const { violations, counts } = await zoneTrial(each)
  console.log(JSON.stringify({ ...each, ...counts }))
  for (const violation of violations) console.log(`VIOLATED ${described(violation)}`)
  return violations.length > 0 ? 1 : 0
}
