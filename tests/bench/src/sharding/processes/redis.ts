/** Counters in Redis, changed by an optimistic transaction in two round trips. */
import { Redis } from 'ioredis'
import { IN_FLIGHT, newState, type State } from './load.ts'
import type { Counters } from './member.ts'

export function redisCounters(address: string, stateBytes: number): Counters {
  // WATCH applies to a connection, so each call in flight needs its own.
  const connections = Array.from({ length: IN_FLIGHT }, () => new Redis(`redis://${address}`))
  const parse = (key: string, json: unknown): State =>
    typeof json === 'string' ? JSON.parse(json) : newState(key, stateBytes)
  return {
    async increment(key, worker) {
      const redis = connections[worker]!
      for (;;) {
        const replies = await redis.pipeline().watch(key).get(key).exec()
        const state = parse(key, replies![1]![1])
        state.count++
        if (await redis.multi().set(key, JSON.stringify(state)).exec()) return state.count
      }
    },
    read: async (key) => parse(key, await connections[0]!.get(key)).count,
  }
}

/** Counters changed by `HINCRBY` on one connection. Commands are pipelined, as hearsay batches its requests. */
export function atomicCounters(address: string): Counters {
  const redis = new Redis(`redis://${address}`, { enableAutoPipelining: true, keyPrefix: 'hash:' })
  return {
    increment: (key) => redis.hincrby(key, 'count', 1),
    read: async (key) => Number(await redis.hget(key, 'count')),
    async serverCpuNs() {
      const times = (await redis.info('cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)
      return [...times].reduce((sum, [, seconds]) => sum + Number(seconds) * 1e9, 0)
    },
  }
}
