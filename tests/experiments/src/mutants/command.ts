/** `npm run simulate -- mutants`: injects bugs, to show that the invariants can fail. */
import { parseArgs } from 'node:util'
import { Tally } from '../command-line/tally.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { mutantsBySimulation } from './catalog.ts'
import { markedSources } from './mutant.ts'
import { Runner, withProgram } from './program.ts'
import { replay } from './replay.ts'

const simulations = Object.keys(mutantsBySimulation) as (keyof typeof mutantsBySimulation)[]

/** Number of seeds to try for a mutant. A change of the protocol can alter what any one seed exposes. */
const DEFAULT_SEEDS = 100

const usage = `npm run simulate -- mutants [options]
  --of A,B      ${simulations.join(', ')} (all)
  --only TEXT   those whose name contains this
  --seeds N     seeds to try for each mutant at most, beginning with its own (${DEFAULT_SEEDS})`

/** Returns 0 if every mutant violated its invariants and the unmodified code passed. */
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
  const selected = (values.of?.split(',').map((of) => oneOf('of', of, simulations)) ?? simulations).map((of) => ({
    of,
    mutants: mutantsBySimulation[of].filter(({ name }) => name.includes(values.only)),
  }))
  const switches = selected.flatMap(({ mutants }) => mutants)
  if (switches.length === 0) throw new UsageError(`--only: no mutant's name contains "${values.only}"`)
  return withProgram({ entry: 'mutants/trials.ts', files: markedSources(), switches }, async (program) => {
    const tally = new Tally()
    const runner = new Runner(program)
    for (const { of, mutants } of selected) await replay(of, mutants, maxSeeds, runner, tally)
    runner.stop()
    return tally.finish()
  })
}
