// Runs the last commit with Node.js for Windows, under Wine. Needs root, on Debian.
//
//   node tests/install/platforms/wine.mjs                      checks `pack`, the library, the tour and the daemon
//   node tests/install/platforms/wine.mjs --test [ARGS...]     runs `npm test`, with arguments for Vitest
//   node tests/install/platforms/wine.mjs --run COMMAND...     runs a command in the clone
//
// `--keep DIRECTORY`, before the other options, keeps the Wine prefix and the clone there for the next run.

import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'
import { prepareClone, withDependencyManifests } from './wine/clone.mjs'
import { WinePrefix } from './wine/prefix.mjs'

const CHECK_TIMEOUT_MS = 900_000

const args = process.argv.slice(2)
const modeIndex = args.findIndex((arg) => arg === '--test' || arg === '--run')
const [mode, ...modeArgs] = modeIndex < 0 ? [] : args.splice(modeIndex)
const { keep } = parseArgs({ args, options: { keep: { type: 'string' } } }).values

const folder = keep ? resolve(keep) : mkdtempSync(join(tmpdir(), 'hearsay-wine-'))
if (!keep) process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
const wine = new WinePrefix(folder)
const clone = join(wine.drive, 'My Projects/hearsay')
wine.install()
prepareClone(clone)

if (mode) runAttached(mode === '--test' ? ['npm', 'test', '--', ...modeArgs] : modeArgs)
else await runChecks()

/** @param {string[]} command */
function runAttached(command) {
  cpSync(join(import.meta.dirname, 'wine/workarounds.cjs'), join(wine.drive, 'workarounds.cjs'))
  const env = { NODE_OPTIONS: '--disable-warning=DEP0111 --require C:/workarounds.cjs' }
  try {
    wine.run(command, { cwd: clone, env, isAttached: true })
  } catch (error) {
    console.error(error.message)
    process.exitCode = 1
  }
}

async function runChecks() {
  const project = join(wine.drive, 'My Projects/my-service')
  const inClone = { cwd: clone, timeoutMs: CHECK_TIMEOUT_MS }
  rmSync(project, { recursive: true, force: true })
  cpSync(join(import.meta.dirname, 'wine/programs'), project, { recursive: true })
  writeFileSync(join(project, 'package.json'), '{"private":true}')

  await check('npm run pack', () => {
    const output = withDependencyManifests(clone, () => wine.run(['npm', 'run', 'pack'], inClone))
    assert.match(output, /packages are in C:\\My Projects\\hearsay\\packed/)
    const { version } = JSON.parse(readFileSync(join(clone, 'apps/node/package.json'), 'utf8'))
    // From Linux, because commands under Wine cannot reach the registry.
    run('npm', ['install', '--no-audit', '--no-fund', join(clone, `packed/hearsay-node-${version}.tgz`)], project)
  })
  const programs = {
    'cluster.mjs': 'two nodes share a counter and a ring',
    'data-dir.mjs': 'a node restarts while the files of its dataDir are open',
    'daemon.mjs': 'npm run hearsayd joins a node',
  }
  for (const [program, title] of Object.entries(programs))
    await check(title, () => assert.match(wine.run(['node', program], { ...inClone, cwd: project }), /^done$/m))
  await check('npm run demo -- --once', () => wine.run(['npm', 'run', 'demo', '--', '--once'], inClone))
  finish()
}
