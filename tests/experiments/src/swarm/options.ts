/** The command line of the swarm. */
import { parseArgs } from 'node:util'
import { oneOf, wholeNumber } from '../command-line/values.ts'
import { type Profile, profiles } from './case.ts'

/** The parsed command-line options. */
export interface SwarmOptions {
  readonly from: number
  readonly seeds: number
  readonly maxNodes: number
  readonly profile: Profile
  readonly workers: number
  /** File to which results are appended, if any. Runs that it already contains for the same sources are skipped. */
  readonly results: string | undefined
  /** Number of minutes after which no new runs start. */
  readonly minutes: number | undefined
  /** Maximum number of shrinking attempts. 0 disables shrinking. */
  readonly shrink: number
}

/** The text of `--help`. */
export const swarmUsage = `npm run simulate -- swarm [options]
  --seeds N        runs, one a seed (200)
  --from S         the first seed (1)
  --nodes MAX      members at most (100)
  --profile NAME   improved, faithful or mixed (improved)
  --workers W      processes that run at the same time (2)
  --results FILE   add the results to this file, and leave out the seeds that it has (also: --ledger)
  --minutes T      begin no further runs after so many minutes
  --shrink N       trials to make a failing plan smaller, 0 for none (150)`

/** Parses the command line. Throws a `UsageError` if it is invalid. */
export function readSwarmOptions(args: readonly string[]): SwarmOptions | 'help' {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: 'string', default: '200' },
      from: { type: 'string', default: '1' },
      nodes: { type: 'string', default: '100' },
      profile: { type: 'string', default: 'improved' },
      workers: { type: 'string', default: '2' },
      results: { type: 'string' },
      // Former name of `--results`.
      ledger: { type: 'string' },
      minutes: { type: 'string' },
      shrink: { type: 'string', default: '150' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) return 'help'
  return {
    from: wholeNumber('from', values.from, 0),
    seeds: wholeNumber('seeds', values.seeds, 1),
    maxNodes: wholeNumber('nodes', values.nodes, 2),
    profile: oneOf('profile', values.profile, profiles),
    workers: wholeNumber('workers', values.workers, 1),
    results: values.results ?? values.ledger,
    minutes: values.minutes === undefined ? undefined : wholeNumber('minutes', values.minutes, 1),
    shrink: wholeNumber('shrink', values.shrink, 0),
  }
}
