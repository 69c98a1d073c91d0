// Sends the same malformed input to memberlist and to hearsay, and compares their behaviour.
//
//   node tests/programs/interop/src/verdicts.mjs                        plays every row and writes
//                                                              tests/measurements/malformed-input.md
//   node tests/programs/interop/src/verdicts.mjs --check                plays every row; fails when the page says
//                                                                       something else
//   node tests/programs/interop/src/verdicts.mjs --all                  prints every row with both responses
//   node tests/programs/interop/src/verdicts.mjs --count N --seed S     sends N generated packets and a quarter as many
//                                                                       streams
//   node tests/programs/interop/src/verdicts.mjs --replay GROUP INPUT…  sends inputs as a failure printed them
//
// Fails on every difference that is not listed in tests/programs/interop/hostile/differences.ts.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { runProgram } from '@hearsay/test-kit/processes/typescript.mjs'

if (spawnSync('go', ['version']).error) {
  console.error('verdicts.mjs needs Go 1.27 or newer on the PATH')
  process.exit(1)
}

await runProgram(join(import.meta.dirname, '../hostile/command.ts'))
