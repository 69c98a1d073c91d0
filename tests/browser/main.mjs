// Tests a node's live page and the chat example in a real browser. The tests are in folders named `browser`, and save
// screenshots in `pictures`. Arguments are passed to Vitest. Installs Debian's Chromium if none is found and apt-get
// may be used; HEARSAY_CHROMIUM selects another executable.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { findProgram, requirePrograms } from '../../scripts/debian-packages.mjs'
import { root } from '../../scripts/lock.mjs'

const HEARSAY_CHROMIUM = process.env.HEARSAY_CHROMIUM ?? installedChromium()
const vitest = join(root, 'node_modules/vitest/vitest.mjs')
const statuses = ['packages/admin/browser', 'examples/socket.io-chat/browser'].map(
  (folder) =>
    spawnSync(process.execPath, [vitest, 'run', '--root', folder, ...process.argv.slice(2)], {
      cwd: root,
      stdio: 'inherit',
      env: { ...process.env, HEARSAY_CHROMIUM },
    }).status,
)
process.exit(statuses.every((status) => status === 0) ? 0 : 1)

function installedChromium() {
  const found = ['chromium', 'chromium-browser', 'google-chrome'].map(findProgram).find(Boolean)
  if (found) return found
  requirePrograms({ chromium: 'chromium' })
  return findProgram('chromium')
}
