import { requireHistory } from '@hearsay/release/releases.mjs'
import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

requireHistory()

// Real processes on loopback. One file at a time, so that no two tests find the same ports free.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    ...usual,
    name: 'deployment',
    include: ['test/**/*.test.ts'],
    fileParallelism: false,
  },
})
