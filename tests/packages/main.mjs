// Tests the published packages as users receive them. Each is built, packed and linted. All are installed from their
// tarballs into an empty folder and used through import, require, TypeScript and their README samples. Each is also
// checked with only its declared dependencies. The runtime-dependent code runs on the oldest Node.js. Ends with
// "N passed, N failed". The suite needs Go and etcd.
//
// A full run also builds and installs the first release, runs attw on every package, and runs the runtime-dependent
// code on every supported line of Node.js, on Deno and on Bun.
//
//   node tests/packages/main.mjs                              with the current Node.js, as in the gate
//   node tests/packages/main.mjs --full                       the full run, as in the nightly stage
//   node tests/packages/main.mjs --node 20.19.0,22,24,26      also runs the README samples with these versions

import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../../scripts/lock.mjs'
import { nodeBinary, OLDEST_NODE, SUPPORTED_NODES } from '../../scripts/node-binary.mjs'
import { published } from '../../scripts/packages/published.mjs'
import { run } from '../../scripts/packages/run.mjs'
import { RELEASES, requireHistory } from '../../scripts/releases.mjs'
import { check, finish } from '../kit/reports/check.mjs'
import { checkAlone } from './alone.mjs'
import { checkComposing } from './composing.mjs'
import { checkCorePages } from './core-pages.mjs'
import { checkFirstPrograms } from './first-programs.mjs'
import { followGettingStarted } from './getting-started.mjs'
import { assertPinned } from './pins.mjs'
import { checkReadmesAlone } from './readme-alone.mjs'
import { checkRooms } from './rooms.mjs'
import { checkRuntimes } from './runtimes.mjs'
import { checkNames, checkTypes, checkUse, writeReadmePrograms } from './stranger.mjs'
import { install, pack } from './tarballs.mjs'
import { checkStored, checkTogether, installBundled, installEarlier } from './together.mjs'
import { checkTracing } from './tracing.mjs'
import { assertTypesVersions, checkCommonJs, checkTwoVersions } from './type-setups.mjs'

/** Corrects a released sample that expects 200. A PUT that creates a key returns 201 (RFC 9110, 9.3.4). */
const correctResults = (code) =>
  code.replace("{ method: 'PUT', body })).status, 200)", "{ method: 'PUT', body })).status, 201)")

requireHistory()
const { values } = parseArgs({
  options: { node: { type: 'string', default: '' }, full: { type: 'boolean' } },
})
const work = mkdtempSync(join(tmpdir(), 'hearsay-packages-'))
try {
  await check('build', () => run('turbo', ['run', 'build', '--output-logs=errors-only'], root))
  const packages = published(root)
  const tarballs = {}
  for (const each of packages) {
    await check(`${each.name}: pack`, () => {
      tarballs[each.name] = pack(each, work)
    })
    const tarball = tarballs[each.name]
    await check(`${each.name}: publint`, () => run('publint', ['--strict', tarball], root))
    if (values.full || each.name === '@hearsay/node')
      await check(`${each.name}: attw`, () =>
        run('attw', ['--profile', 'esm-only', '--format', 'table', tarball], root),
      )
  }
  await check('dependencies among the packages are pinned', () => assertPinned(join(work, 'pins'), tarballs))
  const folder = join(work, 'user')
  await check('install from tarballs', () => install(folder, tarballs))
  const programs = writeReadmePrograms(folder, packages)
  const earlier = join(work, 'earlier-user')
  let release
  if (values.full)
    await check('install the last release', () => {
      // The README samples of the release must still work, except where they expected an incorrect result.
      const look = (released) => programs.push(...writeReadmePrograms(folder, released, 'released', correctResults))
      release = installEarlier(earlier, work, look)
    })
  await checkTypes(folder)
  await check('every entry point is in typesVersions', () => packages.forEach(assertTypesVersions))
  await checkTwoVersions(folder, packages)
  if (values.full) await checkCommonJs(folder, packages, join(work, 'typescript5'))
  const installInto = await checkAlone(join(work, 'alone'), folder, packages)
  await checkNames(join(work, 'names'), installInto)
  installInto(join(work, 'traced'), '@hearsay/node')
  await checkTracing(join(work, 'traced'), '@hearsay/node alone')
  await checkReadmesAlone(join(work, 'readmes'), folder, packages, programs, installInto)
  await checkCorePages(join(work, 'core'))
  await checkFirstPrograms(join(work, 'first-programs'), packages, installInto)
  await checkComposing(join(work, 'composing'), installInto)
  await checkRooms(join(work, 'rooms'), installInto)
  // The current README programs have already run above, each with only the packages that it needs.
  await checkUse(
    folder,
    packages,
    programs.filter((name) => name.startsWith('released')),
  )
  await check('docs/getting-started.md', () => followGettingStarted(folder, writeFileSync))
  if (release) {
    await checkTogether([earlier, folder], release)
    await checkStored(earlier, folder, work, release)
  }
  const latest = RELEASES.at(-1)
  await check(`install ${latest}`, () => installBundled(join(work, latest), latest))
  await checkTogether([join(work, latest), folder], latest)
  await checkStored(join(work, latest), folder, work, latest)
  for (const version of values.node.split(',').filter(Boolean))
    await checkUse(
      folder,
      packages,
      programs.filter((name) => name.startsWith('readme')),
      nodeBinary(version),
    )
  await checkRuntimes(folder, (values.full ? SUPPORTED_NODES : [OLDEST_NODE]).map(nodeBinary), {
    withDenoAndBun: values.full,
  })
  console.log('\npacked sizes:')
  for (const { name } of packages)
    console.log(`  ${name.padEnd(22)} ${String(statSync(tarballs[name]).size).padStart(8)} bytes`)
} finally {
  rmSync(work, { recursive: true, force: true })
}
finish()
