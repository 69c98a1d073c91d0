// Tests the published packages as users receive them, in two parts. Ends with "N passed, N failed".
//
// - `install` is CPU-bound. It builds, packs and lints the packages, installs their tarballs into an empty folder, and
//   type-checks them, together and each with only its declared dependencies.
// - `run` mostly waits. It runs the manual's programs with that installation, also beside the latest release.
//   It needs Go and etcd. Unless `install` has just run on the same sources, it runs that part first.
//
//   node tests/install/main.mjs                              both parts
//   node tests/install/main.mjs install                      one part, as in the gate; likewise `run`
//   node tests/install/main.mjs --full                       the full run, as in the nightly stage
//
// A full run packs the release instead of bundling it, and adds attw, further TypeScript setups, examples/rooms under
// load, Deno and Bun.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'
import { RELEASE, requireHistory } from '@hearsay/release/releases.mjs'
import { unpackedPackages } from '@hearsay/release/standalone.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'
import { checkAlone, strictInstaller } from './alone.mjs'
import { checkComposedCluster, checkComposing } from './composing.mjs'
import { checkCorePages } from './core-pages.mjs'
import { checkFirstPrograms } from './first-programs.mjs'
import { followGettingStarted } from './getting-started.mjs'
import { keepInstallation, takeInstallation } from './kept-installation.mjs'
import { checkLoading } from './loading.mjs'
import { checkNodeTypes } from './node-types.mjs'
import { assertPinned } from './pins.mjs'
import { checkReadmesAlone } from './readme-alone.mjs'
import { checkRooms } from './rooms.mjs'
import { checkRuntimes } from './runtimes.mjs'
import { checkNames, checkTypes, checkUse, writeReadmePrograms } from './stranger.mjs'
import { assertNoLintErrors, install } from './tarballs.mjs'
import { checkStored, checkTogether, installBundled, installEarlier } from './together.mjs'
import { checkTracing } from './tracing.mjs'
import { assertTypesVersions, checkCommonJs, checkTwoVersions } from './type-setups.mjs'

/**
 * @typedef {object} Installation The result of the first part.
 * @property {string} work The temporary folder. Its subfolder `user` has all packages installed.
 * @property {string[]} programs The names of the compiled README samples in `user`.
 * @property {Record<string, string>} releases The folder in which each earlier release is installed.
 */

requireHistory()
const { values, positionals } = parseArgs({
  options: { full: { type: 'boolean', default: false } },
  allowPositionals: true,
})
const part = positionals.join(' ')
assert.ok(['', 'install', 'run'].includes(part), `the parts are "install" and "run", not "${part}"`)
const packages = published(root)

if (part === 'install') await keepInstallation(values.full, installPackages)
else {
  const installation = (part === 'run' && takeInstallation(values.full)) || (await installPackages())
  await runPrograms(installation).finally(() => rmSync(installation.work, { recursive: true, force: true }))
}
finish()

/** @returns {Promise<Installation>} Ends the suite if the packages cannot be installed. */
async function installPackages() {
  const work = mkdtempSync(join(tmpdir(), 'hearsay-packages-'))
  const folder = join(work, 'user')
  let packed
  await check('build, pack, and install from the tarballs', () => {
    packed = buildAndInstall(join(work, 'tarballs'), folder)
  })
  if (!packed) {
    rmSync(work, { recursive: true, force: true })
    finish()
  }
  for (const [name, { tarball }] of Object.entries(packed)) {
    await check(`${name}: publint, on ${statSync(tarball).size} bytes`, () => assertNoLintErrors(tarball))
    if (values.full)
      await check(`${name}: attw`, () => run('attw', ['--profile', 'esm-only', '--format', 'table', tarball], root))
  }
  await check('dependencies among the packages are pinned', () => assertPinned(packed))
  await checkLoading(folder)

  const programs = writeReadmePrograms(folder, packages)
  const releases = {}
  if (values.full)
    await check('install the last release', () => {
      const earlier = join(work, 'earlier-user')
      releases[installEarlier(earlier, work)] = earlier
    })
  else {
    releases[RELEASE] = join(work, RELEASE)
    await check(`install ${RELEASE}`, () => installBundled(releases[RELEASE], RELEASE))
  }

  await checkTypes(folder, 'node16')
  await check('every entry point is in typesVersions', () => packages.forEach(assertTypesVersions))
  await checkTwoVersions(folder, packages)
  if (values.full) {
    await checkTypes(folder, 'bundler')
    await checkCommonJs(folder, packages, join(work, 'typescript5'))
  }
  const installInto = strictInstaller(join(work, 'store'), folder)
  await checkAlone(join(work, 'alone'), packages, installInto)
  await checkNodeTypes(join(work, 'node-types'), packed, installInto)
  await checkNames(join(work, 'names'), installInto)
  installInto(join(work, 'traced'), '@hearsay/node')
  await checkTracing(join(work, 'traced'), '@hearsay/node alone')
  await checkCorePages(join(work, 'core'), packed)
  return { work, programs, releases }
}

/** Installs all packages in `folder`, and returns them as {@link unpackedPackages} does. */
function buildAndInstall(tarballs, folder) {
  run('turbo', ['run', 'build', '--output-logs=errors-only'], root)
  mkdirSync(tarballs)
  const names = packages.map(({ name }) => name)
  const packed = unpackedPackages(names, tarballs)
  install(folder, Object.fromEntries(names.map((name) => [name, packed[name].tarball])))
  return packed
}

/** @param {Installation} installation */
async function runPrograms({ work, programs, releases }) {
  const folder = join(work, 'user')
  const installInto = strictInstaller(join(work, 'store'), folder)
  await checkComposing(join(work, 'composing'), installInto)
  await checkUse(folder, packages)
  // Alone, because its last burst keeps three processes busy.
  await checkComposedCluster(join(work, 'composing'))
  const clusters = async () => {
    await check('docs/getting-started.md', () => followGettingStarted(folder, writeFileSync))
    for (const [release, earlier] of Object.entries(releases)) {
      await checkTogether([earlier, folder], release)
      await checkStored(earlier, folder, work, release)
    }
  }
  const samples = async () => {
    await checkReadmesAlone(join(work, 'readmes'), folder, packages, programs, installInto)
    await checkFirstPrograms(join(work, 'first-programs'), packages, installInto)
  }
  // Both mostly wait for timers.
  await Promise.all([clusters(), samples()])
  if (values.full) await checkRooms(join(work, 'rooms'), installInto)
  await checkRuntimes(folder, { withDenoAndBun: values.full })
}
