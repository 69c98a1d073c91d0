// Configuration of the tests that need Chromium. tests/programs/browser/main.mjs runs them; `npm test` does not.

import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'forwarding in a browser',
    include: ['*.test.ts'],
    exclude: usual.exclude,
    testTimeout: usual.testTimeout,
    hookTimeout: usual.testTimeout,
    maxWorkers: usual.maxWorkers,
    isolate: false,
  },
})
