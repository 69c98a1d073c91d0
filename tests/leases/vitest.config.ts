import { posix } from 'node:path'
import { defineConfig } from 'vitest/config'
import { nightlyFiles } from '../../scripts/gate/nightly-files.mjs'
import { requireHistory } from '../../scripts/releases.mjs'
import { isFull } from '../../vitest.runs.ts'
import { nativeSources, shared, usual } from '../../vitest.shared.ts'

requireHistory()

// Real servers on loopback. The tests wait for them, and for leases to run out, most of the time.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'leases',
    include: ['test/**/*.test.ts'],
    exclude: isFull ? [] : nightlyFiles.map((file) => posix.relative('tests/leases', file)),
    globalSetup: ['src/build-peers.ts', 'src/run-folder.ts'],
    maxWorkers: 3,
    isolate: usual.isolate,
    testTimeout: usual.testTimeout,
    expect: { poll: { timeout: 60_000 } },
    hookTimeout: usual.testTimeout,
  },
})
