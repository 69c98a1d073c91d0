/** One process of a service that has feature flags: `node flag-service.js --help`. */
import { hash, timingSafeEqual } from 'node:crypto'
import { createServer } from 'node:http'
import { parseArgs } from 'node:util'
import { createNode } from '@hearsay/node'
import { Flags } from './flags.js'

const { values } = parseArgs({
  options: {
    name: { type: 'string' },
    listen: { type: 'string', default: '127.0.0.1' },
    http: { type: 'string', default: '0' },
    gossip: { type: 'string', default: '0' },
    join: { type: 'string', multiple: true, default: [] },
    'data-dir': { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(
    'flag-service --name NAME [--listen ADDRESS] [--http PORT] [--gossip PORT] [--join SEED]… [--data-dir DIRECTORY]',
  )
  console.log('Beyond loopback, set CLUSTER_KEY to the same base64 key in every process, and API_TOKEN for /flags.')
  process.exit(0)
}

const node = await createNode({
  ...(values.name && { name: values.name }),
  ...(values['data-dir'] && { dataDir: values['data-dir'], snapshotIntervalMs: 200 }),
  bindAddress: values.listen,
  bindPort: Number(values.gossip),
  join: values.join,
  // Needed beyond loopback.
  encryptionKeys: process.env.CLUSTER_KEY,
})
const flags = new Flags(node)

/** Without API_TOKEN, only a service that listens on loopback serves its flags. */
function isAuthorized({ headers }) {
  const { API_TOKEN } = process.env
  if (!API_TOKEN) return values.listen === '127.0.0.1'
  const [given, wanted] = [headers.authorization ?? '', `Bearer ${API_TOKEN}`].map((text) =>
    hash('sha256', text, 'buffer'),
  )
  return timingSafeEqual(given, wanted)
}

const server = createServer(async (request, response) => {
  const answer = (status, body) => {
    response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`)
  }
  try {
    const url = new URL(request.url, 'http://localhost')
    const [, root, name] = url.pathname.split('/')
    if (root === 'members')
      return answer(
        200,
        node.members().map(({ name, status }) => ({ name, status })),
      )
    if (root !== 'flags') return answer(404, { error: 'there are /flags, /flags/NAME and /members' })
    if (!isAuthorized(request)) return answer(401, { error: 'set API_TOKEN, and send it as a bearer token' })
    const share = Number(url.searchParams.get('wait') ?? 0)
    if (!(share >= 0 && share <= 1)) return answer(400, { error: 'wait: a share of the members, from 0 to 1' })
    if (request.method === 'GET') return answer(200, name ? { on: flags.isOn(decodeURIComponent(name)) } : flags.all())
    if (!name) return answer(405, { error: 'PUT and DELETE go to /flags/NAME' })
    if (request.method === 'PUT') return answer(200, await flags.set(decodeURIComponent(name), true, { share }))
    if (request.method === 'DELETE') return answer(200, await flags.remove(decodeURIComponent(name), { share }))
    answer(405, { error: 'GET, PUT or DELETE' })
  } catch (error) {
    answer(500, { error: error.message })
  }
})
await new Promise((resolve) => server.listen(Number(values.http), values.listen, resolve))
console.log(
  JSON.stringify({ name: node.name, gossip: node.address, http: `http://${values.listen}:${server.address().port}` }),
)

const stop = new AbortController()
void flags.follow((name, on) => console.error(`${node.name}: ${name} is ${on ? 'on' : 'off'}`), stop.signal)

// On a signal, sends the last changes and notifies the other members that this process is leaving.
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    stop.abort()
    server.close()
    server.closeAllConnections()
    await node.leave().catch((error) => {
      console.error(error.message) // says if writes were lost
      process.exitCode = 1
    })
  })
