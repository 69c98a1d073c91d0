// When the repository is installed from its git URL, package managers run this script in their clone and pack the
// result: `@hearsay/node` with both commands. They also run it after an install in a checkout, where there is nothing
// to pack. pnpm runs the `publish` script only in its clone.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from './lock.mjs'

const { npm_config_user_agent = '', npm_lifecycle_event: script, _PACOTE_NO_PREPARE_: isClonedByNpm } = process.env
const [manager] = npm_config_user_agent.split('/')
if ({ npm: isClonedByNpm, yarn: true, pnpm: script === 'publish' }[manager]) {
  const { status } = spawnSync(process.execPath, [join(root, 'scripts/pack.mjs'), '--here'], { stdio: 'inherit' })
  process.exit(status ?? 1)
}
if (manager === 'pnpm') await import('./link-pnpm.mjs')
