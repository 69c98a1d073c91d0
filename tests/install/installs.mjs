// Tests the installation methods of docs/install.md: each package manager, from a temporary git repository and from
// tarballs, and each runtime, framework and test runner that the manual names. These tools are downloaded from the
// registry. The npm commands are read from the manual and run with the supported npm versions; release.mjs runs those
// that need a registry. Ends with "N passed, N failed".

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { published } from '@hearsay/release/published.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { check, finish } from '@hearsay/test-kit/reports/check.mjs'
import { checkFrameworks, FRAMEWORK_PACKAGES } from './frameworks.mjs'
import { checkHotReload } from './hot-reload.mjs'
import { assertInstalled, fetchNpms, manualInstalls, runInstall } from './manual-installs.mjs'
import { checkNext, NEXT_PACKAGES } from './next.mjs'
import { checkPrometheusClients, PROMETHEUS_CLIENTS } from './prometheus-clients.mjs'
import { checkTracing } from './tracing.mjs'

/** The branches to install besides those in the manual. All branches are written in the same way. */
const SAMPLED_BRANCHES = ['@hearsay/ring', '@hearsay/daemon']

/** A program in which two members on loopback join, exchange a request and replicate a value. */
const cluster = `import { createNode, orSet } from '@hearsay/node'

const options = { bindAddress: '127.0.0.1', bindPort: 0 }
const one = await createNode({ name: 'one', ...options })
const two = await createNode({ name: 'two', join: [one.address], requireJoin: true, ...options })
two.handle('greet', (name) => 'hello ' + name)
const answer = await one.request('two', 'greet', 'one')
await one.kv.update('regions', orSet, (regions) => regions.add('eu'))
while (!two.kv.get('regions', orSet)?.has('eu')) await new Promise((resolve) => setTimeout(resolve, 20))
await two.leave()
await one.leave()
console.log(answer)
`

/** A CommonJS program in TypeScript that passes a possibly undefined option, and passes a node to another package. */
const typed = `import { createAdmin } from '@hearsay/admin'
import { createNode, memoryNetwork } from '@hearsay/node'
void createNode({ name: process.env.NAME, transport: memoryNetwork() }).then((node) => {
  createAdmin(node, { apiToken: 'unused' })
  return node.close()
})
`

const test = (load) => `test('a node starts', async () => {
  const { createNode, memoryNetwork } = ${load}
  const node = await createNode({ name: 'one', transport: memoryNetwork() })
  expect(node.members()).toHaveLength(1)
  await node.close()
})
`

