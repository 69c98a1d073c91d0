import { nativeSources, shared, usual } from '@hearsay/vitest-config'
import { defineProject } from 'vitest/config'

export default defineProject({
  ...shared,
  test: { ...nativeSources, name: 'example-failover', testTimeout: usual.testTimeout, maxWorkers: usual.maxWorkers },
})
