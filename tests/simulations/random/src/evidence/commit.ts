/** Identifies the version of the sources that an experiment runs. */
import { execFileSync } from 'node:child_process'
import { subjectOf, subjects } from './subjects.ts'

/** Sources that affect the runs of experiments, excluding statistics, checks and reports. */
const machinery = [
  ...['support/encoding', 'wire', 'transport', 'membership', 'support/simulator'].map((name) => `packages/${name}/src`),
  'tests/simulations/random/src/profiles',
  ...[...subjects.values()].map((subject) => `tests/simulations/random/src/${subject}`),
  ':(exclude,glob)tests/simulations/random/src/*/command.ts',
  ':(exclude,glob)tests/simulations/random/src/*/models.ts',
  ':(exclude,glob)tests/simulations/random/src/*/published.ts',
  ':(exclude,glob)tests/simulations/random/src/*/report.ts',
]

/** Additional sources of individual experiments. */
const besides: { readonly [id: string]: readonly string[] } = {
  'store-propagation': ['packages/kv/src', 'packages/ring/src'],
}

/** Returns the git pathspecs of the sources that an experiment runs. */
export const sourcesOf = (id: string): readonly string[] => [...machinery, ...(besides[subjectOf(id)] ?? [])]

/**
 * Returns the last commit that changed an experiment's sources, with `+` if they have uncommitted changes, or `unknown`
 * outside a checkout. The same commit produces the same traces.
 */
export function machineryCommit(id: string): string {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { encoding: 'utf8', cwd: import.meta.dirname }).trim()
  try {
    const root = git('rev-parse', '--show-toplevel')
    const isChanged = git('-C', root, 'status', '--porcelain', '--', ...sourcesOf(id)) !== ''
    return git('-C', root, 'log', '-1', '--format=%h', '--abbrev=12', '--', ...sourcesOf(id)) + (isChanged ? '+' : '')
  } catch {
    return 'unknown'
  }
}
