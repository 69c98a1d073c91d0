/** Servers and clients of one scenario, and the means to run a scenario with each adapter. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { ServerProcess as RedisProcess } from '@hearsay/test-kit/processes/programs.ts'
import { startRedis } from '@hearsay/test-kit/servers/redis.ts'
import { Server, type ServerOptions, type Socket } from 'socket.io'
import { afterAll, beforeAll } from 'vitest'
import { type AnyEmitter, type Backend, type Connection, connectBackend, HOST, type Settings } from './backends.ts'
import { Client, type ClientOptions } from './client.ts'
import { ServerProcess, type Version } from './server-process.ts'

/** A Socket.IO server in this process. */
export interface Site {
  readonly io: Server
  readonly url: string
  readonly connection: Connection
}

/** A server with one client. */
export interface Pair extends Site {
  readonly client: Client
  readonly socket: Socket
}

export class Deployment {
  readonly backend: Backend
  readonly #key = crypto.randomUUID()
  readonly #redisPort: number
  readonly #seeds: string[] = []
  readonly #cleanUps: (() => unknown)[] = []

  constructor(backend: Backend, redisPort: number) {
    this.backend = backend
    this.#redisPort = redisPort
  }

  /** @param prepare Adds namespaces and listeners before the server listens. */
  async server(options: Partial<ServerOptions> = {}, prepare?: (io: Server) => void): Promise<Site> {
    const connection = await this.#connect()
    const httpServer = createServer()
    const io = new Server(httpServer, { ...options, adapter: connection.adapter() })
    prepare?.(io)
    this.#cleanUps.push(() => httpServer.listening && io.close())
    await connection.subscribed()
    await once(httpServer.listen(0, HOST), 'listening')
    return { io, url: `http://${HOST}:${(httpServer.address() as AddressInfo).port}`, connection }
  }

  async process(options: Partial<ServerOptions> = {}, version: Version = 'today'): Promise<ServerProcess> {
    const server = await ServerProcess.start(version, this.#settings, options)
    this.#cleanUps.push(() => server.kill())
    if (server.address) this.#seeds.push(server.address)
    return server
  }

  async emitter(): Promise<AnyEmitter> {
    return (await this.#connect()).emitter()
  }

  async client({ url }: { readonly url: string }, options: ClientOptions = {}, namespace = ''): Promise<Client> {
    const client = new Client(url + namespace, options)
    this.#cleanUps.push(() => client.socket.disconnect())
    await client.next('connect')
    return client
  }

  /** Three servers with a client each. */
  async three(options: Partial<ServerOptions> = {}, clientOptions: ClientOptions = {}): Promise<[Pair, Pair, Pair]> {
    const pairs: Pair[] = []
    while (pairs.length < 3) {
      const site = await this.server(options)
      const client = await this.client(site, clientOptions)
      pairs.push({ ...site, client, socket: site.io.sockets.sockets.get(client.id)! })
    }
    return pairs as [Pair, Pair, Pair]
  }

  async close(): Promise<void> {
    for (const cleanUp of this.#cleanUps.reverse()) await cleanUp()
  }

  get #settings(): Settings {
    return { backend: this.backend, key: this.#key, redisPort: this.#redisPort, seeds: this.#seeds.slice(-2) }
  }

  async #connect(): Promise<Connection> {
    const connection = await connectBackend(this.#settings)
    this.#cleanUps.push(() => connection.close())
    if (connection.address) this.#seeds.push(connection.address)
    return connection
  }
}

type Scenario<Outcome> = (deployment: Deployment) => Promise<Outcome>

export interface Outcomes<Outcome> {
  readonly ours: Outcome
  readonly theirs: Outcome
}

/**
 * Starts a Redis server for a test file. Returns a function that runs a scenario with our adapter and with the
 * reference. Both share one event loop, so a scenario that keeps it busy must run `sequentially`.
 */
export function comparisonWith(
  reference: 'redis' | 'streams',
): <T>(scenario: Scenario<T>, options?: { sequentially: boolean }) => Promise<Outcomes<T>> {
  let redis: RedisProcess
  beforeAll(async () => {
    redis = await startRedis()
  })
  afterAll(() => redis.stop())
  return async (scenario, options) => {
    const ours = run('hearsay', redis.port, scenario)
    if (options?.sequentially) await ours
    const runs = [ours, run(reference, redis.port, scenario)] as const
    await Promise.allSettled(runs)
    return { ours: await runs[0], theirs: await runs[1] }
  }
}

/** Runs a scenario that has no counterpart with Redis. */
export const withHearsay = <T>(scenario: Scenario<T>): Promise<T> => run('hearsay', 0, scenario)

async function run<T>(backend: Backend, redisPort: number, scenario: Scenario<T>): Promise<T> {
  const deployment = new Deployment(backend, redisPort)
  try {
    return await scenario(deployment)
  } catch (cause) {
    throw new Error(`the scenario failed with ${backend}`, { cause })
  } finally {
    await deployment.close()
  }
}

/** The same outcome with both adapters. */
export const both = <T>(outcome: T): Outcomes<T> => ({ ours: outcome, theirs: outcome })

/** Waits until the clients have received everything that a sender has emitted, relying on per-sender ordering. */
export async function flush(sender: { emit(name: string): unknown }, clients: readonly Client[]): Promise<void> {
  const heard = clients.map((client) => client.next('flush'))
  await sender.emit('flush')
  await Promise.all(heard)
  for (const { events, names } of clients) events.splice(names.lastIndexOf('flush'), 1)
}

export const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)
