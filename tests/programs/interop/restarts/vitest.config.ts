import { nativeSources, shared } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

// The situations need root for their networks. They mostly wait, for up to six minutes, so all run at once.
export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    name: 'restarts',
    include: ['*.test.ts'],
    globalSetup: ['../src/chaos/prepare.ts'],
    maxConcurrency: 16,
    testTimeout: 600_000,
    disableConsoleIntercept: true,
  },
})
