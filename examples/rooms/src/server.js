/** One replica: `node server.js --help`. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { parseArgs } from 'node:util'
import { createAdmin } from '@hearsay/admin'
import { requestListener } from '@hearsay/admin/node'
import { createNode } from '@hearsay/node'
import { addRoomRoutes, createApp } from './app.js'
import { Database } from './database.js'
import { importJsonRooms } from './import-json.js'
import { openRooms } from './rooms.js'

/** Time that HTTP requests get to finish at shutdown. */
const DRAIN_TIMEOUT_MS = 3000

const { values } = parseArgs({
  options: {
    name: { type: 'string' },
    http: { type: 'string', default: '0' },
    gossip: { type: 'string', default: '0' },
    join: { type: 'string', multiple: true, default: [] },
    data: { type: 'string', default: 'data' },
    'rate-limit': { type: 'string', default: 'Infinity' },
    // Accepted for compatibility. Every post is saved before it is confirmed, which satisfies any interval.
    'save-ms': { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(
    'server [--name NAME] [--http PORT] [--gossip PORT] [--join HOST:PORT]… [--data DIRECTORY] [--rate-limit POSTS]',
  )
  process.exit(0)
}
const rateLimit = Number(values['rate-limit'])
if (!(rateLimit >= 1)) throw Object.assign(new Error('Set --rate-limit to 1 or more.'), { code: 'CONFIG_INVALID' })

// Work that blocks the event loop comes before the node joins, because a member must answer probes.
const app = await createApp()
const database = await Database.open({ url: process.env.DATABASE_URL, directory: values.data })
await importJsonRooms(values.data, database)

// Without seeds, a restarted process would serve old rooms before the others have found it. With a seed, even its own
// address, it waits for them.
const ownAddress = values.gossip === '0' ? [] : [`127.0.0.1:${values.gossip}`]
const node = await createNode({
  name: values.name,
  bindAddress: '127.0.0.1',
  bindPort: Number(values.gossip),
  join: values.join.length > 0 ? values.join : ownAddress,
  // A process that served rooms before it had joined would load second copies of them.
  requireJoin: values.join.length > 0,
  // Needed beyond loopback.
  encryptionKeys: process.env.CLUSTER_KEY,
})

const rooms = await openRooms(node, database, rateLimit)

addRoomRoutes(app, rooms, node.name)
const url = await app.listen({ host: '127.0.0.1', port: Number(values.http) })

// The live page has its own port, so that exposing the chat does not expose the cluster.
// Without ADMIN_TOKEN, nobody can sign in to it.
const admin = createAdmin(node, { apiToken: process.env.ADMIN_TOKEN || randomUUID() })
const adminServer = createServer(requestListener(admin)).listen(0, '127.0.0.1')
await once(adminServer, 'listening')
const { port } = /** @type {import('node:net').AddressInfo} */ (adminServer.address())

await new Promise((resolve) => {
  // `disconnect` means that start.js is stopping this replica, or has died.
  for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.on(event, resolve)
  process.channel?.unref()
  console.log(JSON.stringify({ name: node.name, url, gossip: node.address, livePage: `http://127.0.0.1:${port}` }))
})

// Requests need the node, and the node needs the database, so they close in that order.
admin.close()
adminServer.close().closeAllConnections()
setTimeout(() => app.server.closeAllConnections(), DRAIN_TIMEOUT_MS).unref()
await app.close() // closes the WebSockets, whose pages reconnect to another replica
// Hands the rooms over.
await node.leave().catch((error) => {
  console.error(error.message) // says if writes were lost
  process.exitCode = 1
})
await database.close()
