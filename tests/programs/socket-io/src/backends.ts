/** The adapters that are compared, behind one interface. It runs in the tests and in their server processes. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from '@hearsay/node'
import * as hearsay from '@hearsay/socket.io-adapter'
import { createAdapter as createRedisAdapter } from '@socket.io/redis-adapter'
import { Emitter as RedisEmitter } from '@socket.io/redis-emitter'
import { createAdapter as createStreamsAdapter } from '@socket.io/redis-streams-adapter'
import { Redis } from 'ioredis'
import type { ServerOptions } from 'socket.io'

export const HOST = '127.0.0.1'

export type Backend = 'hearsay' | 'redis' | 'streams'

export interface Settings {
  readonly backend: Backend
  /** Separates the scenarios that share a Redis server. */
  readonly key: string
  readonly redisPort: number
  readonly seeds: readonly string[]
}

/** The methods that the two emitters have in common. */
export type AnyEmitter = Omit<hearsay.Emitter, 'flush'>

/** What connects one process to the others: a node, or Redis clients. */
export interface Connection {
  /** The node's address. Absent for the Redis backends. */
  readonly address?: string
  /** The codes of the adapter's warnings. */
  readonly warnings: readonly string[]
  adapter(): ServerOptions['adapter']
  emitter(): AnyEmitter
  /** Waits until the Redis adapters have subscribed. Resolves immediately for hearsay. */
  subscribed(): Promise<void>
  /** Calls back when another member is declared dead. */
  onDeath?(listener: () => void): void
  close(): Promise<void>
}

export const connectBackend = (settings: Settings): Promise<Connection> =>
  settings.backend === 'hearsay' ? connectNode(settings) : connectRedis(settings)

async function connectNode({ key, seeds }: Settings): Promise<Connection> {
  const node = await createNode({ bindAddress: HOST, bindPort: 0, join: [...seeds], logger: false })
  const warnings: string[] = []
  const logger = { warn: (_text: string, fields?: Record<string, unknown>) => warnings.push(String(fields?.code)) }
  return {
    address: node.address,
    warnings,
    adapter: () => hearsay.createAdapter(node, { key, logger }),
    emitter: () => new hearsay.Emitter(node, { key, logger }),
    subscribed: async () => {},
    onDeath: (listener) => void node.on('member', ({ type }) => type === 'fail' && listener()),
    close: () => node.close(),
  }
}

async function connectRedis({ backend, key, redisPort }: Settings): Promise<Connection> {
  const connectionName = crypto.randomUUID()
  const publisher = new Redis({ host: HOST, port: redisPort, connectionName })
  const subscriber = publisher.duplicate()
  await Promise.all([publisher.ping(), subscriber.ping()])
  let isClosed = false
  const streams = { streamName: key, channelPrefix: key, blockTimeInMs: 500 }
  // Until it has read an entry, the Streams adapter asks for new ones only, and so misses those that are added between
  // two of its reads. An entry that is added while it is blocked gives it an offset. It ignores the content.
  const isListening = async (): Promise<boolean> => {
    const replies = await publisher.multi().client('LIST').xadd(key, '*', 'marker', '').exec()
    const own = String(replies![0]![1])
      .split('\n')
      .filter((line) => line.includes(connectionName))
    return own.some((line) => /flags=b .*cmd=xread/.test(line)) && own.some((line) => line.includes('cmd=subscribe'))
  }
  return {
    warnings: [],
    adapter: () =>
      backend === 'redis'
        ? createRedisAdapter(publisher, subscriber, { key })
        : createStreamsAdapter(publisher, streams),
    emitter: () => new RedisEmitter(publisher, { key }) as unknown as AnyEmitter,
    async subscribed() {
      await subscriber.ping()
      while (backend === 'streams' && !(await isListening())) await sleep(10)
    },
    async close() {
      if (isClosed) return
      isClosed = true
      await Promise.all([publisher.quit(), subscriber.quit()])
    },
  }
}
