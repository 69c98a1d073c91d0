// What needs a Chromium, apart from `npm test`: run by tests/browser/main.mjs.
import { defineConfig } from 'vitest/config'
import { shared } from '../../../vitest.shared.ts'

export default defineConfig({
  ...shared,
  test: { name: 'chat in a browser', include: ['*.test.js'], testTimeout: 300_000, hookTimeout: 300_000 },
})
