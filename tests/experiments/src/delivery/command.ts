/**
 * `npm run simulate -- delivery`: tests the messaging of whole nodes under broken links, partitions, pauses and
 * misbehaving listeners.
 */
import { parseArgs } from 'node:util'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import { drawDeliveryCase } from './case.ts'
import { type DeliveryResult, deliveryTrial } from './trial.ts'

const usage = `  --seed S      instead: one run, with its trace of faults, member events, warnings and gaps
  --about TEXT  with --seed: also trace the calls and messages whose line contains this, such as "m1#1" or "call 42)"`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, about: { type: 'string' } } })
  return runSeeds(
    { name: 'delivery', usage, values },
    {
      command: 'delivery',
      trial: (seed) => deliveryTrial(drawDeliveryCase(seed)),
      details: (result) => traceOf(result, values.about),
    },
  )
}

function traceOf({ history, violations }: DeliveryResult, about: string | undefined): string[] {
  const lines = [
    ...history.lines.filter(({ text, isTraffic }) => !isTraffic || (about !== undefined && text.includes(about))),
    ...violations.map(({ atMs, checker, what }) => ({ atMs, text: `VIOLATED ${checker}: ${what}` })),
  ]
  return lines.sort((a, b) => a.atMs - b.atMs).map(lineText)
}
