/** Runs a measurement alternately with the current code and an earlier release, and records tables. */
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { bundleReleased } from '@hearsay/test-kit/releases.ts'
import { grouped, table } from '@hearsay/test-kit/reports/table.ts'

const PAGE = 'tests/measurements/sizing.md'
const BASELINE = '459834f2'
const ROUNDS = 3
/** No further round begins if it would probably end after this time. */
const BUDGET_MS = 160_000

/** The path of one of the programs that `main.mjs` bundles. */
export const built = (name: string): string => join(import.meta.dirname, `${name}.mjs`)

/** Returns a table of the medians and ranges of the labelled figures. */
export async function compare(
  title: string,
  measure: (bundle: string, round: number) => Promise<Record<string, number>>,
): Promise<string> {
  const bundles = [bundleReleased(BASELINE, 'node'), built('current')]
  const runs = bundles.map((): Record<string, number>[] => [])
  const startMs = performance.now()
  for (let round = 1; round <= ROUNDS; round++) {
    for (const [side, bundle] of bundles.entries()) runs[side]!.push(await measure(bundle, round))
    if (((performance.now() - startMs) / round) * (round + 1) > BUDGET_MS) break
  }
  const rows = Object.keys(runs[0]![0]!).map((label) => {
    const [before, now] = runs.map((side) => summarize(side.map((run) => run[label]!)))
    return [label, before!.text, now!.text, `${(now!.median / before!.median).toFixed(2)}×`]
  })
  const heading = `${title}; rounds: ${runs[0]!.length}`
  return table([{ heading, align: 'left' }, BASELINE, 'current', 'ratio'], rows)
}

function summarize(values: readonly number[]): { median: number; text: string } {
  const sorted = [...values].sort((a, b) => a - b)
  const median = (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2
  if (values.length === 1) return { median, text: grouped(median) }
  return { median, text: `${grouped(median)} (${grouped(sorted[0]!)} to ${grouped(sorted.at(-1)!)})` }
}

/** Prints a table. With `write`, it also replaces the results at the end of a section of the page. */
export function report(section: string, results: string, write: boolean): void {
  const text = `${results}\n\nMeasured on ${cpus().length} × ${cpus()[0]?.model}, with Node.js ${process.versions.node}.\n`
  process.stdout.write(`${text}\n`)
  if (!write) return
  const sections = readSections()
  const index = sections.findIndex((each) => each.startsWith(`## ${section}\n`))
  if (index < 0) throw new Error(`${PAGE} has no section "${section}"`)
  sections[index] = `${sections[index]!.split('\n|')[0]}\n${text}`
  writeFileSync(PAGE, sections.join('\n'))
}

/** Returns the cells of a section's table, without its headings. */
export function recordedRows(section: string): string[][] {
  const text = readSections().find((each) => each.startsWith(`## ${section}\n`))
  return (text?.match(/(?<=^\|).*(?=\|$)/gm) ?? []).slice(2).map((row) => row.split('|').map((cell) => cell.trim()))
}

const readSections = (): string[] => readFileSync(PAGE, 'utf8').split(/\n(?=## )/)
