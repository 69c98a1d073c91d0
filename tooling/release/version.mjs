// Turns the changesets into a version and changelogs. Also sets that version where Changesets does not: in the root
// manifest, which installs from git read, and in the manual.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { runAttached } from '../bootstrap/commands.mjs'
import { install } from '../bootstrap/install.mjs'
import { sourceFiles } from '../bootstrap/source-files.mjs'
import { pendingChangesets } from './pending-changesets.mjs'

await install()
// Changesets fails if it has nothing to do, but a release may publish the committed version.
const isPrerelease = existsSync(join(root, '.changeset/pre.json'))
if (isPrerelease || pendingChangesets().length > 0) runAttached('changeset', ['version'])
const { version } = JSON.parse(readFileSync(join(root, 'apps/node/package.json'), 'utf8'))
setVersion('package.json', /(?<="version": ")[^"]+/)
for (const page of sourceFiles(root).filter((file) => /(?<!CHANGELOG)\.md$/.test(file)))
  setVersion(page, /(?<=hearsay-[a-z.-]+)\d+\.\d+\.\d+[\w.-]*(?=\.tgz)/g)
// The release workflow publishes only if lint passes. Changesets formats differently, and a longer version rewraps
// text.
runAttached('biome', ['format', '--write', '.'])

/**
 * @param {string} file
 * @param {RegExp} pattern Matches the old version.
 */
function setVersion(file, pattern) {
  const path = join(root, file)
  writeFileSync(path, readFileSync(path, 'utf8').replace(pattern, version))
}
