/**
 * Corrections to the files of a release, each with its reason. Any other failure of an old program is a compatibility
 * bug.
 */
import type { Release } from '../kit/releases.ts'

export interface Correction {
  readonly releases: readonly Release[]
  readonly file: string
  /** Must occur exactly once in the file. */
  readonly before: string
  readonly after: string
  readonly reason: string
}

export const CORRECTIONS: readonly Correction[] = [
  {
    releases: ['607bccd'],
    file: 'packages/admin/README.md',
    before: "{ method: 'PUT', body })).status, 200)",
    after: "{ method: 'PUT', body })).status, 201)",
    reason: 'Intended change: a PUT that creates a key answers 201 (RFC 9110, 9.3.4).',
  },
  {
    releases: ['607bccd'],
    file: 'packages/kv/README.md',
    before: '(random, wallNow) => … })',
    after: '(random, wallNow) => myState })',
    reason: 'Not a change: the sample has an ellipsis in place of an expression.',
  },
  {
    releases: ['607bccd'],
    file: 'examples/job-runner/test/job-runner.test.js',
    before: `  await expect.poll(quietMs, { timeout: 60_000 }).toBeGreaterThan(500)
  const settled = quietTimes(log()).at(-1)[0]`,
    after: `  const firstReportOf = (name) => log().find(({ by, event }) => by === name && event === 'ring')
  await expect.poll(() => firstReportOf('b') && firstReportOf('c'), { timeout: 60_000 }).toBeDefined()
  const complete = Math.max(firstReportOf('b').at, firstReportOf('c').at)
  const quiet = () => quietTimes(log()).find(([from, to]) => from > complete && to > from + 500)
  await expect.poll(quiet, { timeout: 60_000 }).toBeDefined()
  const settled = quiet()[0]`,
    reason:
      'Not a change: when a worker starts slowly, the old test takes the agreement of the others for that of all three. ' +
      'This is the wait that its next release has.',
  },
  {
    releases: ['607bccd'],
    file: 'examples/job-runner/test/job-runner.test.js',
    before: `  const [from, to] = quietTimes(entries)[0]
  const victim = runsOf(entries).find((run) => run.from > from && run.to < to)`,
    after: `  const isQuiet = (run) => quietTimes(entries).some(([from, to]) => run.from > from && run.to < to)
  const victim = runsOf(entries).find(isQuiet)`,
    reason:
      'Not a change: after a slow start, the first agreement can be too short to contain a run. ' +
      'Its next release looks in every agreement, too.',
  },
  {
    releases: ['46ded5b'],
    file: 'docs/rings.md',
    before: "assert.notEqual(jobs.owns('job-42'),",
    after: `while (two.ring('workers').instances().length < 2) await new Promise((resolve) => setTimeout(resolve, 1))
assert.notEqual(jobs.owns('job-42'),`,
    reason:
      'A race: the sample waits until one member has both entries, and then asserts that the other agrees. Its page says ' +
      'that owners differ for a moment after a join. The two entries cross on one connection, and are merged one turn ' +
      'of the event loop apart. Their order depends on whether the connection was open before the first write.',
  },
  {
    releases: ['addca39', 'ac46a89', '9c2d927', '8a3fc914', '459834f2', 'c45f64cc'],
    file: 'docs/test/plain-data.test.ts',
    before: `'../../packages/kv/src/index.ts'
import { decodeBody, encodeBody } from '../../packages/messaging/src/index.ts'`,
    after: `'@hearsay/kv'
import { decodeBody, encodeBody } from '@hearsay/messaging'`,
    reason: 'Not a change: the test imports the packages by their paths in the old repository.',
  },
  {
    releases: ['ac46a89', '9c2d927', '8a3fc914', '459834f2', 'c45f64cc'],
    file: 'docs/test/monitoring.test.ts',
    before: "describe('the documented table of metric reasons'",
    after: "describe('the table of reasons'",
    reason: 'Not a change: this block reads the old sources, and vitest.config.ts removes it by its earlier title.',
  },
]
