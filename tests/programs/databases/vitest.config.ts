import { requireHistory } from '@hearsay/release/releases.mjs'
import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

requireHistory()

// Real servers on loopback. The tests wait for them, and for leases to run out, most of the time.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'databases',
    include: ['test/**/*.test.ts'],
    exclude: usual.exclude,
    globalSetup: ['src/build-peers.ts', '../../kit/processes/run-folder.ts'],
    maxWorkers: 3,
    isolate: usual.isolate,
    testTimeout: usual.testTimeout,
    expect: { poll: { timeout: 60_000 } },
    hookTimeout: usual.testTimeout,
  },
})