const work = mkdtempSync(join(tmpdir(), 'hearsay-installs-'))
// Everything is built once, in a clone of HEAD, so that other suites can use this checkout meanwhile.
const checkout = join(work, 'checkout')
try {
  const tools = join(work, 'tools')
  const tool = (name) => join(tools, 'node_modules', '.bin', name)
  const yarn1 = [process.execPath, join(tools, 'node_modules/yarn/bin/yarn.js')]
  const yarn4 = [process.execPath, join(tools, 'node_modules/@yarnpkg/cli-dist/bin/yarn.js')]
  await check('fetch package managers, runtimes and Jest', () =>
    npmInstall(project('tools'), ['pnpm', 'yarn@1', '@yarnpkg/cli-dist', 'bun', 'deno', 'jest']),
  )

  const repository = join(work, 'hearsay.git')
  await check('npm run pack works in a new checkout', () => {
    run('git', ['clone', '--quiet', '--bare', '--depth=1', pathToFileURL(root).href, repository], work)
    // Yarn 1 needs a default branch, which the clone of a detached HEAD lacks.
    run('git', ['update-ref', 'refs/heads/main', 'HEAD'], repository)
    run('git', ['symbolic-ref', 'HEAD', 'refs/heads/main'], repository)
    run('git', ['clone', '--quiet', pathToFileURL(repository).href, checkout], work)
    run(process.execPath, ['tooling/bootstrap/run.mjs', 'install'], checkout)
    const seconds = runInstall('npm run pack', process.env, checkout)
    console.log(`     npm run pack took ${seconds.toFixed(0)} s of CPU`)
  })
  await check('write the branch of packages', () =>
    run(process.execPath, ['tooling/release/pack.mjs', '--branch', 'packed', '--repository', repository], checkout),
  )
  const sources = `git+${pathToFileURL(repository).href}`
  const url = `${sources}#packed`
  // The flag that pnpm requires before it builds a git dependency.
  const approved = `--allow-build=@hearsay/node@${sources}#${run('git', ['rev-parse', 'HEAD'], repository).trim()}`
  const managers = {
    'pnpm, from the sources,': ['pnpm', 'add', approved, sources],
    pnpm: ['pnpm', 'add', url],
    'the newest pnpm': [tool('pnpm'), 'add', url],
    yarn: [...yarn1, 'add', url],
    bun: [tool('bun'), 'add', url],
  }
  for (const [name, [file, ...args]] of Object.entries(managers))
    await check(`${name} installs from a git URL`, () => {
      const folder = project(name.replace(/\W/g, ''))
      run(file, args, folder, { YARN_CACHE_FOLDER: join(work, 'yarn') })
      worksWithCommands(folder)
    })
  await checkTracing(join(work, 'pnpm', 'traced'), 'from a git URL with pnpm')

  for (const { name, version } of published(root).filter((each) => SAMPLED_BRANCHES.includes(each.name)))
    await check(`${name} installs alone from its branch`, () => {
      const shortName = name.split('/')[1]
      const folder = project(`branch-${shortName}`)
      npmInstall(folder, ['--allow-git=root', `${url}-${shortName}`])
      const installed = JSON.parse(readFileSync(join(folder, 'node_modules', name, 'package.json'), 'utf8'))
      if (installed.version !== version) throw new Error(`its version is ${installed.version}, not ${version}`)
      run(process.execPath, ['--input-type=module', '--eval', `import '${name}'`], folder)
    })

  await check('Yarn 4 installs from a git URL', () =>
    // Yarn 4 rejects file URLs, so the repository is served over the git protocol.
    whileServed(work, (server) => {
      const folder = project('yarn4')
      writeFileSync(join(folder, 'yarn.lock'), '')
      const yarn = (...args) =>
        run(yarn4[0], [yarn4[1], ...args], folder, { YARN_GLOBAL_FOLDER: join(work, 'yarn4-cache') })
      yarn('config', 'set', 'approvedGitRepositories', '--json', JSON.stringify([`${server}/hearsay.git`]))
      yarn('add', `@hearsay/node@${server}/hearsay.git#packed`)
      yarn('node', 'cluster.mjs')
      yarn('hearsayd', '-version')
    }),
  )

  const packed = join(checkout, 'packed')
  const user = project('user')
  await check('npm run pack: packages that npm installs', () => {
    const tarballs = readdirSync(packed).filter((name) => /hearsay-(admin|daemon|node)-/.test(name))
    npmInstall(
      user,
      tarballs.map((name) => join(packed, name)),
    )
    works(user)
    run(join(user, 'node_modules', '.bin', 'hearsayd'), ['-version'], user)
  })
  await checkManual(sources, user)
  await check('fetch the frameworks', () => {
    const ours = readdirSync(packed)
      .filter((name) => /hearsay-(admin|http|kv|lease|node|sharding|socket\.io-adapter)-/.test(name))
      .map((name) => join(packed, name))
    npmInstall(project('frameworks'), [...FRAMEWORK_PACKAGES, ...PROMETHEUS_CLIENTS, ...ours])
    npmInstall(project('next'), [...NEXT_PACKAGES, ...ours])
  })
  await checkFrameworks(join(work, 'frameworks'))
  await checkPrometheusClients(join(work, 'frameworks'))
  await checkNext(join(work, 'next'))
  await checkHotReload(join(work, 'next'))
  await check('npm pack in the folder of a package', () => {
    const source = join(checkout, 'apps', 'node')
    const folder = project('one')
    run('npm', ['pack', '--pack-destination', folder], source)
    npmInstall(
      folder,
      readdirSync(folder)
        .filter((name) => name.endsWith('.tgz'))
        .map((name) => `./${name}`),
    )
    works(folder)
    const changed = run('git', ['status', '--porcelain'], checkout)
    if (changed !== '') throw new Error(`npm pack left changes behind:\n${changed}`)
  })

  await check('CommonJS in TypeScript requires it, and takes options that are undefined', () => {
    writeFileSync(join(user, 'typed.cts'), typed)
    const types = ['--typeRoots', join(root, 'node_modules/@types'), '--types', 'node', '--skipLibCheck']
    const options = ['--module', 'nodenext', '--target', 'es2023', '--strict', '--exactOptionalPropertyTypes', ...types]
    run(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), ...options, 'typed.cts'], user)
    run(process.execPath, ['typed.cjs'], user)
  })

  await check('Bun runs it', () => run(tool('bun'), ['cluster.mjs'], user))
  await check('Deno runs it', () => run(tool('deno'), ['run', '--allow-all', 'cluster.mjs'], user))
  const jest = (file, load) => {
    writeFileSync(join(user, file), test(load))
    run(
      process.execPath,
      ['--experimental-vm-modules', join(tools, 'node_modules/jest/bin/jest.js'), '--rootDir', user, file],
      user,
    )
  }
  await check('Jest imports it', () => jest('import.test.js', `await import('@hearsay/node')`))
  await check('Jest requires it', () => jest('require.test.js', `require('@hearsay/node')`))
} finally {
  rmSync(work, { recursive: true, force: true })
}
finish()

