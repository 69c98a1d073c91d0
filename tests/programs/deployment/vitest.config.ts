import { defineConfig } from 'vitest/config'
import { requireHistory } from '../../../scripts/releases.mjs'
import { nativeSources, shared, usual } from '../../../vitest.shared.ts'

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
