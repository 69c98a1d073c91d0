// What needs a Chromium, apart from `npm test`: run by tests/browser/main.mjs.
import { defineConfig } from 'vitest/config'
import { shared } from '../../../vitest.shared.ts'

export default defineConfig({
  ...shared,
  // One browser for all, and one page at a time: the machine may have other things to do.
  test: { name: 'browser', include: ['*.test.ts'], testTimeout: 300_000, hookTimeout: 300_000, fileParallelism: false },
})
