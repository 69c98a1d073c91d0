/** `npm run simulate -- mutants`: injects bugs, to show that the invariants can fail. */
import { parseArgs } from 'node:util'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { mutantsByPackage, mutantsBySimulation } from './catalog.ts'
import { runKillingTests } from './killing-tests.ts'
import { type Mutant, markedSources, type Switch } from './mutant.ts'
import { Runner, withProgram } from './program.ts'
import { replay } from './replay.ts'

const groups = Object.keys({ ...mutantsBySimulation, ...mutantsByPackage })

/** Number of seeds to try for a mutant. A change of the protocol can alter what any one seed exposes. */
const DEFAULT_SEEDS = 100

const usage = `npm run simulate -- mutants [options]
  --of A,B      ${groups.join(', ')} (all)
  --only TEXT   those whose name contains this
  --seeds N     seeds to try for each mutant at most, beginning with its own (${DEFAULT_SEEDS})`

/** Returns 0 if every mutant was killed and the unmodified code passed. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      of: { type: 'string' },
      only: { type: 'string', default: '' },
      seeds: { type: 'string', default: `${DEFAULT_SEEDS}` },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const maxSeeds = wholeNumber('seeds', values.seeds, 1)
  const wanted = values.of?.split(',').map((of) => oneOf('of', of, groups)) ?? groups
  const select = <Each extends Switch>(catalog: Readonly<Record<string, readonly Each[]>>) =>
    wanted
      .map((of) => ({ of, mutants: catalog[of]?.filter(({ name }) => name.includes(values.only)) ?? [] }))
      .filter(({ mutants }) => mutants.length > 0)
  const [simulated, tested] = [select<Mutant>(mutantsBySimulation), select(mutantsByPackage)]
  if (simulated.length + tested.length === 0) throw new UsageError(`--only: no mutant's name contains "${values.only}"`)
  const files = markedSources()
  const tally = new Tally()
  const switches = simulated.flatMap(({ mutants }) => mutants)
  await withProgram({ entry: 'mutants/trials.ts', files, switches }, async (program) => {
    const runner = new Runner(program)
    for (const { of, mutants } of simulated) await replay(of, mutants, maxSeeds, runner, tally)
    runner.stop()
  })
  for (const { of, mutants } of tested) runKillingTests(of, mutants, files, tally)
  return tally.finish()
}
