// A Next.js production build, with the node created in instrumentation.js and used in a route. The two are bundled
// separately, and the route takes its value type from the tarball of @hearsay/kv, so the server holds several copies of
// our classes.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../scripts/free-port.mjs'
import { run } from '../../scripts/packages/run.mjs'

const instrumentation = `export async function register() {
  if (process.env.NEXT_RUNTIME === 'nodejs') {
    const { createNode, KvError } = await import('@hearsay/node')
    globalThis.hearsay = { node: await createNode({ bindAddress: '127.0.0.1', bindPort: 0 }), KvError }
  }
}
`

const route = `import { KvError, orSet } from '@hearsay/kv'

export const dynamic = 'force-dynamic'

export async function GET() {
  const { node } = globalThis.hearsay
  await node.kv.update('s', orSet, (set) => set.add('x'))
  const error = await node.kv.update('', orSet, (set) => set.add('x')).catch((error) => error)
  return Response.json({
    isSecondCopy: KvError !== globalThis.hearsay.KvError,
    hasElement: node.kv.get('s', orSet).has('x'),
    isKvError: error instanceof KvError,
  })
}
`

const START_TIMEOUT_MS = 60_000

/**
 * Builds, starts and queries the application in the empty project `folder`. `tarballs` are those of the node and kv
 * packages.
 */
export async function checkNext(folder, tarballs) {
  const env = { NEXT_TELEMETRY_DISABLED: '1' }
  const packages = ['next@16.5.3', 'react@19', 'react-dom@19', ...tarballs]
  run('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error', ...packages], folder)
  mkdirSync(join(folder, 'app'))
  writeFileSync(join(folder, 'instrumentation.js'), instrumentation)
  writeFileSync(join(folder, 'app', 'route.js'), route)
  const next = join(folder, 'node_modules/next/dist/bin/next')
  run(process.execPath, [next, 'build'], folder, env)

  const port = await freePort()
  const server = spawn(process.execPath, [next, 'start', '--hostname', '127.0.0.1', '--port', String(port)], {
    cwd: folder,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const ended = once(server, 'exit')
  try {
    const response = await firstResponse(`http://127.0.0.1:${port}/`)
    assert.equal(response.status, 200)
    assert.deepEqual(await response.json(), { isSecondCopy: true, hasElement: true, isKvError: true })
  } finally {
    server.kill('SIGKILL')
    await ended
  }
}

/** Connections are refused until the server listens. */
export async function firstResponse(url) {
  const signal = AbortSignal.timeout(START_TIMEOUT_MS)
  for (;;) {
    try {
      return await fetch(url, { signal })
    } catch (error) {
      if (error.cause?.code !== 'ECONNREFUSED') throw error
      await sleep(200)
    }
  }
}
