// Finds the packages of a checkout by their manifests, so that no script has to know the groups in `packages`.

import { globSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

const foldersOf = (root, patterns) =>
  globSync(patterns, { cwd: root })
    .map((manifest) => dirname(manifest).replaceAll('\\', '/'))
    .sort((one, other) => (basename(one) < basename(other) ? -1 : 1))

/** The folders of the libraries, relative to `root` and with forward slashes, in the order of their names. */
export const libraryFolders = (root) => foldersOf(root, ['packages/*/package.json', 'packages/*/*/package.json'])

/** The folders of the libraries, followed by those of the apps. */
export const packageFolders = (root) => [...libraryFolders(root), ...foldersOf(root, 'apps/*/package.json')]

/** The absolute path of the package or app with this name, such as `kv`. */
export function packagePath(root, name) {
  const folder = packageFolders(root).find((each) => basename(each) === name)
  if (folder === undefined) throw new Error(`${root} has no package named ${name}`)
  return join(root, folder)
}
