/** `npm run simulate -- sample`: a few seeds of each simulation, and every seed that has ever failed. */
import { format, parseArgs } from 'node:util'
import { run as clocks } from '../clocks/command.ts'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { run as delivery } from '../delivery/command.ts'
import { run as durability } from '../durability/command.ts'
import { run as leases } from '../leases/command.ts'
import type { Command } from '../main.ts'
import { run as messaging } from '../messaging/command.ts'
import { run as nodes } from '../nodes/command.ts'
import { run as outages } from '../outages/command.ts'
import { run as replay } from '../replay/command.ts'
import { run as routine } from '../routine/command.ts'
import { run as sharding } from '../sharding/command.ts'
import { run as swarm } from '../swarm/command.ts'
import { run as ticks } from '../ticks/command.ts'
import { run as zones } from '../zones/command.ts'
import { failedSeeds } from './failed-seeds.ts'

const usage = `npm run simulate -- sample [options]
  --only TEXT   the runs whose command line contains this`

const commands = {
  clocks,
  delivery,
  durability,
  leases,
  messaging,
  nodes,
  outages,
  replay,
  routine,
  sharding,
  swarm,
  ticks,
  zones,
}

/**
 * The seed ranges avoid the failed seeds, which run anyway, and are the whole sample of `nodes` and `delivery`.
 */
const samples = [
  'swarm --from 9 --seeds 1 --nodes 20 --shrink 0 --workers 1',
  'messaging --seeds 4 --workers 1',
  'leases --seeds 3000 --workers 1',
  'ticks --from 5 --seeds 1',
  'outages --from 40 --seeds 6',
  'routine --seeds 12',
  'routine --composed --from 6 --seeds 5',
  // A bulk job without messaging, whose writes only the handover saves.
  'routine --composed --seed 16',
  'sharding --seeds 2',
  'durability --seeds 3',
  'clocks --from 8 --seeds 2',
]

interface Run {
  /** The arguments of `npm run simulate`. */
  readonly line: string
  readonly earlierFailure?: string
}

/** Returns 0 if every run passed. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { only: { type: 'string', default: '' }, help: { type: 'boolean', default: false } },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const regressions = failedSeeds.flatMap(({ command, seeds, reason }) =>
    seeds.map((seed) => ({ line: command.replace('SEED', `${seed}`), earlierFailure: reason })),
  )
  const runs = [...regressions, ...samples.map((line) => ({ line }))].filter(({ line }) => line.includes(values.only))
  if (runs.length === 0) throw new UsageError(`--only: no command line contains "${values.only}"`)
  return runAll(runs, commands)
}

/** Runs the commands in this process, where they share compiled code, and prints the output of those that fail. */
export async function runAll(runs: readonly Run[], known: Readonly<Record<string, Command['run']>>): Promise<number> {
  const tally = new Tally()
  for (const { line, earlierFailure } of runs) {
    const [name, ...args] = line.split(' ')
    const startedAtMs = performance.now()
    const { status, output } = await captured(() => known[name!]!(args))
    if (earlierFailure) output.push(`earlier failure of this seed: ${earlierFailure}`)
    if (status === 0) tally.pass(`${line} (${((performance.now() - startedAtMs) / 1000).toFixed(1)} s)`)
    else tally.fail(`npm run simulate -- ${line}`, ...output)
  }
  return tally.finish()
}

async function captured(command: () => Promise<number>): Promise<{ status: number; output: string[] }> {
  const output: string[] = []
  const { log, error } = console
  const capture = (...values: unknown[]): void => void output.push(format(...values))
  Object.assign(console, { log: capture, error: capture })
  try {
    return { status: await command(), output }
  } catch (thrown) {
    capture(thrown)
    return { status: 1, output }
  } finally {
    Object.assign(console, { log, error })
  }
}
