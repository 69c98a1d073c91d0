import { defineConfig } from 'vitest/config'
import { shared, usual } from '../../vitest.shared.ts'

// Real processes on loopback. One file at a time, so that no two tests find the same ports free.
export default defineConfig({
  ...shared,
  test: { ...usual, name: 'deployment', include: ['test/**/*.test.ts'], fileParallelism: false },
})
