// Runs a stage of the project's checks, which gate/suites.mjs lists.
//
//   npm run gate            the gate, which decides whether a change can land
//   npm run gate nightly    everything else, with fixed seeds
//   npm run gate explore    random seeds
//   npm run gate check      the part of the gate that needs only Node.js
//
// The output ends with the slowest suites, the commands that replay failures, the names of flaky and failed tests, and
// one line with the totals.

import { root } from '../bootstrap/checkout.mjs'
import { Checkout } from './checkout.mjs'
import { execute } from './execute.mjs'
import { SuiteRunner } from './runner.mjs'
import { runInLanes } from './schedule.mjs'
import { stages } from './suites.mjs'

const stage = process.argv.slice(2).join(' ') || 'gate'
if (!Object.hasOwn(stages, stage)) {
  console.error(`gate: there is no stage "${stage}"; there are ${Object.keys(stages).join(', ')}`)
  process.exit(2)
}
const checkout = new Checkout(root)
const runner = new SuiteRunner()
// In the gate, npm test installs what is missing, as it does for a newcomer.
if (stage !== 'gate') await execute('node tooling/bootstrap/run.mjs install')
await runInLanes(stages[stage], (suite) => runner.run(suite))
await runner.retry()
runner.printSlowest()
runner.printReplays()
runner.record('test file did not run', checkout.missedTestFiles(stage, runner.executedFiles))
runner.record('tracked file changed', checkout.changedFiles())
console.log(`\n${(performance.now() / 60_000).toFixed(1)} minutes`)
// Not process.exit(), which would drop output that is still buffered for a pipe.
process.exitCode = runner.summarize() ? 0 : 1
