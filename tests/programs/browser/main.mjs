// Tests a node's live page, the chat example, the demo's page and HTTP routing in a real browser. In a full run, the
// first two save screenshots in `browser/pictures`. Arguments are passed to Vitest.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { chromiumPath } from '@hearsay/test-kit/processes/chromium.mjs'

const HEARSAY_CHROMIUM = chromiumPath()
const vitest = join(root, 'node_modules/vitest/vitest.mjs')
const { status } = spawnSync(
  process.execPath,
  [vitest, 'run', '--root', import.meta.dirname, ...process.argv.slice(2)],
  {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, HEARSAY_CHROMIUM },
  },
)
process.exit(status ?? 1)
