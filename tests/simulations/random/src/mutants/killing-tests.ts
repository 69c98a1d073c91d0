/** Checks that each mutant fails an assertion of a Vitest test that the unmodified code passes. */

import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { checkoutRoot } from '@hearsay/test-kit/releases.ts'
import type { JsonAssertionResult, JsonTestResults } from 'vitest/node'
import type { Tally } from '../command-line/tally.ts'
import { locate, type MarkedFile, type Mutation, SWITCH_PRELUDE, type Switch, withSwitches } from './mutant.ts'

/** Real-time limit for one run of Vitest, whose own timeouts cannot interrupt an endless loop. */
const RUN_TIMEOUT_MS = 120_000
/** Vitest reports a failed `rejects` as a plain error. */
const FAILED_ASSERTION = /^(AssertionError|Error: promise resolved .* instead of rejecting)/s

export interface KillingTest {
  /** The path of a file of `npm test` or `npm run test:simulations`, from the root of the checkout. */
  readonly file: string
  /** The title of one test in that file, without those of its `describe` blocks. */
  readonly title: string
}

export interface TestedMutant extends Switch, KillingTest {
  /** A human-readable description of the injected bug. */
  readonly wrong: string
}

export function runKillingTests(
  group: string,
  mutants: readonly TestedMutant[],
  files: readonly MarkedFile[],
  tally: Tally,
): void {
  for (const mutant of mutants) {
    const result = resultOf(mutant, runVitest([mutant], locate(files, mutant)))
    const title = `${group}: "${mutant.name}" fails "${mutant.title}" (${mutant.file})`
    // Any other error, such as a timeout or a TypeError, does not show that the test checks the mutated behaviour.
    if (FAILED_ASSERTION.test(result?.failureMessages?.[0] ?? '')) tally.pass(title)
    else tally.fail(title, described(result))
  }
  const report = runVitest(mutants)
  for (const test of new Map(mutants.map((each) => [`${each.file} ${each.title}`, each])).values()) {
    const result = resultOf(test, report)
    const title = `${group}: unmodified code passes "${test.title}"`
    if (result?.status === 'passed') tally.pass(title)
    else tally.fail(title, described(result))
  }
}

/** Returns a module that makes Node.js load the mutated source in place of its file. */
const hookFor = (mutation: Mutation): string => `import { registerHooks } from 'node:module'
const mutated = { format: 'module-typescript', source: ${JSON.stringify(activated(mutation))}, shortCircuit: true }
const target = ${JSON.stringify(pathToFileURL(mutation.file.path))}
registerHooks({ load: (url, context, next) => (url === target ? mutated : next(url, context)) })`

/** Returns Vitest's report, or `undefined` if it did not finish. */
function runVitest(tests: readonly KillingTest[], mutation?: Mutation): JsonTestResults | undefined {
  const root = checkoutRoot()
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-mutant-'))
  const [report, hook] = [join(folder, 'report.json'), join(folder, 'mutant.mjs')]
  try {
    if (mutation) writeFileSync(hook, hookFor(mutation))
    const env = {
      ...process.env,
      HEARSAY_TEST_SEED: '1',
      // The gate must not record the failures that mutants cause.
      HEARSAY_GATE_REPORTS: undefined,
      ...(mutation && { NODE_OPTIONS: `--import=${pathToFileURL(hook)}` }),
    }
    const titles = tests.map(({ title }) => title.replaceAll(/\W/g, '\\$&')).join('|')
    const selection = ['--project=unit', '--project=simulations', '-t', titles, ...tests.map(({ file }) => file)]
    const options = ['--maxWorkers=1', '--reporter=json', `--outputFile=${report}`]
    const args = ['node_modules/vitest/vitest.mjs', 'run', ...options, ...selection]
    spawnSync(process.execPath, args, { cwd: root, env, stdio: 'ignore', timeout: RUN_TIMEOUT_MS })
    return existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')) : undefined
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const activated = (mutation: Mutation): string =>
  `${SWITCH_PRELUDE} activeMutant = ${JSON.stringify(mutation.name)}; ${withSwitches(mutation.file.source, [mutation])}`

function resultOf({ file, title }: KillingTest, report: JsonTestResults | undefined): JsonAssertionResult | undefined {
  const results = report?.testResults.find(({ name }) => name.endsWith(file))?.assertionResults
  return results?.find((result) => result.title === title)
}

const described = (result: JsonAssertionResult | undefined): string =>
  result ? (result.failureMessages?.[0] ?? `the test ${result.status}`) : 'the test did not run to its end'
