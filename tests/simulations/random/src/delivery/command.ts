/**
 * `npm run simulate -- delivery`: tests the messaging of whole nodes under broken links, partitions, pauses and
 * misbehaving listeners.
 */
import { parseArgs } from 'node:util'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText, type TraceLine } from '../harness/trace.ts'
import { drawDeliveryCase } from './case.ts'
import { deliveryTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its trace of faults, member events, warnings and gaps
  --about TEXT  with --seed: also trace the calls and messages whose line contains this, such as "m1#1" or "call 42)"`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, about: { type: 'string' } } })
  const isShown = ({ text, isTraffic }: TraceLine): boolean =>
    !isTraffic || (values.about !== undefined && text.includes(values.about))
  return runSeeds(
    { name: 'delivery', usage, values },
    {
      command: 'delivery',
      trial: (seed) => deliveryTrial(drawDeliveryCase(seed)),
      details: ({ lines }) => lines.filter(isShown).map(lineText),
    },
  )
}
