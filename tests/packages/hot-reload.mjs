// Runs the hot reload recipe of docs/install.md under the development servers of Vite and Next.js.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../scripts/free-port.mjs'
import { root } from '../../scripts/lock.mjs'
import { run } from '../../scripts/packages/run.mjs'
import { check } from '../kit/reports/check.mjs'
import { firstResponse } from './next.mjs'

const RELOAD_TIMEOUT_MS = 60_000

const route = `import { node } from '../cluster.js'

export async function GET() {
  const greeting = await node.request(node.name, 'greet', 'you')
  await node.topic('news').publish('news after ' + greeting)
  return new Response(greeting)
}
`

const viteConfig = `const configureServer = (server) =>
  void server.middlewares.use((_, response, next) =>
    server.ssrLoadModule('/app/route.js').then(async ({ GET }) => response.end(await (await GET()).text())).catch(next),
  )

export default { plugins: [{ name: 'route', configureServer }] }
`

const servers = {
  Vite: ['node_modules/vite/bin/vite.js', '--host'],
  'Next.js': ['node_modules/next/dist/bin/next', 'dev', '--hostname'],
}

/** @param {string} folder The project of `checkNext`. */
export async function checkHotReload(folder) {
  for (const [name, command] of Object.entries(servers))
    await check(`the hot reload recipe works with ${name}`, () => {
      if (name === 'Vite') run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', 'vite@8'], folder)
      rmSync(join(folder, 'instrumentation.js'), { force: true })
      writeFileSync(join(folder, 'app/route.js'), route)
      writeFileSync(join(folder, 'vite.config.mjs'), viteConfig)
      return reloadTwice(folder, command)
    })
}

/**
 * @param {string} folder
 * @param {string[]} command
 */
async function reloadTwice(folder, command) {
  const [recipe] = /^\/\/ cluster\.js$.*?(?=^```)/ms.exec(readFileSync(join(root, 'docs/install.md'), 'utf8'))
  const onLoopback = recipe.replace(
    'createNode()',
    `createNode({ bindAddress: '127.0.0.1', bindPort: ${await freePort()} })`,
  )
  const port = await freePort()
  const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1' }
  const server = spawn(process.execPath, [...command, '127.0.0.1', '--port', String(port)], { cwd: folder, env })
  const ended = once(server, 'close')
  let output = ''
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (chunk) => (output += chunk))
  try {
    for (const word of ['hello', 'welcome', 'goodbye']) {
      writeFileSync(join(folder, 'cluster.js'), onLoopback.replace('hello', word))
      const untilMs = Date.now() + RELOAD_TIMEOUT_MS
      do {
        assert.ok(Date.now() < untilMs, `the handler was not replaced:\n${output}`)
        await sleep(200)
      } while ((await (await firstResponse(`http://127.0.0.1:${port}/`)).text()) !== `${word} you`)
    }
  } finally {
    server.kill()
    await ended
  }
  assert.doesNotMatch(output, /ADDRESS_IN_USE|HANDLER_EXISTS/)
  assert.equal(output.match(/news after goodbye/g)?.length, 1, `expected one subscription:\n${output}`)
}
