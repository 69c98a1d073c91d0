// Runs a stage of the project's checks, which gate/suites.mjs lists.
//
//   node scripts/gate.mjs            the gate: check and interop
//   node scripts/gate.mjs check      lint, types, and the tests that need only Node.js
//   node scripts/gate.mjs interop    the tests with real Go peers, servers, browsers and installed packages
//   node scripts/gate.mjs nightly    the long suites
//
// The output ends with the slowest suites, the names of flaky and failed tests, and one line with the totals.

import { Checkout } from './gate/checkout.mjs'
import { execute } from './gate/execute.mjs'
import { SuiteRunner } from './gate/runner.mjs'
import { runInLanes } from './gate/schedule.mjs'
import { DEFAULT_NODE, stages } from './gate/suites.mjs'
import { root } from './lock.mjs'

const stage = process.argv.slice(2).join(' ') || 'gate'
if (!Object.hasOwn(stages, stage)) {
  console.error(`gate: there is no stage "${stage}"; there are ${Object.keys(stages).join(', ')}`)
  process.exit(2)
}
const checkout = new Checkout(root)
const runner = new SuiteRunner({ node: DEFAULT_NODE })
// In the gate, npm test installs what is missing, as it does for a newcomer.
if (stage !== 'gate') await execute('node scripts/run.mjs install')
await runInLanes(stages[stage], (suite) => runner.run(suite), stage)
await runner.retry()
runner.printSlowest()
runner.record('test file did not run', checkout.missedTestFiles(stage, runner.executedFiles))
runner.record('tracked file changed', checkout.changedFiles())
console.log(`\n${(performance.now() / 60_000).toFixed(1)} minutes`)
// Not process.exit(), which would drop output that is still buffered for a pipe.
process.exitCode = runner.summarize() ? 0 : 1
