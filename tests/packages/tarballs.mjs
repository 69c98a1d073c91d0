// Packs packages as a release does, and installs the tarballs.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../scripts/packages/run.mjs'

/** Packs a built package, and returns the path of the tarball. */
export function pack({ name, version, folder }, into) {
  mkdirSync(into, { recursive: true })
  // The package's scripts act only for `npm pack`.
  run('pnpm', ['--config.ignore-scripts=true', 'pack', '--pack-destination', into], folder)
  return join(into, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`)
}

/** Creates a user project and installs the tarballs, `{ name: path }`, plus any `others` from the registry. */
export function install(folder, tarballs, others = {}) {
  mkdirSync(folder, { recursive: true })
  const files = Object.fromEntries(Object.entries(tarballs).map(([name, path]) => [name, `file:${path}`]))
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: 'user', private: true, dependencies: { ...files, ...others }, overrides: files }),
  )
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error'], folder)
}
