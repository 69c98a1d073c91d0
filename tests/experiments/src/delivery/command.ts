/** `npm run simulate -- delivery`: tests the messaging of whole nodes under broken links, partitions, pauses and misbehaving listeners. */
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { runSeeds } from '../nodes/seeds.ts'
import { drawDeliveryCase } from './case.ts'
import { timeText } from './history.ts'
import type { DeliveryViolation } from './invariants.ts'
import { deliveryTrial } from './trial.ts'

const usage = `npm run simulate -- delivery [options]
  --seeds N     runs, one a seed (100)
  --from S      the first seed (1)
  --seed S      instead: one run, with its trace of faults, member events, warnings and gaps
  --about TEXT  with --seed: also trace the calls and messages whose line contains this, such as "m1#1" or "call 42)"`

/** Returns 0 if no invariant was violated. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: 'string', default: '100' },
      from: { type: 'string', default: '1' },
      seed: { type: 'string' },
      about: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  if (values.seed !== undefined) return one(wholeNumber('seed', values.seed, 0), values.about)
  const simulation = { command: 'delivery', trial: (seed: number) => deliveryTrial(drawDeliveryCase(seed)), described }
  return runSeeds(simulation, wholeNumber('from', values.from, 0), wholeNumber('seeds', values.seeds, 1))
}

const described = ({ checker, atMs, what }: DeliveryViolation): string => `${checker} at ${timeText(atMs)}: ${what}`

async function one(seed: number, about: string | undefined): Promise<number> {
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
