// Builds packages in a package manager's temporary clone, where the user is waiting and nothing is cached. npm and Yarn
// have installed only the root package there, which has every third-party package that the build of `@hearsay/daemon`
// needs. Installing the workspace would add the dependencies of all tests.

import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '../bootstrap/checkout.mjs'
import { published, withDependencies } from './published.mjs'

/**
 * Builds the named packages and their workspace dependencies in one process. Starting pnpm and tsup for each would
 * double the time.
 */
export async function buildInClone(names) {
  const packages = new Map(published(root).map((each) => [each.name, each]))
  link(packages)
  const needed = withDependencies(names, (each) => packages.get(each))
  await buildFolders(Array.from(needed, (name) => packages.get(name).folder))
}

/** Builds each folder as the command `tsup` would there. */
export async function buildFolders(folders) {
  const { build } = await import('tsup')
  for (const folder of folders) {
    // tsup finds its configuration in the working directory. An option that is passed here replaces the configured one.
    process.chdir(folder)
    await build({ silent: true })
  }
  process.chdir(root)
}

/** Links the packages and their build settings, unless pnpm has already done so. */
function link(packages) {
  linkInto(root, '@hearsay/tsup-config', join(root, 'tooling/tsup'))
  for (const { name, folder, dependencies = {} } of packages.values()) {
    linkInto(root, name, folder)
    // Otherwise `pnpm pack` takes the private root, which has the same name, for this dependency.
    if ('@hearsay/node' in dependencies) linkInto(folder, '@hearsay/node', packages.get('@hearsay/node').folder)
  }
}

function linkInto(parent, name, folder) {
  const path = join(parent, 'node_modules', name)
  if (existsSync(path)) return
  mkdirSync(dirname(path), { recursive: true })
  symlinkSync(folder, path, 'junction')
}
