import { defineConfig } from 'vitest/config'
import { requireHistory } from '../../scripts/releases.mjs'
import { shared, usual } from '../../vitest.shared.ts'

requireHistory()

// Real servers on loopback. The tests wait for them, and for pauses to end, most of the time.
export default defineConfig({
  ...shared,
  test: {
    ...usual,
    name: 'socket-io',
    include: ['test/**/*.test.ts'],
    isolate: true,
    globalSetup: '../leases/src/run-folder.ts',
    maxWorkers: 2,
    expect: { poll: { ...usual.expect.poll, interval: 10 } },
    // The first run installs Redis.
    hookTimeout: 1_800_000,
  },
})
