// Tests that need Chromium. They are not part of `npm test`; tests/programs/browser/main.mjs runs them.

import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'Socket.IO chat in a browser',
    include: ['*.test.js'],
    testTimeout: usual.testTimeout,
    hookTimeout: usual.testTimeout,
    maxWorkers: usual.maxWorkers,
  },
})
