/** Three simulated members with a key, which take turns at making one call of every kind. */
import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { getHeapSpaceStatistics, writeHeapSnapshot } from 'node:v8'
import { counter, defineKey, defineRequest, defineRing, defineStream, lastWriterMap, orSet } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { answerLines } from '../processes/lines.ts'

const TURNS_PER_MINUTE = 15
const TTL_MS = 30_000
/** The store remembers deleted keys for a long time, so its names return, after their tombstones have been purged. */
const STORE_NAMES = 200

const rings = [defineRing('plain', { replicationFactor: 3 }), defineRing('handover', { replicationFactor: 3 })] as const
const echo = defineRequest<string, string>('echo')
const many = defineRequest<string[]>('many')
const upload = defineStream('upload')
const map = defineKey('map', { type: lastWriterMap<number>() })
const set = defineKey('set', { type: orSet<string>() })
const count = defineKey('count', { type: counter })
const encryptionKeys = Buffer.alloc(32, 1).toString('base64')

const cluster = new Cluster()

/** Returns a function that makes the calls. Most use a name that never returns, so that a table of names would grow. */
async function serve({ node }: Member): Promise<(turn: number, peer: string) => Promise<unknown>> {
  const [plain, placed, owners] = [node.ring(rings[0]), node.ring(rings[1]), node.ring('owners')]
  node.on('message', () => {})
  node.rpc(echo).handle((body) => body)
  node.rpc(many).handle(() => {})
  node.stream(upload).handle(async (duplex) => void duplex.end(await text(duplex.iterator({ destroyOnReturn: false }))))
  await node.topic('news').subscribe(() => {})
  await owners.join()
  await plain.join({ keepOnLeave: false })
  await placed.join({ keepOnLeave: false, handover: { read: () => [], write() {}, drop() {} } })
  const state = await shardedState(node, 'state', {
    load: () => ({ count: 0 }),
    idleMs: TTL_MS,
    methods: { increment: (value: { count: number }) => ++value.count },
  })
  const { signal } = new AbortController()

  return async (turn, peer) => {
    const name = `name-${turn}`
    const [stored, previous] = [turn + 3, turn].map((each) => `name-${each % STORE_NAMES}`) as [string, string]
    const subscription = await node.topic(name).subscribe(() => {}, { signal })
    const entry = node.presence(name).track(name)
    const stream = await node.stream(upload).open(peer)
    await Promise.all([
      node.kv.key(defineKey<number>(`fixed/${stored}`)).set(turn),
      node.kv.key(defineKey<number>(`expiring/${stored}`)).set(turn, { ttlMs: TTL_MS }),
      node.kv.key(defineKey<number>(stored)).set(turn),
      node.kv.delete(previous),
      node.kv.key(map).update((value) => value.set(stored, turn, { ttlMs: TTL_MS })),
      node.kv.key(set).update((value) => value.add(stored).delete(previous)),
      node.kv.key(count).update((value) => value.add(1)),
      node.send(peer, name),
      node.broadcast(name),
      node.rpc(echo).request(peer, name, { signal, headers: { name } }),
      node.rpc(echo).notify(peer, name),
      node.topic('news').publish(name),
      node.topic(name).publish(name),
      owners.rpc(echo).request(name, name),
      state.for(name).increment(),
      text(stream.end(name)),
      ...[plain, placed].flatMap((ring) => [
        ring.rpc(echo).quorum(name, name, { signal }),
        ring.rpc(echo).quorum(name, name, { op: 'read' }),
        ring.rpc(echo).all(name),
        ring.rpc(many).batch([name, stored], { key: (item) => item }),
      ]),
    ])
    entry.untrack()
    subscription.unsubscribe()
  }
}

const members = [await cluster.start('a', undefined, { encryptionKeys })]
for (const name of ['b', 'c']) members.push(await cluster.start(name, members[0], { encryptionKeys }))
const callers = await cluster.finish(Promise.all(members.map(serve)))
await cluster.wait(5000)
let turn = 0

answerLines({
  /** Runs for some simulated minutes, and responds with the bytes of the heap and its buffers, without compiled code. */
  async run([minutes]) {
    for (const end = turn + TURNS_PER_MINUTE * Number(minutes); turn < end; turn++) {
      await cluster.finish(callers[turn % 3]!(turn, members[(turn + 1) % 3]!.node.name))
      await cluster.wait(60_000 / TURNS_PER_MINUTE)
    }
    assert.deepEqual(
      members.flatMap(({ warnings }) => warnings),
      [],
    )
    await globalThis.gc!({ execution: 'async' })
    globalThis.gc!()
    const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name))
    return String(
      spaces.reduce((sum, { space_used_size }) => sum + space_used_size, process.memoryUsage().arrayBuffers),
    )
  },
  snapshot: (path) => writeHeapSnapshot(path.join(' ')),
})
