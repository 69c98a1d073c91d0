/** The command line of the swarm. */
import { parseArgs } from 'node:util'
import { SeedBudget, seedOptions, seedUsage } from '../command-line/seed-budget.ts'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { type Profile, profiles } from './case.ts'

const DEFAULT_SEEDS = 200

/** The parsed command-line options. */
export interface SwarmOptions {
  readonly seeds: SeedBudget
  readonly maxNodes: number
  readonly profile: Profile
  readonly workers: number
  /** File to which results are appended, if any. Runs that it already contains for the same sources are skipped. */
  readonly results: string | undefined
  /** Maximum number of shrinking attempts. 0 disables shrinking. */
  readonly shrink: number
}

/** The text of `--help`. */
export const swarmUsage = `npm run simulate -- swarm [options]
${seedUsage(DEFAULT_SEEDS)}
  --nodes MAX      members at most (100)
  --profile NAME   improved, faithful or mixed (improved)
  --workers W      processes that run at the same time (2)
  --results FILE   add the results to this file, and leave out the seeds that it has (also: --ledger)
  --shrink N       trials to make a failing plan smaller, 0 for none (150)`

/** Parses the command line. Throws a `UsageError` if it is invalid. */
export function readSwarmOptions(args: readonly string[]): SwarmOptions | 'help' {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...seedOptions,
      nodes: { type: 'string', default: '100' },
      profile: { type: 'string', default: 'improved' },
      workers: { type: 'string', default: '2' },
      results: { type: 'string' },
      // Former name of `--results`.
      ledger: { type: 'string' },
      shrink: { type: 'string', default: '150' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) return 'help'
  return {
    seeds: new SeedBudget(values, DEFAULT_SEEDS),
    maxNodes: wholeNumber('nodes', values.nodes, 2),
    profile: oneOf('profile', values.profile, profiles),
    workers: wholeNumber('workers', values.workers, 1),
    results: values.results ?? values.ledger,
    shrink: wholeNumber('shrink', values.shrink, 0),
  }
}
