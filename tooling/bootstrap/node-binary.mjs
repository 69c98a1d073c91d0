// Provides other versions of Node.js. Their binaries come from the npm registry, and are cached in the checkout.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root, say } from './checkout.mjs'

export const OLDEST_NODE = '20.19.0'
export const NEWEST_NODE = '26'
/** One version of each supported release line. */
export const SUPPORTED_NODES = [OLDEST_NODE, '22', '24', NEWEST_NODE]

const isWindows = process.platform === 'win32'
/**
 * The package that the npm package `node` installs for this platform. Installing it directly needs no install script.
 */
const binaryPackage = `node-${isWindows ? 'win' : process.platform}-${process.arch}`

/**
 * Returns the path of the `node` executable of a version, and downloads it if necessary.
 *
 * @param {string} version A release line such as `24`, or an exact version such as `20.19.0`.
 * @returns {string}
 */
export function nodeBinary(version) {
  if (`${process.versions.node}.`.startsWith(`${version}.`)) return process.execPath
  const folder = join(root, '.hearsay', 'node', version)
  if (!existsSync(folder)) download(version, folder)
  return join(folder, 'node_modules', binaryPackage, 'bin', isWindows ? 'node.exe' : 'node')
}

/**
 * Installs into a staging folder first, so that neither an interrupted nor a concurrent download leaves a partial
 * binary.
 */
function download(version, folder) {
  say(`installing Node.js ${version} …`)
  mkdirSync(dirname(folder), { recursive: true })
  const staging = mkdtempSync(`${folder}-`)
  try {
    writeFileSync(join(staging, 'package.json'), '{"private":true}')
    const options = ['--no-audit', '--no-fund', '--loglevel=error', '--no-save', '--ignore-scripts']
    execFileSync('npm', ['install', ...options, `${binaryPackage}@${version}`], {
      cwd: staging,
      stdio: ['ignore', 'ignore', 'inherit'],
      shell: isWindows,
    })
    if (!existsSync(folder)) renameSync(staging, folder)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}
