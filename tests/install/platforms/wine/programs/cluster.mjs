// Two nodes on real sockets share a counter and a ring, and one sees the other leave.

import assert from 'node:assert/strict'
import { counter, createNode } from '@hearsay/node'
import { until } from './until.mjs'

assert.equal(process.platform, 'win32')
const local = { bindAddress: '127.0.0.1', bindPort: 0 }
const a = await createNode({ ...local, name: 'a' })
const b = await createNode({ ...local, name: 'b', join: [a.address] })

await a.kv.update('likes', counter, (count) => count.add(1))
await until(() => b.kv.get('likes', counter)?.value === 1)

const ring = a.ring('workers')
await b.ring('workers').join()
await until(() => ring.owner('cats')?.instance.id === 'b')

await b.leave()
await until(() => !a.members().some(({ name, status }) => name === 'b' && status === 'alive'))
await a.leave()
console.log('done')
