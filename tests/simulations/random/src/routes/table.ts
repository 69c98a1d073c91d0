/** Prints a Markdown table: each scenario with all routes, and without each route that makes a difference. */
import { scenarios } from './scenarios.ts'
import { type Figures, measure } from './trial.ts'

const [, , , only, seeds, ...routes] = process.argv

/** Smaller differences arise from the order of messages alone. */
const differs = (a: number, b: number): boolean => Math.abs(a - b) > Math.max(2, 0.25 * Math.min(a, b))

console.log('| scenario | without | p50, ms | p99, ms | missed | kB |\n|---|---|--:|--:|--:|--:|')
for (const [name, scenario] of Object.entries(scenarios)) {
  if (only && name !== only) continue
  const without = (route: string): Promise<Figures> => {
    Object.assign(globalThis, { activeMutant: route })
    return measure(scenario, Number(seeds))
  }
  const all = Object.values(await without(''))
  console.log(`| ${name} | | ${all.join(' | ')} |`)
  for (const route of routes) {
    const own = Object.values(await without(route))
    if (own.some((figure, index) => differs(figure, all[index]))) console.log(`| | ${route} | ${own.join(' | ')} |`)
  }
}
