/** `npm run simulate -- digests`: shows that a refactoring has not changed what members do. */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { drawClocksCase } from '../clocks/draw.ts'
import { clocksTrial } from '../clocks/trial.ts'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf } from '../command-line/values.ts'
import { LEVELS } from '../durability/setup.ts'
import { durabilityTrial } from '../durability/trial.ts'
import { drawMessagingCase } from '../messaging/case.ts'
import { messagingTrial } from '../messaging/trial.ts'
import { drawOutageCase } from '../outages/scenarios.ts'
import { outageTrial } from '../outages/trial.ts'
import { drawRoutineCase } from '../routine/case.ts'
import { drawComposedCase } from '../routine/composed-case.ts'
import { routineTrial } from '../routine/trial.ts'
import { callsTrial } from './calls.ts'
import { handoversTrial } from './handovers.ts'
import { hintsTrial } from './hints.ts'
import { oldSnapshotsTrial } from './old-snapshots.ts'
import { digestOf } from './recorder.ts'
import { seedsTrial } from './seeds.ts'
import { takeoversTrial } from './takeovers.ts'
import { verdictsTrial } from './verdicts.ts'

const DEFAULT_SEEDS = 100

const trials: Readonly<Record<string, (seed: number) => Promise<unknown>>> = {
  routine: (seed) => routineTrial(drawRoutineCase(seed)),
  composed: (seed) => routineTrial(drawComposedCase(seed)),
  outages: (seed) => outageTrial(drawOutageCase(seed)),
  durability: (seed) => durabilityTrial(LEVELS[seed % LEVELS.length]!, seed),
  clocks: (seed) => clocksTrial(drawClocksCase(seed)),
  messaging: (seed) => messagingTrial(drawMessagingCase(seed, 3)),
  calls: callsTrial,
  verdicts: verdictsTrial,
  takeovers: takeoversTrial,
  seeds: seedsTrial,
  handovers: handoversTrial,
  snapshots: oldSnapshotsTrial,
  hints: hintsTrial,
}

const usage = `npm run simulate -- digests [options]
${seedUsage(DEFAULT_SEEDS)}
  --of NAMES    some of ${Object.keys(trials).join(',')}
  --compare F   instead of printing the digests, fail at the first one that differs from this earlier output`

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { ...seedOptions, of: { type: 'string' }, compare: { type: 'string' }, help: { type: 'boolean' } },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const names = values.of?.split(',').map((name) => oneOf('of', name, Object.keys(trials))) ?? Object.keys(trials)
  const lines = digestLines(names, new SeedBudget(values, DEFAULT_SEEDS))
  if (values.compare !== undefined) return compare(lines, readLines(values.compare))
  for await (const line of lines) console.log(line)
  return 0
}

async function* digestLines(names: readonly string[], seeds: Iterable<number>): AsyncGenerator<string, void> {
  for (const seed of seeds)
    for (const name of names) yield `${name} ${seed} ${await digestOf(() => trials[name]!(seed))}`
}

async function compare(lines: AsyncIterable<string>, earlier: ReadonlySet<string>): Promise<number> {
  const tally = new Tally()
  for await (const line of lines) {
    if (!earlier.has(line)) {
      tally.fail(line, 'The earlier output has another digest for this seed, or none.')
      break
    }
    tally.pass(line)
  }
  return tally.finish()
}

function readLines(path: string): Set<string> {
  try {
    return new Set(readFileSync(path, 'utf8').split(/\r?\n/))
  } catch (error) {
    throw new UsageError(`--compare needs the saved output of this command: ${(error as Error).message}`)
  }
}
