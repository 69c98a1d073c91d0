// A release from end to end: the tarballs are published to a Verdaccio on loopback, and installed from it by name.
// Unlike an install from files, this makes npm resolve the version ranges that our packages declare for each other.
// With `withManual`, the manual's commands that install from the registry are run against it with each supported
// version of npm.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../scripts/free-port.mjs'
import { run } from '../../scripts/packages/run.mjs'
import { check } from './check.mjs'
import { assertInstalled, fetchNpms, manualInstalls, runInstall } from './manual-installs.mjs'

/** Pinned, because later versions of Verdaccio need Node.js 22. */
const VERDACCIO = 'verdaccio@6.8.0'
const START_TIMEOUT_MS = 120_000
const INSTALL = ['install', '--no-audit', '--no-fund', '--loglevel=error']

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

/**
 * Publishes the tarballs, `{ name: path }`, and uses them in an empty project. Everything is written below `folder`.
 */
export async function checkRegistry(folder, tarballs, { withManual }) {
  await check('publish to a local registry, install from it and run', () =>
    withRegistry(join(folder, 'registry'), async (url) => {
      const settings = npmSettings(join(folder, 'npm'), url)
      const npm = (args, cwd) => run('npm', args, cwd, settings)
      for (const tarball of Object.values(tarballs)) npm(['publish', tarball, '--provenance=false'], folder)

      const project = emptyProject(join(folder, 'project'))
      npm([...INSTALL, '@hearsay/node', '@hearsay/kv', '@hearsay/daemon'], project)
      writeFileSync(join(project, 'main.mjs'), program)
      assert.equal(run(process.execPath, ['main.mjs'], project), 'eu\n')

      const { version } = JSON.parse(readFileSync(join(project, 'node_modules/@hearsay/daemon/package.json'), 'utf8'))
      for (const command of ['hearsay', 'hearsayd']) {
        const output = run(join(project, 'node_modules', '.bin', command), ['--version'], project)
        assert.ok(output.includes(version), `${command} --version printed ${output}`)
      }
      if (withManual) await checkManual(join(folder, 'manual'), settings)
    }),
  )
}

async function checkManual(folder, settings) {
  const installs = manualInstalls().filter(({ source }) => source === 'registry')
  assert.ok(installs.length > 0, 'found no command in the manual that installs from the registry')
  for (const npm of fetchNpms(folder))
    await check(`npm ${npm.major}: the manual's ${installs.length} commands that install from the registry`, () => {
      for (const [index, { command, script }] of installs.entries()) {
        const project = emptyProject(join(folder, `project-${npm.major}-${index}`))
        runInstall(script, npm, project, { ...settings, npm_config_prefer_offline: 'true' })
        assertInstalled(command, project)
      }
    })
}

/** Installs and starts Verdaccio in `folder`, calls `use` with its URL, and stops it. */
async function withRegistry(folder, use) {
  run('npm', [...INSTALL, '--ignore-scripts', VERDACCIO], emptyProject(folder))
  const url = `http://127.0.0.1:${await freePort()}/`
  const config = {
    listen: url,
    storage: join(folder, 'storage'),
    web: { enable: false },
    uplinks: { configured: { url: run('npm', ['config', 'get', 'registry'], folder).trim(), timeout: '120s' } },
    packages: {
      // No uplink: a package that was not published here must not be replaced by a released one.
      '@hearsay/*': { access: '$all', publish: '$all' },
      '**': { access: '$all', proxy: 'configured' },
    },
    log: { type: 'stdout', format: 'pretty', level: 'warn' },
  }
  // JSON is valid YAML.
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(config))

  // A pipe could fill up and block the server, since `run` blocks this process.
  const log = join(folder, 'verdaccio.log')
  const output = openSync(log, 'w')
  const server = spawn(process.execPath, ['node_modules/verdaccio/bin/verdaccio', '--config', 'config.yaml'], {
    cwd: folder,
    stdio: ['ignore', output, output],
  })
  closeSync(output)
  const exited = once(server, 'exit')
  try {
    await waitUntilReady(server, url)
    await use(url)
  } catch (error) {
    throw new Error(`${error.message}\nVerdaccio logged:\n${readFileSync(log, 'utf8')}`, { cause: error })
  } finally {
    server.kill('SIGKILL')
    await exited
  }
}

async function waitUntilReady(server, url) {
  const deadline = Date.now() + START_TIMEOUT_MS
  while (server.exitCode === null && server.signalCode === null && Date.now() < deadline) {
    const response = await fetch(`${url}-/ping`, { signal: AbortSignal.timeout(5000) }).catch(() => undefined)
    if (response?.ok) return
    await sleep(100)
  }
  throw new Error('Verdaccio did not start')
}

/** Environment variables that make npm use `url` only, without the user's credentials and cache. */
function npmSettings(folder, url) {
  mkdirSync(folder)
  const userConfig = join(folder, 'npmrc')
  // npm refuses to publish without a token, even where the registry needs none.
  writeFileSync(userConfig, `@hearsay:registry=${url}\n${url.replace('http:', '')}:_authToken=anonymous\n`)
  const settings = {
    npm_config_registry: url,
    'npm_config_@hearsay:registry': url,
    npm_config_userconfig: userConfig,
    npm_config_cache: join(folder, 'cache'),
    npm_config_noproxy: '127.0.0.1',
    npm_config_update_notifier: 'false',
  }
  // npm reads these names in any case, so an inherited spelling could win and publish to another registry.
  const inherited = Object.keys(process.env).filter((name) => name.toLowerCase() in settings)
  return { ...Object.fromEntries(inherited.map((name) => [name, undefined])), ...settings }
}

function emptyProject(folder) {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{"private":true}')
  return folder
}
