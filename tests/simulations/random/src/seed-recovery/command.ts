/**
 * `npm run simulate -- seed-recovery [--seeds 30] [--commit C] [FILTER]`: prints the mean time and dials of each
 * scenario.
 */
import { parseArgs } from 'node:util'
import { importAt } from '../harness/at-commit.ts'
import * as checkout from './scenarios.ts'

/** Formats a mean with its standard error. */
function meanOf(values: readonly number[], digits: number): string {
  const average = (each: readonly number[]): number => each.reduce((sum, value) => sum + value, 0) / each.length
  const mean = average(values)
  const error = Math.sqrt(average(values.map((value) => (value - mean) ** 2)) / Math.max(1, values.length - 1))
  return `${mean.toFixed(digits)} ± ${error.toFixed(digits)}`
}

export async function run(args: readonly string[]): Promise<number> {
  const options = { seeds: { type: 'string', default: '30' }, commit: { type: 'string' } } as const
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true })
  const { scenarioNames, runScenario } =
    values.commit === undefined
      ? checkout
      : await importAt<typeof checkout>(values.commit, 'seed-recovery/scenarios.ts')
  for (const name of scenarioNames.filter((each) => each.includes(positionals[0] ?? ''))) {
    const results: checkout.Recovery[] = []
    for (let seed = 1; seed <= Number(values.seeds); seed++) results.push(await runScenario(name, seed))
    const durations = results.map(({ durationMs }) => durationMs)
    const dials = results.map((each) => each.dials)
    console.log(
      `${name}: ${meanOf(durations, 0)} ms, at most ${Math.max(...durations).toFixed(0)}; ${meanOf(dials, 1)} dials`,
    )
  }
  return 0
}
