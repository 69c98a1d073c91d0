/** `npm run simulate -- routine`: checks that routine operation loses nothing, and is quiet and quick. */
import { parseArgs } from 'node:util'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import type { JournalResult } from '../harness/journal.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import * as checked from './checked-run.ts'
import { drawCase, type Variant } from './variant.ts'

const usage = `  --seed S      instead: one run, with its case and its trace
  --composed    members composed from the individual packages, alone and mixed with nodes
  --released    checks initial values and a job with an outdated seed beside members of the release
${commitUsage}`

const options = {
  composed: { type: 'boolean' },
  released: { type: 'boolean' },
  commit: { type: 'string' },
} as const

type Trial = (seed: number) => Promise<JournalResult>

async function trialOn(commit: string | undefined, variant: Variant): Promise<Trial> {
  const { checkedRun } =
    commit === undefined ? checked : await importAt<typeof checked>(commit, 'routine/checked-run.ts')
  return (seed) => checkedRun(seed, variant)
}

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, ...options } })
  const trial = await trialOn(values.commit, values)
  const given = Object.entries(values).flatMap(([name, value]) =>
    name in options ? [value === true ? `--${name}` : `--${name} ${value}`] : [],
  )
  return runSeeds(
    { name: 'routine', usage, values },
    {
      command: ['routine', ...given].join(' '),
      trial,
      details: ({ lines }, seed) => [JSON.stringify(drawCase(seed, values)), ...lines.map(lineText)],
    },
  )
}
