// Links pnpm into every workspace package after `pnpm install`. `pnpm exec` puts the relative path
// `./node_modules/.bin` on the PATH. turbo finds pnpm there, and then spawns that path from each package's directory.

import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { root } from './checkout.mjs'

const pnpm = join(root, 'node_modules/pnpm/bin/pnpm.mjs')
if (process.platform !== 'win32' && existsSync(pnpm)) {
  const below = (parent) => readdirSync(join(root, parent)).map((name) => join(parent, name))
  const folders = [
    'docs',
    ...['packages', 'apps', 'examples', 'tests', 'tests/programs', 'tests/simulations']
      .filter((each) => existsSync(join(root, each)))
      .flatMap(below),
  ]
  for (const folder of folders.filter((each) => existsSync(join(root, each, 'package.json')))) {
    const bin = join(root, folder, 'node_modules/.bin')
    mkdirSync(bin, { recursive: true })
    rmSync(join(bin, 'pnpm'), { force: true })
    symlinkSync(relative(bin, pnpm), join(bin, 'pnpm'))
  }
}
