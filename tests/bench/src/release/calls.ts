/** Times the everyday calls of two default nodes on loopback. Reads a call's name from each line of standard input. */
import { createInterface } from 'node:readline'
import {
  counter,
  createNode,
  defineKey,
  defineRequest,
  defineRing,
  type HearsayNode,
  lastWriterMap,
  orSet,
} from '@hearsay/node'

/** In CPU time, so that a busy machine neither shortens a round nor leaves its code unoptimized. */
const ROUND_NS = 250e6
/** Reading the CPU time costs as much as dozens of lookups. */
const CPU_READING_INTERVAL_MS = 5
const MAX_CALLS_PER_TURN = 256
const LARGE_ENTRIES = 10_000
const AN_HOUR = { ttlMs: 3_600_000 }

const local = { bindAddress: '127.0.0.1', bindPort: 0 }
const a = await createNode({ ...local, name: 'a' })
const b = await createNode({ ...local, name: 'b', join: [a.address], requireJoin: true })
const plain = a.kv.key(defineKey<{ n: number }>('plain'))
const map = a.kv.key(defineKey('map', { type: lastWriterMap<number>() }))
const set = a.kv.key(defineKey('set', { type: orSet<number>() }))
const count = a.kv.key(defineKey('count', { type: counter }))
const record = a.kv.key(defineKey<Record<string, number>>('record'))
const list = a.kv.key(defineKey<readonly { id: number; name: string }[]>('list'))
const largeMap = a.kv.key(defineKey('large-map', { type: lastWriterMap<number>() }))
type Session = { readonly id: number; readonly name: string }
const sessions = a.kv.key(defineKey('sessions', { type: lastWriterMap<Session>() }))
const scores = a.kv.key(defineKey('scores', { type: lastWriterMap<number>() }))
const visitors = a.kv.key(defineKey('visitors', { type: orSet<string>() }))
const ring = a.ring('ring', { replicationFactor: 1 })
const topic = a.topic('topic')
const names = Array.from({ length: 128 }, (_, index) => `name-${index}`)
await ring.join()
await b.topic('topic').subscribe(() => {})
b.handle('echo', (body) => body)

const store = defineRing('store', { replicationFactor: 3 })
const put = defineRequest<{ n: number }, void>('put')
/** A cluster of its own, which the first quorum write starts, so that it costs the other calls nothing. */
const replicas: HearsayNode[] = []

async function startReplicas(): Promise<void> {
  for (const name of ['x', 'y', 'z']) {
    const node = await createNode({ ...local, name, join: replicas.map(({ address }) => address) })
    replicas.push(node)
    node.rpc(put).handle(() => {})
    await node.ring(store).join({ keepOnLeave: false, handover: { read: () => [], write() {}, drop() {} } })
  }
}

async function writeQuorums(n: number, length: number): Promise<void> {
  if (replicas.length === 0) await startReplicas()
  const replicated = replicas[0]!.ring(store)
  await Promise.all(Array.from({ length }, (_, at) => replicated.rpc(put).quorum(nameOf(n + at), { n })))
}

const nameOf = (n: number): string => names[n % names.length]!
const ids = Array.from({ length: LARGE_ENTRIES }, (_, id) => id)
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
  'key.set and a request': (n) => plain.set({ n }).then(() => a.request('b', 'echo', { n })),
  'key.set and whenPropagated': (n) => plain.set({ n }).then(() => a.kv.whenPropagated(plain.name)),
  // The large values come last, because they are created by their first call and slow down every later push/pull.
  'update of a large object': (n) =>
    record.update((value) => ({ ...(value ?? Object.fromEntries(ids.map((id) => [`user-${id}`, id]))), n })),
  'update of a large list': (n) =>
    list.update((value = ids.map((id) => ({ id, name: nameOf(id) }))) => [...value.slice(1), { id: n, name: 'new' }]),
  'update of a large map and whenPropagated': async (n) => {
    await largeMap.update((value) =>
      (value.size > 0 ? [n % LARGE_ENTRIES] : ids).reduce((all, id) => all.set(`user-${id}`, n), value),
    )
    await a.kv.whenPropagated(largeMap.name)
  },
  'update that iterates over objects': (n) =>
    sessions.update((value) => {
      if (value.size === 0) return ids.reduce((all, id) => all.set(`user-${id}`, { id, name: nameOf(id) }), value)
      let id = n
      for (const [, session] of value) id += session.id
      return value.set('sum', { id, name: 'sum' })
    }),
  'update that iterates over expiring numbers': (n) =>
    scores.update((value) => {
      if (value.size === 0) return ids.reduce((all, id) => all.set(`user-${id}`, id, AN_HOUR), value)
      let highest = 0
      for (const [, score] of value) highest = Math.max(highest, score)
      return value.set('next', highest + (n % 2) + 1, AN_HOUR)
    }),
  'update that iterates over a set': () =>
    visitors.update((value) => {
      if (value.size === 0) return ids.reduce((all, id) => all.add(`user-${id}`), value)
      return [...value].includes('guest') ? value.delete('guest') : value.add('guest')
    }),
  'quorum write': (n) => writeQuorums(n, 1),
  '64 quorum writes at once': (n) => writeQuorums(n, 64),
}

function cpuNs(): number {
  const { user, system } = process.cpuUsage()
  return 1000 * (user + system)
}

let made = 0
/** Returns the processor time per call in nanoseconds, including the work of the receiving node. */
async function round(call: (n: number) => unknown): Promise<number> {
  const [first, startNs] = [made, cpuNs()]
  // The turns start small, so that a slow call does not overrun the round.
  for (let size = 1; cpuNs() - startNs < ROUND_NS;)
    for (
      const endMs = performance.now() + CPU_READING_INTERVAL_MS;
      performance.now() < endMs;
      size = Math.min(2 * size, MAX_CALLS_PER_TURN)
    ) {
      for (let index = 0; index < size; index++) {
        const result = call(made++)
        if (result instanceof Promise) await result
      }
      await new Promise(setImmediate)
    }
  return (cpuNs() - startNs) / (made - first)
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(line === 'list' ? JSON.stringify(Object.keys(calls)) : await round(calls[line]!))
await Promise.all([a, b, ...replicas].map((node) => node.close()))
