/** Messages and requests through a Redis server: by publish and subscribe, or by lists. */
import { Redis } from 'ioredis'
import type { Messenger } from './messenger.ts'

/** Connects through pub/sub channels. A response is prefixed with the number of its request. */
export async function publishing(address: string, name: string): Promise<Messenger> {
  const { commands, second: subscriber } = await connections(address)
  const other = name === 'a' ? 'b' : 'a'
  const listeners = new Map<string, (body: Buffer) => void>()
  subscriber.on('messageBuffer', (channel: Buffer, body: Buffer) => listeners.get(channel.toString())?.(body))
  const listen = async (channel: string, listener: (body: Buffer) => void): Promise<void> => {
    listeners.set(channel, listener)
    await subscriber.subscribe(channel)
  }
  const waiting = new Map<number, (body: Buffer) => void>()
  await listen(`answers.${name}`, (body) => waiting.get(body.readUInt32LE())?.(body.subarray(4)))
  let requests = 0
  let pipeline = commands.pipeline()
  return {
    address,
    receive: (onMessage) => listen(`messages.${name}`, onMessage),
    send: (body) => void pipeline.publish(`messages.${other}`, body as Buffer),
    taken: () => {
      const taken = pipeline.exec()
      pipeline = commands.pipeline()
      return taken
    },
    answer: () => listen(`requests.${name}`, (body) => void commands.publish(`answers.${other}`, body)),
    request: (body) =>
      new Promise((resolve) => {
        const id = ++requests
        const head = Buffer.alloc(4)
        head.writeUInt32LE(id)
        waiting.set(id, (answer) => {
          waiting.delete(id)
          resolve(answer)
        })
        void commands.publish(`requests.${other}`, Buffer.concat([head, body]))
      }),
    close: async () => {
      commands.disconnect()
      subscriber.disconnect()
    },
  }
}

/** Connects through lists. Requests and responses are pushed to a list on which the other end blocks. */
export async function pushing(address: string, name: string): Promise<Messenger> {
  const { commands, second: waiter } = await connections(address)
  const other = name === 'a' ? 'b' : 'a'
  const next = async (list: string): Promise<Buffer> => (await waiter.blpopBuffer(list, 0))![1]
  let isOpen = true
  const answerAll = async (): Promise<void> => {
    while (isOpen) void commands.rpush(`answers.${other}`, await next(`requests.${name}`))
  }
  return {
    address,
    receive: async () => {},
    send: () => {},
    taken: async () => {},
    answer: async () => void answerAll().catch(() => {}),
    request: async (body) => {
      void commands.rpush(`requests.${other}`, body as Buffer)
      return next(`answers.${name}`)
    },
    close: async () => {
      isOpen = false
      commands.disconnect()
      waiter.disconnect()
    },
  }
}

/** Opens two connections, because one that is subscribed or blocked cannot run other commands. */
async function connections(address: string): Promise<{ readonly commands: Redis; readonly second: Redis }> {
  const [host, port] = address.split(':')
  const connected = async (): Promise<Redis> => {
    const redis = new Redis({ host: host!, port: Number(port), lazyConnect: true })
    await redis.connect()
    return redis
  }
  return { commands: await connected(), second: await connected() }
}