/** Runs the manual's commands that install from git or from a tarball. `sources` replaces the URL of the repository. */
async function checkManual(sources, packedUser) {
  const installs = manualInstalls().filter(({ source }) => source !== 'registry')
  const isFromSources = ({ command }) => /hearsay\.git"?$/.test(command)
  const formOf = ({ source, command }) => `${source} ${command.match(/ --\S+/g)}`
  let npms = []
  await check('find the commands of the manual, and fetch each version of npm', () => {
    assert.ok(installs.some(isFromSources), 'found no command that installs from the sources')
    npms = fetchNpms(join(work, 'npms'))
  })
  for (const npm of npms)
    for (const [index, install] of installs.entries()) {
      const folder = project(`npm-${npm.version}-${index}`)
      const isNewest = npm === npms.at(-1)
      // The versions of npm take turns with the tarball commands that differ from an earlier one only in their
      // packages.
      const isRepeated = install !== installs.find((other) => formOf(other) === formOf(install))
      if (install.source === 'tarball' && isRepeated && npm !== npms[index % npms.length]) continue
      const isMeasured = isNewest && install === installs.find(isFromSources)
      const script = install.script
        .replaceAll('git+https://github.com/OWNER/hearsay.git', sources)
        .replace(' ./hearsay-', ' /path/to/hearsay/packed/hearsay-')
        .replaceAll('/path/to/hearsay', checkout)
      await check(`npm ${npm.version}: ${install.command}`, () => {
        const seconds = runInstall(script, npm, folder)
        assertInstalled(install.command, folder)
        if (/hearsay\.git(#packed)?"?$/.test(install.command)) {
          worksWithCommands(folder)
          assertLockedVersion(folder)
        }
        if (isMeasured) {
          console.log(`     the install from the sources took ${seconds.toFixed(0)} s of CPU`)
          // The clone is built with fewer dependencies than a checkout, and a missing one would silently turn types
          // into `any`.
          const [built, expected] = [folder, packedUser].map(declarationsOfNode)
          for (const [file, code] of expected) assert.equal(built.get(file), code, `${file} differs from the tarball's`)
        }
        // Only the newest npm needs permission again in later commands.
        if (isNewest && script.includes('.npmrc')) {
          runInstall('npm ci', npm, folder)
          assertInstalled(install.command, folder)
        }
      })
      if (isNewest && install.command.endsWith('#packed"'))
        await checkTracing(join(folder, 'traced'), 'from a git URL with npm')
    }
}

/** The declaration files of the installed `@hearsay/node`, by path. */
function declarationsOfNode(folder) {
  const installed = join(folder, 'node_modules/@hearsay/node')
  const files = readdirSync(installed, { recursive: true }).filter((file) => /^bundled.*\.d\.ts$/.test(file))
  return new Map(files.map((file) => [file, readFileSync(join(installed, file), 'utf8')]))
}

/** npm takes the version for its lockfile from the manifest of the repository, before anything is built. */
function assertLockedVersion(folder) {
  const { packages } = JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8'))
  const { version } = published(root).find((each) => each.name === '@hearsay/node')
  assert.equal(packages['node_modules/@hearsay/node'].version, version)
}

/** Creates an empty user project. */
function project(name) {
  const folder = join(work, name)
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), '{"name":"user","private":true}')
  writeFileSync(join(folder, 'cluster.mjs'), cluster)
  return folder
}

/** Serves the repositories in a folder on loopback. */
async function whileServed(folder, use) {
  const port = await freePort()
  const server = spawn('git', [
    'daemon',
    '--verbose',
    '--export-all',
    '--listen=127.0.0.1',
    `--port=${port}`,
    `--base-path=${folder}`,
  ])
  const ended = once(server, 'close')
  try {
    // With --verbose, git daemon writes to stderr once it is listening.
    await Promise.race([once(server.stderr, 'data'), ended])
    await use(`git://127.0.0.1:${port}`)
  } finally {
    server.kill()
    await ended
  }
}

function npmInstall(folder, packages) {
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', ...packages], folder)
}

function worksWithCommands(folder) {
  works(folder)
  for (const command of ['hearsay', 'hearsayd'])
    run(join(folder, 'node_modules', '.bin', command), ['--version'], folder)
}

function works(folder) {
  const said = run(process.execPath, ['cluster.mjs'], folder)
  if (said !== 'hello one\n') throw new Error(`the program said ${said}`)
}
