import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    ...usual,
    name: 'demo in a browser',
    // These timeouts only end hangs.
    expect: { poll: { timeout: 60_000, interval: 100 } },
    hookTimeout: usual.testTimeout,
  },
})
