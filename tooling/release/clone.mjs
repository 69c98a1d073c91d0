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
  const { build } = await import('tsup')
  for (const name of withDependencies(names, (each) => packages.get(each))) {
    const { folder } = packages.get(name)
    // tsup finds its configuration in the working directory, but esbuild keeps the directory in which it was loaded.
    process.chdir(folder)
    await build({ silent: true, esbuildOptions: (options) => Object.assign(options, { absWorkingDir: folder }) })
  }
  process.chdir(root)
}

/** Links the packages and their build settings from the root, unless pnpm has already done so. */
function link(packages) {
  for (const { name, folder } of [
    ...packages.values(),
    { name: '@hearsay/tsup-config', folder: join(root, 'tooling/tsup') },
  ]) {
    const path = join(root, 'node_modules', name)
    if (existsSync(path)) continue
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(folder, path, 'junction')
  }
}
