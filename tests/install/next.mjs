// Production builds of the Next.js samples of docs/frameworks.md. Instrumentation and routes are bundled separately,
// and one route takes its value type from the tarball of @hearsay/kv, so the server holds several copies of our
// classes.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'
import { replaced, sample, samples, writeFiles } from './framework-samples.mjs'
import { assertLeaves, RESPOND } from './shutdown.mjs'

/** The packages that {@link checkNext} needs besides ours. */
export const NEXT_PACKAGES = ['next@16.5.3', 'react@19', 'react-dom@19']

const NEXT = 'node_modules/next/dist/bin/next'
const START = [NEXT, 'start', '--hostname', '127.0.0.1']
const STANDALONE = ['.next/standalone/server.js']
const env = { NEXT_TELEMETRY_DISABLED: '1', HOSTNAME: '127.0.0.1' }

const copiesRoute = `import { KvError, orSet } from '@hearsay/kv'

export async function GET() {
  const { node } = globalThis.cluster
  await node.kv.update('s', orSet, (set) => set.add('x'))
  const error = await node.kv.update('', orSet, (set) => set.add('x')).catch((error) => error)
  return Response.json({
    isSecondCopy: error.constructor !== KvError,
    hasElement: node.kv.get('s', orSet).has('x'),
    isKvError: error instanceof KvError,
  })
}
`

// Closing the connection spares Next.js the wait for its keep-alive timeout, which would race with the deadline.
const delayedRoute = `${RESPOND}

export async function POST(request, { params }) {
  const { route, key } = await params
  return new Response(await respond(globalThis.cluster.visits, route, key), { headers: { connection: 'close' } })
}
`

const greetingPage = `import { connection } from 'next/server'
import { getNode } from '../../cluster.js'

export default async function Page() {
  await connection()
  const node = await getNode()
  return node.request(node.name, 'greet', 'page')
}
`

/** @param {string} folder A project with {@link NEXT_PACKAGES} and our node, kv and sharding packages. */
export async function checkNext(folder) {
  await check('next build starts no node', () =>
    build(folder, 'standalone', {
      ...samples('instrumentation.js', 'start-node.js', 'app/visits/[page]/route.js'),
      'app/route.js': copiesRoute,
      'app/[route]/[key]/route.js': delayedRoute,
    }),
  )
  await check('a standalone Next.js server shares a node between its bundles, and leaves on SIGTERM', () =>
    assertLeaves(folder, STANDALONE, { env, status: 143, whileServing: assertCopiesInteroperate }),
  )
  await check('a standalone Next.js server leaves on SIGTERM although a request is stuck', () =>
    assertLeaves(folder, STANDALONE, { env, hasStuckRequest: true }),
  )

  await check('next build starts no node with the hot reload recipe', () => {
    const start = replaced(sample('start-node.js'), /createNode\(\{.*?\}\)/s, 'getNode()')
    return build(folder, undefined, {
      ...samples('cluster.js'),
      'start-node.js': replaced(start, `{ createNode } from '@hearsay/node'`, `{ getNode } from './cluster.js'`),
      'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>',
      'app/greeting/page.js': greetingPage,
    })
  })
  for (const [signal, status] of Object.entries({ SIGTERM: 143, SIGINT: 130 }))
    await check(`next start finishes a request and leaves on ${signal}`, () =>
      assertLeaves(folder, START, { env, signal, status, whileServing: assertGreets }),
    )
}

/** Builds with three workers while the node's port is taken, so that the build fails if even one starts a node. */
async function build(folder, output, files) {
  const config = `export default ${JSON.stringify({ output, experimental: { cpus: 3 } })}`
  writeFiles(folder, { ...files, 'next.config.mjs': config })
  const occupant = createServer().listen(0, '127.0.0.1')
  await once(occupant, 'listening')
  try {
    run(process.execPath, [NEXT, 'build'], folder, { ...env, GOSSIP_PORT: String(occupant.address().port) })
  } finally {
    occupant.close()
  }
}

async function assertCopiesInteroperate(url) {
  assert.deepEqual(await (await fetch(url)).json(), { isSecondCopy: true, hasElement: true, isKvError: true })
}

async function assertGreets(url) {
  assert.match(await (await fetch(`${url}/greeting`)).text(), /hello page/)
}
