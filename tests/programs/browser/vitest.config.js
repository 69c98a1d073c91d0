import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { root } from '../../../scripts/lock.mjs'
import { shared } from '../../../vitest.shared.ts'

export default defineConfig({
  ...shared,
  test: {
    projects: ['tests/programs/browser/demo', 'packages/admin/browser', 'examples/socket.io-chat/browser'].map(
      (folder) => join(root, folder),
    ),
    // The tests mostly wait for real members to fail and recover, so that three files fit on two cores.
    maxWorkers: 3,
  },
})
