// When the repository is installed from its git URL, package managers run this script in their clone and pack the
// result: `@hearsay/node` with both commands. They also run it after an install in a checkout, where there is nothing
// to pack. pnpm packs after the `publish` script, which a person may also run by mistake.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { isTemporaryClone, manager } from './temporary-clone.mjs'

const script = process.env.npm_lifecycle_event
if (script === 'publish' && !isTemporaryClone()) {
  console.error('hearsay: nothing was published. To publish the packages, run: npm run release')
  process.exit(1)
}
if (isTemporaryClone() && (manager !== 'pnpm' || script === 'publish')) {
  const { status } = spawnSync(process.execPath, [join(root, 'tooling/release/pack.mjs'), '--here'], {
    stdio: 'inherit',
  })
  process.exit(status ?? 1)
}
