// A Verdaccio on loopback, and the environment that confines npm and pnpm to it.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'

const VERDACCIO = 'verdaccio@6.10.4'
const START_TIMEOUT_MS = 120_000
const INSTALL = ['install', '--no-audit', '--no-fund', '--loglevel=error']

/** Installs and starts Verdaccio in `folder`, calls `use` with its URL, and stops it. */
export async function withRegistry(folder, use) {
  run('npm', [...INSTALL, '--ignore-scripts', VERDACCIO], emptyProject(folder))
  const url = `http://127.0.0.1:${await freePort()}/`
  const config = {
    listen: url,
    storage: join(folder, 'storage'),
    auth: { htpasswd: { file: join(folder, 'htpasswd') } },
    web: { enable: false },
    uplinks: { configured: { url: run('npm', ['config', 'get', 'registry'], folder).trim(), timeout: '120s' } },
    packages: {
      // No uplink: a package that was not published here must not be replaced by a released one.
      '@hearsay/*': { access: '$all', publish: '$all' },
      // Verdaccio only reads from an uplink.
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

/**
 * Returns environment variables with which npm and pnpm reach only `url`, without the user's settings and credentials.
 */
export async function confinedTo(url, folder) {
  mkdirSync(folder)
  const userConfig = join(folder, 'npmrc')
  // npm refuses to publish without a token, even where the registry needs none.
  writeFileSync(userConfig, `@hearsay:registry=${url}\n${url.replace('http:', '')}:_authToken=anonymous\n`)
  // Nothing listens here, so a request to any other host fails, even if a manifest names its own registry.
  const closedProxy = `http://127.0.0.1:${await freePort()}/`
  const inherited = Object.keys(process.env).filter((name) => /^(p?npm|github|actions)_|_(proxy|token)$/i.test(name))
  return {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    XDG_CONFIG_HOME: folder,
    npm_config_registry: url,
    npm_config_userconfig: userConfig,
    npm_config_globalconfig: join(folder, 'no-global-config'),
    npm_config_cache: join(folder, 'cache'),
    npm_config_proxy: closedProxy,
    npm_config_https_proxy: closedProxy,
    npm_config_noproxy: '127.0.0.1',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  }
}

/** Creates a project without dependencies, and returns its folder. */
export function emptyProject(folder) {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{"private":true}')
  return folder
}
