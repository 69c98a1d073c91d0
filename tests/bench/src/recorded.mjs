// The recorded result of each row that has a guard, in tests/bench/recorded.json.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const file = join(import.meta.dirname, '..', 'recorded.json')

/** @returns {Record<string, Record<string, number>>} The figures by benchmark and row. */
const read = () => JSON.parse(readFileSync(file, 'utf8'))

const sorted = (object) => Object.fromEntries(Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1)))

/** The figures of all benchmarks, by the name of the row. */
export const recordedResults = new Map(Object.values(read()).flatMap(Object.entries))

/** Records the results of one benchmark. Those of a whole run replace all earlier ones. */
export function record(benchmark, results, { isWhole }) {
  const all = read()
  all[benchmark] = sorted(isWhole ? results : { ...all[benchmark], ...results })
  writeFileSync(file, `${JSON.stringify(sorted(all), undefined, 2)}\n`)
}
