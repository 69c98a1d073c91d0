import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  ...shared,
  test: {
    ...nativeSources,
    ...usual,
    name: 'rooms in a browser',
    globalSetup: '../../../kit/processes/run-folder.ts',
    // These timeouts only end hangs. The first run installs Chromium and PostgreSQL.
    expect: { poll: { timeout: 90_000 } },
    hookTimeout: usual.testTimeout,
  },
})
