// Follows the README's release steps as an ordinary user, in a new repository made from an archive of HEAD, against a
// registry on loopback. Then uses what they publish. Ends with "N passed, N failed".
//
//   node tests/install/release.mjs
//   node tests/install/release.mjs --manual      also runs the manual's commands that install from the registry

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'
import { CORE, followPage } from './core-pages.mjs'
import { assertInstalled, fetchNpms, manualInstalls, runInstall } from './manual-installs.mjs'
import { confinedTo, emptyProject, withRegistry } from './registry.mjs'
import { createPublisher, withOneTimePasswords } from './release-publisher.mjs'

const RELEASE_LIMIT_MS = 600_000
/** The steps only read the remote's URL. */
const ADD_REMOTE = 'git remote add origin git@github.com:example/hearsay.git'

/**
 * Replicates a value between two members. Its type comes from @hearsay/kv, and has to work with the store
 * of @hearsay/node.
 */
const program = `import { orSet } from '@hearsay/kv'
import { createNode } from '@hearsay/node'

setTimeout(() => {
  throw new Error('the program did not finish within a minute')
}, 60_000).unref()
const options = { bindAddress: '127.0.0.1', bindPort: 0 }
const one = await createNode({ name: 'one', ...options })
const two = await createNode({ name: 'two', join: [one.address], requireJoin: true, ...options })
await one.kv.update('regions', orSet, (regions) => regions.add('eu'))
while (!two.kv.get('regions', orSet)) await new Promise((resolve) => setTimeout(resolve, 20))
console.log([...two.kv.get('regions', orSet)].join())
await two.leave()
await one.leave()
`

const { values } = parseArgs({ options: { manual: { type: 'boolean' } } })
const work = mkdtempSync(join(tmpdir(), 'hearsay-release-'))
const checkout = join(work, 'home', 'hearsay')
const read = (file) => readFileSync(join(checkout, file), 'utf8')
// Without keep-alive: while `run` blocks this process, it cannot notice that the registry closed an idle connection.
const get = (url) => fetch(url, { headers: { connection: 'close' } })
const changesets = () => readdirSync(join(checkout, '.changeset')).filter((file) => /(?<!README)\.md$/.test(file))

await check('a release to a registry on loopback', () =>
  withRegistry(join(work, 'registry'), async (url) => {
    const env = await confinedTo(url, join(work, 'npm'))
    const shell = createPublisher(work, checkout, env)
    await release(url, shell)
    await check('every package is published and tagged with the version in the manual', () =>
      assertVersions(url, shell),
    )
    await check('npm run pack', () => shell('npm run pack'))
    for (const name of CORE)
      await check(`@hearsay/${name}: the README's samples run from the registry`, () => useFromRegistry(name, env))
    await check('@hearsay/node, @hearsay/kv and the commands work together', () => useTogether(env))
    if (values.manual) await checkManual(env)
    await rehearseNextRelease(url, shell)
  }),
)
rmSync(work, { recursive: true, force: true })
finish()

/** @typedef {import('./release-publisher.mjs').Shell} Shell */

function addChangeset() {
  writeFileSync(join(checkout, '.changeset/next.md'), "---\n'@hearsay/node': patch\n---\n\nThe next release.\n")
}

/**
 * Runs the README's commands against a registry that asks for a one-time password.
 *
 * @param {string} url
 * @param {Shell} shell
 */
function followReadme(url, shell) {
  const [, steps] = /^## Publishing$.*?^```sh\n(.*?)^```$/ms.exec(read('README.md'))
  return withOneTimePasswords(url, async (registry) => {
    const started = performance.now()
    const output = await shell(steps.replace(/^npm (login|run release)$/gm, `$& --registry=${registry}`))
    assert.match(output, /Enter OTP/)
    const elapsed = performance.now() - started
    assert.ok(elapsed < RELEASE_LIMIT_MS, `they took ${Math.round(elapsed / 1000)} s`)
  })
}

/**
 * @param {string} url
 * @param {Shell} shell
 */
async function release(url, shell) {
  const refuses = (what, script, message) => check(`${what} is refused`, () => assert.rejects(shell(script), message))
  await refuses('a folder without a repository', 'npm run release', /not a git repository.*git init/)
  if (changesets().length === 0) addChangeset()
  await shell('git init --quiet && git add --all && git commit --quiet --message Import')
  await shell(ADD_REMOTE)

  await check("with pending changesets, the README's commands publish within ten minutes", () =>
    followReadme(url, shell),
  )
  await check('the release leaves the checkout clean', async () =>
    assert.equal(await shell('git status --porcelain'), ''),
  )

  await check("the release commit passes the workflow's format check", () =>
    shell('node_modules/.bin/biome check $(git diff --name-only --diff-filter=d HEAD~)'),
  )

  await refuses('a mistyped flag', 'npm run release -- --dryrun', /The options are --dry-run/)
  await refuses('a registry that is no URL', 'npm run release -- --registry=localhost:4873', /is not a URL/)
  await refuses(
    "a registry that the scope's registry overrides",
    `echo @hearsay:registry=${url} > .npmrc && npm run release --registry=${url.replace('http', 'https')}`,
    /Remove "@hearsay:registry"/,
  )
  await refuses('an uncommitted change', 'rm .npmrc && touch stray && npm run release', /uncommitted.*\n\?\? stray/)
  rmSync(join(checkout, 'stray'))
}

