// Turns the changesets into a version and changelogs. Also sets that version where Changesets does not: in the root
// manifest, which installs from git read, and in the manual. `--next` instead gives a released checkout the
// prerelease version that it has until the next release.

import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../bootstrap/checkout.mjs'
import { runAttached } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { sourceFiles } from '../bootstrap/source-files.mjs'
import { published } from './published.mjs'

const IN_MANIFEST = /(?<="version": ")[^"]+/
const IN_TARBALL_NAME = /(?<=hearsay-[a-z.-]+)\d+\.\d+\.\d+[\w.-]*(?=\.tgz)/g

const { next } = parseArgs({ options: { next: { type: 'boolean' } } }).values
await install()
// A release may publish the committed version, without changesets.
if (!next) runAttached('changeset', ['version', '--allow-no-changes'])
const current = JSON.parse(readFileSync(join(root, 'apps/node/package.json'), 'utf8')).version
const version = next ? prereleaseAfter(current) : current
for (const { folder } of [{ folder: root }, ...published(root)]) setVersion(join(folder, 'package.json'), IN_MANIFEST)
for (const page of sourceFiles(root).filter((file) => /(?<!CHANGELOG)\.md$/.test(file)))
  setVersion(page, IN_TARBALL_NAME)
// The release workflow publishes only if lint passes. Changesets formats differently, and a longer version rewraps
// text.
runAttached('biome', ['format', '--write', '.'])

/**
 * Raises only the patch number, so that the changesets still choose the release: from 1.2.4-next.0, a fix leads to
 * 1.2.4 and a feature to 1.3.0. A prerelease stays as it is.
 *
 * @param {string} released
 */
function prereleaseAfter(released) {
  return released.replace(/(?<=^\d+\.\d+\.)\d+$/, (patch) => `${Number(patch) + 1}-next.0`)
}

/**
 * @param {string} file
 * @param {RegExp} pattern Matches the old version.
 */
function setVersion(file, pattern) {
  const path = resolve(root, file)
  const before = readFileSync(path, 'utf8')
  const after = before.replace(pattern, version)
  if (after !== before) writeFileSync(path, after)
}
