// The published packages of a checkout.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageFolders } from '../bootstrap/package-folders.mjs'

/** The packages of a checkout that are published, with their folders, and without the exports for the workspace. */
export function published(root) {
  return packageFolders(root)
    .map((folder) => join(root, folder))
    .map((folder) => ({ folder, ...JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) }))
    .filter((each) => !each.private)
    .map((manifest) => ({ ...manifest, exports: withoutPatterns(manifest.exports) }))
}

const withoutPatterns = (exports) => Object.fromEntries(Object.entries(exports).filter(([path]) => !path.includes('*')))

const oursAmong = ({ dependencies = {} }) => Object.keys(dependencies).filter((name) => name.startsWith('@hearsay/'))

/** Returns the named packages and their transitive workspace dependencies. */
export function withDependencies(names, manifestOf) {
  const needed = new Set(names)
  // Iterating over a Set also visits the elements that are added during the loop.
  for (const each of needed) for (const other of oursAmong(manifestOf(each))) needed.add(other)
  return needed
}
