/** Times the everyday calls of two default nodes on loopback. Reads a call's name from each line of standard input. */
import { createInterface } from 'node:readline'
import { counter, createNode, defineKey, lastWriterMap, orSet } from '@hearsay/node'

const ROUND_MS = 200

const local = { bindAddress: '127.0.0.1', bindPort: 0 }
const a = await createNode({ ...local, name: 'a' })
const b = await createNode({ ...local, name: 'b', join: [a.address], requireJoin: true })
const plain = a.kv.key(defineKey<{ n: number }>('plain'))
const map = a.kv.key(defineKey('map', { type: lastWriterMap<number>() }))
const set = a.kv.key(defineKey('set', { type: orSet<number>() }))
const count = a.kv.key(defineKey('count', { type: counter }))
const ring = a.ring('ring', { replicationFactor: 1 })
const topic = a.topic('topic')
const names = Array.from({ length: 128 }, (_, index) => `name-${index}`)
await ring.join()
await b.topic('topic').subscribe(() => {})
b.handle('echo', (body) => body)

const nameOf = (n: number): string => names[n % names.length]!
const calls: Readonly<Record<string, (n: number) => unknown>> = {
  'key.set': (n) => plain.set({ n }),
  'key.update': (n) => plain.update((value) => ({ ...value, n })),
  'map update': (n) => map.update((value) => value.set(nameOf(n), n)),
  'set update': (n) => set.update((value) => (value.has(n % 128) ? value.delete(n % 128) : value.add(n % 128))),
  'counter update': () => count.update((value) => value.add(1)),
  'key.get': () => plain.get(),
  'map read': (n) => map.get().get(nameOf(n)),
  'ring.owner': (n) => ring.owner(nameOf(n)),
  'ring.replicas': (n) => ring.replicas(nameOf(n)),
  request: (n) => a.request('b', 'echo', { n }),
  'topic.publish': (n) => topic.publish({ n }),
}

let made = 0
/** Returns the processor time per call in nanoseconds, including the work of the receiving node. */
async function round(call: (n: number) => unknown): Promise<number> {
  const [first, endMs, before] = [made, performance.now() + ROUND_MS, process.cpuUsage()]
  while (performance.now() < endMs) {
    for (let index = 0; index < 256; index++) {
      const result = call(made++)
      if (result instanceof Promise) await result
    }
    await new Promise(setImmediate)
  }
  const { user, system } = process.cpuUsage(before)
  return (1000 * (user + system)) / (made - first)
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(line === 'list' ? Object.keys(calls).join() : await round(calls[line]!))
await Promise.all([a.close(), b.close()])
