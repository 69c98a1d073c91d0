/** A client of a Redis primary with two replicas. A write is done when one of them has it. */
import assert from 'node:assert/strict'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { serveCalls } from './load.ts'
import { allItems, type Item, itemOf, keyOf } from './store.ts'

const [primary, ...replicas] = process.env.SERVERS!.split(',')
const connect = (address = primary, enableAutoPipelining = false): Redis =>
  new Redis(`redis://${address}`, { enableAutoPipelining })

/** Sends the writes and their `WAIT` in one round trip. */
async function write(redis: Redis, items: readonly Item[]): Promise<void> {
  const pipeline = redis.pipeline()
  for (const item of items) pipeline.set(item.key, JSON.stringify(item))
  const replies = (await pipeline.wait(1, 0).exec())!
  assert(replies.every(([error]) => error === null) && Number(replies.at(-1)![1]) >= 1)
}

const shared = connect()
const reader = connect(primary, true)
/** `WAIT` blocks its connection, so each write in flight has its own. */
const own = new Map<number, Redis>()
let group: { readonly items: Item[]; readonly done: Promise<void> } | undefined

/** Joins the writes of one turn of the event loop, which share a connection and one `WAIT`. */
function writeInGroup(item: Item): Promise<void> {
  if (group === undefined) {
    const items: Item[] = []
    const done = setImmediate().then(() => {
      group = undefined
      return write(shared, items)
    })
    group = { items, done }
  }
  group.items.push(item)
  return group.done
}

async function read(redis: Redis, turn: number): Promise<void> {
  assert.equal(JSON.parse((await redis.get(keyOf(turn)))!).key, keyOf(turn))
}

await shared.config('SET', 'repl-diskless-sync-delay', '0')
const [host, port] = primary!.split(':')
for (const replica of replicas) await connect(replica).replicaof(host!, port!)
while ((await shared.info('replication')).match(/state=online/g)?.length !== replicas.length) await sleep(20)
await write(shared, allItems())
await shared.wait(replicas.length, 0)

serveCalls({
  write: (turn, worker) =>
    write(
      own.getOrInsertComputed(worker, () => connect()),
      [itemOf(turn)],
    ),
  'grouped-write': (turn) => writeInGroup(itemOf(turn)),
  read: (turn) => read(shared, turn),
  'pipelined-read': (turn) => read(reader, turn),
})
