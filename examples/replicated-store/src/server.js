import { createNode } from '@hearsay/node'
import { getValue, setValue } from './client.js'
import { get, put, store } from './contracts.js'
import { serve } from './http.js'
import { drop, items, merge, read } from './storage.js'

const { NAME, HOST = '127.0.0.1', PORT = 7946, SEEDS, CLUSTER_KEY, HTTP_PORT = 8080 } = process.env
const cluster = { join: SEEDS?.split(',') ?? [], encryptionKeys: CLUSTER_KEY }
const node = await createNode({ name: NAME, bindAddress: HOST, bindPort: Number(PORT), ...cluster })
const ring = node.ring(store)
node.rpc(put).handle(merge)
node.rpc(get).handle((key) => items.get(key) ?? null)
await ring.join({ keepOnLeave: false, handover: { read, write: (batch) => batch.forEach(merge), drop } })

const server = await serve(Number(HTTP_PORT), {
  GET: (key) => getValue(ring, key),
  PUT: (key, value) => setValue(ring, key, value),
  DELETE: (key) => setValue(ring, key, null),
})
const leave = () =>
  node.leave().catch((error) => {
    console.error(error.message) // says if data was lost
    process.exitCode = 1
  })
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close(leave))
console.log(`${node.name} is ready at http://127.0.0.1:${server.address().port}`)
