import { nativeSources, shared } from '@hearsay/vitest-config'
import { defineProject } from 'vitest/config'

export default defineProject({
  ...shared,
  test: { ...nativeSources, name: 'example-job-runner', testTimeout: 300_000, hookTimeout: 300_000 },
})
