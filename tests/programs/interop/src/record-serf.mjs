// Records the messages of a real Serf agent: node tests/programs/interop/src/record-serf.mjs writes
// tests/programs/interop/vectors/serf/messages.jsonl. Needs Debian's package serf, or apt-get. Ports and clocks change
// between runs, so review the diff.

import { join } from 'node:path'
import { runProgram } from '@hearsay/test-kit/processes/typescript.mjs'

await runProgram(join(import.meta.dirname, 'agents/record-serf.ts'))
