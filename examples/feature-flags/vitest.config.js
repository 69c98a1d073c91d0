import { defineProject } from 'vitest/config'
import { nativeSources, shared } from '../../vitest.shared.ts'

export default defineProject({
  ...shared,
  test: { ...nativeSources, name: 'feature-flags', testTimeout: 300_000, hookTimeout: 300_000 },
})
