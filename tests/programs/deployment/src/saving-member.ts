/**
 * A node that deletes and rewrites keys and saves without pause, until it is killed. It reports its address when it has
 * started.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createNode, register } from '@hearsay/node'

const [dataDir] = process.argv.slice(2)
const { kv, address } = await createNode({ bindAddress: '127.0.0.1', bindPort: 0, dataDir, snapshotIntervalMs: 1 })
const number = register<number>()
// Makes the store large, so that most saves patch the snapshot.
await kv.update('ballast', register, (state) => state.set(String(process.pid).padEnd(900_000)))
process.send?.(address)

for (let count = kv.get('count', number)?.value ?? 0; ; count++) {
  await kv.update(`key-${count}`, number, (state) => state.set(count))
  await kv.delete(`key-${count}`)
  await kv.update('count', number, (state) => state.set(count + 1))
  await nextTurn()
}
