import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

// The chaos suite is a separate command, because it needs root and exclusive use of the machine.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'chaos',
    include: ['*.test.ts'],
    exclude: usual.exclude,
    fileParallelism: false,
    globalSetup: ['../src/chaos/prepare.ts'],
    // Courses run in parallel, and a test waits until its scenario has run.
    testTimeout: 480_000,
    hookTimeout: 120_000,
    // Keeps each scenario's JSON output at the start of a line.
    disableConsoleIntercept: true,
  },
})
