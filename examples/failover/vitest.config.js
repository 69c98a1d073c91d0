import { defineProject } from 'vitest/config'
import { nativeSources, shared, usual } from '../../vitest.shared.ts'

export default defineProject({
  ...shared,
  test: { ...nativeSources, name: 'failover', testTimeout: usual.testTimeout },
})
