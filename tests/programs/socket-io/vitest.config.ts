import { requireHistory } from '@hearsay/release/releases.mjs'
import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

requireHistory()

// These tests run real servers on loopback, and spend most of their time waiting for servers and pauses.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    ...usual,
    name: 'socket-io',
    include: ['test/**/*.test.ts'],
    isolate: true,
    globalSetup: '../../kit/processes/run-folder.ts',
    maxWorkers: 2,
    expect: { poll: { ...usual.expect.poll, interval: 10 } },
    // The first run installs Redis.
    hookTimeout: usual.testTimeout,
  },
})
