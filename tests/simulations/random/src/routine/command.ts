/** `npm run simulate -- routine`: checks that routine operation loses nothing, and is quiet and quick. */
import { parseArgs } from 'node:util'
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { UsageError } from '../command-line/usage-error.ts'
import { commitUsage, importAt } from '../harness/at-commit.ts'
import { commandOptions, runSeeds } from '../harness/run-seeds.ts'
import { lineText } from '../harness/trace.ts'
import * as checked from './checked-run.ts'
import { type ComparedResult, comparedRun, type Version } from './comparison.ts'
import { drawKubernetesCase } from './kubernetes-trial.ts'
import * as measured from './measured-runs.ts'
import { drawStoreCase } from './store-case.ts'
import { drawCase, type Variant } from './variant.ts'

const usage = `  --seed S      instead: one run, with its case and its trace
  --composed    members composed from the individual packages, alone and mixed with nodes
  --released    checks initial values and a job with an outdated seed beside members of the release
  --orchestrated  a Deployment or a StatefulSet runs the application, with a headless Service as its seed
  --compare     runs the same steps on the release, and fails if one costs over 1.5 times its bytes or its wait
  --baseline C  compares with this commit instead of the release
${commitUsage}`

const options = {
  composed: { type: 'boolean' },
  released: { type: 'boolean' },
  orchestrated: { type: 'boolean' },
  compare: { type: 'boolean' },
  commit: { type: 'string' },
  baseline: { type: 'string' },
} as const

type Trial = (seed: number) => Promise<ComparedResult>

async function trialOn(commit: string | undefined, variant: Variant): Promise<Trial> {
  const { checkedRun } =
    commit === undefined ? checked : await importAt<typeof checked>(commit, 'routine/checked-run.ts')
  return (seed) => checkedRun(seed, variant)
}

async function comparisonOf(commit: string | undefined, baseline: string, variant: Variant): Promise<Trial> {
  if (variant.released || variant.orchestrated)
    throw new UsageError('--released and --orchestrated cannot be combined with a comparison')
  const versionAt = async (name: string): Promise<Version> => ({
    name,
    ...(await importAt<typeof measured>(name, 'routine/measured-runs.ts')),
  })
  const ours = commit === undefined ? { name: 'the checkout', ...measured } : await versionAt(commit)
  const theirs = await versionAt(baseline)
  return (seed) => comparedRun(seed, variant, ours, theirs)
}

export async function run(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { ...commandOptions, ...options } })
  const { commit, compare, baseline = compare ? RELEASE : undefined } = values
  const trial = await (baseline === undefined ? trialOn(commit, values) : comparisonOf(commit, baseline, values))
  const given = Object.entries(values).flatMap(([name, value]) =>
    name in options ? [value === true ? `--${name}` : `--${name} ${value}`] : [],
  )
  return runSeeds(
    { name: 'routine', usage, values },
    {
      command: ['routine', ...given].join(' '),
      trial,
      details: ({ lines }, seed) => [
        JSON.stringify(values.orchestrated ? drawKubernetesCase(seed) : drawCase(seed, values)),
        ...(baseline === undefined ? [] : [JSON.stringify(drawStoreCase(seed))]),
        ...lines.map(lineText),
      ],
    },
  )
}
