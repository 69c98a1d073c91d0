/** One process of the room service: `node server.js --help`. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { createNode } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import { Database } from './database.js'

const MAX_OP_BYTES = 10_000

const { values } = parseArgs({
  options: {
    name: { type: 'string' },
    http: { type: 'string', default: '0' },
    gossip: { type: 'string', default: '0' },
    join: { type: 'string', multiple: true, default: [] },
    data: { type: 'string', default: 'data' },
    'save-ms': { type: 'string', default: '5000' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(
    'server [--name NAME] [--http PORT] [--gossip PORT] [--join HOST:PORT]… [--data DIRECTORY] [--save-ms MS]',
  )
  process.exit(0)
}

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
})

const database = new Database(values.data)
const rooms = await shardedState(node, 'rooms', {
  load: (id) => database.load(id),
  save: (id, room) => database.save(id, room),
  saveIntervalMs: Number(values['save-ms']),
  // Methods run on the process that holds the room, one at a time.
  methods: {
    append: (room, op) => ({ position: room.ops.push(op) - 1, heldBy: node.name }),
    read: (room) => ({ ops: [...room.ops], heldBy: node.name }),
  },
})

/** Returns the status and the body of the response. */
async function route(request) {
  const id = /^\/rooms\/([a-z0-9-]{1,64})$/.exec(request.url)?.[1]
  if (id === undefined) return [404, { message: 'use /rooms/ID, with lowercase letters, digits and dashes' }]
  if (request.method === 'GET') return [200, await rooms.for(id).read()]
  if (request.method !== 'POST') return [405, { message: 'use GET or POST' }]
  if (!(Number(request.headers['content-length']) <= MAX_OP_BYTES))
    return [413, { message: `send a Content-Length of at most ${MAX_OP_BYTES}` }]
  return [200, await rooms.for(id).append(await text(request))]
}

const server = createServer(async (request, response) => {
  const [status, body] = await route(request).catch(({ code, message }) => [503, { code, message }])
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`)
})
await once(server.listen(Number(values.http), '127.0.0.1'), 'listening')

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    // Requests in flight still need the node.
    await once(server.close(), 'close')
    // Hands the rooms over to the other processes. The last one saves them.
    await node.leave()
  })
console.log(JSON.stringify({ name: node.name, url: `http://127.0.0.1:${server.address().port}`, gossip: node.address }))
