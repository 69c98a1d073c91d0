// Runs the hot reload recipe of docs/frameworks.md under the development servers of Vite and Next.js.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { sample } from './framework-samples.mjs'
import { firstResponse } from './shutdown.mjs'

const RELOAD_TIMEOUT_MS = 60_000

const route = `import { getNode } from '../cluster.js'

export async function GET() {
  const node = await getNode()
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
  const recipe = sample('cluster.js')
  const port = await freePort()
  const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', GOSSIP_PORT: String(await freePort()) }
  const server = spawn(process.execPath, [...command, '127.0.0.1', '--port', String(port)], { cwd: folder, env })
  const ended = once(server, 'close')
  let output = ''
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (chunk) => (output += chunk))
  try {
    for (const word of ['hello', 'welcome', 'goodbye']) {
      writeFileSync(join(folder, 'cluster.js'), recipe.replace('hello', word))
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
