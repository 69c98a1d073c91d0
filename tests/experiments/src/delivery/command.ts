/**
 * `npm run simulate -- delivery`: tests the messaging of whole nodes under broken links, partitions, pauses and
 * misbehaving listeners.
 */
import { parseArgs } from 'node:util'
import { commandOptions, runCommand } from '../nodes/seeds.ts'
import { drawDeliveryCase } from './case.ts'
import { timeText } from './history.ts'
import type { DeliveryViolation } from './invariants.ts'
import { deliveryTrial } from './trial.ts'

const replayUsage = `  --seed S      instead: one run, with its trace of faults, member events, warnings and gaps
  --about TEXT  with --seed: also trace the calls and messages whose line contains this, such as "m1#1" or "call 42)"`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, about: { type: 'string' } } })
  return runCommand(
    {
      command: 'delivery',
      replayUsage,
      trial: (seed) => deliveryTrial(drawDeliveryCase(seed)),
      described,
      replay: (seed) => replay(seed, values.about),
    },
    values,
  )
}

const described = ({ checker, atMs, what }: DeliveryViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function replay(seed: number, about: string | undefined): Promise<number> {
  const { violations, history, digest } = await deliveryTrial(drawDeliveryCase(seed))
  const lines = [
    ...history.lines.filter(({ text, isTraffic }) => !isTraffic || (about !== undefined && text.includes(about))),
    ...violations.map(({ atMs, checker, what }) => ({ atMs, text: `VIOLATED ${checker}: ${what}` })),
  ]
  for (const { atMs, text } of lines.sort((a, b) => a.atMs - b.atMs))
    console.log(`${timeText(atMs).padStart(10)}  ${text}`)
  console.log(`digest ${digest}, ${violations.length} invariants were violated`)
  return violations.length > 0 ? 1 : 0
}
