// Packs packages as a release does, and lints and installs the tarballs.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'

/** Packs a built package, and returns the path of the tarball. */
export function pack({ name, version, folder }, into) {
  mkdirSync(into, { recursive: true })
  // The package's scripts act only for `npm pack`.
  run('pnpm', ['--config.ignore-scripts=true', 'pack', '--pack-destination', into], folder)
  return join(into, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`)
}

/** Does what `publint --strict` does, without a process for each package. */
export async function assertNoLintErrors(tarball) {
  const { buffer } = new Uint8Array(readFileSync(tarball))
  const { messages, pkg } = await publint({ pack: { tarball: buffer }, strict: true })
  const errors = messages.filter(({ type }) => type === 'error').map((message) => formatMessage(message, pkg))
  assert.deepEqual(errors, [])
}

/** Creates a user project and installs the tarballs, `{ name: path }`. */
export function install(folder, tarballs) {
  mkdirSync(folder, { recursive: true })
  const files = Object.fromEntries(Object.entries(tarballs).map(([name, path]) => [name, `file:${path}`]))
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: 'user', private: true, dependencies: files, overrides: files }),
  )
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error'], folder)
}
