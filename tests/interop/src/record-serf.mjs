// Records the messages of a real Serf agent: node tests/interop/src/record-serf.mjs writes
// tests/interop/vectors/serf/messages.jsonl. Needs Debian's package serf, or apt-get. Ports and clocks change between
// runs, so review the diff.

import { runProgram } from './typescript.mjs'

await runProgram('/src/agents/record-serf.ts')
