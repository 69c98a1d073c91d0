import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { shared } from '@hearsay/vitest-config'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  ...shared,
  test: {
    projects: [
      'tests/programs/browser/demo',
      'packages/operations/admin/browser',
      'packages/extensions/http/browser',
      'examples/socket.io-chat/browser',
    ].map((folder) => join(root, folder)),
  },
})
