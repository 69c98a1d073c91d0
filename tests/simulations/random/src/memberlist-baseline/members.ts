/** One Interval run, with either memberlist or hearsay members. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { checkout } from '../evidence/options.ts'
import { type Accusations, type IntervalRun, interval } from '../false-positives/run.ts'
import { paperTuning, SIZE } from '../hang-detection/run.ts'
import { READING_MS } from '../profiles/anomaly.ts'

/**
 * The implementation under test: 128 members of the pinned memberlist library on virtual time, or hearsay's state
 * machine.
 */
export type Members = 'memberlist' | 'hearsay'

/** Configurations that unmodified memberlist supports. Its local health score differs from the paper’s. */
export type Configuration = keyof typeof configurations

/** The memberlist settings for each configuration. */
export const configurations = {
  SWIM: { hasLocalHealth: false, hasLongSuspicions: false, hasBuddy: false },
  'LHA-Suspicion': { hasLocalHealth: false, hasLongSuspicions: true, hasBuddy: false },
  faithful: { hasLocalHealth: true, hasLongSuspicions: true, hasBuddy: true },
} as const

/** Parameters of one run. */
export interface MembersRun extends Omit<IntervalRun, 'profile' | 'readingMs' | 'bytes'> {
  readonly members: Members
  readonly profile: Configuration
  /** The program in `tests/programs/interop/bin` that runs the memberlist members. */
  readonly program: string
}

/** Builds the memberlist program if necessary, and returns its location. Throws if Go is not installed. */
export function memberlistProgram(): string {
  const build = join(checkout(), 'tests/programs/interop/src/differential/run.mjs')
  const path = execFileSync(process.execPath, [build, '--binary'], { encoding: 'utf8' }).trim()
  return path.split(/[/\\]/).at(-1)!
}

/** Performs one run. memberlist's random numbers are not seeded, so its runs are not reproducible and have no trace. */
export function run({ members, program, ...options }: MembersRun): Accusations {
  if (members === 'hearsay') return interval(options)
  const { count, durationMs, pauseMs, profile } = options
  const { multiplier, maxTimeoutMultiplier } = paperTuning.suspicion
  const settings = {
    ...{ size: SIZE, count, durationMs, pauseMs, readingMs: READING_MS, multiplier, maxTimeoutMultiplier },
    ...configurations[profile],
  }
  return { ...runMemberlist<Omit<Accusations, 'trace'>>(program, 'TestInterval', settings), trace: '' }
}

/** Runs one entry point of the memberlist program, and returns its output. */
export function runMemberlist<Result>(program: string, test: string, settings: object): Result {
  const result = execFileSync(join(checkout(), 'tests/programs/interop/bin', program), ['-test.run', `^${test}$`], {
    input: JSON.stringify(settings),
    encoding: 'utf8',
    // Limits each run to one core, because several run in parallel.
    env: { ...process.env, GOMAXPROCS: '1' },
  })
  return JSON.parse(result) as Result
}
