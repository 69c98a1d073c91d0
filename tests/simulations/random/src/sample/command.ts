/** `npm run simulate -- sample`: a few seeds of each simulation, and every seed that has ever failed. */
import { format, parseArgs } from 'node:util'
import { run as clocks } from '../clocks/command.ts'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { wholeNumber } from '../command-line/values.ts'
import { run as delivery } from '../delivery/command.ts'
import { run as durability } from '../durability/command.ts'
import { run as leases } from '../leases/command.ts'
import type { Command } from '../main.ts'
import { run as map } from '../map/command.ts'
import { run as messaging } from '../messaging/command.ts'
import { run as nodes } from '../nodes/command.ts'
import { run as orchestrated } from '../orchestrated/command.ts'
import { run as outages } from '../outages/command.ts'
import { run as replay } from '../replay/command.ts'
import { run as replicas } from '../replicas/command.ts'
import { run as routine } from '../routine/command.ts'
import { run as sharding } from '../sharding/command.ts'
import { run as swarm } from '../swarm/command.ts'
import { run as ticks } from '../ticks/command.ts'
import { run as zones } from '../zones/command.ts'
import { failedSeeds } from './failed-seeds.ts'
import { simulations } from './simulations.ts'

const usage = `npm run simulate -- sample [options]
  --nightly     instead: the seeds of the nightly stage
  --explore S   instead: seeds from S, for some seconds of each simulation
  --only TEXT   the runs whose command line contains this`

const EXPLORED_MINUTES = 0.4

const commands = {
  clocks,
  delivery,
  durability,
  leases,
  map,
  messaging,
  nodes,
  orchestrated,
  outages,
  replay,
  replicas,
  routine,
  sharding,
  swarm,
  ticks,
  zones,
}

interface Run {
  /** The arguments of `npm run simulate`. */
  readonly line: string
  readonly earlierFailure?: string
}

/** Returns 0 if every run passed. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      nightly: { type: 'boolean', default: false },
      explore: { type: 'string' },
      only: { type: 'string', default: '' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const runs = runsOf(values.nightly, values.explore).filter(({ line }) => line.includes(values.only))
  if (runs.length === 0) throw new UsageError(`--only: no command line contains "${values.only}"`)
  return runAll(runs, commands)
}

function runsOf(isNightly: boolean, firstExplored: string | undefined): Run[] {
  if (firstExplored !== undefined) {
    const seeds = `--from ${wholeNumber('explore', firstExplored, 0)} --minutes ${EXPLORED_MINUTES}`
    return simulations.map(({ line }) => ({ line: `${line} ${seeds}` }))
  }
  if (isNightly)
    return simulations.map(({ line, gate, nightly }) => ({ line: `${line} --from ${gate + 1} --seeds ${nightly}` }))
  const regressions = failedSeeds.flatMap(({ command, seeds, reason }) =>
    seeds.map((seed) => ({ line: command.replace('SEED', `${seed}`), earlierFailure: reason })),
  )
  const sampled = simulations.filter(({ gate }) => gate > 0)
  return [...regressions, ...sampled.map(({ line, gate }) => ({ line: `${line} --seeds ${gate}` }))]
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
    else for (const [title, ...details] of failuresIn(output, line)) tally.fail(title!, ...details)
  }
  return tally.finish()
}

/** Splits a command's output into the failures that it names. If it names none, the whole run is one. */
function failuresIn(output: readonly string[], line: string): string[][] {
  const lines = output.flatMap((text) => text.split('\n')).filter((text) => !/^(ok |\d+ passed, )/.test(text))
  const named = lines
    .join('\n')
    .split(/^FAIL /m)
    .slice(1)
  return named.length > 0 ? named.map((text) => text.split('\n')) : [[`npm run simulate -- ${line}`, ...lines]]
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
