import { requireHistory } from '@hearsay/release/releases.mjs'
import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

requireHistory()

// Real processes on loopback, which wait for each other most of the time.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'interop',
    include: ['test/**/*.test.ts'],
    exclude: usual.exclude,
    maxWorkers: 4,
    isolate: usual.isolate,
    // The first build of dskit takes minutes, so it runs before the tests.
    globalSetup: ['src/build-peers.ts'],
    testTimeout: usual.testTimeout,
    hookTimeout: usual.testTimeout,
  },
})
