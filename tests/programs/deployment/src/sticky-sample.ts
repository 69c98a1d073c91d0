import { createServer } from 'node:http'
import { drain, routeToOwner } from '@hearsay/http'
import { createNode } from '@hearsay/node'

const node = await createNode()
const ring = node.ring('rooms')
const server = createServer((_request, response) => response.end(`served by ${node.name}`))
routeToOwner(server, { node, ring, key: (_request, url) => url.searchParams.get('room') })
await ring.join()
await drain(server.listen(3000, '0.0.0.0'), { on: ['SIGINT', 'SIGTERM'] })
await node.leave()
