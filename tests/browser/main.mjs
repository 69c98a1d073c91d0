// Tests a node's live page and the chat example in a real browser. The tests are in folders named `browser`, and save screenshots in
// `pictures`. Arguments are passed to Vitest. Installs Debian's Chromium if none is found and apt-get may be used; HEARSAY_CHROMIUM
// selects another executable.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../../scripts/lock.mjs'

const HEARSAY_CHROMIUM = process.env.HEARSAY_CHROMIUM ?? find() ?? install()
if (HEARSAY_CHROMIUM === undefined) {
  console.log('There is no Chromium, and it could not be installed. The page is part of this gate: install one.')
  console.log('0 passed, 1 failed')
  process.exit(1)
}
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

function find() {
  return ['chromium', 'chromium-browser', 'google-chrome']
    .map((name) => spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim())
    .find((path) => path !== '')
}

function install() {
  console.log('installing chromium …')
  spawnSync('sh', ['-c', 'apt-get update -qq && apt-get install -y -qq --no-install-recommends chromium'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  return find()
}
