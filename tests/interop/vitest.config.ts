import { defineConfig } from 'vitest/config'
import { requireHistory } from '../../scripts/releases.mjs'
import { shared } from '../../vitest.shared.ts'

requireHistory()

// Real processes on loopback, which wait for each other most of the time.
export default defineConfig({
  ...shared,
  test: {
    name: 'interop',
    include: ['test/**/*.interop.test.ts'],
    maxWorkers: 3,
    // Compiling dskit for the first time takes minutes: no test is to wait for that.
    globalSetup: ['src/build-peers.ts'],
    // For what hangs: nobody knows how busy the machine is.
    testTimeout: 600_000,
    hookTimeout: 1_800_000,
  },
})
