/** Stands in for a deployment platform: keeps three replicas running behind a load balancer. */
import { fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'

// The replicas inherit one token, so that the live page stays signed in during a deploy.
const adminToken = randomUUID()
process.env.ADMIN_TOKEN = adminToken

/** @typedef {{ url: string, livePage: string, gossip: string, isOutdated?: true, stop(): Promise<void> }} Replica */

const REPLICA_COUNT = 3

const { values } = parseArgs({
  options: {
    http: { type: 'string', default: '3000' },
    data: { type: 'string', default: join(import.meta.dirname, '../data') },
    'rate-limit': { type: 'string', default: '20' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log('start [--http PORT] [--data DIRECTORY] [--rate-limit POSTS]')
  process.exit(0)
}

/** @type {Set<Replica>} The replicas that receive connections, oldest first. */
const replicas = new Set()
let startCount = 0
let connectionCount = 0
let isStopping = false
for (const signal of ['SIGINT', 'SIGTERM'])
  process.on(signal, () => {
    isStopping = true
  })

const chat = await proxy(Number(values.http), () => [...replicas][connectionCount++ % replicas.size]?.url)
const livePage = await proxy(0, () => [...replicas][0]?.livePage)
while (!isStopping && replicas.size < REPLICA_COUNT) await startReplica()
if (!isStopping) {
  console.log(
    `\nChat:      ${chat}\nLive page: ${livePage}/?token=${adminToken}\nDatabase:  ${process.env.DATABASE_URL ? 'PostgreSQL' : values.data}`,
  )
  console.log('Press Enter for a rolling deploy, or kill -9 a replica. Ctrl-C stops everything.\n')
}
createInterface({ input: process.stdin }).on('line', () => {
  for (const replica of replicas) replica.isOutdated = true
})

while (!isStopping) {
  const [oldest] = replicas
  if (replicas.size > REPLICA_COUNT) await oldest?.stop()
  else if (replicas.size < REPLICA_COUNT || oldest?.isOutdated) await startReplica()
  else await sleep(100)
}
await Promise.all([...replicas].map((replica) => replica.stop()))
process.exit()

async function startReplica() {
  const name = `replica-${++startCount}`
  const seeds = [...replicas].map(({ gossip }) => `--join=${gossip}`)
  const flags = [`--name=${name}`, `--data=${values.data}`, `--rate-limit=${values['rate-limit']}`, ...seeds]
  const child = fork(join(import.meta.dirname, 'server.js'), flags, { stdio: ['ignore', 'pipe', 'inherit', 'ipc'] })
  const exited = once(child, 'exit').then(([code, signal]) => console.log(`${name} exited with ${signal ?? code}`))
  const lines = createInterface({ input: /** @type {import('node:stream').Readable} */ (child.stdout) })
  const ready = await Promise.race([once(lines, 'line'), exited])
  if (!ready) {
    if (seeds.length === 0 && !isStopping) fail(`${name} did not start. Check the flags and DATABASE_URL.`)
    return sleep(1000)
  }
  /** @type {Replica} */
  const replica = {
    ...JSON.parse(ready[0]),
    stop() {
      replicas.delete(replica)
      // Stands in for SIGTERM, which on Windows ends a process without running its handlers.
      if (child.connected) child.disconnect()
      return exited
    },
  }
  replicas.add(replica)
  child.on('exit', () => replicas.delete(replica))
  lines.on('line', console.log)
  console.log(`${name} is ready at ${replica.url}, gossip ${replica.gossip}, pid ${child.pid}`)
}

/**
 * Forwards each connection to the URL that `pickTarget` returns. Resolves with its own URL.
 * @param {number} port
 * @param {() => string | undefined} pickTarget
 */
async function proxy(port, pickTarget) {
  const server = createServer({ noDelay: true }, (client) => {
    const target = pickTarget()
    if (!target) return client.destroy()
    const upstream = connect({ host: '127.0.0.1', port: Number(new URL(target).port), noDelay: true })
    pipeline(client, upstream, client, () => upstream.destroy())
  })
  server.on('error', (error) => fail(`${error.message}. Choose another port with --http.`))
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`
}

/** @param {string} message */
function fail(message) {
  console.error(message)
  process.exit(1)
}
