// A clone as Git for Windows makes it. Its dependencies are installed from Linux, because Wine cannot create links.

import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'

/**
 * Clones the last commit of this checkout, or updates an earlier clone to it, and installs the dependencies.
 *
 * @param {string} clone
 */
export function prepareClone(clone) {
  if (!existsSync(clone)) run('git', ['clone', '--quiet', '--config', 'core.autocrlf=true', root, clone], root)
  run('git', ['fetch', '--quiet', root, 'HEAD'], clone)
  run('git', ['checkout', '--quiet', '--force', '--detach', 'FETCH_HEAD'], clone)

  const stamp = join(clone, 'node_modules/.prepared-for-wine')
  if (!existsSync(stamp) || statSync(stamp).mtimeMs < statSync(join(clone, 'pnpm-lock.yaml')).mtimeMs) {
    // Links look like directories under Wine, so Node.js would not find the dependencies in pnpm's usual layout.
    const options = [
      '--frozen-lockfile',
      '--prod=false',
      '--ignore-scripts',
      '--os=win32',
      '--config.node-linker=hoisted',
    ]
    run('pnpm', ['install', ...options], clone, { CI: '1' })
    writeCommandShims(join(clone, 'node_modules/.bin'))
    writeFileSync(stamp, '')
  }
  hoistWorkspace(clone)
  // Otherwise, tooling/bootstrap/install.mjs would install again after any change of package.json.
  utimesSync(join(clone, 'node_modules/.modules.yaml'), new Date(), new Date())
}

/**
 * Runs `pack` while each package has the manifests of its workspace dependencies, where `pnpm pack` reads their
 * versions. As `package.yaml`, they do not hide the hoisted packages from the compilers, but they would from Node.js.
 *
 * @param {string} clone
 * @param {() => string} pack
 */
export function withDependencyManifests(clone, pack) {
  const packages = published(clone)
  try {
    for (const { folder } of packages)
      for (const dependency of packages)
        cpSync(join(dependency.folder, 'package.json'), join(folder, 'node_modules', dependency.name, 'package.yaml'))
    return pack()
  } finally {
    for (const { folder } of packages) rmSync(join(folder, 'node_modules/@hearsay'), { recursive: true, force: true })
  }
}

/**
 * Links each workspace package from the root only, so that all of its importers see the same path.
 *
 * @param {string} clone
 */
function hoistWorkspace(clone) {
  mkdirSync(join(clone, 'node_modules/@hearsay'), { recursive: true })
  for (const manifest of run('git', ['ls-files', ':(glob)*/*/package.json', ':(glob)tests/*/*/package.json'], clone)
    .trim()
    .split('\n')) {
    const folder = dirname(manifest)
    rmSync(join(clone, folder, 'node_modules/@hearsay'), { recursive: true, force: true })
    const { name } = JSON.parse(readFileSync(join(clone, manifest), 'utf8'))
    const link = join(clone, 'node_modules', name)
    if (name.startsWith('@hearsay/') && !existsSync(link)) symlinkSync(join('../..', folder), link)
  }
}

/**
 * Replaces the links to commands with batch files, as an install on Windows has them.
 *
 * @param {string} bin
 */
function writeCommandShims(bin) {
  for (const entry of readdirSync(bin, { withFileTypes: true }).filter((each) => each.isSymbolicLink())) {
    const link = join(bin, entry.name)
    // pnpm's command is a shell script, and the batch file beside it relies on what Wine's cmd.exe lacks.
    const target = entry.name === 'pnpm' ? '../pnpm/bin/pnpm.mjs' : readlinkSync(link)
    writeFileSync(`${link}.cmd`, `@node "%~dp0${target.replaceAll('/', '\\')}" %*\r\n`)
    rmSync(link)
  }
}
