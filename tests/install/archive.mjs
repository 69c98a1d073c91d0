// Runs the README's two commands as a newcomer does: from a source archive, with an empty home directory, without git,
// Go or root.

import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'

const NOBODY = 65534
const isRoot = process.getuid() === 0
const HIDDEN_PROGRAMS = /^(git|go|gofmt|node|nodejs|npm|npx|pnpm|corepack)$/
/** The variables that a download may need on this network. All others are dropped. */
const NETWORK_VARIABLES = /^(NODE_EXTRA_CA_CERTS|(https?|no)_proxy)$/i

/** Creates the only folder on the PATH: this Node.js, its npm, and the system's other programs. */
function createBin(work) {
  const bin = join(work, 'bin')
  mkdirSync(bin)
  // A copy, because the checkout may be in a folder that only root can read.
  copyFileSync(process.execPath, join(bin, 'node'))
  const npm = `npm@${run('npm', ['--version'], work).trim()}`
  run('npm', ['install', '--prefix', join(work, 'npm'), '--no-audit', '--no-fund', npm], work)
  for (const name of ['npm', 'npx']) symlinkSync(join(work, 'npm/node_modules/.bin', name), join(bin, name))
  const system = ['/bin', '/usr/bin'].flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)]))
  for (const [name, path] of new Map(system)) if (!HIDDEN_PROGRAMS.test(name)) symlinkSync(path, join(bin, name))
  return bin
}

/** Unpacks the tracked files, with their uncommitted changes. */
function unpack(work) {
  const commit = run('git', ['stash', 'create'], root).trim() || 'HEAD'
  run('git', ['archive', '--prefix=hearsay/', '--output', join(work, 'hearsay.tar'), commit], root)
  run('tar', ['-xf', 'hearsay.tar'], work)
  return join(work, 'hearsay')
}

/** Prepares the newcomer's machine in `work`, and returns a function that runs a shell command there. */
function createShell(work) {
  const cwd = unpack(work)
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => NETWORK_VARIABLES.test(name))),
    npm_config_registry: run('npm', ['config', 'get', 'registry'], work).trim(),
    PATH: createBin(work),
    HOME: join(work, 'home'),
    NO_COLOR: '1',
  }
  mkdirSync(env.HOME)
  if (isRoot) run('chown', ['-hR', `${NOBODY}:${NOBODY}`, work], work)
  const user = isRoot ? { uid: NOBODY, gid: NOBODY } : {}
  return (command) => {
    const options = { ...user, cwd, env, encoding: 'utf8', maxBuffer: 2 ** 26, timeout: 1_200_000 }
    const { status, stdout, error } = spawnSync('/bin/sh', ['-c', `${command} 2>&1`], options)
    if (status === 0) return stdout
    throw new Error(`${command} ended with ${status ?? error}\n${stdout?.split('\n').slice(-300).join('\n')}`)
  }
}

const work = mkdtempSync(join(tmpdir(), 'hearsay-archive-'))
try {
  const shell = createShell(work)
  await check('npm run demo -- --once, including the install', () => shell('npm run demo -- --once'))
  await check('npm test', () => console.log(/^ *Test Files.*/ms.exec(shell('npm test'))[0].trimEnd()))
} finally {
  rmSync(work, { recursive: true, force: true })
}
finish()
