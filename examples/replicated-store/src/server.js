import { replicatedMap } from '@hearsay/map'
import { createNode } from '@hearsay/node'
import { serve } from './http.js'

const { NAME, HOST = '127.0.0.1', PORT = 7946, SEEDS, CLUSTER_KEY, HTTP_PORT = 8080 } = process.env
const cluster = { join: SEEDS?.split(',') ?? [], encryptionKeys: CLUSTER_KEY }
const node = await createNode({ name: NAME, bindAddress: HOST, bindPort: Number(PORT), ...cluster })
const map = await replicatedMap(node, 'store') // resolves when this process has its share of the keys

const server = await serve(Number(HTTP_PORT), {
  GET: async (key) => (await map.get(key)) ?? null,
  PUT: (key, value) => map.set(key, value),
  DELETE: (key) => map.delete(key),
})
const leave = () =>
  node.leave().catch((error) => {
    console.error(error.message) // says if data was lost
    process.exitCode = 1
  })
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close(leave))
console.log(`${node.name} is ready at http://127.0.0.1:${server.address().port}`)
