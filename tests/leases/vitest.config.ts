import { defineConfig } from 'vitest/config'
import { requireHistory } from '../../scripts/releases.mjs'
import { nativeSources, shared, usual } from '../../vitest.shared.ts'

requireHistory()

// Real servers on loopback. The tests wait for them, and for leases to run out, most of the time.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'leases',
    include: ['test/**/*.test.ts'],
    globalSetup: 'src/run-folder.ts',
    maxWorkers: 3,
    isolate: usual.isolate,
    // This timeout only catches hangs, since the machine's load is unknown.
    testTimeout: 600_000,
    expect: { poll: { timeout: 60_000 } },
    // The first run installs servers, and compiles a Go program.
    hookTimeout: 1_800_000,
  },
})