/**
 * @param {string} url
 * @param {Shell} shell
 */
async function rehearseNextRelease(url, shell) {
  addChangeset()
  await shell('node tooling/release/version.mjs --next')
  await check('after a release, the manual has the prerelease version', async () => {
    assert.match(JSON.parse(read('package.json')).version, /-next\.0$/)
    await assertManualVersion(shell)
  })
  await shell('git remote remove origin && git add --all && git commit --quiet --message Changeset')
  await check('a checkout with pending changesets is refused', () =>
    assert.rejects(shell('npm run release'), /changesets are pending.*version-packages/),
  )
  await shell('npm run version-packages && git add --all && git commit --quiet --message Release')
  await check('the next version reaches every page', () => assertManualVersion(shell))
  await check('a dry run lists every package, publishes none, and reports the missing remote', async () => {
    const output = await shell('npm run release -- --dry-run')
    assert.match(output, /warning: no git remote/)
    assert.ok(output.includes(`a release to ${new URL(url).origin}`), "the registry of the user's .npmrc is not used")
    for (const { name, version } of published(checkout)) {
      assert.ok(output.includes(`+ ${name}@${version}`), `${name} is not listed in:\n${output}`)
      assert.equal((await get(`${url}${name}/${version}`)).status, 404)
    }
  })
  await check('the dry run leaves the checkout clean', async () =>
    assert.equal(await shell('git status --porcelain'), ''),
  )
  await shell(ADD_REMOTE)
  await check("without pending changesets, the README's commands publish the committed version", async () => {
    assert.deepEqual(changesets(), [])
    await followReadme(url, (script) => shell(`export CHANGESETS_OUTPUT="$HOME/tags.ndjson"\n${script}`))
    await assertVersions(url, shell)
  })
  await check("the release lists its tags for the workflow's action", () => {
    const events = read('../tags.ndjson')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    assert.deepEqual(
      events
        .filter(({ type }) => type === 'git-tag')
        .map(({ packageName, tag }) => [packageName, tag])
        .sort(),
      published(checkout)
        .map(({ name, version }) => [name, `${name}@${version}`])
        .sort(),
    )
  })
}

/** @param {Shell} shell */
async function assertManualVersion(shell) {
  const stated = await shell("git grep -hoE '[0-9]+[.][0-9]+[.][0-9]+[-.a-z0-9]*[.]tgz' -- '*.md' | sort -u")
  assert.equal(stated, `${JSON.parse(read('package.json')).version}.tgz\n`)
}

/**
 * @param {string} url
 * @param {Shell} shell
 */
async function assertVersions(url, shell) {
  const { version } = JSON.parse(read('package.json'))
  assert.match(version, /^[\d.]+$/)
  await assertManualVersion(shell)
  const tags = (await shell('git --no-pager tag --points-at=HEAD')).split('\n')
  for (const { name } of published(checkout)) {
    const manifest = await (await get(`${url}${name}/latest`)).json()
    assert.equal(`${manifest.name}@${manifest.version}`, `${name}@${version}`)
    assert.equal(manifest.repository?.url, 'git+https://github.com/example/hearsay.git')
    assert.ok(tags.includes(`${name}@${version}`), `${name} has no tag`)
  }
}

/**
 * @param {string} name The name of a package, without the scope.
 * @param {NodeJS.ProcessEnv} env
 */
function useFromRegistry(name, env) {
  const project = join(work, `readme-${name}`)
  followPage(join(checkout, 'packages', name, 'README.md'), project, (command) =>
    run('sh', ['-ec', command], project, env),
  )
  const readme = readFileSync(join(project, 'node_modules/@hearsay', name, 'README.md'), 'utf8')
  assert.match(readme, /\]\(https:\/\/github\.com\/example\/hearsay\/blob\/[0-9a-f]{40}\/docs\//)
  assert.doesNotMatch(readme, /\]\(\.\.?\//)
}

/** @param {NodeJS.ProcessEnv} env */
function useTogether(env) {
  const project = emptyProject(join(work, 'together'))
  run('npm', ['install', '@hearsay/node', '@hearsay/kv', '@hearsay/daemon'], project, env)
  writeFileSync(join(project, 'main.mjs'), program)
  assert.equal(run(process.execPath, ['main.mjs'], project), 'eu\n')
  for (const command of ['hearsay', 'hearsayd']) {
    const output = run(join(project, 'node_modules', '.bin', command), ['--version'], project)
    assert.equal(output.split(' ')[1], JSON.parse(read('package.json')).version)
  }
}

/**
 * Runs each command once. They differ mostly in package names, so the versions of npm take turns.
 *
 * @param {NodeJS.ProcessEnv} env
 */
async function checkManual(env) {
  const installs = manualInstalls().filter(({ source }) => source === 'registry')
  assert.ok(installs.length > 0, 'found no command in the manual that installs from the registry')
  const npms = fetchNpms(work)
  for (const [index, { command, script }] of installs.entries()) {
    const npm = npms[index % npms.length]
    await check(`npm ${npm.version}: ${command}`, () => {
      const project = emptyProject(join(work, `manual-${index}`))
      runInstall(script, npm, project, { ...env, npm_config_prefer_offline: 'true' })
      assertInstalled(command, project)
    })
  }
}
