/** `npm run simulate -- mutants`: mutation testing. The invariants must catch each deliberately injected bug. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { checkoutRoot } from '../../../released/sources.ts'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { type RecordedSeeds, replay, search } from './checks.ts'
import { withProgram } from './program.ts'
import { targets } from './targets.ts'

const usage = `npm run simulate -- mutants [options]
  --of A,B      ${Object.keys(targets).join(', ')} (all)
  --only TEXT   those whose name contains this
  --replay      instead of a search: run only the recorded seed of each mutant
  --record      like --replay, but search for and save the seeds that are missing or stale
for a search, and for --record:
  --seeds N     runs within which each must be caught (set by the target)
  --from S      the first seed (1)
for a search only:
  --nodes MAX   members at most (set by the target)
  --workers W   at the same time (2)`

const SEEDS_FILE = join(checkoutRoot(), 'tests/experiments/src/mutants/seeds.json')

/** Returns 0 if every mutant was caught and the unmodified code passed. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      of: { type: 'string' },
      only: { type: 'string', default: '' },
      replay: { type: 'boolean', default: false },
      record: { type: 'boolean', default: false },
      seeds: { type: 'string' },
      from: { type: 'string' },
      nodes: { type: 'string' },
      workers: { type: 'string', default: '2' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  if (values.replay && (values.record || (values.seeds ?? values.from) !== undefined))
    throw new UsageError('--replay does not search, so it takes no --record, --seeds or --from')
  const isSearch = !values.replay && !values.record
  if (!isSearch && values.nodes !== undefined)
    throw new UsageError('--nodes: recorded seeds always use the cluster size of their target')
  const from = wholeNumber('from', values.from ?? '1', 0)
  const workers = wholeNumber('workers', values.workers, 1)
  const overrides = {
    ...(values.seeds !== undefined && { seeds: wholeNumber('seeds', values.seeds, 1) }),
    ...(values.nodes !== undefined && { maxNodes: wholeNumber('nodes', values.nodes, 2) }),
  }
  const names = Object.keys(targets)
  const selected = (values.of?.split(',').map((of) => oneOf('of', of, names)) ?? names)
    .map((of) => ({ of, mutants: targets[of]!.mutants.filter(({ name }) => name.includes(values.only)) }))
    .filter(({ mutants }) => mutants.length > 0)
  if (selected.length === 0) throw new UsageError(`--only: no mutant's name contains "${values.only}"`)
  const tally = new Tally()
  for (const { of, mutants } of selected)
    await withProgram({ ...targets[of]!, ...overrides, mutants }, (program) => {
      const check = { of, program, tally, from }
      if (isSearch) return search(check, workers)
      const record = (mutant: string, seed: number): void => saveSeed(of, mutant, seed)
      return replay(check, readSeeds()[of] ?? {}, values.record ? record : undefined)
    })
  return tally.finish()
}

const readSeeds = (): Record<string, RecordedSeeds> => JSON.parse(readFileSync(SEEDS_FILE, 'utf8'))

/** Saves at once, so that an interrupted search loses nothing. Drops the seeds of mutants that no longer exist. */
function saveSeed(of: string, mutant: string, seed: number): void {
  const all = readSeeds()
  const seeds = { ...all[of], [mutant]: seed }
  const current = Object.fromEntries(targets[of]!.mutants.map(({ name }) => [name, seeds[name]]))
  writeFileSync(SEEDS_FILE, `${JSON.stringify({ ...all, [of]: current }, null, 2)}\n`)
}
