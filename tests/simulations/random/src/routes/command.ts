/** `npm run simulate -- routes`: switches off each route of a store change, and prints what gets worse. */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { wholeNumber } from '../command-line/values.ts'
import { markedSources } from '../mutants/mutant.ts'
import { withProgram } from '../mutants/program.ts'
import { routeSwitches } from './switches.ts'

const usage = `npm run simulate -- routes [options]
  --seeds N        runs of each scenario (2)
  --only TEXT      only the routes whose name contains this
  --scenario NAME  only this scenario`

/** Runs `table.ts` in a bundle that has the switches. */
export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: 'string', default: '2' },
      only: { type: 'string', default: '' },
      scenario: { type: 'string', default: '' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) {
    console.log(usage)
    return 0
  }
  const seeds = wholeNumber('seeds', values.seeds, 1)
  const routes = routeSwitches.map(({ name }) => name).filter((name) => name.includes(values.only))
  const source = { entry: 'routes/table.ts', files: markedSources(), switches: routeSwitches }
  return withProgram(source, async ({ file }) => {
    // The first argument of a bundle names its initial mutant.
    const parameters = ['', values.scenario, `${seeds}`, ...routes]
    return spawnSync(process.execPath, [file, ...parameters], { stdio: 'inherit' }).status ?? 1
  })
}
