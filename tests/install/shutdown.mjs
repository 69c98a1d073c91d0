// Stops a web server as a deploy does, while a second member in this process watches. The server hosts the sharded
// state `visits`, and has three POST routes:
//
// - /visits/KEY counts a visit, and responds with the count.
// - /slow/MS prints "slow request", and does the same for the key MS after that many milliseconds.
// - /stuck/KEY prints "stuck request", and never responds.

import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { Processes } from '@hearsay/test-kit/runtimes/runtimes-process.mjs'

const START_TIMEOUT_MS = 60_000
const KEYS = Array.from({ length: 100 }, (_, index) => `page-${index}`)

/** The source code of a function that implements the three routes. */
export const RESPOND = `async function respond(visits, route, key) {
  if (route !== 'visits') console.log(route + ' request')
  if (route === 'slow') await new Promise((resolve) => setTimeout(resolve, Number(key)))
  if (route === 'stuck') await new Promise(() => {})
  return String(await visits.for(key).add())
}`

/**
 * Starts `node ...args` in `folder` and sends it `signal`. Throws unless it finishes a running request, leaves, hands
 * over every count, and exits.
 *
 * @param {string} folder
 * @param {string[]} args
 * @param {object} [options]
 * @param {NodeJS.Signals} [options.signal]
 * @param {number} [options.slowMs] The duration of the running request. A premature `leave()` takes 2 to 3 s.
 * @param {boolean} [options.hasStuckRequest] Keeps a request open, so that only the sample's deadline ends the wait.
 * @param {boolean} [options.endsKeepAlive] Whether the running request's response must have `Connection: close`.
 * @param {number | null} [options.status] The expected exit status, or null if the server raises the signal again.
 * @param {Record<string, string>} [options.env] With `CLUSTER_KEY`, the second member uses that key too.
 * @param {(url: string) => Promise<void>} [options.whileServing] More checks, which run before the signal.
 */
export async function assertLeaves(folder, args, options = {}) {
  const { signal = 'SIGTERM', slowMs = 3500, hasStuckRequest = false, status = 0, env = {}, whileServing } = options
  const { peer, visits } = await startPeer(folder, env.CLUSTER_KEY)
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const post = (path) => fetch(url + path, { method: 'POST' }).then((response) => response.text(), String)
  await Processes.during(folder, async (processes) => {
    const server = processes.start([process.execPath, ...args], { ...env, PORT: String(port), SEED: peer.address })
    await firstResponse(`${url}/visits/first`).catch(() => assert.fail(`the server did not start\n${server.output}`))
    await whileServing?.(url)
    for (const key of KEYS) assert.equal(await post(`/visits/${key}`), '1', server.output)

    if (hasStuckRequest) {
      void post('/stuck/never')
      await server.until(() => server.stdout.includes('stuck request'))
    }
    let connection
    const running = fetch(`${url}/slow/${slowMs}`, { method: 'POST' }).then((response) => {
      connection = response.headers.get('connection')
      return response.text()
    }, String)
    await server.until(() => server.stdout.includes('slow request'))
    void server.stop(signal)
    const exitStatus = await server.exited()

    assert.equal(await running, '1', `the running request failed\n${server.output}`)
    if (options.endsKeepAlive) assert.equal(connection, 'close')
    const statuses = peer.members().flatMap((member) => (member.isSelf ? [] : [member.status]))
    assert.deepEqual(statuses, ['left'])
    const counts = await Promise.all([...KEYS, String(slowMs)].map((key) => visits.for(key).add()))
    const lost = counts.filter((count) => count !== 2).length
    assert.equal(lost, 0, `${lost} of ${counts.length} acknowledged calls were lost`)
    assert.equal(exitStatus, status, `the exit status is ${exitStatus}\n${server.output}`)
  }).finally(() => peer.close())
}

async function startPeer(folder, key) {
  const require = createRequire(join(folder, 'package.json'))
  const encryptionKeys = key && [Buffer.from(key, 'base64')]
  // The peer stops last, and would warn that no host takes over its keys.
  const options = { bindAddress: '127.0.0.1', bindPort: 0, encryptionKeys, logger: false }
  const peer = await require('@hearsay/node').createNode(options)
  const visits = await require('@hearsay/sharding').shardedState(peer, 'visits', {
    load: () => ({ count: 0 }),
    methods: { add: (page) => ++page.count },
  })
  return { peer, visits }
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
