// Follows the release steps of CONTRIBUTING.md in a clone of HEAD, against a registry on loopback, and uses what they
// publish. Ends with "N passed, N failed".
//
//   node tests/packages/release.mjs
//   node tests/packages/release.mjs --manual      also runs the manual's commands that install from the registry;
//                                                 npm 12 needs Node.js 22.22 or newer

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../../scripts/lock.mjs'
import { published } from '../../scripts/packages/published.mjs'
import { run } from '../../scripts/packages/run.mjs'
import { check, finish } from '../kit/reports/check.mjs'
import { assertInstalled, fetchNpms, manualInstalls, runInstall } from './manual-installs.mjs'
import { confinedTo, emptyProject, withRegistry } from './registry.mjs'
import { writeReadmePrograms } from './stranger.mjs'

const CORE_PACKAGES = ['wire', 'transport', 'membership', 'kv', 'ring'].map((name) => `@hearsay/${name}`)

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
const clone = join(work, 'clone')
const read = (file) => readFileSync(join(clone, file), 'utf8')
// Without keep-alive: while `run` blocks this process, it cannot notice that the registry closed an idle connection.
const get = (url) => fetch(url, { headers: { connection: 'close' } })
const changesets = () => readdirSync(join(clone, '.changeset')).filter((file) => /(?<!README)\.md$/.test(file))

await check('a release to a registry on loopback', () =>
  withRegistry(join(work, 'registry'), async (url) => {
    const identity = ['--config=user.name=test', '--config=user.email=test@localhost']
    run('git', ['clone', '--quiet', '--no-tags', ...identity, root, clone], work)
    run('git', ['remote', 'remove', 'origin'], clone)
    const env = await confinedTo(url, join(work, 'npm'))
    for (const manager of ['npm', 'pnpm'])
      for (const key of ['registry', '@hearsay:registry'])
        assert.equal(run(manager, ['config', 'get', key], clone, env).trim(), url)

    await release(url, env)
    await check('every package is published and tagged with the version in the manual', () => assertVersions(url))
    for (const name of CORE_PACKAGES)
      await check(`${name} installs alone, and its README's samples run`, () => useAlone(name, env))
    await check('@hearsay/node, @hearsay/kv and the commands work together', () => useTogether(env))
    if (values.manual) await checkManual(env)
  }),
)
rmSync(work, { recursive: true, force: true })
finish()

/**
 * @param {string} url
 * @param {NodeJS.ProcessEnv} env
 */
async function release(url, env) {
  // `run` would put this checkout's tools on the PATH, which a fresh clone does not have.
  const shell = (script) => run('sh', ['-ec', script], clone, { ...env, PATH: process.env.PATH, GITHUB_REPOSITORY: '' })
  await check('a checkout with uncommitted changes is refused', () =>
    assert.throws(() => shell('touch stray && npm run release'), /uncommitted changes.*\n\?\? stray/),
  )
  rmSync(join(clone, 'stray'))
  if (!existsSync(join(clone, 'apps/node/CHANGELOG.md')))
    await check('the first release has one changeset', () => assert.deepEqual(changesets(), ['first-release.md']))
  if (changesets().length === 0)
    writeFileSync(join(clone, '.changeset/next.md'), "---\n'@hearsay/node': patch\n---\n\nThe next release.\n")

  shell('git add --all && git commit --quiet --allow-empty --message Changeset')
  await check('a checkout with pending changesets is refused', () =>
    assert.throws(() => shell('npm run release'), /changesets are pending.*version-packages/),
  )
  await check('a dry run lists every package, publishes none, and reports the missing remote', async () => {
    const output = shell('npm run release -- --dry-run 2>&1')
    assert.match(output, /warning: no git remote/)
    for (const { name } of published(clone)) {
      assert.ok(output.includes(`+ ${name}@`), `${name} is not listed in:\n${output}`)
      assert.equal((await get(`${url}${name}`)).status, 404)
    }
  })

  const [, steps] = /^### Releasing by hand$.*?^```sh\n(.*?)^```$/ms.exec(read('CONTRIBUTING.md'))
  // The steps only read the remote's URL.
  shell('git remote add origin git@github.com:example/hearsay.git')
  shell(steps)
  await check('the release leaves the checkout clean', () => assert.equal(shell('git status --porcelain'), ''))
}

/** @param {string} url */
async function assertVersions(url) {
  const { version } = JSON.parse(read('package.json'))
  const stated = run('git', ['grep', '-hoE', '[0-9]+\\.[0-9]+\\.[0-9]+\\.tgz', '--', '*.md'], clone)
  assert.deepEqual(new Set(stated.trim().split('\n')), new Set([`${version}.tgz`]))
  const tags = run('git', ['tag', '--points-at=HEAD'], clone).split('\n')
  for (const { name } of published(clone)) {
    const manifest = await (await get(`${url}${name}/latest`)).json()
    assert.equal(`${manifest.name}@${manifest.version}`, `${name}@${version}`)
    assert.equal(manifest.repository?.url, 'git+https://github.com/example/hearsay.git')
    assert.ok(tags.includes(`${name}@${version}`), `${name} has no tag`)
  }
}

/**
 * @param {string} name
 * @param {NodeJS.ProcessEnv} env
 */
function useAlone(name, env) {
  const project = emptyProject(join(work, name))
  run('npm', ['install', name], project, env)
  const readme = readFileSync(join(project, 'node_modules', name, 'README.md'), 'utf8')
  assert.match(readme, /\]\(https:\/\/github\.com\/example\/hearsay\/blob\/[0-9a-f]{40}\/docs\//)
  assert.doesNotMatch(readme, /\]\(\.\.?\//)
  const programs = writeReadmePrograms(project, [{ name, folder: join(project, 'node_modules', name) }])
  assert.ok(programs.length > 0, 'the published README has no sample')
  for (const each of programs) {
    run('esbuild', [`${each}.mts`, `--outfile=${each}.mjs`, '--target=node20'], project)
    run(process.execPath, [`${each}.mjs`], project)
  }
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
    await check(`npm ${npm.major}: ${command}`, () => {
      const project = emptyProject(join(work, `manual-${index}`))
      runInstall(script, npm, project, { ...env, npm_config_prefer_offline: 'true' })
      assertInstalled(command, project)
    })
  }
}
