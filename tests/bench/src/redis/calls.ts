/** The calls of a client of a Redis primary with two replicas. A write is done when one of them has it. */
import assert from 'node:assert/strict'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import type { Call } from '../quorum/load.ts'

export interface Workload {
  readonly keyCount: number
  /** Returns the arguments of a `SET`. */
  writeOf(turn: number): readonly [key: string, value: string, ...options: (string | number)[]]
  /** Reads a key through `get`, and checks its value. */
  read(get: (key: string) => Promise<string | null>, turn: number): Promise<void>
}

/** Connects the servers in `SERVERS`, of which the first becomes the primary, and stores every key. */
export async function redisCalls({ keyCount, writeOf, read }: Workload): Promise<Record<string, Call>> {
  const [primary, ...replicas] = process.env.SERVERS!.split(',')
  const connect = (address = primary, enableAutoPipelining = false): Redis =>
    new Redis(`redis://${address}`, { enableAutoPipelining })

  /** Sends the writes and their `WAIT` in one round trip. */
  async function write(redis: Redis, turns: readonly number[]): Promise<void> {
    const pipeline = redis.pipeline()
    for (const turn of turns) pipeline.set(...(writeOf(turn) as [string, string]))
    const replies = (await pipeline.wait(1, 0).exec())!
    assert(replies.every(([error]) => error === null) && Number(replies.at(-1)![1]) >= 1)
  }

  const shared = connect()
  const reader = connect(primary, true)
  /** `WAIT` blocks its connection, so each write in flight has its own. */
  const own = new Map<number, Redis>()
  let group: { readonly turns: number[]; readonly done: Promise<void> } | undefined

  /** Joins the writes of one turn of the event loop, which share a connection and one `WAIT`. */
  function writeInGroup(turn: number): Promise<void> {
    if (group === undefined) {
      const turns: number[] = []
      const done = setImmediate().then(() => {
        group = undefined
        return write(shared, turns)
      })
      group = { turns, done }
    }
    group.turns.push(turn)
    return group.done
  }

  await shared.config('SET', 'repl-diskless-sync-delay', '0')
  const [host, port] = primary!.split(':')
  for (const replica of replicas) await connect(replica).replicaof(host!, port!)
  while ((await shared.info('replication')).match(/state=online/g)?.length !== replicas.length) await sleep(20)
  await write(shared, [...Array(keyCount).keys()])
  await shared.wait(replicas.length, 0)

  return {
    write: (turn, worker) =>
      write(
        own.getOrInsertComputed(worker, () => connect()),
        [turn],
      ),
    'grouped-write': writeInGroup,
    read: (turn) => read((key) => shared.get(key), turn),
    'pipelined-read': (turn) => read((key) => reader.get(key), turn),
  }
}
