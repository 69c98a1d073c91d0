// Configuration of the tests that need Chromium. tests/programs/browser/main.mjs runs them; `npm test` does not.
import { defineConfig } from 'vitest/config'
import { nativeSources, shared, usual } from '../../../vitest.shared.ts'

export default defineConfig({
  ...shared,
  // Use one browser and one page at a time, to limit the load on the machine.
  test: {
    ...nativeSources,
    name: 'browser',
    include: ['*.test.ts'],
    exclude: usual.exclude,
    testTimeout: 300_000,
    hookTimeout: 300_000,
    fileParallelism: false,
  },
})
