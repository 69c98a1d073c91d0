// Installs the dependencies of a checkout, and therefore cannot use any of them.

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, statSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root, say, withLock } from './checkout.mjs'

const STAMP = 'node_modules/.modules.yaml'
const SOURCES = ['pnpm-lock.yaml', 'pnpm-workspace.yaml', 'package.json']

/** Installs the dependencies if they are missing or stale. Exits if that fails. */
export async function install() {
  if (isUpToDate()) return
  const status = await withLock(() => (isUpToDate() ? 0 : runPnpm()))
  if (status !== 0) process.exit(status)
}

function isUpToDate() {
  const modifiedAt = (path) => statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0
  return SOURCES.every((path) => modifiedAt(path) <= modifiedAt(STAMP))
}

/** @returns {number} The exit status. */
function runPnpm() {
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  say(`installing dependencies with ${packageManager} (only when they are missing or have changed) …`)
  const env = { ...process.env, CI: '1', HEARSAY_ROOT: root }
  // Development tools are needed to build, whatever the caller's environment says.
  delete env.NODE_ENV
  // On Windows, npx is a batch file and needs a shell. A path in a variable needs no escaping.
  const folder = process.platform === 'win32' ? '"%HEARSAY_ROOT%"' : '"$HEARSAY_ROOT"'
  const options = '--frozen-lockfile --prod=false --reporter=append-only --loglevel=error'
  const { status, signal, error } = spawnSync(`npx --yes ${packageManager} --dir ${folder} install ${options}`, {
    // In the checkout, npx would use the pnpm in node_modules, which deletes itself when it purges an install by
    // another pnpm version.
    cwd: existsSync(join(root, STAMP)) ? tmpdir() : root,
    env,
    shell: true,
    // stdout is reserved for the command that follows.
    stdio: ['ignore', process.stderr.fd, process.stderr.fd],
  })
  if (error) say(`could not run npx: ${error.message}`)
  else if (status !== 0) say(`${packageManager} install ended with ${status ?? signal}; its output is above.`)
  // pnpm does not write the file when it finds nothing to change.
  else utimesSync(join(root, STAMP), new Date(), new Date())
  return status ?? 1
}
